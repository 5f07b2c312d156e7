import type { ListedCluster } from '../../runtime/cluster/clusterBackups';
import { mapLimited } from '../../host/fs/files';
import { isStored } from '../../core/backups/backup';
import type { BackupList, UnknownPart } from '../../core/backups/backupList';
import { locationText, locationsOf } from '../../core/copies/copyAddress';
import { type ErrorInfo, unlessCancelled } from '../../core/errors';
import { clusterOfFolder } from '../../core/util/paths';
import type { Cli } from '../cli';
import { configuredBackupFolders } from '../configuration';
import { listBackupsOf, type ListOptions } from './clusterBackups';
import type { ClusterBackups } from './lookupTypes';

const PARALLEL_CLUSTERS = 8;

/** Like `listBackupsOf`, for a command that needs files. */
export async function listStoredBackups(
  cli: Cli,
  cluster: ListedCluster,
  options: ListOptions,
): Promise<ClusterBackups> {
  const list = await listBackupsOf(cli, cluster, options);
  return { ...list, backups: list.backups.filter(isStored), cluster };
}

/**
 * Lists what the configured backup folders contain, also of clusters that are no longer configured.
 *
 * @param name only this cluster
 */
export async function listBackupFolders(
  cli: Cli,
  { name, skipImport = false }: { name?: string | undefined; skipImport?: boolean } = {},
): Promise<ClusterBackups[]> {
  const all: ListedCluster[] = [];
  for (const { folder, clusters } of configuredBackupFolders(await cli.configuration())) {
    const opened = await cli.services.openFolder(folder, cli.context.log);
    // The lists of the configured clusters say why a folder can't be read.
    const names = await opened.clusters().catch(unlessCancelled((): string[] => []));
    const others = names.filter((one) => clusterOfFolder(clusters, one) === undefined);
    all.push(
      ...clusters,
      ...others.map((one) => ({ name: one, system: '', backupFolder: folder })),
    );
  }
  return mapLimited(
    all.filter((cluster) => (name ?? cluster.name) === cluster.name),
    PARALLEL_CLUSTERS,
    (cluster) => listStoredBackups(cli, cluster, { locations: 'never', skipImport }),
  );
}

/** Returns the lists with the copies at all locations. */
export function withCopies(
  cli: Cli,
  lists: readonly ClusterBackups[],
  { isPatient = false } = {},
): Promise<ClusterBackups[]> {
  return mapLimited(lists, PARALLEL_CLUSTERS, async (list) =>
    locationsOf(list.cluster).length === 0
      ? list
      : listStoredBackups(cli, list.cluster, { locations: 'always', isPatient }),
  );
}

/** Returns why a cluster's folder can't be read, if it can't. */
export function folderErrorOf({ unknown }: BackupList): ErrorInfo | undefined {
  return unknown.find(({ what }) => what === 'backupFolder')?.error;
}

/** Returns why the backup folder can't be read, unless copies were found that take its place. */
export function failureOf(list: ClusterBackups): ErrorInfo | undefined {
  const areCopiesKnown =
    locationsOf(list.cluster).length > 0 && !list.unknown.some(({ what }) => what === 'location');
  return list.backups.length > 0 || areCopiesKnown ? undefined : folderErrorOf(list);
}

/** Says that copies are used, because the backup folder has no backup of a cluster. */
export function usingCopiesText(list: ClusterBackups, locations: readonly string[]): string {
  const { name, backupFolder } = list.cluster;
  const reason =
    folderErrorOf(list)?.message ??
    `The backup folder ${backupFolder} has no backups of "${name}".`;
  return `${reason} Using the copies at ${[...new Set(locations)].map(locationText).join(', ')}.`;
}

/** Says where there may be more backups. Each text is returned once. */
export function unknownTexts(unknown: readonly UnknownPart[]): string[] {
  const texts = unknown.map(({ what, where, error: { message, next } }) =>
    what === 'location'
      ? `The copies at ${locationText(where)} are not known: ${message} ${next}`
      : `${what === 'repository' ? 'Bucket not readable' : 'Not searched'}: ${message} ${next}`,
  );
  return [...new Set(texts)];
}
