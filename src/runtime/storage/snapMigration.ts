import { mkdir, readdir, readlink } from 'node:fs/promises';
import { join } from 'node:path';
import { toErrorInfo } from '../../core/errors';
import { homeFolder } from '../../core/util/home';
import type { Log } from '../../core/ports';
import { FOLDER_MODE } from '../../host/fs/files';
import { rename } from '../../host/fs/retryingFs';
import { openBackupFolder } from '../../backupFolder/backupFolder';
import { mergeBackups } from './mergeBackups';
import { userFolders } from '../../host/environment/userFolders';
import { backupFolderOptions } from './backupFolderOptions';
import type { Environment } from '../../core/util/environment';

/** State that is useless in the new folder: temporary files, and backup folder IDs stored by path. */
const UNMOVED_STATE = ['scratch', 'vaults'];

/**
 * Moves backups and state that earlier versions stored in the folders of the VS Code snap, where an update, a revert or
 * the removal of the snap hides or deletes them. Anything that can't be moved is tried again by the next call.
 */
export async function migrateFromSnap(
  env: Environment,
  log: Log,
  home = homeFolder(),
): Promise<void> {
  if (process.platform !== 'linux' || Boolean(env.CLUSTER_BACKUP_HOME)) return;
  const to = userFolders(env);
  const backupFolder = openBackupFolder(backupFolderOptions(to.backupFolder, log, to));
  for (const { folder, isCurrent } of await findSnapFolders(home)) {
    try {
      await mergeBackups(join(folder, 'vault'), backupFolder, log);
      // Other revisions have outdated copies: work that was interrupted then has since been completed.
      if (isCurrent) await moveState(join(folder, 'state'), to.state);
    } catch (error) {
      const { message } = toErrorInfo(error);
      log.warn(`The backups in ${folder} could not be moved to ${to.backupFolder}: ${message}`);
    }
  }
}

/**
 * Finds our folder in each revision of each snap. The current revision comes first, then the newest, because their
 * manifests are the most recent.
 */
async function findSnapFolders(home: string): Promise<{ folder: string; isCurrent: boolean }[]> {
  const found: { folder: string; isCurrent: boolean; revision: number }[] = [];
  for (const snap of await listSubfolders(join(home, 'snap'))) {
    const current = await readlink(join(home, 'snap', snap, 'current')).catch(() => '');
    for (const revision of await listSubfolders(join(home, 'snap', snap))) {
      const data = join(home, 'snap', snap, revision, '.local', 'share');
      if (!(await listSubfolders(data)).includes('cluster-backup')) continue;
      found.push({
        folder: join(data, 'cluster-backup'),
        isCurrent: revision === current,
        revision: Number(revision.replace('x', '')),
      });
    }
  }
  return found.sort((a, b) => Number(b.isCurrent) - Number(a.isCurrent) || b.revision - a.revision);
}

async function listSubfolders(folder: string): Promise<string[]> {
  const entries = await readdir(folder, { withFileTypes: true }).catch(() => []);
  return entries.filter((entry) => entry.isDirectory()).map(({ name }) => name);
}

async function moveState(from: string, to: string): Promise<void> {
  const entries = await readdir(from, { withFileTypes: true }).catch(() => []);
  for (const entry of entries.filter(({ name }) => !UNMOVED_STATE.includes(name))) {
    const source = join(from, entry.name);
    const target = join(to, entry.name);
    if (entry.isDirectory()) await moveState(source, target);
    else {
      await mkdir(to, { recursive: true, mode: FOLDER_MODE });
      await rename(source, target);
    }
  }
}
