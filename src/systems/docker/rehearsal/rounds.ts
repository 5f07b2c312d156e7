import type { RestoreChoices } from '../../../core/model/model';
import type { Contents, RehearsalSystem } from '../../../core/ports';
import { isObject, type JsonObject, objectAt } from '../../shared/jsonValues';
import { ON_NODES } from '../objects/portable';
import { REHEARSAL } from '../changes/rehearsal';
import { BLOCKER_CODES } from '../changes/model';
import { KEEP_UNNAMED } from '../changes/unnamed';
import { isInMemoryVolume, externalStorageOf } from '../objects/volumeStorage';
import { rehearsalVolumeOf } from '../restore/folders/foldersAsVolumes';

/** The kinds that differ from one swarm to another. */
const SWARM_SPECIFIC_KINDS = ['node', 'swarm', 'network'];
/** A restored secret has another time of creation. The restore itself compares the rest. */
const SWARM_SECRET = /^secret\/[^/]+$/;
const NO_LIMIT = { limit: Infinity };
const NODE_ID_CONSTRAINT = /node\.id\s*[=!]=\s*@/i;

interface Volume {
  path: string;
  name: string;
}

/** Lists the backup's node names, those with volumes first. */
export function nodeNamesIn(contents: Contents): string[] {
  const names = ['volume/', 'folder/', 'node/'].flatMap((folder) =>
    contents.list(folder, NO_LIMIT).entries.map(({ path }) => path.split('/')[1] ?? ''),
  );
  return [...new Set(names)].filter((name) => name !== '');
}

/**
 * Plans how to rehearse all nodes of a backup on a single node. An engine can have only one volume of a name, but a
 * swarm has one per node, so volumes with the same name are restored in separate rounds. Volumes stored outside Docker
 * become plain ones, so only their files are compared.
 */
export async function planSingleNodeRounds(
  host: string,
  contents: Contents,
): Promise<Pick<RehearsalSystem, 'volatileKinds' | 'rounds' | 'bounds' | 'kindOf' | 'mapPath'>> {
  const nodes = nodeNamesIn(contents);
  // Nothing runs in a rehearsal, and each object is compared with the one of the same name.
  const answers = {
    ...Object.fromEntries(nodes.map((node) => [`node:${node}`, host])),
    [KEEP_UNNAMED]: 'yes',
    [REHEARSAL]: 'yes',
  };
  const volumeRounds: Volume[][] = [[]];
  /** The objects whose definitions must differ in the rehearsal. */
  const redefined = new Set<string>();
  const except = nodes.map((node) => `node/${node}`);
  for (const { path: folder } of contents.list('volume/', NO_LIMIT).entries) {
    for (const { path, kind } of contents.list(folder, NO_LIMIT).entries) {
      if (kind !== 'volume') continue;
      const volume = { path, name: path.slice(folder.length) };
      const value = await readObjectJson(contents, path);
      if (externalStorageOf({ value }) !== undefined) redefined.add(path);
      if (isInMemoryVolume({ value }) || 'ClusterVolume' in value) except.push(path);
      else {
        const round = volumeRounds.find((one) => one.every(({ name }) => name !== volume.name));
        if (round === undefined) volumeRounds.push([volume]);
        else round.push(volume);
      }
    }
  }
  for (const { path } of contents.list('network/', NO_LIMIT).entries) {
    // Each node has its own network with this name.
    const nodeNetworks = objectAt(await readObjectJson(contents, path), ON_NODES);
    if (Object.keys(nodeNetworks).length > 1) except.push(path);
  }
  if (nodes.some((node) => node !== host)) {
    for (const { path } of contents.list('service/', NO_LIMIT).entries) {
      // The service refers to its node by ID, which is different in the rehearsal.
      if (NODE_ID_CONSTRAINT.test(await readObjectText(contents, path))) redefined.add(path);
    }
  }
  const later = volumeRounds.slice(1);
  const first = { answers, except: [...except, ...later.flat().map(({ path }) => path)] };
  const others = later.map((volumes): RestoreChoices => {
    const only = volumes.map(({ path }) => ({
      kind: 'volume',
      name: path.slice('volume/'.length),
    }));
    return { answers, only, conflict: 'replace' };
  });
  return {
    volatileKinds: SWARM_SPECIFIC_KINDS,
    rounds: [first, ...others],
    bounds: [BLOCKER_CODES.mountedElsewhere],
    kindOf: ({ id, kind }) => (isFolderId(id) ? 'folder' : kind),
    mapPath(path, id) {
      if (redefined.has(path) || SWARM_SECRET.test(path)) return undefined;
      if (!isFolderId(id)) return path.replace(/^volume\/[^/]+\//, `volume/${host}/`);
      // A single file is at the top of its volume.
      const inside = path.slice(path === id ? id.lastIndexOf('/') : id.length);
      return `volume/${host}/${rehearsalVolumeOf(id)}${inside}`;
    },
  };
}

const isFolderId = (id: string) => id.startsWith('folder/');

async function readObjectText(contents: Contents, path: string): Promise<string> {
  const content = await contents.find(path)?.content(true);
  return content?.bytes.toString() ?? '';
}

async function readObjectJson(contents: Contents, path: string): Promise<JsonObject> {
  const value: unknown = JSON.parse((await readObjectText(contents, path)) || '{}');
  return isObject(value) ? value : {};
}
