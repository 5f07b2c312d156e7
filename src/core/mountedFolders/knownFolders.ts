import { toErrorInfo } from '../errors';
import type { Manifest } from '../model/model';
import type { NodeRename } from '../model/inventory';
import { namingBetween, renamesIn } from '../model/nodeRenames';
import type { BackupRequest, RunContext, ClusterDependencies } from '../ports';

type Cluster = Pick<ClusterDependencies, 'name' | 'definition' | 'backupFolder'>;

/**
 * Returns each folder as the newest backup that lists it has found it. All backups count, because one may lack a
 * project that was down, a node that was away, or what was not chosen.
 *
 * @param manifests newest first
 */
export function knownFoldersOf(
  manifests: readonly Partial<Pick<Manifest, 'folders' | 'created' | 'inventory'>>[],
  renames: readonly NodeRename[] = renamesIn(manifests),
): BackupRequest['knownFolders'] {
  const all = manifests.toReversed().flatMap(({ folders = [], created = '' }) => {
    const naming = namingBetween(renames, Date.parse(created));
    return folders.map((folder) => ({ ...folder, node: naming(folder.node) }));
  });
  const newest = new Map(all.map((folder) => [`${folder.node}\0${folder.path}`, folder]));
  return newest.size === 0 ? undefined : [...newest.values()];
}

/** Reads `BackupRequest.knownFolders` from the backup folder, if the cluster type has mounted folders. */
export async function readKnownFolders(
  cluster: Cluster,
  context: Pick<RunContext, 'log'>,
): Promise<BackupRequest['knownFolders']> {
  return knownFoldersOf(await readManifests(cluster, context));
}

/** Without its manifests, a large folder is undecided again, which the verdict reports. So a failure stops nothing. */
export async function readManifests(
  { name, definition, backupFolder }: Cluster,
  { log }: Pick<RunContext, 'log'>,
): Promise<Manifest[]> {
  if (definition.capabilities.folders === undefined) return [];
  try {
    return (await backupFolder.list(name)).map(({ manifest }) => manifest);
  } catch (error) {
    log.info(
      `The folders in the backups of "${name}" are not known: ${toErrorInfo(error).message}`,
    );
    return [];
  }
}
