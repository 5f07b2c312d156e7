import { createReadStream, createWriteStream, type Stats } from 'node:fs';
import { link, realpath, rmdir, symlink, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { renamesTo } from '../core/backups/renamedClusters';
import { throwIfCancelled } from '../core/errors';
import type { BackupFolder, RunContext } from '../core/ports';
import { succeeds } from '../core/util/catchErrors';
import { backupFolderError, backupFolderErrors } from '../host/fs/errors';
import { makeFolder, syncFolder } from '../host/fs/files';
import { rename, rm } from '../host/fs/retryingFs';
import type { LocalBackupFolder } from './backupFolder';
import { addRename, readRenames } from './clusterRecords';
import { hideFromGit } from './gitIgnore';
import { KNOWN_IDS_FOLDER, PARTIAL_SUFFIX } from './names';
import { entriesToMove, whileUnused } from './renameCluster';
import { lstatIfExists } from './scan';

interface Move {
  cluster: string;
  from: BackupFolder;
  to: LocalBackupFolder;
}

type Context = Pick<RunContext, 'signal' | 'progress'>;

/**
 * Refuses a backup folder that has other files under the cluster's name, because its policy would prune them. What an
 * interrupted move has left there is accepted.
 *
 * @throws `vault.exists`, `vault.notMounted`
 */
export async function assertNoOtherFiles({ cluster, from, to }: Move): Promise<void> {
  const contentsOf = async (folder: BackupFolder) => [
    ...(await folder.list(cluster)).map(({ manifest }) => manifest.id),
    ...(await entriesToMove(join(folder.location, cluster)))
      .map(({ name }) => name)
      .filter((name) => !name.startsWith('.') && !name.endsWith(PARTIAL_SUFFIX)),
  ];
  const own = new Set(await contentsOf(from));
  if ((await contentsOf(to)).every((entry) => own.has(entry))) return;
  throw backupFolderErrors.exists({
    message: `${join(to.location, cluster)} already has other backups or files.`,
    next: 'Choose another folder, or move those files away first.',
  });
}

/**
 * Moves all that a backup folder has of a cluster to another one. Nothing is deleted before all is there and the
 * configuration names it, so an interruption leaves the configured folder complete.
 *
 * @param locations the addresses of the cluster's copies
 * @param switchOver writes the configuration
 * @throws `vault.locked` while the cluster is in use, and the errors of either backup folder
 */
export async function moveCluster(
  move: Move,
  locations: readonly string[],
  switchOver: () => Promise<void>,
  context: Context,
): Promise<void> {
  const { cluster, from, to } = move;
  // The IDs come last and go first, so that no backup seems to have vanished.
  const parts = [cluster, join(KNOWN_IDS_FOLDER, cluster)];
  await whileUnused(from, cluster, 'move', locations, async () => {
    // This also fails if both are one folder under two paths.
    await whileUnused(to, cluster, 'move', [], async () => {
      await assertNoOtherFiles(move);
      await copyParts(move, parts, context);
    });
    await switchOver();
    for (const part of parts.toReversed()) await empty(join(from.location, part));
  });
  for (const part of parts) await succeeds(rmdir(join(from.location, part)));
}

async function copyParts({ cluster, from, to }: Move, parts: string[], context: Context) {
  const wasEmpty = (await entriesToMove(join(to.location, cluster))).length === 0;
  let done = 0;
  const count = (bytes: number) =>
    context.progress({ phase: 'Copying', done: (done += bytes), unit: 'bytes' });
  try {
    await makeFolder(join(to.location, KNOWN_IDS_FOLDER));
    await hideFromGit(to.location, cluster);
    for (const part of parts)
      await copyFolder(join(from.location, part), join(to.location, part), context.signal, count);
    for (const renamed of renamesTo(await readRenames(from.location), cluster))
      await addRename(to.location, renamed);
  } catch (error) {
    if (wasEmpty)
      for (const part of parts.toReversed()) await succeeds(empty(join(to.location, part)));
    throwIfCancelled(context.signal);
    throw backupFolderError(error, 'Moving the backups', to.location, 'write');
  }
}

async function copyFolder(
  from: string,
  to: string,
  signal: AbortSignal,
  count: (bytes: number) => void,
): Promise<void> {
  const entries = await entriesToMove(from);
  await makeFolder(to);
  for (const { name } of entries) {
    throwIfCancelled(signal);
    const [source, target] = [join(from, name), join(to, name)];
    // Records are written without the lock, so a temporary file may be gone.
    const stat = await lstatIfExists(source);
    if (stat === undefined) continue;
    if (stat.isDirectory()) await copyFolder(source, target, signal, count);
    else await copyFile(source, stat, target, signal, count);
  }
  await syncFolder(to);
}

async function copyFile(
  source: string,
  stat: Stats,
  target: string,
  signal: AbortSignal,
  count: (bytes: number) => void,
): Promise<void> {
  const partial = target + PARTIAL_SUFFIX;
  await rm(partial, { force: true });
  if (stat.isSymbolicLink()) await symlink(await realpath(source), partial);
  else if (!(await succeeds(link(source, partial)))) {
    const reading = createReadStream(source).on('data', ({ length }) => count(length));
    await pipeline(reading, createWriteStream(partial, { mode: stat.mode, flush: true }), {
      signal,
    });
    // A file with another time would be read again, as one that was changed by hand.
    await utimes(partial, stat.atime, stat.mtime);
  }
  await rename(partial, target);
  // A rename does nothing if both names are links to one file.
  await rm(partial, { force: true });
}

async function empty(folder: string): Promise<void> {
  for (const { name } of await entriesToMove(folder))
    await rm(join(folder, name), { recursive: true, force: true });
}
