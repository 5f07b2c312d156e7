import type { Duplex, Readable } from 'node:stream';
import type * as z from 'zod';
import { defined } from '../../../../core/defined';
import { hasCode, throwIfCancelled } from '../../../../core/errors';
import { asError } from '../../../../core/failures';
import type { Occasion } from '../../httpErrors';
import { Pace } from '../../pace';
import { BlockAnswer } from './blockAnswer';
import { AnswerBody, AnswerWait, type Answer } from './transfers';
import { AttachedStream, upgrade } from './attach';
import type { DockerEngine, EngineReply, EngineRequest } from './engine';
import { dockerErrors, engineFailure, EngineStatusError, isForbidden } from './errors';
import { engineWords, flat, isOlder, parseExact, stringifyExact, withQuery } from './apiText';
import { hostText } from './host';
import { dial, EngineLink, newModem } from './link';
import type { Modem } from './link';
import { responseText } from './responseText';
import type { EngineTarget, Environment } from './target';
import { upload } from './upload';

/** Docker 1.13, the first version with all endpoints in use. */
const OLDEST_API = '1.25';
const FAILURE_BYTES = 64 * 1024;
const ANSWER_BYTES = 256 * 1024 * 1024;

type Sent = { json: Buffer } | { stream: Readable };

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
  #modem: Promise<{ modem: Modem; link: EngineLink }> | undefined;
  #version: string | undefined;

  constructor(
    private readonly target: EngineTarget,
    private readonly env: Environment,
  ) {
    this.where = target.where;
    this.#name = `Docker at ${target.where}`;
  }

  apiVersion(signal: AbortSignal): Promise<string> {
    return this.#negotiated({ purpose: 'learn which API it speaks', signal });
  }

  async #negotiated({ purpose, signal }: EngineRequest): Promise<string> {
    if (this.#version !== undefined) return this.#version;
    const { headers, body } = await this.#ask('/_ping', { purpose, signal });
    // Drain the body, so that the connection can be reused.
    await this.#read(body, FAILURE_BYTES, { purpose });
    const theirs = headers['api-version'];
    if (theirs === undefined || !/^\d+\.\d+$/.test(theirs)) {
      throw dockerErrors.badAnswer({
        message: `What answers at ${this.where} does not report its Docker API version. It is not a Docker engine, or is older than API 1.25.`,
      });
    }
    if (isOlder(theirs, OLDEST_API)) {
      throw dockerErrors.apiTooOld({
        message: `The Docker engine at ${this.where} has API ${theirs}; ${OLDEST_API} or newer is needed.`,
      });
    }
    // Always use the engine's newest API: it removes fields that are newer than the API of the request (moby
    // daemon/server/router/swarm/helpers.go, adjustForAPIVersion).
    this.#version = theirs;
    return theirs;
  }

  async json<T>(path: string, request: EngineRequest, schema?: z.ZodType<T>): Promise<T> {
    const { body } = await this.stream(path, request);
    const text = await this.#read(body, ANSWER_BYTES, request);
    let value: unknown;
    try {
      value = text === '' ? undefined : parseExact(text);
    } catch (cause) {
      throw this.#badAnswer('what is no JSON', request.purpose, cause);
    }
    if (schema === undefined) return value as T;
    const parsed = schema.safeParse(value);
    if (parsed.success) return parsed.data;
    const [issue] = parsed.error.issues;
    const place = issue === undefined ? '' : ` (${issue.path.join('.')}: ${issue.message})`;
    throw this.#badAnswer(`an unexpected response${place}`, request.purpose, parsed.error);
  }

  async stream(path: string, request: EngineRequest): Promise<EngineReply> {
    const version = await this.#negotiated(request);
    const { body } = request;
    const sent = body === undefined ? undefined : { json: Buffer.from(stringifyExact(body)) };
    return this.#ask(`/v${version}${path}`, request, sent);
  }

  async send(path: string, body: Readable | Buffer, request: EngineRequest): Promise<string> {
    try {
      const version = await this.#negotiated(request);
      const whole: EngineRequest = { method: 'PUT', ...request };
      const sent = Buffer.isBuffer(body) ? { json: body } : { stream: body };
      const reply = await this.#ask(`/v${version}${path}`, whole, sent);
      return await this.#read(reply.body, ANSWER_BYTES, request);
    } finally {
      if (!Buffer.isBuffer(body)) body.destroy();
    }
  }

  async attach(path: string, request: EngineRequest): Promise<Duplex> {
    const version = await this.#negotiated(request);
    const { purpose, signal } = request;
    const { link } = await (this.#modem ??= this.#open());
    const wait = this.#wait(request);
    wait.begin();
    try {
      throwIfCancelled(signal);
      const answer = await upgrade({
        agent: link,
        path: withQuery(`/v${version}${path}`, request.query),
        headers: { ...this.#headers(), ...request.headers },
        json: request.body === undefined ? undefined : Buffer.from(stringifyExact(request.body)),
        signal: wait.signal,
      });
      wait.answered();
      if ('message' in answer) {
        const asked = { ...request, method: 'POST' } as const;
        const { body } = await this.#reply(path, answer.message, () => wait.stop(), asked);
        body.destroy();
        throw this.#badAnswer('no connection of both directions', purpose, undefined);
      }
      return new AttachedStream(answer.connection, answer.head, {
        broken: (cause, received) =>
          engineFailure(cause, this.#occasion(signal, received), purpose),
        ended: (received) => this.#stillThere(request, received),
        cancelled: signal,
        over: () => wait.stop(),
      });
    } catch (error) {
      wait.stop();
      throwIfCancelled(signal);
      throw wait.failure ?? engineFailure(error, this.#occasion(signal), purpose);
    }
  }

  /** Pings the engine, because a dying engine closes the connection just as an exiting container does. */
  async #stillThere({ purpose, signal }: EngineRequest, received: number): Promise<void> {
    try {
      const { body } = await this.#ask('/_ping', { purpose, signal });
      await this.#read(body, FAILURE_BYTES, { purpose });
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

  async #ask(path: string, request: EngineRequest, sent?: Sent): Promise<EngineReply> {
    const { message, stop } = await this.#begin(path, request, sent).catch((error: unknown) => {
      // A keep-alive connection may have just been closed, so read-only requests are retried once.
      const changesNothing =
        sent === undefined && ['GET', 'HEAD'].includes(request.method ?? 'GET');
      if (changesNothing && hasCode(error, 'docker.reset')) return this.#begin(path, request, sent);
      throw error;
    });
    return this.#reply(path, message, stop, request);
  }

  /** Returns the response if its status is 2xx. @throws `EngineStatusError` otherwise */
  async #reply(
    path: string,
    message: Answer,
    stop: () => void,
    { method = 'GET', purpose, signal, idle: given, leastBytes = 0 }: EngineRequest,
  ): Promise<EngineReply> {
    const idle = given === undefined ? this.target.timeouts.idle : given * 1000;
    const body = new AnswerBody(message, {
      // A request with its own idle timeout, such as a command, may produce little output for a long time.
      pace: given === undefined ? new Pace(idle) : new Pace(idle, leastBytes / given),
      broken: (cause, received) => engineFailure(cause, this.#occasion(signal, received), purpose),
      silent: (received) =>
        dockerErrors.stalled({
          message: `${this.#name} sent almost no data for ${idle / 1000} seconds after ${received} bytes. Cluster Backup was trying to ${purpose}.`,
        }),
      over: stop,
    });
    const status = message.statusCode ?? 0;
    if (status >= 200 && status < 300) return { status, headers: flat(message), body };
    const text = await this.#read(body, FAILURE_BYTES, { purpose });
    const said = engineWords(text);
    const call = `${method} ${path.replace(/^\/v[\d.]+(?=\/)|\?.*$/g, '')}`;
    const what = isForbidden(status) ? call : 'the request';
    throw new EngineStatusError(
      status,
      said,
      `${this.#name} refused ${what} (status ${status}): ${said === '' ? 'it gives no reason' : said}. Cluster Backup was trying to ${purpose}.`,
      isForbidden(status) ? call : undefined,
    );
  }

  /** Sends the request and resolves when the response starts. Call `stop` when the response is finished. */
  async #begin(
    path: string,
    request: EngineRequest,
    sent: Sent | undefined,
  ): Promise<{ message: Answer; stop: () => void }> {
    const { purpose, signal } = request;
    throwIfCancelled(signal);
    const { modem, link } = await (this.#modem ??= this.#open());
    throwIfCancelled(signal);
    const wait = this.#wait(request);
    const call: Call = {
      path: withQuery(path, request.query),
      method: request.method ?? 'GET',
      headers: { ...this.#headers(), ...request.headers },
    };
    const sending =
      sent !== undefined && 'stream' in sent
        ? this.#upload({ ...call, agent: link }, sent.stream, purpose, wait)
        : undefined;
    const stop = (): void => {
      sending?.end();
      wait.stop();
    };
    if (sending === undefined) wait.begin();
    try {
      const asked = { ...call, bulk: request.bulk === true, signal: wait.signal };
      const json = sent !== undefined && 'json' in sent ? sent.json : undefined;
      const message = await (sending?.answer ?? this.#answer(modem, asked, json));
      wait.answered();
      return { message, stop };
    } catch (error) {
      stop();
      throwIfCancelled(signal);
      throw wait.failure ?? engineFailure(error, this.#occasion(signal), purpose);
    }
  }

  async #answer(
    modem: Modem,
    { bulk, signal, ...call }: Call & { bulk: boolean; signal: AbortSignal },
    json: Buffer | undefined,
  ): Promise<Answer> {
    const { host } = this.target;
    if (bulk && host.kind === 'socket') {
      const answer = await BlockAnswer.ask(host.path, call.path, call.headers, signal);
      if (answer !== undefined) return answer;
    }
    if (json === undefined) return dial(modem, { ...call, abortSignal: signal });
    const headers = { 'Content-Type': 'application/json', ...call.headers };
    return dial(modem, { ...call, headers, file: json, abortSignal: signal });
  }

  #upload(
    { headers, ...call }: Call & { agent: EngineLink },
    body: Readable,
    purpose: string,
    wait: AnswerWait,
  ): ReturnType<typeof upload> {
    const { idle } = this.target.timeouts;
    const typed = { 'Content-Type': 'application/x-tar', ...headers };
    return upload({ ...call, headers: typed, signal: wait.signal }, body, {
      idle,
      sent: wait.begin,
      silent: (bytes) => {
        const message = `${this.#name} accepted no more data for ${idle / 1000} seconds after ${bytes} bytes. Cluster Backup was trying to ${purpose}.`;
        wait.fail(dockerErrors.stalled({ message }));
      },
      failed: (error) => wait.fail(asError(error)),
    });
  }

  #wait({ purpose, signal, timeout }: EngineRequest): AnswerWait {
    const limit = timeout === undefined ? this.target.timeouts.headers : timeout * 1000;
    return new AnswerWait(signal, limit, () =>
      dockerErrors.timeout({
        message: `${this.#name} accepted the request but did not respond within ${limit / 1000} seconds. Cluster Backup was trying to ${purpose}.`,
      }),
    );
  }

  #occasion(signal: AbortSignal, received?: number): Occasion {
    const { timeouts } = this.target;
    return { where: this.#name, signal, timeouts, ...defined({ received }) };
  }

  #read(
    body: Readable,
    size: number,
    { purpose, timeout }: Pick<EngineRequest, 'purpose' | 'timeout'>,
  ): Promise<string> {
    const time = timeout === undefined ? this.target.timeouts.headers : timeout * 1000;
    return responseText(body, { where: this.where, purpose, size, time });
  }

  #badAnswer(what: string, purpose: string, cause: unknown) {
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

  async #open(): Promise<{ modem: Modem; link: EngineLink }> {
    const { Dockerode } = await import('./dockerode');
    const link = new EngineLink(this.target, this.env);
    return { modem: newModem(Dockerode, link), link };
  }
}
