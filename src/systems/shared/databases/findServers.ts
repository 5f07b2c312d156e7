import { Readable } from 'node:stream';
import { defined } from '../../../core/util/defined';
import { shellScript } from '../../../text/script';
import { isDataPath, mountWith } from './dataFiles';
import type { DatabaseType } from './databaseType';
import type { ServerSettings } from './field';
import { loadScriptOf } from './loadScript';
import { serverSchema, type Server } from './record';
import { rowsOf, runCommand, scriptCommand, type Shell } from './scripts';
import describeServer from './scripts/describeServer.sh';
import dumpServer from './scripts/dumpServer.sh';
import listProcesses from './scripts/listProcesses.sh';
import { DATABASE_TYPES } from './types';

interface Described {
  server: Server;
  /** The folders among its `files`. */
  subfolders: string[];
  /** The folders outside of its data folder that have some of its files. */
  linked: string[];
  /** Where the file system with its folder is really mounted. An image can declare a volume that no spec shows. */
  mountPoint: string | undefined;
}

interface Dumper {
  dumpCommand: string[];
  /** If set, the command needs it on standard input. It may contain a password. */
  dumpInput: string | undefined;
}

/** A server that runs in a container. `problem` is a sentence that says why it is not dumped. */
export type FoundServer = { type: DatabaseType } & (
  (Described & Dumper) | { problem: string; folder?: string }
);

const TIMEOUT_MS = 120_000;
const NO_LOGIN = 77;

interface Search {
  /** The container's key in the field `databases`. */
  name: string;
  settings: ServerSettings;
  /** The container's program and arguments. A caller that passes them must also pass on `dumpInput`. */
  command?: string[];
  /** The folders in which open SQLite files count too. */
  folders?: string[];
}

/** Finds the database servers in a running container by their processes, and logs in. It changes nothing. */
export async function findServers(
  shell: Shell,
  { name, settings, command = [], folders = [] }: Search,
  signal: AbortSignal,
): Promise<FoundServer[]> {
  const run = (script: string[], input?: string) => {
    const limited = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
    return runCommand(shell, script, limited, Readable.from(input ?? []));
  };
  const processes = rowsOf((await run(['sh', '-c', shellScript([listProcesses])])).output);
  const pids = processes.map(([id = '']) => id);
  const found: FoundServer[] = [];
  for (const type of DATABASE_TYPES) {
    const located =
      folders.length > 0 && type.findByFiles
        ? await type.findByFiles(async (script) => (await run(script)).output, pids, folders)
        : mainProcessOf(type, processes);
    if (located === undefined) continue;
    const hints = type.hintsIn?.(command).filter((hint) => !/[\t\n]/.test(hint)) ?? [];
    const dumpInput = hints.length === 0 ? undefined : `${hints.join('\t')}\n`;
    const variables = {
      ...located,
      has_hints: dumpInput && 'yes',
      login_user: settings.user,
      login_variable: settings.passwordVariable,
      login_file: settings.passwordFile,
    };
    const describing = scriptCommand(type, { ...variables, no_login: NO_LOGIN }, describeServer);
    const { code, output, errors } = await run(describing, dumpInput);
    const described =
      code === NO_LOGIN
        ? { problem: noLoginText(type, name) }
        : code === 0
          ? parseDescription(type, output)
          : { problem: `${type.title} did not report its settings: ${errors.slice(-300)}` };
    if (described === undefined) continue;
    const dumpCommand = scriptCommand(type, variables, dumpServer);
    found.push({ type, ...described, dumpCommand, dumpInput });
  }
  return found;
}

function mainProcessOf(type: DatabaseType, processes: readonly string[][]) {
  const own = processes.filter(([, , program = '']) => type.processes.includes(program));
  // The oldest comes first. A further server of the same type is read as files, which the verdict reports.
  const [pid] = own
    .filter(([, parent]) => !own.some(([id]) => id === parent))
    .map(([id]) => Number(id))
    .sort((a, b) => a - b);
  return pid === undefined ? undefined : { pid };
}

function noLoginText({ title }: DatabaseType, name: string): string {
  return `${title} accepts no login from the container's environment that may read everything. Under "databases", set "user" and "passwordVariable" or "passwordFile" for "${name}".`;
}

/** @returns undefined for a server that stores nothing */
function parseDescription(
  type: DatabaseType,
  output: string,
): Described | { problem: string; folder?: string } | undefined {
  const said = new Map<string, string[]>();
  for (const [key = '', ...value] of rowsOf(output))
    said.set(key, [...(said.get(key) ?? []), value.join('\t')]);
  const one = (key: string) => said.get(key)?.[0];
  if (said.has('skip')) return undefined;
  const folder = one('folder');
  const refuse = (problem: string) => ({ problem, ...defined({ folder }) });
  const problem = one('problem');
  if (problem !== undefined) return refuse(problem);
  const settings = [...said].flatMap(([key, lines]): [string, string][] =>
    key.startsWith('setting.') ? [[key.slice('setting.'.length), lines.join('\n')]] : [],
  );
  const { data: server } = serverSchema.safeParse({
    type: type.id,
    version: one('version'),
    folder,
    ...defined({ folderVariable: one('folderVariable'), caveat: one('caveat') }),
    uid: Number(one('uid')),
    gid: Number(one('gid')),
    files: said.get('file') ?? [],
    settings: Object.fromEntries(settings),
  });
  if (server === undefined) return refuse(`${type.title} did not report its data folder.`);
  server.loadScript = loadScriptOf(server);
  // A loaded dump would be hidden by what that volume has.
  const inner = said.get('mounted')?.find((point) => isDataPath(server, server.folder, point));
  const subfolders = (said.get('subfolder') ?? []).filter((name) => isDataPath(server, '', name));
  const points = (said.get('mounted') ?? []).map((target) => ({ target }));
  const mountPoint = mountWith(points, server.folder)?.target;
  const linked = said.get('linked') ?? [];
  if (inner === undefined) return { server, subfolders, linked, mountPoint };
  return refuse(`Another volume is mounted inside its data folder, at ${inner}.`);
}
