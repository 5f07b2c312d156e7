import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rm } from '../../host/fs/retryingFs';
import { listText } from '../../text/figures';
import { shellScript, withoutComments } from '../../text/script';
import { runProgram } from '../../host/programs/runProgram';
import type { Environment } from './http/settings';
import { lastOutputLine, type LocalProgram, startRehearsalProgram } from './rehearsalProgram';
import enterIsolation from './enterIsolation.sh';
import hideMachine from './hideMachine.sh';
import relay from './relay.script.js';

const ISOLATION_PROGRAMS = ['unshare', 'mount', 'pivot_root', 'ip'];
const SOCKET = 'api.sock';
/** Node cuts off a longer path, and would connect outside of the private folder. */
const MAX_SOCKET_PATH_BYTES = process.platform === 'linux' ? 107 : 103;

/** A server that runs without this machine's network and files, because restored data can name real ones. */
export interface IsolatedServer {
  /** The title of the cluster type. */
  title: string;
  /** What the user has to install. */
  programs: readonly string[];
  /** What it also runs, if it is installed. */
  optionalPrograms?: readonly string[];
  /** Makes the cluster type's error. Its own next step says where to get the programs. */
  refuse: (details: { message: string; next?: string }) => Error;
}

/** A user's PATH often lacks the folder of `ip`. No other variable is passed on, because servers read settings from them. */
function programEnvironment({ PATH }: Environment): { PATH: string } {
  return { PATH: [PATH, '/usr/sbin', '/sbin'].filter(Boolean).join(':') };
}

interface IsolatedScript {
  /** Gets `args` as "$@". */
  script: string;
  args?: readonly string[];
  /** Runs first, and still sees this machine's files. Its $0 is Node.js. */
  prepare?: string;
  /** `isolatedSocket` leads to it. */
  port?: number;
  /** From `licenceVariable`. */
  licence?: Record<string, string>;
}

/** Arguments of `unshare` that run a script in the folder $HOME. All its processes and mounts end with it. */
function unshareArguments(
  { programs, optionalPrograms = [] }: IsolatedServer,
  { script, args = [], prepare = '', port }: IsolatedScript,
): string[] {
  const outer = shellScript([enterIsolation], {
    socket: SOCKET,
    port,
    relay_js: withoutComments(relay, '//'),
  });
  const inner = shellScript([hideMachine], {
    programs: [...programs, ...optionalPrograms].join(' '),
  });
  const namespaces = ['--mount', '--pid', '--fork', '--kill-child'];
  // The relay needs the files of Node.js, so the server gets a second set of namespaces.
  return [
    ...(process.getuid?.() === 0 ? [] : ['--map-root-user']),
    ...['--net', '--uts', '--ipc', ...namespaces],
    ...['/bin/sh', '-ec', `${outer}\n${prepare}\nexec "$@"`, process.execPath],
    ...['unshare', ...namespaces],
    ...['/bin/sh', '-ec', `${inner}\n${script}`, 'sh', ...args],
  ];
}

/**
 * Throws the server's error if this machine can't isolate it.
 *
 * @param script must succeed in the isolation
 */
export async function checkIsolation(
  server: IsolatedServer,
  env: Environment,
  script = '',
): Promise<void> {
  const { title, programs, refuse } = server;
  if (process.platform !== 'linux') {
    throw refuse({
      message: `A rehearsal of ${title} needs Linux.`,
      next: `Rehearse on a Linux machine that has ${listText(programs)}.`,
    });
  }
  const run = (program: string, args: string[], HOME?: string) =>
    runProgram(program, args, { env: { ...programEnvironment(env), HOME }, timeoutMs: 60_000 });
  const missing = [];
  for (const name of [...programs, ...ISOLATION_PROGRAMS]) {
    const { failure } = await run('/bin/sh', ['-c', 'command -v "$0"', name]);
    if (failure !== undefined) missing.push(name);
  }
  if (missing.length > 0)
    throw refuse({ message: `A rehearsal needs ${listText(missing)} on the PATH.` });
  const folder = await mkdtemp(join(tmpdir(), 'cluster-backup-isolation-'));
  try {
    const { stderr, failure } = await run('unshare', unshareArguments(server, { script }), folder);
    if (failure === undefined) return;
    throw refuse({
      message: `A rehearsal must have no network and none of this machine's files, but it could not be isolated: ${lastOutputLine(stderr) || `unshare ${failure}`}.`,
      next: 'Rehearse as root outside of a container, or allow unprivileged user namespaces on this machine.',
    });
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** The path of the unix socket that is the only way to the server of `startIsolated`. */
export function isolatedSocket(server: IsolatedServer, folder: string): string {
  const path = join(folder, SOCKET);
  if (Buffer.byteLength(path) <= MAX_SOCKET_PATH_BYTES) return path;
  throw server.refuse({
    message: `The path ${path} is too long for a socket.`,
    next: 'Set TMPDIR to a shorter path.',
  });
}

/**
 * Runs a shell script that has only a loopback device, this machine's programs, and `folder`. It starts in that folder,
 * where the subfolder `memory` is a tmpfs.
 *
 * @param folder only this user may enter it
 */
export function startIsolated(
  server: IsolatedServer,
  folder: string,
  script: IsolatedScript,
  env: Environment,
): LocalProgram {
  return startRehearsalProgram(folder, 'unshare', unshareArguments(server, script), {
    ...programEnvironment(env),
    ...script.licence,
    HOME: folder,
    TMPDIR: folder,
  });
}
