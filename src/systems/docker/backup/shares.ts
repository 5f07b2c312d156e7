import { isDeepStrictEqual } from 'node:util';
import { unlessCancelled } from '../../../core/errors';
import type { RunContext } from '../../../core/ports';
import { areNamesakes, placeOf } from '../../../core/protection/movedServices';
import { defined } from '../../../core/util/defined';
import { awaitAll } from '../../../core/util/concurrent';
import { sharesOf, type Definition, type SwarmManifest } from '../archive/layout';
import { isPlannedFolder } from '../data/folders/backup/planFolders';
import { listRunningContainers } from '../data/pause/containers';
import type { VolumeGroup } from '../data/pause/volumeGroups';
import { writersOf } from '../data/pause/volumeWatch';
import { findStorage, type Nodes } from '../data/storage/findStorage';
import { isSameShare, UNKNOWN_STORAGE } from '../objects/storage';
import type { ContentsPlan } from './planContents';
import type { ServiceParts } from './serviceParts';

/** What a node sees of a place. */
interface View {
  place: Definition;
  /** That of the top folder. Undefined if it is not known. */
  stat: unknown;
  /** The node with the highest one reads the share. */
  rank: number;
}

/** Leaves each share in the plan once, and names its other nodes in the manifest. */
export async function withSharesOnce(
  plan: ContentsPlan,
  { servers, unasked }: Pick<ServiceParts, 'servers' | 'unasked'>,
  nodes: Nodes,
  context: RunContext,
): Promise<ContentsPlan> {
  const places = plan.groups.flatMap(({ volumes }) => volumes);
  const storage = await findStorage(places, nodes, context);
  const storageOf = ({ id }: Definition) => storage.get(id) ?? UNKNOWN_STORAGE;
  const withDatabase = new Set([
    ...servers.flatMap(({ backup }) => backup.found.places),
    ...unasked.flatMap((server) => server.places),
  ]);
  const sharedWith = new Map<string, string[]>();
  const repeated = new Set<string>();
  for (const first of places) {
    const share = storageOf(first);
    if (share.kind !== 'share' || sharedWith.has(first.id) || repeated.has(first.id)) continue;
    const twins = places.filter(
      (other) => areNamesakes(first.id, other.id) && isSameShare(share, storageOf(other)),
    );
    const look = (place: Definition) => viewOf(place, withDatabase, nodes, context.signal);
    const views = twins.length > 1 ? await awaitAll(twins.map(look)) : [];
    const [reader, ...others] = views.sort(
      (a, b) => b.rank - a.rank || a.place.id.localeCompare(b.place.id),
    );
    const same = others
      .filter((view) => reader && hasSameFiles(view, reader) && !withDatabase.has(view.place.id))
      .map(({ place }) => place);
    for (const { id } of same) repeated.add(id);
    for (const twin of twins.filter(({ id }) => !repeated.has(id))) {
      const readThrough = twin === reader?.place ? same.map(({ node = '' }) => node) : [];
      const idle = idleNodesOf(twin, share.nodes ?? [], places);
      sharedWith.set(twin.id, [...readThrough, ...idle].sort());
    }
  }
  return sharedWith.size === 0 ? plan : withoutRepeated(plan, repeated, sharedWith);
}

/** Lists the nodes that have a shared folder, although nothing mounts it there today. */
function idleNodesOf(place: Definition, nodes: readonly string[], all: readonly Definition[]) {
  if (!isPlannedFolder(place) || place.realPath !== `/${place.name}`) return [];
  const namesakes = all.filter(({ id }) => areNamesakes(id, place.id));
  return nodes.filter((name) => !namesakes.some(({ node }) => node === name));
}

/** A database is saved, and a program is paused, only on the node on which it runs. */
async function viewOf(
  place: Definition,
  withDatabase: ReadonlySet<string>,
  { engines, helpers }: Nodes,
  signal: AbortSignal,
): Promise<View> {
  const engine = engines.get(place.node ?? '');
  if (engine === undefined) return { place, stat: undefined, rank: 0 };
  const helper = await helpers.on(engine);
  const looking = isPlannedFolder(place)
    ? helper.paths.read(place.realPath, signal, (id, entry) => helper.stat(id, entry, signal))
    : helper.use({ volume: place.name }, signal, (id) => helper.stat(id, '', signal));
  const [stat, running] = await awaitAll([
    looking.catch(unlessCancelled(() => undefined)),
    listRunningContainers(engine, signal).catch(unlessCancelled(() => [])),
  ]);
  const isWritten = writersOf(running, [place]).length > 0;
  // Each engine reports the time in its own zone.
  const seen = stat && { ...stat, mtime: [Date.parse(stat.mtime), /\.\d+/.exec(stat.mtime)?.[0]] };
  return { place, stat: seen, rank: withDatabase.has(place.id) ? 2 : Number(isWritten) };
}

/** One address can lead to another server on each node. */
function hasSameFiles(view: View, other: View): boolean {
  const traitsOf = ({ stat, place: { stack, value } }: View) => [
    stat,
    stack,
    value['Options'],
    value['Without'],
  ];
  return view.stat !== undefined && isDeepStrictEqual(traitsOf(view), traitsOf(other));
}

function withoutRepeated(
  plan: ContentsPlan,
  repeated: ReadonlySet<string>,
  sharedWith: ReadonlyMap<string, string[]>,
): ContentsPlan {
  const isKept = ({ id }: { id: string }) => !repeated.has(id);
  const entriesOf = <Entry extends { id: string }>(entries: readonly Entry[]) =>
    entries
      .filter(isKept)
      .map((entry) => ({ ...entry, ...defined({ sharedWith: sharedWith.get(entry.id) }) }));
  const groupsOf = (groups: readonly VolumeGroup[]): VolumeGroup[] =>
    groups
      .map(({ projects, ...group }) => ({
        ...group,
        volumes: group.volumes.filter(isKept),
        ...(projects && { projects: { ...projects, parts: groupsOf(projects.parts) } }),
      }))
      .filter(({ volumes }) => volumes.length > 0);
  const { volumes, folders } = plan.manifest;
  return {
    ...plan,
    manifest: {
      ...plan.manifest,
      volumes: entriesOf(volumes),
      ...(folders && { folders: entriesOf(folders) }),
    },
    groups: groupsOf(plan.groups),
    folders: { ...plan.folders, folders: plan.folders.folders.filter(isKept) },
  };
}

/**
 * Returns the ID under which a backup has the share that earlier ones have read through another node.
 *
 * @param reached a node that is gone can't be asked. The share's files are still compared with those that it had
 */
export function currentShareId(
  id: string,
  manifest: Pick<SwarmManifest, 'volumes' | 'folders'>,
  reached: ReadonlyMap<string, unknown>,
): string | undefined {
  const { kind, node } = placeOf(id);
  const namesakes = sharesOf(manifest).filter((share) => areNamesakes(share.id, id));
  const seen = namesakes.find(({ sharedWith }) => sharedWith.includes(node));
  const hasOwnFolder = kind === 'folder' && reached.has(node);
  return (seen ?? (hasOwnFolder ? undefined : namesakes[0]))?.id;
}
