import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import { throwIfCancelled } from '../../core/errors';
import { defined } from '../../core/util/defined';
import { shellScript } from '../../text/script';
import { isDataPath, mountWith, pathInPlace } from '../files/dataFiles';
import type { DatabaseType } from '../databaseType';
import { withLargestTables } from '../dumpContents';
import type { ServerSettings } from '../field';
import { linkedPlacesOf } from '../files/linkedPlaces';
import { loadScriptOf } from '../load/loadScript';
import type { LogFolder } from './postgresBackup';
import { serverSchema, type Server, type StoredDatabase } from '../record';
import { FUNCTIONS, runCommand, type Shell, ScriptOutput } from '../scripts';
import describeServer from '../scripts/describeServer.sh';
import findByData from '../scripts/findByData.sh';
import findMappings from '../scripts/findMappings.sh';
import listProcesses from '../scripts/listProcesses.sh';
import { ASK_SCRIPTS, parseAnswer, replicationOf } from '../serverAnswer';
import { type ServerAccess, callCommand, serverCommand } from '../serverCommands';
import { DATABASE_TYPES } from '../engines/types';
import { withTimeLimit } from '../../core/util/timeLimit';

const TIMEOUT_MS = 120_000;
const NO_LOGIN = 77;
const MAX_WARNINGS = 20;
const CATALOG_LINE = '-- cluster-backup: catalog';

type Location = Pick<StoredDatabase, 'place' | 'mount'>;

/** A running container that can write to places of the backup. */
export interface SearchedContainer extends Pick<ServerAccess, 'shell' | 'dialogue'> {
  /** Its key in the field `databases`. */
  name: string;
  settings: ServerSettings;
  image: StoredDatabase['image'];
  /** A larger table is not read to describe the server. A backup has no such limit. */
  maxScanBytes?: number | undefined;
  /** Its program and arguments. */
  command: string[];
  /** The places that it mounts. */
  mounts: readonly { place: string; target: string }[];
  /** Gets the time of its machine, in seconds, if none of its processes has a file mapped into memory. */
  onUnmapped?(seconds: number): void;
  /** Whether programs may use other parts of a place than the one that this container mounts. */
  isShared(location: Location): boolean;
  /**
   * Finds the place with one of its folders. Returns undefined if the backup lacks that folder.
   *
   * @param mountPoint where that folder's file system is really mounted. An image can declare a volume that no spec shows
   */
  locate(
    folder: string,
    mountPoint?: string,
  ): Location | { place: string; problem: string } | undefined;
}

/** A server that has described itself. */
export interface FoundServer {
  access: ServerAccess;
  database: StoredDatabase;
  /** The IDs of the places that may have its files, its own first. */
  places: string[];
  /** False if it has files that the backup leaves out. */
  hasAllFiles: boolean;
  /** Its place has other files than those in its data folder, such as uploads. */
  sharesPlace: boolean;
  /** The folders in its data folder. */
  subfolders: string[];
  /** Set if it can be backed up with its log. */
  log: LogFolder | undefined;
  /** Whether its own program can copy its files while it runs. */
  canCopy: boolean;
  /** The size of its databases, if it has reported that. */
  bytes?: number | undefined;
  /** Why it can't be dumped, as a sentence. */
  dumpProblem: string | undefined;
  wantsDump: boolean;
}

/** A running server that could not be asked, so only a pause makes its files safe. */
export interface UnaskedServer {
  title: string;
  /** The IDs of the places that may have its files. */
  places: string[];
  problem: string;
  /** A function, so that no copy of this record has a password. */
  getAccess?: () => ServerAccess;
  /** Not even a pause protects it. */
  hasUnsavedData?: boolean;
}

/** Finds the database servers in a running container by their data or their programs, and logs in. It changes nothing. */
export async function findServers(
  container: SearchedContainer,
  signal: AbortSignal,
): Promise<(FoundServer | UnaskedServer)[]> {
  const found: (FoundServer | UnaskedServer)[] = [];
  for await (const access of runningServers(container, signal)) {
    const server = await describe(access, container, signal);
    if (server !== undefined) found.push(server);
  }
  return found;
}

/** Asks the stores in memory where they will save their data. Before the first save, no file shows that. */
export async function findSaveFolders(
  container: SearchedContainer,
  signal: AbortSignal,
): Promise<string[]> {
  const stores = DATABASE_TYPES.filter((type) => type.hasUnsavedData !== undefined);
  const words = [container.image.name, ...container.command].join(' ');
  // Most containers have no volume, and are not worth a command.
  if (!stores.some(({ id }) => words.includes(id))) return [];
  const folders: string[] = [];
  for await (const access of runningServers(container, signal, stores)) {
    const { output } = await runLimited(access, callCommand(access, 'save_folder'), signal);
    folders.push(...new ScriptOutput(output).all('folder'));
  }
  return folders;
}

