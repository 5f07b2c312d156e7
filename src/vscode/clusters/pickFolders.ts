import { posix } from 'node:path';
import type { ClusterConfig } from '../../core/config/parse';
import { toErrorInfo } from '../../core/errors';
import type { FolderRow } from '../../core/mountedFolders/folderRows';
import { foldersText } from '../../core/mountedFolders/undecided';
import type { FolderChoice, MountedFolders } from '../../core/ports';
import type { PickItem } from '../ui/quickPickItems';
import type { Ui } from '../ui/ui';

interface ListedFolders {
  config: Pick<ClusterConfig, 'name' | 'connection' | 'backupFolder'>;
  folders: MountedFolders;
  rows: readonly FolderRow[];
}

interface FolderPick extends PickItem {
  row?: FolderRow;
}

const ADD_PATTERN: FolderPick = {
  icon: 'filter',
  label: 'Exclude by Pattern…',
  detail: 'Asks next for files to leave out of all folders, such as cache/ or *.log',
  alwaysShow: true,
};

/**
 * Shows the folders, with a tick for those to back up. Undecided ones start ticked, so that Enter loses no data.
 *
 * @returns what differs from the configuration, or undefined if the user cancels
 */
export async function pickFolders(
  ui: Pick<Ui, 'pickMany' | 'input'>,
  title: string,
  { config, folders, rows }: ListedFolders,
): Promise<{ choice: FolderChoice; summary: string } | undefined> {
  const picked = await ui.pickMany([...rows.map(toPick), ADD_PATTERN], {
    title,
    placeHolder: 'Select the folders to back up. The others are excluded.',
    matchOnDescription: true,
    matchOnDetail: true,
  });
  if (picked === undefined) return undefined;
  const ticked = picked.flatMap(({ row }) => row ?? []);
  const unticked = rows.filter((row) => !ticked.includes(row));
  const include = ticked.filter(({ state }) => state !== 'included').map(({ path }) => path);
  const exclude = unticked
    .filter(({ state }) => state !== 'excluded')
    .map(({ path }) => folders.patternFor(path));
  const withPattern = (pattern: string): FolderChoice => ({
    include,
    exclude: pattern === '' ? exclude : [...exclude, pattern],
  });
  const pattern = picked.includes(ADD_PATTERN)
    ? await ui.input({
        title,
        prompt: 'Enter a path or a pattern to exclude, as in .gitignore, or nothing.',
        placeHolder: '*.log',
        validateInput: (text) => problemOf(() => folders.edits(config, withPattern(text.trim()))),
      })
    : '';
  if (pattern === undefined) return undefined;
  const without = [foldersText(unticked), pattern.trim()].filter(Boolean).join(' and ');
  const summary = `New backups of ${config.name} include ${foldersText(ticked) || 'no folder'}${without && `, and exclude ${without}`}.`;
  return { choice: withPattern(pattern.trim()), summary };
}

function toPick(row: FolderRow): FolderPick {
  const { path, isFile, size, state, stateText, users, nodes } = row;
  return {
    icon: isFile ? 'file' : 'folder',
    // A narrow list cuts off the end, where paths differ.
    label: posix.basename(path),
    description: path,
    detail: [size, stateText, `used by ${users} on ${nodes}`].filter(Boolean).join(' · '),
    picked: state !== 'excluded',
    row,
  };
}

function problemOf(attempt: () => unknown): string | undefined {
  try {
    attempt();
    return undefined;
  } catch (error) {
    return toErrorInfo(error).message;
  }
}
