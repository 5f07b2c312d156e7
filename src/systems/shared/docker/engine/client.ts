import type { Duplex, Readable } from 'node:stream';
import type * as z from 'zod';
import { defined } from '../../../../core/util/defined';
import { hasCode, throwIfCancelled } from '../../../../core/errors';
import { asError } from '../../../../core/util/catchErrors';
import type { ConnectionErrorContext } from '../../http/httpErrors';
import { StallDetector } from '../../http/stallDetector';
import { EngineResponseBody, ResponseDeadline, type EngineResponse } from './response';
import { AttachedStream, requestUpgrade } from './attach';
import type { DockerEngine, EngineReply, EngineRequest } from './engine';
import { dockerErrors, toEngineError, EngineStatusError, isForbidden } from './errors';
import {
  parseEngineMessage,
  flattenHeaders,
  isOlderApiVersion,
  parseExact,
  stringifyExact,
  withQuery,
} from './apiText';
import { hostText } from './host';
import { dial, EngineConnectionPool, createModem } from './connectionPool';
import type { Modem } from './connectionPool';
import { readEngineResponse } from './responseText';
import type { EngineTarget, Environment } from './target';
import { startUpload } from './upload';

/** Docker 1.13, the first version with all endpoints in use. */
const OLDEST_API = '1.25';
const MAX_ERROR_BYTES = 64 * 1024;
const MAX_RESPONSE_BYTES = 256 * 1024 * 1024;

type RequestBody = { json: Buffer } | { stream: Readable };

interface Call {
  path: string;
  method: string;
  headers: Record<string, string>;
}

/** Creates a client that connects on first use. */
export function openEngine(target: EngineTarget, env: Environment = process.env): DockerEngine {
  return new EngineClient(target, env);
}

class EngineClient implements DockerEngine {
  readonly where: string;
  readonly #name: string;
  #modem: Promise<{ modem: Modem; link: EngineConnectionPool }> | undefined;
  #version: string | undefined;

  constructor(
    private readonly target: EngineTarget,
    private readonly env: Environment,
  ) {
    this.where = target.where;
    this.#name = `Docker at ${target.where}`;
  }

  apiVersion(signal: AbortSignal): Promise<string> {
    return this.#negotiateVersion({ purpose: 'learn which API it speaks', signal });
  }

  async #negotiateVersion({ purpose, signal }: EngineRequest): Promise<string> {
    if (this.#version !== undefined) return this.#version;
    const { headers, body } = await this.#request('/_ping', { purpose, signal });
    // Drain the body, so that the connection can be reused.
    await this.#readText(body, MAX_ERROR_BYTES, { purpose });
    const engineVersion = headers['api-version'];
    if (engineVersion === undefined || !/^\d+\.\d+$/.test(engineVersion)) {
      throw dockerErrors.badAnswer({
        message: `What answers at ${this.where} does not report its Docker API version. It is not a Docker engine, or is older than API 1.25.`,
      });
    }
    if (isOlderApiVersion(engineVersion, OLDEST_API)) {
      throw dockerErrors.apiTooOld({
        message: `The Docker engine at ${this.where} has API ${engineVersion}; ${OLDEST_API} or newer is needed.`,
      });
    }
    // Always use the engine's newest API: it removes fields that are newer than the API of the request (moby
    // daemon/server/router/swarm/helpers.go, adjustForAPIVersion).
    this.#version = engineVersion;
    return engineVersion;
  }

