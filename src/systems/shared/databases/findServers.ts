import { Readable } from 'node:stream';
import { defined } from '../../../core/util/defined';
import { isDataPath, mountWith } from './dataFiles';
import type { DatabaseType } from './databaseType';
import type { ServerSettings } from './field';
import { loadScriptOf } from './loadScript';
import { serverSchema, type Server } from './record';
import { $, rowsOf, runCommand, scriptCommand, type Shell } from './scripts';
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

/** Uses only the shell itself. A container that sees the machine's processes tells its own by their root folder. */
const LIST_PROCESSES = String.raw`
read -r own </proc/self/mountinfo
for process in /proc/[0-9]*; do
  read -r name <$process/comm && read -r root <$process/mountinfo && [ "$root" = "$own" ] || continue
  while read -r key parent; do [ "$key" != PPid: ] || break; done <$process/status
  printf '%s\t%s\t%s\n' "${$}{process#/proc/}" "$parent" "$name"
done 2>/dev/null`;

const READ_HINTS = 'hints=; [ -z "$has_hints" ] || IFS= read -r hints; exec </dev/null';

const DESCRIBE = `${READ_HINTS}; find_user; login || exit ${NO_LOGIN}
say uid "$uid"; say gid "$gid"; say setting.programs "$programs"; describe || exit
$as sh -c 'cd "$0" && for f in *; do [ -L "$f" ] || [ ! -d "$f" ] || printf "subfolder\\t%s\\n" "$f"; done' "$data"
while read -r _ _ _ _ point _; do [ ! -d "$point" ] || say mounted "$point"; done </proc/self/mountinfo`;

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
  const processes = rowsOf((await run(['sh', '-c', LIST_PROCESSES])).output);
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
    const { code, output, errors } = await run(scriptCommand(type, variables, DESCRIBE), dumpInput);
    const described =
      code === NO_LOGIN
        ? { problem: noLoginText(type, name) }
        : code === 0
          ? parseDescription(type, output)
          : { problem: `${type.title} did not report its settings: ${errors.slice(-300)}` };
    if (described === undefined) continue;
    const dumpCommand = scriptCommand(type, variables, DUMP);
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

const DUMP = `${READ_HINTS}; find_user; login || fail 'No login works any more.'; dump`;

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
