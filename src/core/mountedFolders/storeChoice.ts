import { editList } from '../config/edit';
import type { ClusterConfig } from '../config/parse';
import type { FolderChoice, MountedFolders } from '../ports';

/**
 * Returns the text of a configuration with a choice of folders in a cluster's entry.
 *
 * @throws `config.badFolder`
 */
export function withFolderChoice(
  text: string,
  cluster: Pick<ClusterConfig, 'name' | 'connection' | 'backupFolder'>,
  folders: MountedFolders,
  choice: FolderChoice,
): string {
  return folders
    .edits(cluster, choice)
    .map((edit) => ({ ...edit, path: ['clusters', cluster.name, ...edit.path] }))
    .reduce(editList, text);
}
