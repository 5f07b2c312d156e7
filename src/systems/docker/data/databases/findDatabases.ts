import { posix } from 'node:path';
import { messageOf, throwIfCancelled } from '../../../../core/errors';
import type { RunContext } from '../../../../core/ports';
import { SQLITE } from '../../../../core/protection/databaseFiles';
import { defined } from '../../../../core/util/defined';
import { mapConcurrently } from '../../../../core/util/concurrent';
import { mountWith } from '../../../../databases/files/dataFiles';
import { serverSettingsOf, type DatabasesField } from '../../../../databases/field';
import {
  findSaveFolders,
  findServers,
  type SearchedContainer,
  type UnaskedServer,
} from '../../../../databases/backup/findServers';
import type { Shell } from '../../../../databases/scripts';
import { ServerBackup } from '../../../../databases/backup/serverBackup';
import { listAt, type JsonObject } from '../../../shared/jsonValues';
import { dumpId, type Definition } from '../../archive/layout';
import { callEngine } from '../../engine/callEngine';
import type { DockerEngine } from '../../engine/engine';
import { runInContainer } from '../../engine/exec';
import { recordedImage } from '../../images/imageRecord';
import type { RunningTask } from '../../inventory/runningTasks';
import { isLeftOutOf } from '../../objects/folders/pathRules';
import type { DumpCommand } from '../dumps/dumpCommands';
import { ownerId, projectServiceOf } from '../dumps/dumpOwners';
import { isPlannedFolder } from '../folders/backup/planFolders';
import { dataMountsOf, mountTargetsOf, type DataMount } from './dataMounts';
import { addServer } from './serverFiles';

const CONCURRENCY = 4;

interface Search extends Pick<SearchedContainer, 'maxScanBytes'> {
  field: DatabasesField;
  /** The definitions that are backed up. */
  owners: readonly Definition[];
  /** The volumes and folders that are read. */
  contents: readonly Definition[];
  isPaused: boolean;
  /** The field `pause`. */
  mayPause: boolean;
  /** The user's own dumps, which take precedence. */
  labelled: readonly DumpCommand[];
  tasks: readonly RunningTask[];
  engines: ReadonlyMap<string, DockerEngine>;
  /** Gets what `onUnmapped` reports, by the IDs of the containers. */
  unmappedAt?: Map<string, number>;
}

/** A server, with the parts of its dump's ID. */
export interface DockerServer {
  service: string;
  name: string;
  node: string;
  /** Its ID. */
  container: string;
  backup: ServerBackup;
}

export type Unasked = UnaskedServer & { service: string };

/** A folder in a container's own file system, in which a store will save. */
export interface SaveFolder {
  owner: string;
  folder: string;
}

interface Candidate {
  owner: Definition;
  node: string;
  engine: DockerEngine;
  container: string;
  /** Tells the tasks of a service apart. */
  suffix: string;
}

/** The keys that the field `databases` can have for a container or a service, the usual one first. */
export function databaseKeysOf(owner: Definition): string[] {
  const service = projectServiceOf(owner);
  return service === undefined ? [owner.name] : [service, owner.name, posix.basename(service)];
}

/** Looks for databases in the running containers. */
export async function findDatabases(
  search: Search,
  context: RunContext,
): Promise<{ servers: DockerServer[]; unasked: Unasked[]; saveFolders: SaveFolder[] }> {
  if (!search.field) return { servers: [], unasked: [], saveFolders: [] };
  context.progress({ phase: 'Looking for databases' });
  const all = await mapConcurrently(candidatesOf(search), CONCURRENCY, (candidate) =>
    lookInto(candidate, search, context).catch((error: unknown) => {
      throwIfCancelled(context.signal);
      // The container may have no shell, or may have ended. The files of a database are noticed anyway.
      context.log.debug(`No database was found in ${candidate.owner.name}: ${messageOf(error)}`);
      return [];
    }),
  );
  return {
    servers: all.flat().filter((one) => 'backup' in one),
    unasked: all.flat().filter((one) => 'problem' in one),
    saveFolders: all.flat().filter((found) => 'folder' in found),
  };
}

