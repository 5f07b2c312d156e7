import { posix } from 'node:path';
import { TarReader } from '../../../archives/tar/tarReader';
import { messageOf, throwIfCancelled } from '../../../core/errors';
import type { BackupRequest, RunContext } from '../../../core/ports';
import { SERVER_FILES } from '../../../core/protection/databaseFiles';
import { mapConcurrently } from '../../../core/util/concurrent';
import { plainPath } from '../../../databases/files/noticedDatabases';
import type { StoredDatabase } from '../../../databases/record';
import { runCommand } from '../../../databases/scripts';
import { shellScript } from '../../../text/script';
import { aroundDatabases, type ExcludedPaths, nothingLeftOut } from '../../shared/excludedPaths';
import type { Definition } from '../archive/layout';
import type { DockerConnections } from '../cluster/connections';
import { storeKey } from '../cluster/preparation';
import { dataPathOf } from '../data/incremental/backup/dataPaths';
import { ensureHelperImage } from '../data/incremental/backup/helperImage';
import { withResticHelper } from '../data/incremental/backup/resticHelper';
import type { PlannedVolume } from '../data/volumePaths';
import { PARALLEL_REQUESTS } from '../helperContainers/pathContainers';
import { isExcluded } from '../inventory/existingPlaces';
import type { EngineOf } from '../inventory/volumes';
import findNames from './findNames.sh';

/**
 * A folder with one of these names in it has the files of a database. Besides the servers, these are LevelDB and RocksDB,
 * and a partition of Kafka, whose data is in files named `*.log`; and the log of PostgreSQL in a volume of its own.
 */
const MARKERS = [...SERVER_FILES.keys(), 'CURRENT', 'leader-epoch-checkpoint', 'archive_status'];
const FIND_MARKERS = shellScript([findNames], { names: MARKERS.join(' ') });

interface Search {
  connections: DockerConnections;
  request: Pick<BackupRequest, 'purpose'>;
  engineOf: EngineOf;
  /** The running servers. */
  databases: readonly StoredDatabase[];
  /** restic's, if the backup is incremental. */
  image: string | undefined;
}

/**
 * Sets `excluded` on the volumes that a backup leaves paths out of, with exceptions for their databases.
 *
 * @returns the notes for the backup
 */
export async function excludeInVolumes(
  places: readonly PlannedVolume[],
  search: Search,
  context: RunContext,
): Promise<string[]> {
  const volumes = places.filter(({ kind }) => kind === 'volume');
  const notes = await mapConcurrently(volumes, PARALLEL_REQUESTS, async (volume) => {
    const { patterns, isNamed } = patternsFor(volume, search);
    if (patterns.length === 0) return [];
    try {
      const chosen = await choosePaths(volume, patterns, search, context);
      if (chosen.excluded.length > 0) volume.excluded = chosen.excluded;
      // A pattern for all volumes is not meant for their databases.
      return isNamed || chosen.lacksDatabases ? chosen.notes : [];
    } catch (error) {
      throwIfCancelled(context.signal);
      const { notes } = nothingLeftOut(volume.id, 'it could not be searched for databases');
      return `${notes.join(' ')} ${messageOf(error)}`;
    }
  });
  return notes.flat();
}

/**
 * A safety backup leaves out only what its restore keeps. A comparison leaves out nothing, because its backup says which
 * paths count.
 */
function patternsFor(volume: Definition, { connections, request, engineOf }: Search) {
  const { name, node = '' } = volume;
  if (request.purpose !== undefined) {
    const key = storeKey(engineOf(volume), { volume: name });
    const kept = request.purpose === 'safety' && connections.preparation.keptPaths.get(key);
    return { patterns: kept || [], isNamed: false };
  }
  const lists = Object.entries(connections.connection.excludeInVolumes ?? {}).filter(([volumes]) =>
    isExcluded([volumes], name, node),
  );
  return {
    patterns: lists.flatMap(([, patterns]) => patterns),
    isNamed: lists.some(([volumes, patterns]) => !volumes.includes('*') && patterns.length > 0),
  };
}

async function choosePaths(
  volume: Definition,
  patterns: readonly string[],
  search: Search,
  context: RunContext,
): Promise<ExcludedPaths> {
  const { id } = volume;
  if (search.databases.some(({ linkedPlaces }) => linkedPlaces?.includes(id)))
    return nothingLeftOut(id, 'a database has its log or a tablespace in it');
  context.progress({ phase: `Looking for databases in ${id}` });
  const found = await findMarkers(volume, search, context);
  const folders = found.map((path) => posix.dirname(`/${path}`).slice(1));
  const servers = search.databases.filter(({ place }) => place === id);
  return aroundDatabases(id, patterns, folders, servers);
}

/** Without restic's image nothing may run, and the engine lists a volume only by sending it. */
async function findMarkers(
  volume: Definition,
  { connections, engineOf, image }: Search,
  context: RunContext,
): Promise<string[]> {
  const { signal, log } = context;
  const engine = engineOf(volume);
  const helpers = await connections.helpersFor('backup', log).on(engine);
  if (image === undefined) {
    return helpers.use({ volume: volume.name }, signal, async (container) =>
      markersInTar(volume, await helpers.read(container, signal)),
    );
  }
  const host = { node: volume.node ?? '', engine, helpers, image, needsNetwork: false };
  await ensureHelperImage(host, context);
  const { output } = await withResticHelper(host, [volume], signal, (shell) =>
    runCommand(shell, ['sh', '-c', FIND_MARKERS, 'sh', dataPathOf(volume)], signal),
  );
  const paths = output.split('\0');
  if (paths.pop() !== 'end') throw new Error('The search did not end.');
  return paths.map(plainPath);
}

async function markersInTar({ id }: Definition, tar: AsyncIterable<Buffer>): Promise<string[]> {
  const found: string[] = [];
  const reader = new TarReader(
    {
      entry({ path }) {
        if (MARKERS.includes(posix.basename(path))) found.push(plainPath(path));
      },
    },
    { what: `The tar of ${id}`, allowTrailingZeros: true },
  );
  for await (const chunk of tar) {
    reader.push(chunk);
    // All of the volume is a database.
    if (found.at(-1)?.includes('/') === false) return found;
  }
  reader.finish();
  return found;
}
