import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import * as vscode from 'vscode';
import { backupsInFolder, type ClusterEntry } from '../../runtime/cluster/clusterEntry';
import { isDeletedWithContainer } from '../../host/environment/container';
import { setBackupFolder } from '../../core/config/edit';
import { homeFolder } from '../../core/util/home';
import { isInside } from '../../core/util/paths';
import { changeConfigText, configFileOf } from '../configText';
import type { PickItem } from '../ui/quickPickItems';
import { withStatusBarProgress } from '../ui/progress';
import type { Services } from '../services';

/**
 * The backup folder in a project. The name identifies this extension and does not clash with the project's folders.
 */
const PROJECT_BACKUP_FOLDER = '.cluster-backup';

interface FolderPick extends PickItem {
  folder: () => Promise<string>;
}

/**
 * Asks where to store a cluster's backups if it uses the default backup folder and a rebuild of the container would
 * delete that backup folder. The answer is written to the configuration, so it is asked only once.
 *
 * @param isDeleted whether a rebuild deletes a folder
 * @returns the cluster with its updated configuration
 * @throws `core.cancelled`
 */
export async function ensureBackupFolderSurvivesRebuild(
  services: Pick<Services, 'ui' | 'store' | 'machines'>,
  entry: ClusterEntry,
  isDeleted = (folder: string) => isDeletedWithContainer(folder, process.env),
): Promise<ClusterEntry> {
  if (entry.server !== undefined) return entry;
  const { ui, store } = services;
  const { file, name, backupFolder, isDefaultBackupFolder } = entry.config;
  if (process.env.CLUSTER_BACKUP_HOME || !isDefaultBackupFolder || !(await isDeleted(backupFolder)))
    return entry;
  const picked = await ui.pick(await folderPicks(services, backupFolder, isDeleted), {
    isConsent: true,
    title: `Backup folder for ${name}`,
    placeHolder: 'Select where to store the backups',
  });
  const folder = await picked.folder();
  const switchOver = () =>
    changeConfigText(services, configFileOf(entry), (text) =>
      setBackupFolder(text, name, portablePath(file, folder)),
    );
  if (folder === backupFolder) await switchOver();
  else await createFolderAndMoveBackups(services, entry, folder, switchOver);
  return store.entries.find(({ key }) => key === entry.key) ?? entry;
}

async function folderPicks(
  { ui }: Pick<Services, 'ui'>,
  backupFolder: string,
  isDeleted: (folder: string) => Promise<boolean>,
): Promise<FolderPick[]> {
  const picks: FolderPick[] = [];
  for (const { name, uri } of vscode.workspace.workspaceFolders ?? []) {
    if (uri.scheme !== 'file' || (await isDeleted(uri.fsPath))) continue;
    picks.push({
      icon: 'folder',
      label: name,
      description: PROJECT_BACKUP_FOLDER,
      detail: 'Kept after a rebuild of the container. Git ignores the folder',
      folder: () => Promise.resolve(join(uri.fsPath, PROJECT_BACKUP_FOLDER)),
    });
  }
  return [
    ...picks,
    {
      icon: 'folder-opened',
      label: 'Other Folder…',
      detail: 'For example, a volume that is mounted in the container',
      folder: async () => {
        const options = { canSelectFiles: false, canSelectFolders: true, openLabel: 'Select' };
        return (await ui.openFile({ title: 'Select a folder for backups', ...options })).fsPath;
      },
    },
    {
      icon: 'warning',
      label: 'This Container',
      detail: 'Deleted by a rebuild of the container',
      folder: () => Promise.resolve(backupFolder),
    },
  ];
}

/** Creates the backup folder, and moves the cluster's existing backups into it. @param switchOver writes the configuration */
async function createFolderAndMoveBackups(
  { machines }: Pick<Services, 'machines'>,
  entry: ClusterEntry,
  folder: string,
  switchOver: () => Promise<void>,
): Promise<void> {
  const { config } = entry;
  await mkdir(folder, { recursive: true, mode: 0o700 });
  if (folder.endsWith(PROJECT_BACKUP_FOLDER)) await writeFile(join(folder, '.gitignore'), '*\n');
  if (backupsInFolder(entry).length === 0) return switchOver();

  await withStatusBarProgress(`Moving backups of ${config.name}`, () =>
    machines.local.call('moveCluster', { config, to: folder, switchOver }),
  );
}

/**
 * Returns a path relative to the file or the home folder if possible, because the configuration may be used on other
 * machines.
 */
function portablePath(file: string, folder: string): string {
  if (isInside(dirname(file), folder)) return `./${relative(dirname(file), folder)}`;
  const home = homeFolder();
  return isInside(home, folder) ? `~/${relative(home, folder)}` : folder;
}
