import { readFile } from 'node:fs/promises';

/** The state of a listening socket in /proc/net/tcp. */
const LISTENING = '0A';
/** The flag of a unix socket that accepts connections. */
const ACCEPTS = 0x10000;

/**
 * Whether a program listens on a TCP port. Reads /proc, because the program would notice a test connection. Linux only.
 *
 * @param network the ID of a process in the network namespace to check. Default: this process
 */
export async function listensOnPort(port: number, network?: number): Promise<boolean> {
  const hex = port.toString(16).toUpperCase().padStart(4, '0');
  return (await readSocketTable('tcp', network)).some(
    ([, local, , state]) => state === LISTENING && local?.endsWith(`:${hex}`) === true,
  );
}

/** Like `listensOnPort`, for a unix socket. Its file exists shortly before it listens. */
export async function listensAtPath(path: string, network?: number): Promise<boolean> {
  return (await readSocketTable('unix', network)).some(
    ([, , , flags, , , , at]) => at === path && (parseInt(flags ?? '0', 16) & ACCEPTS) !== 0,
  );
}

async function readSocketTable(
  kind: 'tcp' | 'unix',
  network: number | undefined,
): Promise<string[][]> {
  const text = await readFile(`/proc/${network ?? 'self'}/net/${kind}`, 'utf8');
  return text.split('\n').map((line) => line.trim().split(/\s+/));
}
