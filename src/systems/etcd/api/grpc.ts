import { type ClientHttp2Session, connect, type IncomingHttpHeaders } from 'node:http2';
import { unescape } from 'node:querystring';
import { hasCode } from '../../../core/errors';
import { tryParse } from '../../../core/util/catchErrors';
import { untilCancelled } from '../../../core/util/untilCancelled';
import { ByteWindow } from '../database/byteWindow';
import { encodeMessage, Message } from '../database/protobuf';
import { ConnectionPool } from '../../shared/http/connectionPool';
import { startDeadline } from '../../shared/http/deadline';
import {
  connectionError,
  httpErrors,
  noResponseError,
  stalledError,
  tooLargeError,
} from '../../shared/http/httpErrors';
import { HttpStatusError } from '../../shared/http/client';
import type { HttpSettings } from '../../shared/http/settings';
import { etcdErrors } from '../errors';

/** With HTTP/2's default of 64 KiB, the server would mostly wait. */
const WINDOW_BYTES = 8 << 20;
const MAX_MESSAGE_BYTES = 64 << 20;
const PREFIX_BYTES = 5;

export type Request = Parameters<typeof encodeMessage>[0];

/** A connection to one member. */
export class GrpcClient {
  /** Sent with each call. */
  token: string | undefined;
  readonly #pool: ConnectionPool;
  #session: Promise<ClientHttp2Session> | undefined;
  /** After that, a call without a response means that the member is gone. */
  #hasResponded = false;

  constructor(readonly settings: HttpSettings) {
    this.#pool = new ConnectionPool(settings, 'h2');
  }

  /** @param method such as `KV/Range` */
  async call(method: string, request: Request, signal: AbortSignal): Promise<Message> {
    let response: Message | undefined;
    for await (const message of this.stream(method, request, signal)) {
      if (response !== undefined) throw this.#notEtcd();
      response = message;
    }
    if (response === undefined) throw this.#notEtcd();
    return response;
  }

  /** Ends only if the server reports success. @throws `etcd.*`, `http.*` */
  async *stream(method: string, request: Request, signal: AbortSignal): AsyncGenerator<Message> {
    const window = new ByteWindow();
    let at = 0;
    try {
      for await (const chunk of this.#body(method, encodeMessage(request), signal)) {
        window.push(chunk);
        while (at + PREFIX_BYTES <= window.end) {
          const length = window.read(at + 1, 4).readUInt32BE();
          if (length > MAX_MESSAGE_BYTES)
            throw tooLargeError(this.settings.where, MAX_MESSAGE_BYTES);
          if (at + PREFIX_BYTES + length > window.end) break;
          const message = tryParse(() => new Message(window.read(at + PREFIX_BYTES, length)));
          if (message === undefined) throw this.#notEtcd();
          window.dropBefore((at += PREFIX_BYTES + length));
          this.#hasResponded = true;
          yield message;
        }
      }
    } catch (error) {
      const cause =
        error instanceof Error && error.cause instanceof Error && !hasCode(error, /\./)
          ? error.cause
          : error;
      const isProtocol = (cause as NodeJS.ErrnoException).code === 'ERR_HTTP2_ERROR';
      if (isProtocol && at === 0) throw this.#notEtcd();
      throw connectionError(cause, { ...this.settings, signal, ...(at > 0 && { received: at }) });
    }
  }

  close(): void {
    this.#pool.destroy();
    void this.#session?.then(
      (session) => session.destroy(),
      () => undefined,
    );
  }

  async *#body(method: string, message: Buffer, signal: AbortSignal): AsyncGenerator<Buffer> {
    const { where, timeouts } = this.settings;
    const context = { ...this.settings, signal };
    const session = await untilCancelled((this.#session ??= this.#connect()), signal);
    const headers = {
      ':method': 'POST',
      ':path': `/etcdserverpb.${method}`,
      'content-type': 'application/grpc',
      te: 'trailers',
      token: this.token,
    };
    const call = session.request(headers, { signal });
    const result: IncomingHttpHeaders = {};
    for (const event of ['response', 'trailers'])
      call.on(event, (more: IncomingHttpHeaders) => Object.assign(result, more));
    const isGrpc = () => result['content-type']?.startsWith('application/grpc') === true;
    const prefix = Buffer.alloc(PREFIX_BYTES);
    prefix.writeUInt32BE(message.length, 1);
    call.end(Buffer.concat([prefix, message]));
    let received = 0;
    let deadline = startDeadline(timeouts.headers, () => call.destroy(noResponseError(context)));
    try {
      for await (const chunk of call as AsyncIterable<Buffer>) {
        // A slow reader is no fault of the server.
        deadline.stop();
        if (!isGrpc()) break;
        received += chunk.length;
        yield chunk;
        deadline = startDeadline(timeouts.idle, () =>
          call.destroy(stalledError(context, received)),
        );
      }
    } finally {
      deadline.stop();
    }
    const status = result['grpc-status'];
    if (status === '0') return;
    if (!isGrpc() && (':status' in result || !this.#hasResponded))
      throw this.#notEtcd(result[':status']);
    if (status === undefined)
      throw httpErrors.cut({
        message: `${where} ended its response early, after ${received} bytes.`,
      });
    throw statusError(
      where,
      Number(status),
      unescape(String(result['grpc-message'])).slice(0, 500),
    );
  }

  async #connect(): Promise<ClientHttp2Session> {
    let isCurrent = true;
    // Only once: a later event must not drop the next session.
    const forget = () => {
      if (isCurrent) this.#session = undefined;
      isCurrent = false;
    };
    const socket = await this.#pool.open().catch((error: unknown) => {
      forget();
      throw error;
    });
    const session = connect(this.settings.origin, {
      createConnection: () => socket,
      settings: { initialWindowSize: WINDOW_BYTES },
      maxSessionMemory: 64,
    });
    // The calls report the error.
    session.on('error', forget).on('goaway', forget).on('close', forget);
    return session.once(
      'connect',
      () => session.destroyed || session.setLocalWindowSize(WINDOW_BYTES),
    );
  }

  /** @param status may be that of a proxy, which has passed the request on */
  #notEtcd(status?: unknown): Error {
    const cause = typeof status === 'number' ? new HttpStatusError(status, {}, '') : undefined;
    return etcdErrors.notEtcd({
      message: `${this.settings.where} does not respond like etcd.`,
      cause,
    });
  }
}

const PERMISSION_DENIED = 7;
const UNIMPLEMENTED = 12;
const UNAUTHENTICATED = 16;

function statusError(where: string, status: number, text: string): Error {
  const message = `${where} responded: ${text.replace(/^etcdserver: /, '')}.`;
  if (status === UNIMPLEMENTED) return etcdErrors.notEtcd({ message });
  if (text.includes('no leader')) return etcdErrors.noLeader({ message });
  if (/request is too large|larger than max/.test(text))
    return etcdErrors.serverError({
      message: `${message} The limit is etcd's --max-request-bytes.`,
      next: 'Raise that limit on each member, and try again.',
    });
  const isDenied =
    status === PERMISSION_DENIED ||
    status === UNAUTHENTICATED ||
    /authentication failed|user name|permission denied|auth token/.test(text);
  return (isDenied ? etcdErrors.denied : etcdErrors.serverError)({ message });
}