  async json<T>(path: string, request: EngineRequest, schema?: z.ZodType<T>): Promise<T> {
    const { body } = await this.stream(path, request);
    const text = await this.#readText(body, MAX_RESPONSE_BYTES, request);
    let value: unknown;
    try {
      value = text === '' ? undefined : parseExact(text);
    } catch (cause) {
      throw this.#badResponseError('what is no JSON', request.purpose, cause);
    }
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

  async stream(path: string, request: EngineRequest): Promise<EngineReply> {
    const version = await this.#negotiateVersion(request);
    const { body } = request;
    const sent = body === undefined ? undefined : { json: Buffer.from(stringifyExact(body)) };
    return this.#request(`/v${version}${path}`, request, sent);
  }

  async send(path: string, body: Readable | Buffer, request: EngineRequest): Promise<string> {
    try {
      const version = await this.#negotiateVersion(request);
      const putRequest: EngineRequest = { method: 'PUT', ...request };
      const sent = Buffer.isBuffer(body) ? { json: body } : { stream: body };
      const reply = await this.#request(`/v${version}${path}`, putRequest, sent);
      return await this.#readText(reply.body, MAX_RESPONSE_BYTES, request);
    } finally {
      if (!Buffer.isBuffer(body)) body.destroy();
    }
  }

  async attach(path: string, request: EngineRequest): Promise<Duplex> {
    const version = await this.#negotiateVersion(request);
    const { purpose, signal } = request;
    const { link } = await (this.#modem ??= this.#open());
    const deadline = this.#createDeadline(request);
    deadline.begin();
    try {
      throwIfCancelled(signal);
      const answer = await requestUpgrade({
        agent: link,
        path: withQuery(`/v${version}${path}`, request.query),
        headers: { ...this.#headers(), ...request.headers },
        json: request.body === undefined ? undefined : Buffer.from(stringifyExact(request.body)),
        signal: deadline.signal,
      });
      deadline.answered();
      if ('message' in answer) {
        const asked = { ...request, method: 'POST' } as const;
        const { body } = await this.#toReply(path, answer.message, () => deadline.stop(), asked);
        body.destroy();
        throw this.#badResponseError('no connection of both directions', purpose, undefined);
      }
      return new AttachedStream(answer.connection, answer.head, {
        brokenError: (cause, received) =>
          toEngineError(cause, this.#errorContext(signal, received), purpose),
        ended: (received) => this.#assertEngineAlive(request, received),
        cancelled: signal,
        onClose: () => deadline.stop(),
      });
    } catch (error) {
      deadline.stop();
      throwIfCancelled(signal);
      throw deadline.failure ?? toEngineError(error, this.#errorContext(signal), purpose);
    }
  }

  /** Pings the engine, because a dying engine closes the connection just as an exiting container does. */
  async #assertEngineAlive({ purpose, signal }: EngineRequest, received: number): Promise<void> {
    try {
      const { body } = await this.#request('/_ping', { purpose, signal });
      await this.#readText(body, MAX_ERROR_BYTES, { purpose });
    } catch (cause) {
      throwIfCancelled(signal);
      throw dockerErrors.cut({
        message: `${this.#name} stopped responding after ${received} bytes. Cluster Backup was trying to ${purpose}.`,
        cause,
      });
    }
  }

  async close(): Promise<void> {
    const open = this.#modem;
    this.#modem = undefined;
    (await open)?.link.destroy();
  }

  async #request(path: string, request: EngineRequest, sent?: RequestBody): Promise<EngineReply> {
    const { message, stop } = await this.#startRequest(path, request, sent).catch(
      (error: unknown) => {
        // A keep-alive connection may have just been closed, so read-only requests are retried once.
        const changesNothing =
          sent === undefined && ['GET', 'HEAD'].includes(request.method ?? 'GET');
        if (changesNothing && hasCode(error, 'docker.reset'))
          return this.#startRequest(path, request, sent);
        throw error;
      },
    );
    return this.#toReply(path, message, stop, request);
  }

  /** Returns the response if its status is 2xx. @throws `EngineStatusError` otherwise */
  async #toReply(
    path: string,
    message: EngineResponse,
    stop: () => void,
    { method = 'GET', purpose, signal, idle: idleSeconds, minBytes = 0 }: EngineRequest,
  ): Promise<EngineReply> {
    const idle = idleSeconds === undefined ? this.target.timeouts.idle : idleSeconds * 1000;
    const body = new EngineResponseBody(message, {
      // A request with its own idle timeout, such as a command, may produce little output for a long time.
      pace:
        idleSeconds === undefined
          ? new StallDetector(idle)
          : new StallDetector(idle, minBytes / idleSeconds),
      brokenError: (cause, received) =>
        toEngineError(cause, this.#errorContext(signal, received), purpose),
      stalledError: (received) =>
        dockerErrors.stalled({
          message: `${this.#name} sent almost no data for ${idle / 1000} seconds after ${received} bytes. Cluster Backup was trying to ${purpose}.`,
        }),
      onClose: stop,
    });
    const status = message.statusCode ?? 0;
    if (status >= 200 && status < 300) return { status, headers: flattenHeaders(message), body };
    const text = await this.#readText(body, MAX_ERROR_BYTES, { purpose });
    const engineMessage = parseEngineMessage(text);
    const call = `${method} ${path.replace(/^\/v[\d.]+(?=\/)|\?.*$/g, '')}`;
    const what = isForbidden(status) ? call : 'the request';
    throw new EngineStatusError(
      status,
      engineMessage,
      `${this.#name} refused ${what} (status ${status}): ${engineMessage === '' ? 'it gives no reason' : engineMessage}. Cluster Backup was trying to ${purpose}.`,
      isForbidden(status) ? call : undefined,
    );
  }

  /** Sends the request and resolves when the response starts. Call `stop` when the response is finished. */
  async #startRequest(
    path: string,
    request: EngineRequest,
    sent: RequestBody | undefined,
  ): Promise<{ message: EngineResponse; stop: () => void }> {
    const { purpose, signal } = request;
    throwIfCancelled(signal);
    const { modem, link } = await (this.#modem ??= this.#open());
    throwIfCancelled(signal);
    const deadline = this.#createDeadline(request);
    const call: Call = {
      path: withQuery(path, request.query),
      method: request.method ?? 'GET',
      headers: { ...this.#headers(), ...request.headers },
    };
    const sending =
      sent !== undefined && 'stream' in sent
        ? this.#upload({ ...call, agent: link }, sent.stream, purpose, deadline)
        : undefined;
    const stop = (): void => {
      sending?.end();
      deadline.stop();
    };
    if (sending === undefined) deadline.begin();
    try {
      const asked = { ...call, signal: deadline.signal };
      const json = sent !== undefined && 'json' in sent ? sent.json : undefined;
      const message = await (sending?.answer ?? this.#dispatch(modem, asked, json));
      deadline.answered();
      return { message, stop };
    } catch (error) {
      stop();
      throwIfCancelled(signal);
      throw deadline.failure ?? toEngineError(error, this.#errorContext(signal), purpose);
    }
  }

  async #dispatch(
    modem: Modem,
    { signal, ...call }: Call & { signal: AbortSignal },
    json: Buffer | undefined,
  ): Promise<EngineResponse> {
    if (json === undefined) return dial(modem, { ...call, abortSignal: signal });
    const headers = { 'Content-Type': 'application/json', ...call.headers };
    return dial(modem, { ...call, headers, file: json, abortSignal: signal });
  }

  #upload(
    { headers, ...call }: Call & { agent: EngineConnectionPool },
    body: Readable,
    purpose: string,
    deadline: ResponseDeadline,
  ): ReturnType<typeof startUpload> {
    const { idle } = this.target.timeouts;
    const typed = { 'Content-Type': 'application/x-tar', ...headers };
    return startUpload({ ...call, headers: typed, signal: deadline.signal }, body, {
      idle,
      sent: deadline.begin,
      onStall: (bytes) => {
        const message = `${this.#name} accepted no more data for ${idle / 1000} seconds after ${bytes} bytes. Cluster Backup was trying to ${purpose}.`;
        deadline.fail(dockerErrors.stalled({ message }));
      },
      failed: (error) => deadline.fail(asError(error)),
    });
  }

  #createDeadline({ purpose, signal, timeout }: EngineRequest): ResponseDeadline {
    const limit = timeout === undefined ? this.target.timeouts.headers : timeout * 1000;
    return new ResponseDeadline(signal, limit, () =>
      dockerErrors.timeout({
        message: `${this.#name} accepted the request but did not respond within ${limit / 1000} seconds. Cluster Backup was trying to ${purpose}.`,
      }),
    );
  }

  #errorContext(signal: AbortSignal, received?: number): ConnectionErrorContext {
    const { timeouts } = this.target;
    return { where: this.#name, signal, timeouts, ...defined({ received }) };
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
    const message = `The server at ${this.where} returned ${what}. Cluster Backup was trying to ${purpose}.`;
    return dockerErrors.badAnswer({ message, cause });
  }

  // A proxy in front of an engine uses the Host header. An engine on a socket ignores it.
  #headers(): Record<string, string> {
    const { host, tls } = this.target;
    const isTcp = host.kind === 'tcp';
    return {
      ...this.target.headers,
      Host: isTcp ? hostText(host, tls !== undefined).slice('tcp://'.length) : 'docker',
      'User-Agent': 'cluster-backup',
    };
  }

  async #open(): Promise<{ modem: Modem; link: EngineConnectionPool }> {
    const { Dockerode } = await import('./dockerode');
    const link = new EngineConnectionPool(this.target, this.env);
    return { modem: createModem(Dockerode, link), link };
  }
}
