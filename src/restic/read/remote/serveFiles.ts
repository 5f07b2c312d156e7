/** Serves a remote repository with restic's REST protocol (doc/REST_backend.rst). Nothing can be added or deleted. */
import { randomBytes, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import * as http from 'node:http';
import * as http2 from 'node:http2';
import type { AddressInfo } from 'node:net';
import { basename } from 'node:path/posix';
import type { Duplex, Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { checksumOf } from '../../../backupFolder/copies/data/fileLists';
import { asError } from '../../../core/util/catchErrors';
import { resticErrors } from '../../errors';
import type { VerifiedFiles } from './verifiedFiles';

const ROUTE = /^\/(?:config|(data|index|keys|locks|snapshots)\/([0-9a-f]{64})?)$/;
/** Each piece waits until the one before has been sent. */
const PIECE_BYTES = 1 << 20;

/** Gets the errors of the location, for which restic would try again for 15 minutes. */
type OnFailure = (error: Error) => void;

type Request = Pick<http.IncomingMessage, 'method' | 'url' | 'headers'>;
type Response = Writable & {
  writeHead(status: number, headers?: http.OutgoingHttpHeaders): unknown;
};

interface Answer {
  status: number;
  headers?: http.OutgoingHttpHeaders;
  body?: Buffer;
}

/** Serves the files to a helper, which so needs neither the location's keys nor a route to it. */
export function serveToHelper(
  files: VerifiedFiles,
  connection: Duplex,
  onFailure: OnFailure,
): void {
  const options = { settings: { maxConcurrentStreams: 32 }, maxSessionMemory: 64 };
  http2
    .createServer(options, (request, response) => void respond(files, request, response, onFailure))
    .emit('connection', connection);
}

/** Serves the files to this machine's restic. Other users of the machine lack the random password in `env`. */
export async function serveLocally(files: VerifiedFiles, onFailure: OnFailure) {
  const password = randomBytes(32).toString('hex');
  const digestOf = (text = '') => Buffer.from(checksumOf(text));
  const login = digestOf(`Basic ${Buffer.from(`restic:${password}`).toString('base64')}`);
  const server = http.createServer((request, response) => {
    if (timingSafeEqual(digestOf(request.headers.authorization), login))
      void respond(files, request, response, onFailure);
    else response.writeHead(401).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    env: {
      RESTIC_REPOSITORY: `rest:http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
      RESTIC_REST_USERNAME: 'restic',
      RESTIC_REST_PASSWORD: password,
    },
    close: () => server.close().closeAllConnections(),
  };
}

export function damagedFileText({ where }: VerifiedFiles, name: string): string {
  return `The file ${name} of the repository ${where} is missing or damaged.`;
}

async function respond(
  files: VerifiedFiles,
  request: Request,
  response: Response,
  onFailure: OnFailure,
): Promise<void> {
  const { status, headers, body } = await answer(files, request).catch((error: unknown): Answer => {
    onFailure(asError(error));
    return { status: 500 };
  });
  function* pieces() {
    for (let at = 0; body !== undefined && at < body.length; at += PIECE_BYTES)
      yield body.subarray(at, at + PIECE_BYTES);
  }
  try {
    response.writeHead(status, headers);
    if (body === undefined) response.end();
    else await pipeline(pieces, response);
  } catch {
    // restic has given up the request.
  }
}

async function answer(
  files: VerifiedFiles,
  { method, url = '', headers }: Request,
): Promise<Answer> {
  if (method !== 'GET' && method !== 'HEAD') return { status: 403 };
  const [route, type, id] = ROUTE.exec(url) ?? [];
  if (type !== undefined && id === undefined) {
    const list = files.list(type).map(({ name, bytes }) => ({ name: basename(name), size: bytes }));
    const body = Buffer.from(JSON.stringify(list));
    return { status: 200, headers: { 'content-type': 'application/vnd.x.restic.rest.v2' }, body };
  }
  const name = type === 'data' ? `data/${id?.slice(0, 2)}/${id}` : route?.slice(1);
  const file = files.files.get(name ?? '');
  if (file === undefined) return { status: 404 };
  if (method === 'HEAD') return { status: 200, headers: { 'content-length': file.bytes } };
  const content = await files.read(file.name);
  if (content === undefined)
    throw resticErrors.failed({ message: damagedFileText(files, file.name) });
  const [, from, to] = /^bytes=(\d+)-(\d+)?$/.exec(headers.range ?? '') ?? [];
  const body = content.subarray(Number(from ?? 0), Number(to ?? content.length) + 1);
  if (body.length === 0) return { status: 416 };
  const status = from === undefined ? 200 : 206;
  return { status, headers: { 'content-length': body.length }, body };
}
