import { clusterInFileName } from '../copies/copyNames';
import type { Manifest } from '../model/model';
import type { BackupFolder, ClusterRename } from '../ports';
import { linksOf } from './lines';

/** At the top of a backup folder, and of a location. */
export const RENAMES_FILE = '.renames.json';

/**
 * Returns today's name of the cluster that a backup was made for. Another cluster may have taken its name since.
 *
 * @param renames oldest first
 */
export function currentNameOf(
  renames: readonly ClusterRename[],
  folder: string,
  created: string,
): string {
  const isLater = ({ at }: ClusterRename) => Date.parse(at) > Date.parse(created);
  return renames
    .filter(isLater)
    .reduce((name, { from, to }) => (name === from ? to : name), folder);
}

/** Returns the names that a cluster has had. */
export function previousNamesOf(renames: readonly ClusterRename[], cluster: string): string[] {
  return renamesTo(renames, cluster).flatMap(({ from }) => (from === cluster ? [] : from));
}

/** Other machines at a location may have a cluster with the same name. */
export function isRenameOf({ links }: ClusterRename, manifest: Manifest): boolean {
  const { vault, machine, continues = [] } = manifest;
  if (links === undefined || vault === undefined) return true;
  const own = linksOf({ folderIds: [vault], continues, ...(machine && { machine }) });
  return own.some((link) => links.includes(link));
}

/** Returns today's name of the cluster that a copy in this folder of a location belongs to. */
export function clusterOfCopy(
  all: readonly ClusterRename[],
  folder: string,
  manifest: Manifest,
): string {
  const { file, created } = manifest;
  const renames = all.filter((rename) => isRenameOf(rename, manifest));
  const wasMoved = currentNameOf(renames, clusterInFileName(file) ?? folder, created) === folder;
  return wasMoved ? folder : currentNameOf(renames, folder, created);
}

/** Returns the renames that have led to a cluster's name. */
export function renamesTo(renames: readonly ClusterRename[], cluster: string): ClusterRename[] {
  const chain: ClusterRename[] = [];
  for (const one of [...renames].reverse())
    if (one.to === (chain[0]?.from ?? cluster)) chain.unshift(one);
  return chain;
}

/** Returns the renames that a backup folder has recorded, after those on the lost machine of a recovered cluster. */
export async function knownRenames(
  backupFolder: Pick<BackupFolder, 'records'>,
  cluster: string,
): Promise<ClusterRename[]> {
  const takeover = await backupFolder.records.takeover.read(cluster);
  return [...(takeover?.renames ?? []), ...(await backupFolder.records.renames.read())];
}
