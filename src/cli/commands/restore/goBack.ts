import type { Revert } from '../../../core/operations/restore/revert';
import type { DecryptionSecrets } from '../../../core/ports';
import { staysLine } from '../../../sheets/restoreOutcome';
import type { Cli, GlobalOptions } from '../../cli';
import { cliErrors } from '../../cliErrors';
import type { ResolvedSource } from '../../lookup/source';
import type { GoingBack } from '../undo/undo';
import type { RestoreOptions } from './runRestore';

/**
 * Returns what `restore --go-back` selects.
 *
 * @param backupFolder that of the cluster that was restored
 * @throws `cli.usage` unless the source is the safety backup of a recorded restore
 */
export async function recordedRevert(
  cli: Cli,
  source: ResolvedSource,
  backupFolder: string,
  decryption: DecryptionSecrets,
): Promise<Revert> {
  const manifest = source.backup?.backup.manifest;
  const operations = await cli.operations();
  const found =
    manifest && (await operations.wayBack({ backupFolder, manifest, decryption }, cli.context));
  if (found === undefined) {
    throw cliErrors.usage({
      message: `The backup folder has no record of a restore that ${source.name} goes back from.`,
      next: 'Use the ID that the restore has printed, or choose the objects with --only instead of --go-back.',
    });
  }
  return found.revert ?? throwUnreadRecord(source.name);
}

export function throwUnreadRecord(backup: string): never {
  throw cliErrors.usage({
    message: `The record of the restore with ${backup} can't be read. The passphrase or key may be wrong.`,
    next: 'Give the passphrase or key from the time of the restore, or restore that backup and choose the objects with --only.',
  });
}

/** Warns of the objects that going back can't delete. */
export function warnOfStaying(cli: Cli, { stays }: Revert): void {
  const line = staysLine(stays);
  if (line) cli.out.warn(`${line.title}. ${line.detail ?? ''}`);
}

/** Goes back by an undo of exactly the objects that the restore has written. */
export async function undoRestore(
  cli: Cli,
  { safetyBackup, paths }: Revert & { by: 'undo' },
  options: RestoreOptions & GlobalOptions & { to?: string },
  goingBack: GoingBack,
): Promise<void> {
  const { runUndo } = await import('../undo/undo');
  const { NOW } = await import('../../../core/operations/undo/undoResult');
  await runUndo(cli, [safetyBackup, NOW], { ...options, only: paths, isExact: true }, goingBack);
}
