import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { buffer, text } from 'node:stream/consumers';
import type { RunningEngine } from '../../programs/docker/engine';
import { NO_LOG_OR_NETWORK, SOCKET_MOUNT } from './image';

/** The result of a command of the mock. The whole output is kept in memory. */
export interface UcpRun {
  code: number | null;
  out: Buffer;
  log: string;
}

export interface UcpRunOptions {
  /** The standard input. Default: empty. */
  input?: Uint8Array;
  /** Further arguments for `docker run`. With `bare`, they replace the socket's mount. */
  docker?: readonly string[];
  bare?: boolean;
  /** The container's name; left out: `ucp`, as in the documentation. */
  name?: string;
}

/** Runs a command of the mock as the vendor documents it: `docker run --rm -i --name ucp … IMAGE ARGS`. */
export async function runUcp(
  engine: RunningEngine,
  image: string,
  args: readonly string[],
  options: UcpRunOptions = {},
): Promise<UcpRun> {
  const { docker = [], bare = false, name = 'ucp' } = options;
  const child = spawn(
    engine.cli,
    [
      '--host',
      engine.host,
      'run',
      '--rm',
      '-i',
      '--name',
      name,
      ...NO_LOG_OR_NETWORK,
      ...(bare ? [] : SOCKET_MOUNT),
      ...docker,
      image,
      ...args,
    ],
    { env: { PATH: process.env['PATH'], HOME: engine.folder } },
  );
  // The command may exit before it has read its input.
  child.stdin.on('error', () => undefined);
  child.stdin.end(options.input ?? new Uint8Array());
  const closed = once(child, 'close') as Promise<[number | null]>;
  const [out, log, [code]] = await Promise.all([buffer(child.stdout), text(child.stderr), closed]);
  return { code, out, log };
}
