import type { Backup } from '../../core/model';
import { Lister } from '../../core/index/lister';
import { MAX_OBJECTS_ON_THE_WAY } from '../../core/index/listing';
import { isIndexed, addToIndex } from '../../core/index/updateIndex';
import type { ClusterParts } from '../../core/operations/clusterParts';
import type { CheckResult } from '../../core/operations/verify/verifyBackup';
import type { Log, SnapshotChecker } from '../../core/ports';

type Parts = Pick<ClusterParts, 'vault' | 'format' | 'encryptor' | 'decryption'>;

/** Runs a verification. If the backup is not in the index, it is added on the way. */
export async function verifyAndIndex<T extends CheckResult>(
  backup: Backup,
  parts: Parts,
  log: Log,
  verify: (parts: Parts) => Promise<T>,
): Promise<T> {
  const { vault, format } = parts;
  if (format.walker === undefined || (await isIndexed(backup, vault))) return verify(parts);
  const lister = new Lister(format, { limit: MAX_OBJECTS_ON_THE_WAY });
  // A file that was overwritten is read twice: to import it again, and to verify it.
  const unused: SnapshotChecker[] = [lister];
  const checker = () => unused.pop() ?? format.checker();
  const listing = { ...parts, format: { ...format, checker } };
  const result = await verify(listing).finally(() => lister.destroy());
  const isRead = result.error === undefined && result.verification.of === undefined;
  // The verification has changed the manifest, and may have imported the file again.
  const current = isRead ? await vault.get(backup.manifest.id).catch(() => undefined) : undefined;
  if (current) await addToIndex(current, lister, { ...parts, name: current.manifest.cluster }, log);
  return result;
}
