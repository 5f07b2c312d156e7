import { once } from 'node:events';
import { createServer, type RequestListener, type ServerResponse } from 'node:http';
import type { AddressInfo, Server } from 'node:net';
import { join } from 'node:path';
import type { Readable, Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { openEngine } from '../../../src/systems/docker/engine/client';
import { UpsunConnections } from '../../../src/systems/upsun/api/connections';
import type { Trial } from './reader';

export const MIB = 1 << 20;
export const { signal } = new AbortController();
export const request = { purpose: 'list objects', signal };

/** Milliseconds. Only the limit that a trial is about is short, so that a busy machine exceeds no other. */
export function timeoutsOf({ fault }: Pick<Trial, 'fault'>, short?: 'headers' | 'idle') {
  const timeouts = { connect: 3_600_000, headers: 3_600_000, idle: 3_600_000 };
  if (fault === 'slow' && short !== undefined) timeouts[short] = 500;
  return timeouts;
}

export const json = (value: unknown): Buffer => Buffer.from(JSON.stringify(value));

export const jsonLines = (values: unknown[]): Buffer =>
  Buffer.from(values.map((value) => `${JSON.stringify(value)}\n`).join(''));

/** Objects with an ID and a name, as many as usual times the scale. */
export function objects({ draw, scale, fault }: Trial, usual: number) {
  // Few objects, because each 32 KiB extends a slow response's time limit by a second.
  const length = fault === 'slow' ? 10 : usual * scale;
  return Array.from({ length }, (_, at) => ({ id: String(at), name: draw.text() }));
}

/** The reader may close the connection at any time. */
export function send(to: Writable, body: AsyncIterable<Buffer> | Iterable<Buffer>): void {
  pipeline(body, to).catch(() => undefined);
}

/** As `send`, but truncated and oversized input also announces more bytes than it has. */
export function sendWithLength(
  response: ServerResponse,
  body: AsyncIterable<Buffer>,
  { fault }: Trial,
): void {
  if (fault === 'truncated' || fault === 'oversized') {
    const { socket } = response;
    response.setHeader('content-length', 2 ** 40).once('finish', () => socket?.end());
  }
  send(response, body);
}

/** @returns the port */
export async function listen(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return (server.address() as AddressInfo).port;
}

/** @returns the address */
export async function mockServer(respond: RequestListener): Promise<string> {
  return `http://127.0.0.1:${await listen(createServer(respond))}`;
}

/** Upsun's client for a mock that accepts any token. */
export async function mockUpsun(
  respond: RequestListener,
  { headers, idle } = timeoutsOf({ fault: undefined }),
) {
  const apiAddress = await mockServer(respond);
  const authAddress = await mockServer((_, response) =>
    response.end(json({ access_token: 'access', expires_in: 900 })),
  );
  const timeouts = { connect: 3600, headers: headers / 1000, idle: idle / 1000 };
  const connection = { apiAddress, authAddress, timeouts };
  return new UpsunConnections(
    {
      name: 'mock',
      system: 'upsun',
      connection,
      secrets: { token: 'secret' },
    },
    {},
  );
}

/** Docker's client for a mock on a socket in the trial's folder. */
export async function mockEngine(
  trial: Pick<Trial, 'fault' | 'folder'>,
  respond: RequestListener,
  short?: 'headers' | 'idle',
) {
  await import('../../../src/systems/docker/engine/dockerode');
  const server = createServer((asked, response) => {
    if (asked.url === '/_ping') response.writeHead(200, { 'api-version': '1.41' }).end('OK');
    else respond(asked, response);
  });
  const path = join(process.platform === 'win32' ? '\\\\?\\pipe' : '', trial.folder, 'engine');
  await once(server.listen(path).unref(), 'listening');
  const engine = openEngine({
    where: 'the mock',
    from: 'the test',
    host: { kind: 'socket', path },
    tls: undefined,
    timeouts: timeoutsOf(trial, short),
    warnings: [],
  });
  return { engine, server };
}

/** Contents of backups have no size limit: this stops after more bytes than the process may keep in memory. */
export async function drain(body: Readable): Promise<string> {
  let bytes = 0;
  for await (const chunk of body as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > 512 * MIB) return 'still streaming';
  }
  return `${Math.floor(bytes / MIB)} MiB`;
}

export const tooMuch = (outcome: RegExp) => ({ endless: outcome, oversized: outcome });

/** For error messages: the request also fails with valid input, which is a result for the benchmark. */
export function refusal(asked: Promise<unknown>, { fault }: Trial): Promise<string> {
  return asked.then(() => 'accepted', fault === undefined ? String : undefined);
}

/** A time limit has to survive a garbage collection while slow input is read. */
export function collectGarbage({ fault }: Trial): void {
  if (fault === 'slow') setTimeout(() => globalThis.gc?.(), 100);
}
