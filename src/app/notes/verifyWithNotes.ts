import type { Backup } from '../../core/model';
import { MAX_OBJECTS_ON_THE_WAY } from '../../core/notes/listing';
import { isNoted, saveNotesOf } from '../../core/notes/takeNotes';
import type { ClusterParts } from '../../core/operations/clusterParts';
import type { CheckResult } from '../../core/operations/verify/verifyBackup';
import type { Log, SnapshotChecker } from '../../core/ports';

type Parts = Pick<ClusterParts, 'vault' | 'format' | 'encryptor' | 'decryption'>;

/** Runs a verification. If the backup has no notes, they are taken on the way. */
export async function verifyWithNotes<T extends CheckResult>(
  backup: Backup,
  parts: Parts,
  log: Log,
  verify: (parts: Parts) => Promise<T>,
): Promise<T> {
  const { vault, format } = parts;
  if (format.lister === undefined || (await isNoted(backup, vault))) return verify(parts);
  const lister = await format.lister({ limit: MAX_OBJECTS_ON_THE_WAY });
  // A file that was overwritten is read twice: to import it again, and to verify it.
  const unused: SnapshotChecker[] = [lister];
  const checker = () => unused.pop() ?? format.checker();
  const listing = { ...parts, format: { ...format, checker } };
  const result = await verify(listing).finally(() => lister.destroy());
  const isRead = result.error === undefined && result.verification.of === undefined;
  // The verification has changed the manifest, and may have imported the file again.
  const current = isRead ? await vault.get(backup.manifest.id).catch(() => undefined) : undefined;
  if (current)
    await saveNotesOf(current, lister, { ...parts, name: current.manifest.cluster }, log);
  return result;
}
