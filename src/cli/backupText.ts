import { defined } from '../core/defined';
import type { Backup, Manifest } from '../core/model';
import type { VaultProblem } from '../core/ports';
import type { PolicyFacts } from '../sheets/backup';
import { newBackupSheet } from '../sheets/result';
import { warningsOf } from '../sheets/row';
import type { FoundBackup } from './backups';
import type { Cli } from './cli';
import { EXIT } from './cliErrors';

/** A backup as `--json` has it. Fields may be added, never changed. */
export interface BackupDocument {
  manifest: Manifest;
  path: string;
  vault: string;
  state: Backup['state'];
  /** What the policy of its cluster says of it, where it has one. */
  policy?: PolicyFacts;
}

export function backupDocument(
  { backup, vault }: FoundBackup,
  policy?: PolicyFacts,
): BackupDocument {
  const { manifest, path, state } = backup;
  return { manifest, path, vault, state, ...defined({ policy }) };
}

/** What can't be read, as `--json` has it: a member of its own, which is missing if there is nothing. */
export function unreadableDocument(problems: readonly VaultProblem[]) {
  const unreadable = problems.map(({ path, error: { code, category, message, next } }) => ({
    path,
    error: { code, category, message, next },
  }));
  return unreadable.length === 0 ? {} : { unreadable };
}

/**
 * Says that a backup has come into the vault: its facts and where it lies. One that is incomplete, or not as
 * consistent as it was asked for, is told of as such, also with --json and --quiet: the command ends with `EXIT.incomplete`.
 */
export function tellBackup(cli: Cli, done: string, backup: Backup, vault: string): void {
  const { out } = cli;
  const sheet = newBackupSheet(done, backup);
  for (const warning of warningsOf(sheet)) {
    cli.outcome.exit = EXIT.incomplete;
    out.alert(warning);
  }
  out.document({ backup: backupDocument({ backup, vault }) });
  if (out.options.quiet) out.text(`${backup.manifest.id}\n`);
  else out.result(sheet);
}
