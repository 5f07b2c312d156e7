import { randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, rename, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { removeOnExit } from './cleanup';

/** The checkout's top folder, computed from this file's location under out/. */
export const repositoryRoot = resolve(__dirname, '..', '..', '..');

/** The folder that keeps downloaded programs between runs. */
export function cacheFolder(): string {
  return resolve(process.env['CLUSTER_BACKUP_CACHE'] ?? join(repositoryRoot, '.cache'));
}

export async function exists(path: string): Promise<boolean> {
  return stat(path).then(
    () => true,
    () => false,
  );
}

/** Creates a temporary folder that is deleted when the process exits, at the latest. */
export async function temporaryFolder(
  name: string,
): Promise<{ path: string; remove: () => Promise<void> }> {
  const path = await mkdtemp(join(tmpdir(), `cluster-backup-${name}-`));
  return { path, remove: removeOnExit({ folder: path }) };
}

/**
 * Returns the folder `target`, and creates it with `fill` if it is missing. `fill` works in a draft folder that is then
 * renamed, so an existing folder is always complete. If two processes race, the second discards its draft.
 */
export async function ensureCachedFolder(
  target: string,
  fill: (folder: string) => Promise<void>,
): Promise<string> {
  if (await exists(target)) return target;
  await mkdir(dirname(target), { recursive: true });
  const draft = `${target}.${process.pid}-${randomBytes(4).toString('hex')}.partial`;
  const removeDraft = removeOnExit({ folder: draft });
  try {
    await mkdir(draft);
    await fill(draft);
    await rename(draft, target).catch(async (error: unknown) => {
      if (!(await exists(target))) throw error;
    });
  } finally {
    await removeDraft();
  }
  return target;
}

/** Removes a folder, with retries because a process that was just stopped may still write to it. */
export async function removeFolder(path: string): Promise<void> {
  await rm(path, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 });
}
