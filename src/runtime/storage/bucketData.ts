import { dirname } from 'node:path';
import { copyErrors } from '../../backupFolder/copies/errors';
import { isUsableFile } from '../../core/backups/backup';
import type { UnknownPart } from '../../core/backups/backupList';
import { locationText } from '../../core/copies/copyAddress';
import { throwIfCancelled, toErrorInfo } from '../../core/errors';
import { withDataDamage } from '../../core/incremental/dataDamage';
import type { BackupFile } from '../../core/model/model';
import type { BackupFolder } from '../../core/ports';

const TIMEOUT_MS = 15_000;

/**
 * Returns a backup folder that lists a backup as damaged while its snapshots are missing in their bucket, and with
 * `mayLackData` while the bucket lacks packs.
 *
 * @param onUnknown is called if a bucket can't be listed
 */
export function withBucketsListed(
  backupFolder: BackupFolder,
  onUnknown: (part: UnknownPart) => void,
  signal: AbortSignal,
): BackupFolder {
  async function list(cluster?: string): Promise<BackupFile[]> {
    const files = await backupFolder.list(cluster);
    const first = files.find(usesBucket);
    if (first === undefined || cluster === undefined) return files;
    const { damageFinder } = await import('../../restic/upkeep/markBackups');
    const { withLostPacks } = await import('../../restic/upkeep/lostPacks');
    const timeout = AbortSignal.timeout(TIMEOUT_MS);
    const limited = AbortSignal.any([signal, timeout]);
    const findDamage = damageFinder(dirname(first.path), new Map(), limited);
    const unread: BackupFile[] = [];
    async function mark(file: BackupFile): Promise<BackupFile> {
      const { manifest } = file;
      if (manifest.incremental === undefined || !usesBucket(file)) return file;
      try {
        const damage = await findDamage(manifest.incremental);
        // The backup may have been deleted with its snapshots just now.
        if (damage !== undefined && (await backupFolder.get(manifest.id)) !== undefined)
          return { ...file, manifest: withDataDamage(manifest, damage) };
      } catch (error) {
        throwIfCancelled(signal);
        unread.push(file);
        const where = locationText(manifest.incremental.repositories[0]?.address ?? '');
        const silence = copyErrors.unreachable({ message: `${where} does not respond.` });
        onUnknown({
          what: 'repository',
          where,
          error: toErrorInfo(timeout.aborted ? silence : error),
        });
      }
      return file;
    }
    const marked = await Promise.all(files.map(mark));
    // A very large bucket can't be listed in time, which is no reason for an alarm.
    return unread.length === 0 ? withLostPacks(marked, 'bucket', limited) : marked;
  }
  return { ...backupFolder, list };
}

function usesBucket(file: BackupFile): boolean {
  const { repositories = [] } = file.manifest.incremental ?? {};
  return isUsableFile(file) && repositories.some(({ address }) => address !== undefined);
}
