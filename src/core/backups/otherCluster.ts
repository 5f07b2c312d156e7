import { advise, commandPart } from '../advice';
import { locationText } from '../copies/copyAddress';
import type { BackupFile } from '../model/model';
import type { BackupFolder, BackupSource } from '../ports';
import type { OtherClusterCopy } from '../ports/folderRecords';
import { type Backup, backupsOf, isStored } from './backup';
import { hasSameIdentity } from './clusterIdentity';
import { isSafetyBackup } from './policyBackup';
import { newestRestorable } from './restorable';

export const namesCluster = ({ manifest }: BackupFile): boolean =>
  manifest.source !== undefined && !isSafetyBackup(manifest);

/**
 * Whether the cluster that responds now is not the one of a backup, and has not taken its place by a restore either.
 *
 * @param origin see `ClusterStatus.origin`
 */
export function isReplacedSince(
  backup: Backup,
  backups: readonly Backup[],
  origin: Readonly<Record<string, string>> | undefined,
): boolean {
  const isSame = (other: Backup) =>
    isStored(other) ? hasSameIdentity(other.files[0].manifest.source, origin) : undefined;
  // A backup that is only a copy has reasons of its own.
  if (backup.copyOnly !== undefined || isSame(backup) !== false) return false;
  // A safety backup shows which cluster was restored. An empty cluster may need none.
  const later = backups.filter(({ created }) => created > backup.created).map(isSame);
  if (later.includes(true)) return false;
  return later.includes(false) || !backups.some(({ restored = 0 }) => restored > backup.created);
}

/** Returns the copy to restore, if the newest one is of another cluster. */
export function otherClusterCopy(
  copies: readonly BackupFile[],
  isSameCluster: NonNullable<BackupSource['isSameCluster']>,
  now: Date,
): OtherClusterCopy | undefined {
  const backups = backupsOf(copies.filter(namesCluster));
  const others = backups.filter(
    ({ files }) => isSameCluster(files[0].manifest.source ?? {}) === false,
  );
  if (others[0] === undefined || others[0] !== backups[0]) return undefined;
  const [{ manifest, location = '' }] = (newestRestorable(others, {}, now) ?? others[0]).files;
  return { id: manifest.id, created: manifest.created, location };
}

/** Stores the result of a comparison for the verdict. A refusal does not depend on that. */
export async function recordOtherCluster(
  backupFolder: BackupFolder,
  cluster: string,
  unconfirmed: OtherClusterCopy | undefined,
): Promise<void> {
  const record = await backupFolder.records.otherCluster.read(cluster);
  if (JSON.stringify(record.unconfirmed) === JSON.stringify(unconfirmed)) return;
  await backupFolder.records.otherCluster
    .write(cluster, { ...record, unconfirmed })
    .catch(() => undefined);
}

export function otherClusterText(cluster: string, copy: OtherClusterCopy): string {
  return `The newest copy of "${cluster}" at ${locationText(copy.location)}, from ${copy.created}, is of another cluster.`;
}

export const confirmCommand = (cluster: string) => commandPart('backUp', cluster, '--new-cluster');

export function otherClusterAdvice(cluster: string, { id }: OtherClusterCopy) {
  return advise`If this cluster replaces that one, restore it first, from backup ${id}. Then run ${confirmCommand(cluster)} once.`;
}
