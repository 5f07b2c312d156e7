import { bytesText } from '../../text/figures';
import { advise, commandPart, fixedBy } from '../advice';
import type { ClusterConfig } from '../config/parse';
import { offersPermission } from '../config/permissions';
import { LARGE_DATA_BYTES } from '../incremental/advice';
import type { SystemDefinition } from '../ports';
import { isStored, type Backup } from '../backups/backup';
import type { ClusterNote } from './notes';

/** Returns a note if a backup in one file has grown so large that a small repair takes minutes. */
export function largeDataNote(
  { name, connection }: Pick<ClusterConfig, 'name' | 'connection'>,
  system: SystemDefinition | undefined,
  backup: Backup | undefined,
): ClusterNote | undefined {
  const canTurnOn = system && offersPermission(system, 'incremental') && !connection['incremental'];
  const manifest = backup && isStored(backup) ? backup.files[0].manifest : undefined;
  if (!canTurnOn || manifest === undefined) return undefined;
  // Unpacking takes its time too, so well compressed data counts with its whole size.
  const places = Object.values(manifest.inventory?.stored ?? {});
  const unpackedBytes = places.reduce((sum, place) => sum + place.bytes, 0);
  const bytes = Math.max(unpackedBytes, manifest.bytes);
  if (bytes < LARGE_DATA_BYTES) return undefined;
  return {
    code: 'largeData',
    text: `Getting one file back reads the whole backup, which has ${bytesText(bytes)} of data. Incremental backups read only that file.`,
    ...fixedBy(advise`Run ${commandPart('allowIncremental', name)}.`, 'allowIncremental'),
  };
}
