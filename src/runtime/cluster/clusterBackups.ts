import { join } from 'node:path';
import { openBackupFolder } from '../../backupFolder/backupFolder';
import { withSummaryCache } from '../../backupFolder/summaryCache';
import { isStored, type StoredBackup } from '../../core/backups/backup';
import { newestRestorable, type Requirement } from '../../core/backups/restorable';
import { newestInventoried } from '../../core/protection/lastGood';
import { locationsOf } from '../../core/copies/copyAddress';
import {
  type BackupList,
  type BackupSources,
  listClusterBackups,
  type LocationsToList,
  type UnknownPart,
} from '../../core/backups/backupList';
import type { ClusterConfig } from '../../core/config/parse';
import type { BackupFolder, RunContext } from '../../core/ports';
import { defined } from '../../core/util/defined';
import { loadSystem } from '../../systems/catalog';
import { userFolders } from '../../host/environment/userFolders';
import { backupFolderOptions } from '../storage/backupFolderOptions';
import { withBucketsListed } from '../storage/bucketData';
import { readObservations } from './observations';

/** What is needed of a cluster to list its backups. It contains no secret. */
export type ListedCluster = Pick<ClusterConfig, 'name' | 'system' | 'backupFolder' | 'policy'> & {
  /** The configuration file. With it, the open problems of its schedules are read too. */
  file?: string;
};

/**
 * Lists the backups of a configured cluster.
 *
 * @param more.listPlatform without it, backups on the platform are left out
 */
export async function backupsOfCluster(
  { name, system, backupFolder, policy, file }: ListedCluster,
  locations: LocationsToList,
  context: Pick<RunContext, 'signal' | 'clock' | 'log'>,
  more: Partial<Pick<BackupSources, 'listPlatform' | 'listLocation' | 'backupFolder'>> = {},
): Promise<BackupList> {
  const sources: BackupSources = {
    cluster: name,
    policy,
    backupFolder: openBackupFolder(backupFolderOptions(backupFolder, context.log)),
    hasExports: (await loadSystem(system))?.capabilities.exports !== undefined,
    locations: locationsOf({ policy }),
    async listLocation(at, request) {
      // Most listings need no location, and its code takes long to load.
      const { listLocation } = await import('../storage/listLocation');
      return listLocation(at, { cluster: name, ...request }, context.signal);
    },
    ...more,
  };
  const buckets = new Map<string, UnknownPart>();
  const onUnknown = (part: UnknownPart) => buckets.set(part.where, part);
  sources.backupFolder = withPacksListed(sources.backupFolder, context.signal);
  if (locations !== 'never')
    sources.backupFolder = withBucketsListed(sources.backupFolder, onUnknown, context.signal);
  const cacheFolder = join(userFolders(process.env).state, 'summaries');
  const list = await withSummaryCache(
    { cacheFolder, backupFolder, cluster: name },
    () => listClusterBackups(sources, locations, context),
    ({ backups }) => decidingManifests(backups.filter(isStored), sources, context.clock.now()),
  );
  const unknown = [...list.unknown, ...buckets.values()];
  const observed = unknown.some(({ what }) => what === 'backupFolder')
    ? undefined
    : await readObservations(
        { name, backupFolder, ...defined({ policy, file }) },
        list.backups,
        context.clock.now(),
      );
  return { ...list, unknown, observed };
}

/** Returns a backup folder that lists a backup with `mayLackData` while its repository in that folder lacks packs. */
function withPacksListed(backupFolder: BackupFolder, signal: AbortSignal): BackupFolder {
  async function list(cluster?: string) {
    const files = await backupFolder.list(cluster);
    if (!files.some(({ manifest }) => manifest.incremental)) return files;
    const { withLostPacks } = await import('../../restic/upkeep/lostPacks');
    return withLostPacks(files, 'folder', signal);
  }
  return { ...backupFolder, list };
}

/** Returns the manifests of the backup to restore from, of the current losses, and of the last rehearsal. */
function decidingManifests(backups: StoredBackup[], requirement: Requirement, now: Date) {
  const [lastRehearsed] = backups
    .filter(({ rehearsed }) => rehearsed)
    .sort((a, b) => (b.rehearsed?.at ?? 0) - (a.rehearsed?.at ?? 0));
  return [newestRestorable(backups, requirement, now), newestInventoried(backups), lastRehearsed]
    .flatMap((backup) => backup?.files ?? [])
    .map(({ manifest }) => manifest);
}
