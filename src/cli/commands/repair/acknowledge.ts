import { Option, type Command } from 'commander';
import { lostFilesOf } from '../../../core/backups/lostBackups';
import { locationText } from '../../../core/copies/copyAddress';
import { fromErrorInfo } from '../../../core/errors';
import type { Table } from '../../../core/model/sheet';
import { counted } from '../../../text/figures';
import { utcTimeText } from '../../../text/terminal';
import type { Cli } from '../../cli';
import { requireCluster } from '../../configuration';
import { folderErrorOf, listStoredBackups, unknownTexts } from '../../lookup/allBackups';
import type { ClusterBackups } from '../../lookup/lookupTypes';
import { assertCanConfirm, confirmByTyping } from '../../terminal/prompt';
import { acknowledgePlaces } from './acknowledgePlaces';
import { cliErrors } from '../../cliErrors';
import { programCall } from '../../terminal/programCall';

export interface AcknowledgeOptions {
  yes?: boolean;
  always?: boolean;
  reportAgain?: boolean;
  cause?: string;
}

/** A backup whose file is gone, in the `--json` output. Fields may be added, never changed. */
interface LostBackup {
  id: string;
  created: string;
  /** The locations that have a copy. */
  copies: string[];
}

export function withAcknowledgeOptions(command: Command): Command {
  return command
    .addOption(
      new Option(
        '--always',
        'with --acknowledge: such a loss is normal for this data, so do not report it again',
      ).conflicts('reportAgain'),
    )
    .option('--cause <cause>', 'with --acknowledge: only this cause, if an ID has several')
    .option('--report-again', 'with --acknowledge: end the acknowledgement of these')
    .option('--yes', 'do not ask for confirmation');
}

/** @param places IDs or patterns; none for the vanished backups */
export async function acknowledge(
  cli: Cli,
  name: string,
  places: readonly string[],
  { yes, always, reportAgain, cause }: AcknowledgeOptions,
): Promise<void> {
  const { out } = cli;
  const config = requireCluster(await cli.configuration(), name);
  if (places.length > 0) {
    const how = reportAgain ? 'undo' : always ? 'always' : 'once';
    return acknowledgePlaces(cli, config, places, { how, yes, cause });
  }
  if (always ?? reportAgain ?? cause !== undefined) {
    const next = `To see the IDs, run "${programCall()} status ${name}".`;
    throw cliErrors.usage({
      message: '--cause, --always and --report-again need at least one ID.',
      next,
    });
  }
  const list = await listStoredBackups(cli, config, { locations: 'always', isPatient: true });
  const failure = folderErrorOf(list);
  if (failure !== undefined) throw fromErrorInfo(failure);
  for (const text of unknownTexts(list.unknown)) out.warn(text);
  const lost = lostBackupsOf(list);
  if (lost.length === 0) out.text(`No backup of "${name}" has vanished.\n`);
  else {
    const count = counted(lost.length, 'vanished backup');
    out.sheet({ tables: [lostTable(lost)] });
    assertCanConfirm(cli, yes, 'Accepting the loss');
    const question = `${count} will no longer be reported. Copies are kept. Type the cluster's name to confirm: `;
    await confirmByTyping(cli, yes, question, name);
    const ids = lost.map(({ id }) => id);
    const params = { backupFolder: config.backupFolder, cluster: name, ids };
    await (await cli.operations()).acknowledgeVanished(params, cli.context);
    out.text(`\nAcknowledged ${count} of "${name}".\n`);
  }
  out.document({ cluster: name, acknowledged: lost });
}

function lostBackupsOf({ backups, vanished }: ClusterBackups): LostBackup[] {
  const byId = new Map(backups.flatMap((backup) => backup.ids.map((id) => [id, backup] as const)));
  return lostFilesOf({ backups, vanished }).map(({ id, created }) => {
    const backup = byId.get(id);
    return {
      id,
      created: new Date(backup?.created ?? created).toISOString(),
      copies: [...new Set(backup?.files.flatMap(({ location }) => location ?? []))],
    };
  });
}

function lostTable(lost: readonly LostBackup[]): Table {
  const rows = lost.map(({ id, created, copies }) => ({
    cells: [id, utcTimeText(created), copies.map(locationText).join(', ') || 'none found'],
  }));
  const columns = ['ID', 'Created', 'Copies'].map((title) => ({ title }));
  return { id: 'vanished', title: '', noun: ['backup', 'backups'], columns, rows };
}
