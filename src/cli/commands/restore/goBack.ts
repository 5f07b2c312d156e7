import type { DecryptionSecrets } from '../../../core/ports';
import { staysLine } from '../../../sheets/restoreOutcome';
import type { Cli } from '../../cli';
import { cliErrors } from '../../cliErrors';
import type { ResolvedSource } from '../../lookup/source';
import { actionCommand } from '../../terminal/programCall';

/**
 * Returns what `restore --go-back` selects, and warns of the objects that it can't delete.
 *
 * @throws `cli.usage` unless the source is the safety backup of a finished restore
 */
export async function recordedRevert(cli: Cli, source: ResolvedSource, secrets: DecryptionSecrets) {
  const { readRevert } = await import('../../../core/operations/restore/revertRecord');
  const { loadEncryptor } = await import('../../../runtime/cluster/createClusterDependencies');
  const manifest = source.backup?.backup.manifest;
  const revert = manifest && (await readRevert(manifest, await loadEncryptor(), secrets));
  if (revert === undefined && manifest?.revert === undefined) {
    throw cliErrors.usage({
      message: `${source.name} has no record of a finished restore to go back from.`,
      next: `Use the ID that the restore has printed. If the restore is unfinished, run "${actionCommand('repair')}".`,
    });
  }
  if (revert === undefined) {
    throw cliErrors.usage({
      message: `The record of the restore in ${source.name} can't be read.`,
      next: 'Give the passphrase or key from the time of the restore, or choose the objects with --only instead of --go-back.',
    });
  }
  const stays = staysLine(revert.stays);
  if (stays) cli.out.warn(`${stays.title}. ${stays.detail ?? ''}`);
  return revert;
}
