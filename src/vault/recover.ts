import { lstat } from 'node:fs/promises';
import { join } from 'node:path';
import { renameSynced } from './files';
import { rm } from './patient';
import { readText } from './smallFile';
import { heldSince } from './lock';
import { parseManifest } from './manifestFile';
import { clearDeadMarker, markerState } from './marker';
import {
  CHECK_LOCK_HOLDER,
  COPY_LOCK,
  DEAD,
  DELETING,
  LOCK_HOLDER,
  MANIFEST,
  PARTIAL,
  SERVED,
  TEMP,
  UPDATING,
} from './names';
import { finishRemoval } from './remove';
import { readFolder } from './scan';
import { writingHere } from './writer';
import { STALE_MS } from './heartbeat';

/**
 * Deletes the leftovers of dead processes, and completes work that lacked only its last step.
 *
 * @param clusters the clusters whose folders are cleaned up
 * @param staleMs a process without a heartbeat for this long counts as dead
 * @returns one line for each action
 */
export async function recoverVault(
  root: string,
  clusters: readonly string[],
  staleMs: number,
): Promise<string[]> {
  const done: string[] = [];
  for (const cluster of clusters) {
    const names = (await readFolder(join(root, cluster))).map((entry) => entry.name);
    const context = { root, cluster, folder: join(root, cluster), staleMs, done };
    await recoverDeletions(context, names);
    await recoverManifests(context, names);
    await recoverPartials(context, names);
  }
  return done;
}

interface Context {
  root: string;
  cluster: string;
  folder: string;
  staleMs: number;
  done: string[];
}

async function recoverDeletions(context: Context, names: string[]): Promise<void> {
  for (const name of names.filter((one) => one.endsWith(DELETING))) {
    const file = name.slice(0, -DELETING.length);
    const result = await finishRemoval(join(context.folder, file), context.staleMs);
    if (result === undefined) continue;
    const what =
      result === 'kept' ? 'kept a backup whose deletion had not started' : 'deletion completed';
    say(context, file, what);
  }
}

/** Files that belong to the folder and not to a backup. They are written again when needed. */
const OF_FOLDER = [LOCK_HOLDER, CHECK_LOCK_HOLDER, COPY_LOCK, SERVED];

/**
 * Renames new manifests that lacked only that step, and deletes other temporary ones. Then deletes dead owner files.
 */
async function recoverManifests(context: Context, names: string[]): Promise<void> {
  const { folder, staleMs } = context;
  for (const name of names.filter((one) => one.endsWith(TEMP))) {
    const path = join(folder, name);
    if (OF_FOLDER.some((beginning) => name.startsWith(beginning))) {
      if ((await ageOf(path)) > staleMs) await rm(path, { force: true });
      continue;
    }
    if (!name.includes(MANIFEST)) continue;
    const file = name.slice(0, name.indexOf(MANIFEST));
    if (await isBeingChanged(join(folder, file), path, staleMs)) continue;
    if (await completes(context, path, file, names)) {
      await renameSynced(path, join(folder, file) + MANIFEST);
      say(context, file, 'backup completed');
    } else {
      await rm(path, { force: true });
      say(context, name, 'unfinished manifest removed');
    }
  }
  for (const name of names.filter((one) => one.endsWith(UPDATING) || one.endsWith(DEAD))) {
    const path = join(folder, name);
    if ((await markerState(path, staleMs)) === 'dead') await clearDeadMarker(path, staleMs);
  }
}

async function isBeingChanged(file: string, temp: string, staleMs: number): Promise<boolean> {
  const marker = await markerState(file + UPDATING, staleMs);
  return marker === 'alive' || (marker === 'absent' && (await ageOf(temp)) < staleMs);
}

/** Whether the backup's file is complete but has no manifest, and this temporary manifest is valid for it. */
async function completes(
  { root, cluster, folder }: Context,
  temp: string,
  file: string,
  names: string[],
): Promise<boolean> {
  if (names.includes(file + MANIFEST) || !names.includes(file)) return false;
  const stat = await lstat(join(folder, file)).catch(() => undefined);
  const text = await readText(temp).catch(() => '');
  const reading = parseManifest(join(root, cluster, file + MANIFEST), text, cluster, file);
  return 'manifest' in reading && stat?.isFile() === true && stat.size === reading.manifest.bytes;
}

/**
 * Yields partial files without a writer. A partial has one while a live work or copy lock exists that was taken before
 * the file was written.
 */
async function* deadPartials(context: Pick<Context, 'folder' | 'staleMs'>, names: string[]) {
  const partials = names.filter((one) => one.endsWith(PARTIAL));
  if (partials.length === 0) return;
  const held = await Promise.all(
    (['work', 'copy'] as const).map((kind) => heldSince(context.folder, context.staleMs, kind)),
  );
  for (const name of partials) {
    const path = join(context.folder, name);
    if (writingHere.has(path)) continue;
    const stat = await lstat(path).catch(() => undefined);
    if (stat === undefined || held.some((since) => since !== undefined && stat.mtimeMs >= since)) {
      continue;
    }
    yield name;
  }
}

async function recoverPartials(context: Context, names: string[]): Promise<void> {
  for await (const name of deadPartials(context, names)) {
    await rm(join(context.folder, name), { force: true });
    say(context, name, 'unfinished backup removed');
  }
}

async function ageOf(path: string): Promise<number> {
  const stat = await lstat(path).catch(() => undefined);
  return stat === undefined ? 0 : Date.now() - stat.mtimeMs;
}

function say({ cluster, done }: Context, name: string, what: string): void {
  done.push(`${cluster}/${name}: ${what}`);
}

/** Names of the unfinished backups, manifests and deletions in a cluster's folder that no process works on. */
export async function unfinishedFiles(folder: string, staleMs = STALE_MS): Promise<string[]> {
  const names = (await readFolder(folder)).map(({ name }) => name);
  const left: string[] = [];
  for await (const name of deadPartials({ folder, staleMs }, names)) left.push(name);
  for (const name of names) {
    const isLeft = name.endsWith(DELETING)
      ? (await markerState(join(folder, name), staleMs)) === 'dead'
      : name.endsWith(TEMP) &&
        name.includes(MANIFEST) &&
        (await ageOf(join(folder, name))) > staleMs;
    if (isLeft) left.push(name);
  }
  return left;
}
