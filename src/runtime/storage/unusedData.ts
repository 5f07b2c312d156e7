import { lstat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { isCancellation } from '../../core/errors';
import { REPOSITORIES_FOLDER } from '../../core/model/incrementalData';
import type { BackupFile } from '../../core/model/model';
import { runWithLock, writeIfPossible } from '../../core/operations/optionalWrite';
import { readTrustedTime } from '../../core/operations/prune/runTimes';
import type { BackupFolder, DecryptionSecrets, RunContext } from '../../core/ports';
import { succeeds } from '../../core/util/catchErrors';
import type { ReadingOptions } from '../../restic/read/openRepository';

const hasRepositories = (backups: string) => succeeds(lstat(join(backups, REPOSITORIES_FOLDER)));

/** Looks up the secrets that free space, if the cluster has repositories. Backups are also deleted without them. */
export async function secretsToFreeSpace(
  { backupFolder, name }: { backupFolder: string; name: string },
  lookUp: () => Promise<DecryptionSecrets>,
): Promise<{ decryption?: DecryptionSecrets }> {
  if (!(await hasRepositories(join(backupFolder, name)))) return {};
  try {
    return { decryption: await lookUp() };
  } catch (error) {
    if (isCancellation(error)) throw error;
    return { decryption: {} };
  }
}

/** Frees the space of deleted incremental backups under the cluster's lock, or warns that this is done later. */
export async function freeUnusedData(
  cluster: { backupFolder: BackupFolder; name: string },
  loadOptions: () => Promise<Omit<ReadingOptions, 'backups'>>,
  context: RunContext,
): Promise<void> {
  const { backupFolder, name } = cluster;
  const backups = join(backupFolder.location, name);
  if (!(await hasRepositories(backups))) return;
  const { freeSpace, warnNotFreed } = await import('../../restic/upkeep/freeSpace');
  try {
    const options = { ...(await loadOptions()), backups };
    // Never without the lock, because no manifest names the snapshots of a running backup.
    const lock = await backupFolder.lock(name, 'prune');
    await runWithLock(lock, context, (locked) => freeSpace(cluster, options, locked));
  } catch (error) {
    warnNotFreed(error, context);
  }
}

/** Call it before backups are deleted, because only their manifests may show that their data is ours. */
export async function claimData(
  cluster: { backupFolder: BackupFolder; name: string },
  { signal, log }: RunContext,
): Promise<void> {
  if (!(await hasRepositories(join(cluster.backupFolder.location, cluster.name)))) return;
  const { claimNamedSnapshots } = await import('../../restic/upkeep/ownSnapshots');
  const claiming = claimNamedSnapshots(cluster, signal);
  await writeIfPossible(claiming, 'The data of deleted backups may stay in its repository.', log);
}

/** Call it before a backup's file is moved to the trash. */
export async function keepDataForTrash(
  { manifest, path }: BackupFile,
  backupFolder: BackupFolder,
  { clock, log }: RunContext,
): Promise<void> {
  if (manifest.incremental === undefined) return;
  const { keepForTrash } = await import('../../restic/upkeep/freeSpace');
  const now = clock.now().getTime();
  const { trusted } = await readTrustedTime({ backupFolder, cluster: manifest.cluster }, { now });
  // With a clock that is behind, the days would be over as soon as it is corrected.
  const keeping = keepForTrash(
    dirname(path),
    manifest.incremental,
    new Date(Math.max(now, trusted)),
  );
  await writeIfPossible(keeping, `The data of ${manifest.file} is deleted permanently.`, log);
}
