import { messageOf, throwIfCancelled } from '../../../../core/errors';
import type { RunContext } from '../../../../core/ports';
import { mapConcurrently } from '../../../../core/util/concurrent';
import type { Definition } from '../../archive/layout';
import { PARALLEL_NODES } from '../../cluster/engines';
import type { DockerEngine } from '../../engine/engine';
import { PARALLEL_REQUESTS } from '../../helperContainers/pathContainers';
import type { RunHelpers } from '../../helperContainers/runHelpers';
import { machinePathOf } from '../../objects/folders/folder';
import { declaredStorageOf, storageAt, type NodeMounts, type Storage } from '../../objects/storage';
import { isPlannedFolder } from '../folders/backup/planFolders';
import { PathReader } from '../folders/pathReader';
import { bindDeviceOf } from '../folders/write/pathsInUse';
import { readMounts } from './readMounts';

export interface Nodes {
  /** By node name. */
  engines: ReadonlyMap<string, DockerEngine>;
  helpers: RunHelpers;
}

/** Finds out what the storage of volumes and folders is, by their IDs. Only paths take requests. */
export async function findStorage(
  places: readonly Definition[],
  nodes: Nodes,
  context: Pick<RunContext, 'signal' | 'log'>,
): Promise<Map<string, Storage>> {
  const hasPaths = places.some((place) => pathOf(place) !== undefined);
  const mounts = hasPaths ? await readAllMounts(nodes, context) : new Map<string, NodeMounts>();
  const find = async (place: Definition): Promise<Storage> => {
    const { node = '' } = place;
    const path = pathOf(place);
    const engine = nodes.engines.get(node);
    if (path === undefined || engine === undefined) return declaredStorageOf(place);
    if (isPlannedFolder(place)) return storageAt(place.realPath, node, mounts);
    const paths = new PathReader(await nodes.helpers.on(engine), context.signal);
    return storageAt(await paths.realPath(path), node, mounts);
  };
  const entryOf = async (place: Definition) => [place.id, await find(place)] as const;
  return new Map(await mapConcurrently(places, PARALLEL_REQUESTS, entryOf));
}

function pathOf(place: Definition): string | undefined {
  return place.kind === 'folder' ? machinePathOf(place) : bindDeviceOf(place);
}

async function readAllMounts(
  { engines, helpers }: Nodes,
  { signal, log }: Pick<RunContext, 'signal' | 'log'>,
): Promise<Map<string, NodeMounts>> {
  const found = await mapConcurrently(engines, PARALLEL_NODES, async ([node, engine]) => {
    try {
      return [[node, await readMounts(engine, await helpers.on(engine), signal)] as const];
    } catch (error) {
      throwIfCancelled(signal);
      log.info(`It is not known which folders of ${node} are on shares: ${messageOf(error)}`);
      return [];
    }
  });
  return new Map(found.flat());
}
