import { changeConfigFile } from '../../runtime/setup/configFiles';
import type { ClusterConfig } from '../../core/config/parse';
import { type FolderRow, folderRows } from '../../core/mountedFolders/folderRows';
import type { FolderChoice, MountedFolders, SurveyedFolder } from '../../core/ports';
import type { Table } from '../../core/model/sheet';
import { decideFolders, type FolderCaller } from '../../flows/folders/decideFolders';
import { printable } from '../../text/escape';
import type { Cli } from '../cli';
import { askText } from '../terminal/questions';
import { resolveClusterSecrets } from '../secrets';
import { terminalDialog } from '../terminal/terminalDialog';

/** Lists a cluster's mounted folders. That needs no passphrase. */
export async function listFolders(cli: Cli, config: ClusterConfig): Promise<SurveyedFolder[]> {
  const cluster = await resolveClusterSecrets(cli, { ...config, encryption: 'none' });
  return (await cli.operations()).surveyFolders({ cluster }, cli.context);
}

export function foldersTable(folders: readonly SurveyedFolder[]): Table {
  const columns = [
    { title: 'Path' },
    { title: 'State' },
    { title: 'Size' },
    { title: 'Used by', dropOrder: 2 },
    { title: 'Machine', dropOrder: 1 },
  ];
  const rows = folderRows(folders).map(({ path, state, stateText, size = '-', users, nodes }) => ({
    cells: [path, { text: stateText, short: state }, size, users, nodes],
  }));
  return { id: 'folders', title: '', noun: ['folder', 'folders'], columns, rows };
}

export function undecidedRows(folders: readonly SurveyedFolder[]): FolderRow[] {
  return folderRows(folders).filter(({ state }) => state === 'undecided');
}

/**
 * Asks once for each folder in a terminal, stores the answers, and warns of the folders that stay undecided.
 *
 * @throws `core.cancelled`, and the errors of `storeFolderChoice`
 */
export async function askAboutFolders(
  cli: Cli,
  config: ClusterConfig,
  folders: MountedFolders,
  rows: readonly FolderRow[],
): Promise<FolderChoice> {
  return (await decideFolders(folderCaller(cli), config, folders, rows)).choice;
}

export function folderCaller(cli: Cli): FolderCaller {
  return {
    dialog: terminalDialog(cli),
    async changeConfig(file, change) {
      await changeConfigFile(file, change);
      cli.out.note(`Stored the choice in ${file}`);
    },
    async askFolders({ rows }) {
      const wanted: FolderRow[] = [];
      const unwanted: FolderRow[] = [];
      for (const row of rows) {
        const { path, size = 'size not known', isProposed } = row;
        const question = `Back up ${printable(path)} (${size})? yes, no or later`;
        const answer = await askText(cli, question, isProposed ? 'yes' : 'no', (text) =>
          /^(y|yes|n|no|l|later)$/i.test(text) ? undefined : 'Enter yes, no or later.',
        );
        if (/^y/i.test(answer)) wanted.push(row);
        if (/^n/i.test(answer)) unwanted.push(row);
      }
      return { wanted, unwanted };
    },
  };
}
