import { setMaxListeners } from 'node:events';
import type { ClientRequest, IncomingMessage } from 'node:http';
import { type Duplex, Readable } from 'node:stream';
import type * as z from 'zod';
import { hasCode, throwIfCancelled } from '../../../core/errors';
import type { ConnectionPool } from '../../shared/http/connectionPool';
import { exchange } from '../../shared/http/exchange';
import { type ConnectionErrorContext, namingPeer } from '../../shared/http/httpErrors';
import { Link } from '../../shared/http/link';
import { type HttpReply, toReply } from '../../shared/http/reply';
import { withRetries } from '../../shared/http/retryPolicy';
import { parseExact, stringifyExact } from '../../shared/exactJson';
import { parseEngineMessage, withQuery } from './apiText';
import { AttachedStream } from './attach';
import { createEnginePool } from './connections';
import type { AttachRequest, EngineRequest, ProbedEngine, RegistryLogin } from './engine';
import {
  dockerErrors,
  toEngineError,
  EngineStatusError,
  isForbidden,
  purposeText,
  isStatus,
} from './errors';
import { RegistryLogins } from './registryLogins';
import { withoutRelayObjects } from './relayObjects';
import { isRepeatable } from './repeatable';
import { readEngineResponse } from './responseText';
import type { EngineTarget } from './target';
import type { Environment } from '../../../core/util/environment';
import { isAtLeast } from '../../../core/util/versions';

/** Docker 1.13, the first version with all endpoints in use. */
const OLDEST_API = '1.25';
const MAX_ERROR_BYTES = 64 * 1024;
const MAX_RESPONSE_BYTES = 256 * 1024 * 1024;

/** Sent with an attach, so that the engine hands over the connection. */
const UPGRADE_HEADERS = { connection: 'Upgrade', upgrade: 'tcp' };

/** Creates a client that connects on first use. */
export function openEngine(target: EngineTarget, env: Environment = process.env): ProbedEngine {
  return new EngineClient(target, env);
}

class EngineClient implements ProbedEngine {
  readonly where: string;
  readonly #name: string;
  readonly #pool: ConnectionPool;
  /** A socket of this machine has none. */
  readonly #link: Link | undefined;
  /** These connections have left the pool. */
  readonly #attached = new Set<Duplex>();
  readonly #logins: RegistryLogins;
  #version: string | undefined;
  #isPodman = false;

  constructor(
    private readonly target: EngineTarget,
    env: Environment,
  ) {
    this.where = target.where;
    this.#name = `Docker at ${target.where}`;
    if (target.host.kind !== 'socket')
      this.#link = new Link(this.#name, (signal) => this.#ping({ purpose: 'reach it', signal }));
    this.#pool = createEnginePool(target, env, this.#link?.watch, openEngine);
    this.#logins = new RegistryLogins(this, env);
  }

  loginFor(image: string, signal: AbortSignal): Promise<RegistryLogin> {
    return this.#logins.of(image, signal);
  }

  apiVersion(signal: AbortSignal): Promise<string> {
    return this.#negotiateVersion({ purpose: 'learn which API it speaks', signal });
  }

  async isPodman(request: EngineRequest): Promise<boolean> {
    await this.#negotiateVersion(request);
    return this.#isPodman;
  }