async function* runningServers(
  container: SearchedContainer,
  signal: AbortSignal,
  types = DATABASE_TYPES,
): AsyncGenerator<ServerAccess> {
  const { name, shell, dialogue, settings } = container;
  const folders = container.mounts.map(({ target }) => target);
  const searches = types.flatMap((type) => type.findByFiles?.script(folders) ?? []);
  const script = [
    shellScript([listProcesses, container.onUnmapped ? findMappings : '']),
    FUNCTIONS,
    shellScript([findByData], {
      data_files: [...new Set(types.flatMap(({ dataFile }) => dataFile ?? []))].join(' '),
      known_programs: types.flatMap(({ processes }) => processes).join(' '),
    }),
    ...searches,
  ].join('\n');
  const said = new ScriptOutput((await runLimited({ shell }, ['sh', '-c', script], signal)).output);
  for (const seconds of said.all('unmapped')) container.onUnmapped?.(Number(seconds));
  for (const type of types) {
    const located = type.findByFiles
      ? type.findByFiles.locate(said.rows('open'))
      : mainProcessOf(type, said);
    if (located === undefined) continue;
    const logins = type.hintsIn?.(container.command).filter((hint) => !/[\t\n]/.test(hint)) ?? [];
    const hints = logins.length === 0 ? undefined : `${logins.join('\t')}\n`;
    const variables = {
      ...located,
      has_hints: hints && 'yes',
      max_scan_bytes: container.maxScanBytes,
      login_user: settings.user,
      login_variable: settings.passwordVariable,
      login_file: settings.passwordFile,
    };
    yield { type, name, shell, dialogue, variables, hints };
  }
}

function runLimited(
  { shell, hints }: { shell: Shell; hints?: string | undefined },
  command: string[],
  signal: AbortSignal,
) {
  const limited = withTimeLimit(signal, TIMEOUT_MS);
  return runCommand(shell, command, limited, Readable.from(hints ?? []));
}

function mainProcessOf(type: DatabaseType, said: ScriptOutput) {
  const serving = said.rows('data').flatMap(([id, file]) => (file === type.dataFile ? id : []));
  const own = said
    .rows('process')
    .filter(([id, , program = '']) => serving.includes(id) || type.processes.includes(program));
  // The oldest comes first. A further server of the same type is read as files, which the verdict reports.
  const [pid] = own
    .filter(([, parent]) => !own.some(([id]) => id === parent))
    .map(([id]) => Number(id))
    .sort((a, b) => a - b);
  return pid === undefined ? undefined : { pid };
}

/** @returns undefined for a server that stores nothing, or whose data the backup leaves out */
async function describe(
  access: ServerAccess,
  container: SearchedContainer,
  signal: AbortSignal,
): Promise<FoundServer | UnaskedServer | undefined> {
  const { type, name } = access;
  const { title } = type;
  const { functions = '', questions } = ASK_SCRIPTS[type.id] ?? {};
  const ask = (catalog_line: string | undefined) => {
    const variables = { no_login: NO_LOGIN, questions, catalog_line };
    const command = serverCommand(access, `${functions}\n${describeServer}`, variables);
    return runLimited(access, command, signal);
  };
  const { code, output, errors } = await ask(type.backupScript && CATALOG_LINE).catch(() => {
    throwIfCancelled(signal);
    // A server may have too many tables to list them in time.
    return ask(undefined);
  });
  const [description, catalog] = output.split(`\n${CATALOG_LINE}\n`);
  const said = new ScriptOutput(description);
  if (said.keys().includes('skip')) return undefined;
  const folder = said.first('folder');
  const points = said.all('mounted').map((target) => ({ target }));
  const location =
    folder === undefined ? undefined : container.locate(folder, mountWith(points, folder)?.target);
  if (folder !== undefined && location === undefined) return undefined;
  const places = (location ? [location] : container.mounts).map(({ place }) => place);
  const hasUnsavedData = type.hasUnsavedData?.(settingsOf(said));
  const unasked = (problem: string) => ({
    title,
    places,
    problem,
    getAccess: () => access,
    ...defined({ hasUnsavedData }),
  });
  if (code === NO_LOGIN)
    return unasked(
      `${title} accepts no login from the container's environment that may read everything. Under "databases", set "user" and "passwordVariable" or "passwordFile" for "${name}".`,
    );
  if (code !== 0) return unasked(`${title} did not report its settings: ${errors.slice(-300)}`);
  const server = parseServer(type, said);
  if (server === undefined || location === undefined)
    return unasked(said.first('problem') ?? `${title} did not report its data folder.`);
  if ('problem' in location) return unasked(location.problem);
  const found = locateFiles({ ...server, ...location }, said, container);
  // Such a type has no other way than its dump.
  if (type.dumpsOwnFiles && found.dumpProblem) return unasked(found.dumpProblem);
  const isAlone = !found.sharesPlace && found.places.length === 1;
  const otherFiles = isAlone ? otherFilesOf(server, said) : undefined;
  const { acceptsClients } = parseAnswer(said);
  const database = {
    ...found.database,
    ...defined({ otherFiles, replication: replicationOf(said), acceptsClients }),
    ...parseCatalog(new ScriptOutput(catalog)),
  };
  const wantsDump = type.dumpsOwnFiles ?? container.settings.filesOnly !== true;
  return { ...found, access, database, wantsDump, bytes: Number(said.first('bytes')) || undefined };
}

