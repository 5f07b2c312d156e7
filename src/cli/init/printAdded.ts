import { dumpsObstacle } from '../../core/config/databases';
import type { ClusterConfig } from '../../core/config/parse';
import { isRemote, locationText } from '../../core/copies/copyAddress';
import { advise, commandPart } from '../../core/advice';
import { isLarge } from '../../flows/setup/lookAtData';
import { largeDataText } from '../../core/incremental/advice';
import { isPauseOn, newPauseText } from '../../core/protection/allowPause';
import { warnOfUndecided } from '../../flows/folders/decideFolders';
import type { NewCluster } from '../../flows/setup/addingCaller';
import { leftOutWithoutEncryption } from '../../flows/setup/entryRows';
import type { Cli } from '../cli';
import { actionCommand } from '../terminal/programCall';
import { terminalDialog } from '../terminal/terminalDialog';
import { foldersTable, undecidedRows } from './decideFolders';
import { printDatabases } from './printDatabases';

/** Says that a cluster was added. A script has seen no summary, so it is also told what is protected. */
export function printAdded(cli: Cli, config: ClusterConfig, added: NewCluster): void {
  const { out } = cli;
  const { name, file, system, backupFolder } = config;
  out.text(`Added "${name}" to ${file}\n`);
  if (added.system.format !== undefined) out.note(`Its backups are stored in ${backupFolder}`);
  if (!cli.interactive) {
    printSettings(cli, config, added);
    printFolders(cli, config, added);
    adviseIncremental(cli, config, added);
    printFoundDatabases(cli, config, added);
  }
  const { folders, databases } = added.seen;
  out.document({ file, cluster: name, system, vault: backupFolder, folders, databases });
}

function printSettings({ out }: Cli, config: ClusterConfig, { system }: NewCluster): void {
  const leftOut = config.encryption === 'none' ? leftOutWithoutEncryption(system) : undefined;
  if (leftOut !== undefined) {
    out.note(leftOut);
    out.note(`  To turn it on, run "${actionCommand('encrypt', config.name)}".`);
  }
  const isPlain = config.encryption === 'none' && !config.isEncryptionUndecided;
  for (const { to } of isPlain ? (config.policy?.copies ?? []) : [])
    if (isRemote(to)) out.note(`Backups are copied to ${locationText(to)} without encryption.`);
  if (system.capabilities.databases && isPauseOn(config)) out.note(newPauseText(system));
}

function printFolders(cli: Cli, config: ClusterConfig, { seen: { folders = [] } }: NewCluster) {
  if (folders.length === 0) return;
  cli.out.sheet({ tables: [foldersTable(folders)] });
  warnOfUndecided(terminalDialog(cli), config, undecidedRows(folders));
}

function adviseIncremental({ out }: Cli, { name }: ClusterConfig, added: NewCluster): void {
  if (!isLarge(added)) return;
  const next = out.adviceText(advise`Run ${commandPart('allowIncremental', name)}.`);
  const reason = largeDataText(added.seen.bytes ?? 0);
  out.note(`Incremental backups would save space for ${name}. ${reason} ${next}`);
}

function printFoundDatabases(cli: Cli, config: ClusterConfig, added: NewCluster): void {
  const { databases = [] } = added.seen;
  if (databases.length === 0) return;
  printDatabases(cli, databases);
  const obstacle = dumpsObstacle(config, added.system);
  if (obstacle !== undefined) cli.out.alert(obstacle);
  if (!added.entry.rehearsesWeekly) return;
  cli.out.note(
    `Added "policy.rehearse" to ${config.file}: while the schedules run, a restore is rehearsed each week.`,
  );
}