  async #negotiateVersion({ purpose, signal }: EngineRequest): Promise<string> {
    if (this.#version !== undefined) return this.#version;
    const { headers } = await this.#overLink(() => this.#ping({ purpose, signal }), true, {
      purpose,
      signal,
    });
    const engineVersion = headers['api-version'];
    if (engineVersion === undefined || !/^\d+\.\d+$/.test(engineVersion)) {
      throw dockerErrors.badAnswer({
        message: `What answers at ${this.where} does not report its Docker API version. It is not a Docker engine, or is older than API 1.25.`,
      });
    }
    if (!isAtLeast(engineVersion, OLDEST_API)) {
      throw dockerErrors.apiTooOld({
        message: `The Docker engine at ${this.where} has API ${engineVersion}; ${OLDEST_API} or newer is needed.`,
      });
    }
    // Always use the engine's newest API: it removes fields that are newer than the API of the request (moby
    // daemon/server/router/swarm/helpers.go, adjustForAPIVersion).
    this.#version = engineVersion;
    this.#isPodman = headers['libpod-api-version'] !== undefined;
    return engineVersion;
  }

  async json<T>(path: string, request: EngineRequest, schema?: z.ZodType<T>): Promise<T> {
    const version = await this.#negotiateVersion(request);
    const attempt = () => this.#requestText(`/v${request.api ?? version}${path}`, request);
    const text = await this.#overLink(attempt, isRepeatable(path, request), request);
    let value: unknown;
    try {
      value = text === '' ? undefined : parseExact(text);
    } catch (cause) {
      throw this.#badResponseError('what is no JSON', request.purpose, cause);
    }
    if (request.listsRelay !== true) value = withoutRelayObjects(value);
    if (schema === undefined) return value as T;
    const parsed = schema.safeParse(value);
    if (parsed.success) return parsed.data;
    const [issue] = parsed.error.issues;
    const issueText = issue === undefined ? '' : ` (${issue.path.join('.')}: ${issue.message})`;
    throw this.#badResponseError(
      `an unexpected response${issueText}`,
      request.purpose,
      parsed.error,
    );
  }

  async stream(path: string, request: EngineRequest): Promise<HttpReply> {
    const version = await this.#negotiateVersion(request);
    const attempt = () => this.#request(`/v${request.api ?? version}${path}`, request);
    return this.#overLink(attempt, isRepeatable(path, request), request);
  }

  async send(path: string, body: Readable | Buffer, request: EngineRequest): Promise<string> {
    try {
      const version = await this.#negotiateVersion(request);
      const attempt = () =>
        this.#requestText(`/v${version}${path}`, { method: 'PUT', ...request }, body);
      return await this.#overLink(attempt, false, request);
    } finally {
      if (!Buffer.isBuffer(body)) body.destroy();
    }
  }

  async attach(path: string, request: AttachRequest): Promise<Duplex> {
    const { purpose, signal, query, endsInput = false } = request;
    const without = (streams: object) => ({ ...request, query: { ...query, ...streams } });
    const input = endsInput
      ? await this.#upgrade(path, without({ stdout: false, stderr: false }))
      : undefined;
    const connection = await this.#upgrade(path, input ? without({ stdin: false }) : request).catch(
      (error: unknown) => {
        input?.destroy();
        throw error;
      },
    );
    this.#connectAhead(request);
    return new AttachedStream(connection, input?.resume() ?? connection, {
      brokenError: (cause, received) =>
        toEngineError(cause, { ...this.#contextOf(request), received }, purpose),
      ended: (received) => this.#assertEngineAlive(request, received),
      cancelled: signal,
    });
  }

  /** An attach uses up its connection, and a new one over ssh takes several round trips. The next request reports a failure. */
  #connectAhead({ purpose, signal }: EngineRequest): void {
    if (this.target.host.kind !== 'ssh' || Object.keys(this.#pool.freeSockets).length > 0) return;
    this.#exchange('/_ping', { purpose, signal }).then(
      (response) => response.on('error', () => undefined).resume(),
      () => undefined,
    );
  }

  async #upgrade(path: string, request: EngineRequest): Promise<Duplex> {
    const version = await this.#negotiateVersion(request);
    const { purpose } = request;
    const headers = { ...request.headers, ...UPGRADE_HEADERS };
    const upgrade: EngineRequest = { ...request, method: 'POST', headers };
    const attempt = () => this.#exchange(`/v${version}${path}`, upgrade);
    const response = await this.#overLink(attempt, false, request);
    if (response.statusCode !== 101) {
      (await this.#toReply(path, upgrade, response)).body.destroy();
      throw this.#badResponseError('no connection of both directions', purpose, undefined);
    }
    const connection = response.socket;
    this.#attached.add(connection.once('close', () => this.#attached.delete(connection)));
    // Its stream reports a failure.
    return connection.on('error', () => undefined);
  }

  close(): Promise<void> {
    for (const connection of this.#attached) connection.destroy();
    this.#link?.close();
    this.#pool.destroy();
    return Promise.resolve();
  }

  #overLink<T>(
    attempt: () => Promise<T>,
    mayRepeat: boolean,
    { purpose, signal }: EngineRequest,
  ): Promise<T> {
    return (this.#link?.send(attempt, mayRepeat, signal) ?? attempt()).catch((error: unknown) => {
      throw namingPeer(error, this.#name, purpose);
    });
  }

  async #requestText(path: string, request: EngineRequest, upload?: Readable | Buffer) {
    const { body } = await this.#request(path, request, upload);
    return this.#readText(body, MAX_RESPONSE_BYTES, request);
  }

  /** Asks the engine, because a dying engine closes the connection just as an exiting container does. */
  async #assertEngineAlive(
    { purpose, signal, atEnd }: AttachRequest,
    received: number,
  ): Promise<void> {
    const request = { purpose, signal };
    try {
      if (atEnd === undefined) await this.#ping(request);
      else
        atEnd.onResponse(
          await this.#requestText(
            `/v${await this.#negotiateVersion(request)}${atEnd.path}`,
            request,
          ),
        );
    } catch (cause) {
      throwIfCancelled(signal);
      if (atEnd !== undefined && isStatus(cause, 404)) return;
      throw dockerErrors.cut({
        message: `${this.#name} stopped responding after ${received} bytes. ${purposeText(purpose)}`,
        cause,
      });
    }
  }

  async #ping(request: EngineRequest): Promise<HttpReply> {
    const reply = await this.#request('/_ping', request);
    // Drain the body, so that the connection can be reused.
    await this.#readText(reply.body, MAX_ERROR_BYTES, request);
    return reply;
  }

  /** Sends a request. If it changes nothing, it is retried when the connection was closed without a response. */
  async #request(
    path: string,
    request: EngineRequest,
    upload?: Readable | Buffer,
  ): Promise<HttpReply> {
    const { method = 'GET', signal } = request;
    const response = await withRetries(
      () => this.#exchange(path, request, upload),
      (error) => (method === 'GET' && hasCode(error, 'docker.reset') ? {} : undefined),
      signal,
    );
    return this.#toReply(path, request, response);
  }

  /** Sends a request once, and resolves when the response starts. @throws `docker.*`, or the error of the upload */
  async #exchange(
    path: string,
    request: EngineRequest,
    upload?: Readable | Buffer,
  ): Promise<IncomingMessage> {
    const { method = 'GET', query, purpose, signal } = request;
    throwIfCancelled(signal);
    // One signal cancels many requests, and Node would print a warning about a listener leak.
    setMaxListeners(0, signal);
    const content = request.body === undefined ? upload : Buffer.from(stringifyExact(request.body));
    const body = Buffer.isBuffer(content) ? Readable.from([content]) : content;
    const context = this.#contextOf(request);
    try {
      const outgoing = this.#pool.request(method, withQuery(path, query), {
        ...this.target.headers,
        'user-agent': 'cluster-backup',
        ...contentHeaders(content),
        ...request.headers,
      });
      if (method === 'HEAD') keepConnectionOf(outgoing);
      return await exchange(outgoing, body, context, { detectStall: true });
    } catch (error) {
      throwIfCancelled(signal);
      throw error === body?.errored ? error : toEngineError(error, context, purpose);
    }
  }

  /** Returns the response if its status is 2xx. @throws `EngineStatusError` otherwise */
  async #toReply(
    path: string,
    request: EngineRequest,
    response: IncomingMessage,
  ): Promise<HttpReply> {
    const { method = 'GET', purpose, idle, minBytes = 0 } = request;
    const context = this.#contextOf(request);
    const reply = toReply(response, context, {
      // A request with its own idle timeout, such as a command, may produce little output for a long time.
      minBytesPerSecond: idle === undefined ? undefined : minBytes / idle,
      mapError: (error) => toEngineError(error, context, purpose),
    });
    const { status, headers, body } = reply;
    // With 304, a container was already started or stopped.
    if ((status >= 200 && status < 300) || status === 304) return reply;
    if (status < 400 && headers['location'] !== undefined) {
      body.destroy();
      throw dockerErrors.badAnswer({
        message: `${this.#name} redirects to another address, which Docker engines do not do. Redirects are not followed. ${purposeText(purpose)}`,
      });
    }
    const text = await this.#readText(body, MAX_ERROR_BYTES, { purpose });
    const engineMessage = parseEngineMessage(text);
    const call = `${method} ${path.replace(/^\/v[\d.]+(?=\/)|\?.*$/g, '')}`;
    const what = isForbidden(status) ? call : 'the request';
    throw new EngineStatusError(
      status,
      engineMessage,
      `${this.#name} refused ${what} (status ${status}): ${engineMessage === '' ? 'it gives no reason' : engineMessage}. ${purposeText(purpose)}`,
      isForbidden(status) ? call : undefined,
    );
  }

  #contextOf({ signal, timeout, idle }: EngineRequest): ConnectionErrorContext {
    const timeouts = { ...this.target.timeouts };
    if (timeout !== undefined) timeouts.headers = timeout * 1000;
    if (idle !== undefined) timeouts.idle = idle * 1000;
    return { where: this.#name, signal, timeouts };
  }

  #readText(
    body: Readable,
    size: number,
    { purpose, timeout }: Pick<EngineRequest, 'purpose' | 'timeout'>,
  ): Promise<string> {
    const time = timeout === undefined ? this.target.timeouts.headers : timeout * 1000;
    return readEngineResponse(body, { where: this.where, purpose, size, time });
  }

  #badResponseError(what: string, purpose: string, cause: unknown) {
    const message = `The server at ${this.where} returned ${what}. ${purposeText(purpose)}`;
    return dockerErrors.badAnswer({ message, cause });
  }
}

/** An engine responds to HEAD without a length. Node.js would close the connection for that, although no body follows. */
function keepConnectionOf(request: ClientRequest): void {
  request.once('response', ({ httpVersion, headers }) => {
    request.shouldKeepAlive = httpVersion === '1.1' && !/close/i.test(headers.connection ?? '');
  });
}

/** A buffer is JSON and a stream is a tar, unless the request has its own `content-type`. */
function contentHeaders(content: Readable | Buffer | undefined): Record<string, string> {
  if (content === undefined) return {};
  if (!Buffer.isBuffer(content)) return { 'content-type': 'application/x-tar' };
  return { 'content-type': 'application/json', 'content-length': String(content.length) };
}