function otherFilesOf(server: Server, said: ScriptOutput): string | undefined {
  const checksums = new Map(
    said.all('checksum').map((line) => [line.replace(/^.*? \.\//, ''), line]),
  );
  const names = said
    .all('entry')
    .filter((name) => name !== 'lost+found' && !isDataPath(server, '', name));
  const lines = names.sort().map((name) => checksums.get(name));
  if (checksums.size === 0 || lines.includes(undefined)) return undefined;
  return createHash('sha256').update(lines.join('\n')).digest('base64');
}

function settingsOf(said: ScriptOutput): Record<string, string> {
  const settings = said
    .keys()
    .filter((key) => key.startsWith('setting.'))
    .map((key): [string, string] => [key.slice('setting.'.length), said.all(key).join('\n')]);
  return Object.fromEntries(settings);
}

function parseServer(type: DatabaseType, said: ScriptOutput): Server | undefined {
  const { data: server } = serverSchema.safeParse({
    type: type.id,
    version: said.first('version'),
    folder: said.first('folder'),
    ...defined({ folderVariable: said.first('folderVariable'), caveat: said.first('caveat') }),
    uid: Number(said.first('uid')),
    gid: Number(said.first('gid')),
    files: said.all('file'),
    settings: settingsOf(said),
  });
  return server && { ...server, loadScript: loadScriptOf(server) };
}

/** A server can have its log and its tablespaces behind links, or in volumes inside its data folder. */
function locateFiles(server: Server & Location, said: ScriptOutput, container: SearchedContainer) {
  const locate = (folder: string) => {
    const location = container.locate(folder);
    return location && 'mount' in location ? location : undefined;
  };
  const inner = said.all('mounted').filter((point) => isDataPath(server, server.folder, point));
  const outside = [...said.all('linked'), ...inner];
  const lacking = outside.filter((folder) => locate(folder) === undefined);
  const links = outside.flatMap((folder) => {
    const location = locate(folder);
    return location
      ? { folder, place: location.place, path: pathInPlace({ ...location, folder }) }
      : [];
  });
  const linked = {
    ...linkedPlacesOf(
      server.place,
      links.map(({ place }) => place),
    ),
    ...(links.length > 0 && { links }),
  };
  const logFolder = said.first('logFolder');
  // The log is read through the server's container, and can take the place of a link.
  const hasLog =
    logFolder !== undefined &&
    lacking.every((folder) => folder === logFolder && !inner.includes(folder));
  // A loaded dump would be hidden by what such a volume has.
  const hidden = inner[0] && `Another volume is mounted inside its data folder, at ${inner[0]}.`;
  const dumpProblem = said.first('problem') ?? hidden;
  // Many of these problems are files in unknown folders.
  const suspected = dumpProblem && !hasLog ? container.mounts.map(({ place }) => place) : [];
  return {
    database: { ...server, ...linked, image: container.image, hasFiles: true },
    places: [...new Set([server.place, ...(linked.linkedPlaces ?? []), ...suspected])],
    hasAllFiles: lacking.length === 0,
    sharesPlace: said.keys().includes('hasNeighbours') || container.isShared(server),
    subfolders: said.all('subfolder'),
    log: hasLog
      ? { folder: logFolder, apart: outside.includes(logFolder) ? locate(logFolder) : undefined }
      : undefined,
    canCopy: said.keys().includes('canCopy') && outside.length === 0 && dumpProblem === undefined,
    dumpProblem,
  };
}

/** Returns nothing if the server does not list all its tables, because a part would look like a loss. */
function parseCatalog(said: ScriptOutput): Pick<StoredDatabase, 'catalog' | 'warnings'> {
  if (!said.keys().includes('listed')) return {};
  const count = (text = '') => Math.max(0, Math.round(Number(text))) || 0;
  const tables = said
    .rows('table')
    .map(([database = '', name = '', rows, bytes, persistence, ...partitionOf]) => ({
      database,
      name,
      rows: count(rows),
      bytes: count(bytes),
      ...(persistence === 'u' && { isUnlogged: true as const }),
      ...(partitionOf.some(Boolean) && { partitionOf }),
    }));
  const warnings = [...new Set(said.all('warning'))].slice(0, MAX_WARNINGS);
  return {
    catalog: withLargestTables({
      databases: [...new Set(said.all('database'))],
      tables,
      isEstimate: true,
    }),
    ...(warnings.length > 0 && { warnings }),
  };
}
