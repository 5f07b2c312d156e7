import { posix } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { messageOf, throwIfCancelled } from '../../../../../core/errors';
import type { RunContext } from '../../../../../core/ports';
import { textAt } from '../../../../shared/jsonValues';
import type { Definition } from '../../../archive/layout';
import type { DockerConnections } from '../../../cluster/connections';
import type { DockerEngine } from '../../../engine/engine';
import { statPath } from '../../../engine/pathStat';
import type { HelperContainers } from '../../../helperContainers/helperContainers';
import { normalizedPath } from '../../../objects/folders/mounts';
import { parentPathsOf } from '../pathReader';
import { PATH_CONCURRENCY } from './decideFolders';
import { isPlannedFolder } from './planFolders';
import { mapConcurrently } from '../../../../../core/util/concurrent';
import { PARALLEL_NODES } from '../../../cluster/engines';

interface ReadData {
  groups: readonly { volumes: readonly Definition[] }[];
  /** By node: the engines that leave out nested file systems when asked to. */
  recentEngines: ReadonlyMap<string, DockerEngine>;
}

/**
 * Finds where the file system of each mounted folder, and of each volume with `o: bind`, is mounted. A program that finds
 * the bare mount point may fill it again, so the files alone do not show that a disk is missing.
 *
 * @returns by ID, without those for which it is not known
 */
export async function findMountPoints(
  connections: DockerConnections,
  { groups, recentEngines }: ReadData,
  { signal, log }: RunContext,
): Promise<Map<string, string>> {
  const found = new Map<string, string>();
  const run = connections.helpersFor('backup', log);
  await mapConcurrently(recentEngines, PARALLEL_NODES, async ([node, engine]) => {
    const places = groups
      .flatMap(({ volumes }) => volumes.filter((one) => one.node === node))
      .flatMap((one) => folderOf(one).map((path) => ({ id: one.id, path })));
    if (places.length === 0) return;
    const paths = [...new Set(places.flatMap(({ path }) => withParents(path)))];
    try {
      const points = await mountPointsAmong(paths, engine, await run.on(engine), signal);
      for (const { id, path } of places)
        found.set(id, withParents(path).findLast((one) => points.has(one)) ?? '/');
    } catch (error) {
      throwIfCancelled(signal);
      log.info(`The disks of the folders on ${node} are not known: ${messageOf(error)}`);
    }
  });
  return found;
}

function folderOf(content: Definition): string[] {
  if (isPlannedFolder(content)) {
    return content.source.folder.Type === 'file' ? [] : [content.realPath];
  }
  const device = textAt(content.value, 'Options', 'device') ?? '';
  const isBound = /\br?bind\b/.test(textAt(content.value, 'Options', 'o') ?? '');
  return isBound && /^\/./.test(device) ? [normalizedPath(device)] : [];
}

const withParents = (path: string) => [...parentPathsOf(path), path];

/** Seen through a mount of its parent without the file systems below, a mount point is another folder. */
async function mountPointsAmong(
  paths: readonly string[],
  engine: DockerEngine,
  helpers: HelperContainers,
  signal: AbortSignal,
): Promise<Set<string>> {
  const folders = ['/', ...paths];
  const targetOf = (folder: string) => `/${folders.indexOf(folder)}`;
  const mounts = folders.map((folder) => ({ folder, target: targetOf(folder), isShallow: true }));
  const container = await helpers.createWithMounts(mounts, signal);
  const stat = (path: string) => statPath(engine, container, path, signal);
  const points = new Set<string>();
  await mapConcurrently(paths, PATH_CONCURRENCY, async (path) => {
    const below = posix.join(targetOf(posix.dirname(path)), posix.basename(path));
    const covered = await stat(below);
    const actual = await stat(targetOf(path));
    if (isDeepStrictEqual(covered, actual)) return;
    // A folder that is written to differs from one moment to the next.
    if (isDeepStrictEqual(covered, await stat(below))) points.add(path);
  });
  return points;
}