function candidatesOf({ owners, labelled, tasks, engines }: Search): Candidate[] {
  const workloads = owners.filter(({ kind }) => kind === 'service' || kind === 'container');
  const keyOf = (owner: Definition) => databaseKeysOf(owner)[0];
  const own = workloads.filter(({ name }) => labelled.some(({ service }) => service === name));
  return workloads
    .filter((owner) => !own.some((one) => keyOf(one) === keyOf(owner)))
    .flatMap((owner) => {
      const running = tasks.filter(({ service }) => service === ownerId(owner));
      return running.flatMap(({ engine, container }, at) => {
        const [node] = [...engines].find(([, one]) => one === engine) ?? [];
        if (engine === undefined || node === undefined) return [];
        // Containers on several nodes can have one name, too.
        const isAlone =
          running.length === 1 && workloads.find(({ name }) => name === owner.name) === owner;
        const earlier = running.slice(0, at).filter((one) => one.engine === engine).length;
        const suffix = isAlone ? '' : `.${node}${earlier > 0 ? `.${earlier + 1}` : ''}`;
        return { owner, node, engine, container, suffix };
      });
    });
}

async function lookInto(
  { owner, node, engine, container, suffix }: Candidate,
  { field, contents, isPaused, mayPause, maxScanBytes, unmappedAt }: Search,
  context: RunContext,
): Promise<(DockerServer | Unasked | SaveFolder)[]> {
  const { signal } = context;
  const keys = databaseKeysOf(owner);
  const settings = serverSettingsOf(field, keys);
  if (settings === undefined) return [];
  const purpose = 'back up a database';
  const inspected =
    owner.kind === 'container'
      ? (owner.value as JsonObject)
      : await callEngine<JsonObject>(engine, (docker) => docker.getContainer(container).inspect(), {
          purpose,
          signal,
        });
  const mounts = dataMountsOf(inspected);
  const onNode = contents.filter((one) => one.node === node);
  const backedUp = mounts.flatMap((mount) => {
    const place = placeOf(mount, onNode)?.content.id;
    return place === undefined ? [] : { place, target: mount.target };
  });
  const shell: Shell = (request) => runInContainer(engine, container, { ...request, purpose });
  const image = recordedImage(inspected);
  const searched: SearchedContainer = {
    name: keys[0] ?? owner.name,
    shell,
    dialogue: shell,
    settings,
    maxScanBytes,
    image: {
      name: image.name,
      ...defined({ id: image.id || undefined }),
      digests: [...image.digests],
    },
    command: listAt(inspected, 'Args').filter((word) => typeof word === 'string'),
    mounts: backedUp,
    ...(unmappedAt && { onUnmapped: (seconds) => unmappedAt.set(container, seconds) }),
    isShared: ({ mount }) => mount.path !== '',
    locate(folder) {
      const mount = mountWith(mounts, folder);
      const place = mount && placeOf(mount, onNode, folder);
      return (
        place && { place: place.content.id, mount: { path: place.path, target: mount.target } }
      );
    },
  };
  const servers = backedUp.length === 0 ? [] : await findServers(searched, signal);
  if (servers.length === 0) {
    const folders = await findSaveFolders(searched, signal);
    const targets = mountTargetsOf(inspected);
    return folders
      .filter((folder) => mountWith(targets, folder) === undefined)
      .map((folder) => ({ owner: owner.id, folder }));
  }
  const service = owner.name;
  return servers.flatMap((found): (DockerServer | Unasked)[] => {
    // Such files of SQLite get a pause of their own.
    if ('problem' in found) return found.title === SQLITE ? [] : [{ ...found, service }];
    const name = found.access.type.id + suffix;
    const backup = new ServerBackup(
      dumpId(service, name),
      found,
      { isPausedAnyway: isPaused, mayPause },
      context,
    );
    for (const content of onNode) if (found.places.includes(content.id)) addServer(content, backup);
    return [{ service, name, node, container, backup }];
  });
}

/** Finds the content that has a mount, and the mount's path in it. @param folder must not be left out of it */
function placeOf(mount: DataMount, contents: readonly Definition[], folder = mount.target) {
  if ('volume' in mount) {
    const content = contents.find(({ kind, name }) => kind === 'volume' && name === mount.volume);
    return content && { content, path: mount.subpath };
  }
  const [innermost] = contents
    .filter(isPlannedFolder)
    .filter(({ source }) => source.folder.Type === 'folder')
    .flatMap((content) => {
      const path = content.offsets.get(mount.folder);
      return path === undefined ? [] : { content, path };
    })
    .sort((a, b) => a.path.length - b.path.length);
  if (innermost === undefined) return undefined;
  const { content, path } = innermost;
  const inside = posix.join('/', content.name, path, posix.relative(mount.target, folder));
  return isLeftOutOf(content.source.folder)(inside, true) ? undefined : innermost;
}
