import { posix } from 'node:path';
import { mapLimited } from '../../../../backupFolder/fs/files';
import { messageOf, throwIfCancelled } from '../../../../core/errors';
import type { RunContext } from '../../../../core/ports';
import { defined } from '../../../../core/util/defined';
import { mountWith } from '../../../shared/databases/dataFiles';
import { serverSettingsOf, type DatabasesField } from '../../../shared/databases/field';
import { findServers } from '../../../shared/databases/findServers';
import type { Shell } from '../../../shared/databases/scripts';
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
import { dataMountsOf, type DataMount } from './dataMounts';
import { leaveToDump } from './dumpedFiles';
import { linkedPlacesOf } from '../../../shared/databases/linkedPlaces';

const CONCURRENCY = 4;

interface Search {
  field: DatabasesField;
  /** The definitions that are backed up. */
  owners: readonly Definition[];
  /** The volumes and folders that are read. */
  contents: readonly Definition[];
  isPaused: boolean;
  /** The user's own dumps, which take precedence. */
  labelled: readonly DumpCommand[];
  tasks: readonly RunningTask[];
  engines: ReadonlyMap<string, DockerEngine>;
}

/** A running server whose files are read instead of a dump. */
export interface Undumped {
  service: string;
  title: string;
  /** The IDs of the places that may have its files. */
  places: string[];
  problem: string;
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

/** Looks for databases in the running containers. The contents then lack the files that a dump stands for. */
export async function findDatabases(
  search: Search,
  context: RunContext,
): Promise<{ found: DumpCommand[]; undumped: Undumped[] }> {
  if (!search.field) return { found: [], undumped: [] };
  context.progress({ phase: 'Looking for databases' });
  const all = await mapLimited(candidatesOf(search), CONCURRENCY, (candidate) =>
    lookInto(candidate, search, context.signal).catch((error: unknown) => {
      throwIfCancelled(context.signal);
      // The container may have no shell, or may have ended. The files of a database are noticed anyway.
      context.log.debug(`No database was found in ${candidate.owner.name}: ${messageOf(error)}`);
      return [];
    }),
  );
  return {
    found: all.flat().filter((one) => 'command' in one),
    undumped: all.flat().filter((one) => 'problem' in one),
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
  { field, contents, isPaused }: Search,
  signal: AbortSignal,
): Promise<(DumpCommand | Undumped)[]> {
  const keys = databaseKeysOf(owner);
  const settings = serverSettingsOf(field, keys);
  if (settings === undefined) return [];
  const purpose = 'look for a database';
  const inspected = await callEngine<JsonObject>(
    engine,
    (docker) => docker.getContainer(container).inspect(),
    { purpose, signal },
  );
  const mounts = dataMountsOf(inspected);
  const onNode = contents.filter((one) => one.node === node);
  const places = mounts.flatMap((mount) => placeOf(mount, onNode)?.content.id ?? []);
  if (places.length === 0) return [];
  const shell: Shell = (request) => runInContainer(engine, container, { ...request, purpose });
  const command = listAt(inspected, 'Args').filter((one) => typeof one === 'string');
  const folders = mounts.flatMap((mount) => (placeOf(mount, onNode) ? mount.target : []));
  const servers = await findServers(
    shell,
    { name: keys[0] ?? owner.name, settings, command, folders },
    signal,
  );
  const service = owner.name;
  const placeWith = (folder: string) => {
    const mount = mountWith(mounts, folder);
    return mount && placeOf(mount, onNode, folder)?.content.id;
  };
  return servers.flatMap((one): (DumpCommand | Undumped)[] => {
    // Files without a server are then read in a pause.
    if ('problem' in one && one.type.findByFiles) return [];
    const folder = 'problem' in one ? one.folder : one.server.folder;
    const mount = folder === undefined ? undefined : mountWith(mounts, folder);
    const place = mount && placeOf(mount, onNode, folder);
    // The user has left its data out, or it is in no volume, which the inventory reports.
    if (folder !== undefined && place === undefined) return [];
    if ('problem' in one)
      return [
        {
          service,
          title: one.type.title,
          places: place ? [place.content.id] : places,
          problem: one.problem,
        },
      ];
    if (mount === undefined || place === undefined) return [];
    const { name, id, digests } = recordedImage(owner.kind === 'service' ? inspected : owner.value);
    const database = {
      ...one.server,
      image: { name, ...defined({ id: id || undefined }), digests: [...digests] },
      place: place.content.id,
      ...linkedPlacesOf(place.content.id, one.linked.map(placeWith)),
      mount: { path: place.path, target: mount.target },
      hasFiles: isPaused,
    };
    if (!isPaused) leaveToDump(place.content, database, one.subfolders);
    const dump = one.type.id + suffix;
    const found = {
      database,
      command: one.dumpCommand,
      input: one.dumpInput,
      task: { engine, container },
    };
    const named = { id: dumpId(service, dump), serviceId: ownerId(owner), service, name: dump };
    return [{ ...named, command: '', load: undefined, found }];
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
