import { posix } from 'node:path';
import * as z from 'zod';
import { messageOf, throwIfCancelled } from '../../../core/errors';
import type { Inventory, Lack } from '../../../core/model/inventory';
import type { RunContext } from '../../../core/ports';
import { hasDatabaseName } from '../../../core/protection/databaseFiles';
import { definitionId } from '../archive/layout';
import { findOwnContainerIds } from '../cluster/ownContainer';
import type { SaveFolder } from '../data/databases/findDatabases';
import { containerSchema, type ListedContainer } from '../engine/apiSchemas';
import { callEngine } from '../engine/callEngine';
import type { DockerEngine } from '../engine/engine';
import { statPath } from '../engine/pathStat';
import { isHelperContainer } from '../helperContainers/helperContainers';
import { isStandaloneContainer } from '../inventory/readContainers';
import { isUnnamedVolume } from '../inventory/unnamedVolumes';
import { isWithin } from '../../../core/util/posixPaths';
import { mapConcurrently } from '../../../core/util/concurrent';

type Outside = Lack & { cause: 'writtenOutside' };

const TIMEOUT_SECONDS = 60;
const CONCURRENCY = 2;
const MAX_FOLDERS = 20;
/** Fewer and smaller files are usually made at the container's start. */
const NOTABLE = { files: 20, bytes: 1_000_000 };
const ADDED = 1;

/** Temporary files, caches, logs, settings and installed programs. */
const NO_DATA = new RegExp(
  [
    '^/(tmp|run|dev|proc|sys|bin|sbin|lib|lib64)/',
    '^/etc/(?!.*\\.(db|sqlite3?)$)|^/etc/(aliases|postfix|mail|pki|ssl)\\b',
    '^/var/(tmp|run|lock|log|cache|spool/cron|lib/(apt|dpkg|rpm|nginx))/',
    '^/usr/(local/)?(bin|sbin|lib|lib64|libexec|share(?!/elasticsearch/data|/opensearch/data)|include|etc)/',
    '/(\\.?cache|\\.npm|__pycache__|node_modules|tmp|temp|logs?)/',
    '\\.(pid|sock|lock|log|pyc)$|_history$',
  ].join('|'),
);
/** Each of these is reported and acknowledged on its own: `/app/uploads`, `/var/lib/postgresql/data`. */
const TOP_FOLDER =
  /^(\/var\/lib|\/var\/www|\/usr\/src|\/usr\/share|\/usr\/local|\/home)?(\/[^/]+){1,2}/;

const listSchema = z.array(containerSchema.extend({ SizeRw: z.number().nullish() }));
const changesSchema = z.array(z.object({ Path: z.string(), Kind: z.number() })).nullish();

/**
 * Finds the containers that have data in their own file system, which no backup contains. Call it after all
 * pauses, because the engine locks a container while it lists the changes.
 */
export async function findOutsideData(
  engines: ReadonlyMap<string, DockerEngine>,
  stored: Inventory['stored'],
  saveFolders: readonly SaveFolder[],
  { signal, log }: RunContext,
): Promise<Outside[]> {
  const own = await findOwnContainerIds();
  const request = {
    purpose: 'list the files that containers wrote',
    signal,
    timeout: TIMEOUT_SECONDS,
  };
  const unknown = (subject: string) => (error: unknown) => {
    throwIfCancelled(signal);
    log.warn(`It is not known whether ${subject} data outside of volumes: ${messageOf(error)}`);
    return [];
  };
  const onNodes = [...engines].map(async ([node, engine]) => {
    const all = await callEngine(
      engine,
      (docker) => docker.listContainers({ all: true, size: true }),
      request,
      listSchema,
    ).catch(unknown(`the containers on ${node} have`));
    const written = all.filter(
      ({ Id, SizeRw, Labels, State }) =>
        SizeRw &&
        !isHelperContainer(Labels) &&
        !own.some((id) => Id.startsWith(id)) &&
        // The tasks of a swarm leave their containers behind.
        (State === 'running' || isStandaloneContainer(Labels)),
    );
    const found = await mapConcurrently(written, CONCURRENCY, async (container) => {
      const id = idOf(container, node);
      const hasEmptyPlace = placesOf(container, node).some((place) => stored[place]?.files === 0);
      const folders = await dataFoldersOf(engine, container, hasEmptyPlace, request).catch(
        unknown(`${id} has`),
      );
      return folders.map((folder) => id + folder);
    });
    return found.flat();
  });
  const written = (await Promise.all(onNodes)).flat();
  const unsaved = saveFolders
    .filter(({ folder }) => !NO_DATA.test(`${folder}/`))
    .map(({ owner, folder }) => owner + topFolderOf(folder));
  return [...new Set([...written, ...unsaved])].map((id) => ({ id, cause: 'writtenOutside' }));
}

function topFolderOf(folder: string): string {
  return TOP_FOLDER.exec(folder)?.[0] ?? '/';
}

/** A task has a new name after each update of its service. */
function idOf({ Labels, Names, Id }: ListedContainer, node: string): string {
  const service = Labels?.['com.docker.swarm.service.name'];
  if (service !== undefined) return definitionId('service', service);
  return definitionId(
    'container',
    Names?.find((name) => !name.includes('/', 1))?.slice(1) ?? Id,
    node,
  );
}

/** The IDs of the volumes and folders that a user has mounted for writing. Images declare volumes that may stay empty. */
function placesOf({ Mounts }: ListedContainer, node: string): string[] {
  return (Mounts ?? [])
    .filter(({ RW, Name }) => RW !== false && !isUnnamedVolume(Name ?? ''))
    .map(({ Name, Source }) =>
      Name ? definitionId('volume', Name, node) : `folder/${node}${Source ?? ''}`,
    );
}

/** @param hasEmptyPlace any file counts, because the container's volume may be mounted at a wrong path */
async function dataFoldersOf(
  engine: DockerEngine,
  { Id, Mounts }: ListedContainer,
  hasEmptyPlace: boolean,
  request: { purpose: string; signal: AbortSignal; timeout: number },
): Promise<string[]> {
  const changes = await callEngine(
    engine,
    (docker) => docker.getContainer(Id).changes(),
    request,
    changesSchema,
  );
  const parents = new Set(changes?.map(({ Path }) => posix.dirname(Path)));
  const targets = (Mounts ?? []).flatMap(({ Destination }) => Destination ?? []);
  const added = (changes ?? [])
    .flatMap(({ Path, Kind }) => (Kind === ADDED && !parents.has(Path) ? Path : []))
    .filter((path) => !NO_DATA.test(path) && !targets.some((target) => isWithin(path, target)))
    .sort((a, b) => Number(hasDatabaseName(b)) - Number(hasDatabaseName(a)));
  const groups = new Map<string, string[]>();
  for (const path of added) {
    const folder = topFolderOf(posix.dirname(path));
    if (!groups.has(folder) && groups.size < MAX_FOLDERS) groups.set(folder, []);
    groups.get(folder)?.push(path);
  }
  const found: string[] = [];
  for (const [folder, paths] of groups) {
    let bytes = 0;
    for (const path of paths.slice(0, NOTABLE.files)) {
      const stat = await statPath(engine, Id, path, request.signal);
      if (stat?.isFile !== true || stat.size === 0) continue;
      bytes += stat.size;
      const isData =
        hasEmptyPlace ||
        bytes >= NOTABLE.bytes ||
        paths.length > NOTABLE.files ||
        hasDatabaseName(path);
      if (!isData) continue;
      found.push(folder);
      break;
    }
  }
  return found;
}
