import type { RestoreChoices } from '../../core/model';
import type { Contents, ScratchSystem } from '../../core/ports';
import { isObject, objectAt } from './archive/jsonValues';
import type { JsonObject } from './archive/jsonValues';
import { ON_NODES } from './archive/portable';
import { WITHOUT_CONTAINERS } from './containers/rehearsed';
import { deviceOf, isInMemory } from './restore/decideVolume';
import { CODES } from './restore/model';
import { KEEP_UNNAMED } from './restore/unnamed';

/** The kinds that differ from one swarm to another. */
const MOVING = ['node', 'swarm', 'network'];
const ALL = { limit: Infinity };
const AT_NODE = /node\.id\s*[=!]=\s*@/i;

interface Volume {
  path: string;
  name: string;
}

/** Lists the backup's node names, those with volumes first. */
export function nodesIn(contents: Contents): string[] {
  const names = ['volume/', 'node/'].flatMap((folder) =>
    contents.list(folder, ALL).entries.map(({ path }) => path.split('/')[1] ?? ''),
  );
  return [...new Set(names)].filter((name) => name !== '');
}

/**
 * Plans how to rehearse all nodes of a backup on a single node. An engine can have only one volume of a name, but a
 * swarm has one per node, so volumes with the same name are restored in separate rounds. Volumes stored outside Docker
 * are left out, because they would point to the real cluster's data.
 */
export async function onOneNode(
  host: string,
  contents: Contents,
): Promise<Pick<ScratchSystem, 'moving' | 'rounds' | 'bounds' | 'placeOf'>> {
  const nodes = nodesIn(contents);
  // Nothing runs in a rehearsal, and each object is compared with the one of the same name.
  const answers = {
    ...Object.fromEntries(nodes.map((node) => [`node:${node}`, host])),
    [KEEP_UNNAMED]: 'yes',
    [WITHOUT_CONTAINERS]: 'yes',
  };
  const turns: Volume[][] = [[]];
  const except = nodes.map((node) => `node/${node}`);
  for (const { path: folder } of contents.list('volume/', ALL).entries) {
    for (const { path, kind } of contents.list(folder, ALL).entries) {
      if (kind !== 'volume') continue;
      const volume = { path, name: path.slice(folder.length) };
      const value = await bodyOf(contents, path);
      if (deviceOf({ value }) !== undefined || isInMemory({ value })) except.push(path);
      else {
        const turn = turns.find((one) => one.every(({ name }) => name !== volume.name));
        if (turn === undefined) turns.push([volume]);
        else turn.push(volume);
      }
    }
  }
  for (const { path } of contents.list('network/', ALL).entries) {
    // Each node has its own network with this name.
    const own = objectAt(await bodyOf(contents, path), ON_NODES);
    if (Object.keys(own).length > 1) except.push(path);
  }
  const bound = new Set<string>();
  if (nodes.some((node) => node !== host)) {
    for (const { path } of contents.list('service/', ALL).entries) {
      // The service refers to its node by ID, which is different in the rehearsal.
      if (AT_NODE.test(await textOf(contents, path))) bound.add(path);
    }
  }
  const later = turns.slice(1);
  const first = { answers, except: [...except, ...later.flat().map(({ path }) => path)] };
  const others = later.map((volumes): RestoreChoices => {
    const only = volumes.map(({ path }) => ({
      kind: 'volume',
      name: path.slice('volume/'.length),
    }));
    return { answers, only, conflict: 'replace' };
  });
  return {
    moving: MOVING,
    rounds: [first, ...others],
    bounds: [CODES.mountedElsewhere],
    placeOf: (path) =>
      bound.has(path) ? undefined : path.replace(/^volume\/[^/]+\//, `volume/${host}/`),
  };
}

async function textOf(contents: Contents, path: string): Promise<string> {
  const content = await contents.find(path)?.content(true);
  return content?.bytes.toString() ?? '';
}

async function bodyOf(contents: Contents, path: string): Promise<JsonObject> {
  const value: unknown = JSON.parse((await textOf(contents, path)) || '{}');
  return isObject(value) ? value : {};
}
