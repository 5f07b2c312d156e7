import { execFile } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { succeeds } from '../../core/util/catchErrors';
import { listText } from '../../text/figures';
import { shellScript, withoutComments } from '../../text/script';
import type { Environment } from './http/settings';
import { lastOutputLine, startRehearsalProgram } from './rehearsalProgram';
import type { LocalProgram } from './rehearsalProgram';
import enterIsolation from './enterIsolation.sh';
import relay from './relay.script.js';

const ISOLATION_PROGRAMS = ['unshare', 'mount', 'ip'];
const SOCKET = 'api.sock';
/** Node cuts off a longer path, and would connect outside of the private folder. */
const MAX_SOCKET_PATH_BYTES = 107;

/** A server that runs without a network, because restored data can name real addresses. */
export interface IsolatedServer {
  /** The title of the cluster type. */
  title: string;
  /** What the user has to install. */
  programs: readonly string[];
  /** Makes the cluster type's error. Its own next step says where to get the programs. */
  refuse: (details: { message: string; next?: string }) => Error;
}

/** A user's PATH often lacks the folder of `ip`. No other variable is passed on, because servers read settings from them. */
function programEnvironment({ PATH }: Environment): { PATH: string } {
  return { PATH: [PATH, '/usr/sbin', '/sbin'].filter(Boolean).join(':') };
}

/** Arguments of `unshare` for a script that has only a loopback device. All its processes and mounts end with it. */
function isolated(script: string): string[] {
  return [
    ...(process.getuid?.() === 0 ? [] : ['--map-root-user']),
    ...['--net', '--mount', '--pid', '--fork', '--kill-child'],
    ...['/bin/sh', '-ec', `ip link set lo up\n${script}`],
  ];
}

/** Throws the server's error if this machine can't run it without a network. */
export async function checkIsolation(server: IsolatedServer, env: Environment): Promise<void> {
  const { title, programs, refuse } = server;
  if (process.platform !== 'linux') {
    throw refuse({
      message: `A rehearsal of ${title} needs Linux.`,
      next: `Rehearse on a Linux machine that has ${listText(programs)}.`,
    });
  }
  const run = (program: string, args: string[]) =>
    promisify(execFile)(program, args, { env: programEnvironment(env), timeout: 60_000 });
  const missing = [];
  for (const name of [...programs, ...ISOLATION_PROGRAMS]) {
    if (!(await succeeds(run('/bin/sh', ['-c', 'command -v "$0"', name])))) missing.push(name);
  }
  if (missing.length > 0)
    throw refuse({ message: `A rehearsal needs ${listText(missing)} on the PATH.` });
  await run('unshare', isolated('')).catch((error: unknown) => {
    throw refuse({
      message: `A rehearsal must have no network, but no network namespace could be made: ${lastOutputLine(String(error))}.`,
      next: 'Rehearse as root outside of a container, or allow unprivileged user namespaces on this machine.',
    });
  });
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

interface IsolatedScript {
  script: string;
  args?: readonly string[];
  port: number;
  /** From `licenceVariable`. */
  licence?: Record<string, string>;
}

/**
 * Runs a shell script without a network. It starts in `folder`, where the subfolder `memory` is a tmpfs, and gets
 * `args` as "$@". `isolatedSocket` leads to its `port`.
 *
 * @param folder only this user may enter it
 */
export function startIsolated(
  folder: string,
  { script, args = [], port, licence }: IsolatedScript,
  env: Environment,
): LocalProgram {
  mkdirSync(join(folder, 'memory'));
  const variables = { socket: SOCKET, port, relay_js: withoutComments(relay, '//') };
  const whole = `${shellScript([enterIsolation], variables)}\n${script}`;
  return startRehearsalProgram(folder, 'unshare', [...isolated(whole), process.execPath, ...args], {
    ...programEnvironment(env),
    ...licence,
    HOME: folder,
  });
}
