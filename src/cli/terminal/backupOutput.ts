import { defined } from '../../core/util/defined';
import type { BackupFile, Manifest } from '../../core/model';
import type { BackupFolderProblem } from '../../core/ports';
import type { PolicyFacts } from '../../sheets/backup';
import { newBackupSheet } from '../../sheets/result';
import { warningsOf } from '../../sheets/row';
import type { FoundBackup } from '../lookup/folderBackups';
import type { Cli } from '../cli';
import { EXIT } from '../cliErrors';

/** A backup in the `--json` output. Fields may be added, never changed. */
export interface BackupDocument {
  manifest: Manifest;
  path: string;
  vault: string;
  state: BackupFile['state'];
  /** The decision of the cluster's policy, if it has one. */
  policy?: PolicyFacts;
}

export function backupDocument(
  { backup, backupFolder }: FoundBackup,
  policy?: PolicyFacts,
): BackupDocument {
  const { manifest, path, state } = backup;
  return { manifest, path, vault: backupFolder, state, ...defined({ policy }) };
}

/** Returns the `unreadable` field of the `--json` output, which is omitted if everything could be read. */
export function unreadableDocument(problems: readonly BackupFolderProblem[]) {
  const unreadable = problems.map(({ path, error: { code, category, message, next } }) => ({
    path,
    error: { code, category, message, next },
  }));
  return unreadable.length === 0 ? {} : { unreadable };
}

/**
 * Prints the facts and the path of a backup that was added to the backup folder. If it is incomplete or less consistent
 * than requested, prints a warning even with --json and --quiet, and sets the exit code to `EXIT.incomplete`.
 */
export function printNewBackup(
  cli: Cli,
  title: string,
  backup: BackupFile,
  backupFolder: string,
): void {
  const { out } = cli;
  const sheet = newBackupSheet(title, backup);
  for (const warning of warningsOf(sheet)) {
    cli.outcome.exit = EXIT.incomplete;
    out.alert(warning);
  }
  out.document({ backup: backupDocument({ backup, backupFolder }) });
  if (out.options.quiet) out.text(`${backup.manifest.id}\n`);
  else out.result(sheet);
}
