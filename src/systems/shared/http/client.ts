import { Readable, Transform } from 'node:stream';
import pLimit, { type LimitFunction } from 'p-limit';
import { abortError } from '../../../core/errors';
import { redact } from '../../../core/util/redact';
import { ConnectionPool, forwardingProxy } from './connectionPool';
import { exchange } from './exchange';
import {
  connectionError,
  type ConnectionErrorContext,
  httpErrors,
  namingPeer,
  namingProxy,
  proxyStatusError,
  timeoutText,
  tooLargeError,
} from './httpErrors';
import { type HttpReply, toReply } from './reply';
import { parseRetryAfter, retryIfInterrupted, withRetries } from './retryPolicy';
import type { HttpSettings } from './settings';
import { readResponseText } from './readResponseText';

export type { HttpReply };
export type { HttpSettings, TlsSettings } from './settings';

export interface HttpRequest {
  path: string;
  /** Undefined values are left out; `''` gives a bare name. */
  query?: Record<string, string | undefined>;
  /** Statuses of 300 and above that are not errors for this request. */
  accept?: readonly number[];
  /** Added to the headers of the settings. */
  headers?: Readonly<Record<string, string>>;
  /** Milliseconds. Overrides the timeout of the settings. */
  headersTimeout?: number;
  /** The response is still being produced, so any byte counts as progress. */
  isLive?: boolean;
  /** The size limit of the response. Default: none. */
  maxBytes?: number;
  signal: AbortSignal;
}

/** A response that was read completely. */
type HttpText = Omit<HttpReply, 'body'> & { text: string };

/** An unexpected status. Each adapter converts it into one of its own errors. */
export class HttpStatusError extends Error {
  override readonly name = 'HttpStatusError';
  constructor(
    readonly status: number,
    readonly headers: Readonly<Record<string, string>>,
    /** The start of the response body. */
    readonly text: string,
    /** To append to a message, if a proxy may have responded in the server's place. */
    readonly proxyHint = '',
  ) {
    super(`HTTP status ${status}`);
  }

  /**
   * Returns the server's message as one short line, without secrets or HTML.
   *
   * @param extract finds the message in the body. Default: the whole body
   */
  serverMessage(secrets: Iterable<string>, extract?: (text: string) => string | undefined): string {
    const message = isHtml(this.text) ? 'a page of HTML' : (extract?.(this.text) ?? this.text);
    const line = message.replace(/\s+/g, ' ').trim() || 'no text';
    return redact(line, secrets).slice(0, 300) + this.proxyHint;
  }
}

export function isHtml(text: string): boolean {
  return /^\s*</.test(text);
}

/** A request with a body. It is never retried. */
export interface HttpUpload extends HttpRequest {
  /** Default: PUT. */
  method?: 'PUT' | 'POST' | 'PATCH' | 'DELETE';
  body: Readable | Buffer;
  /** The size of a streamed body in bytes, if known. */
  size?: number | undefined;
  contentType: string;
  /** Called with the number of bytes written to the connection, and whether that is all of them. */
  onProgress?: (bytes: number, isComplete: boolean) => void;
}

/** Size limits for an error response, and for a response that is read as text. */
const MAX_ERROR_BYTES = 64 * 1024;
const MAX_TEXT_BYTES = 64 * 1024 * 1024;
const DEFAULT_CONNECTIONS = 6;
/** Statuses that may be temporary. */
const TRANSIENT_STATUSES = [429, 502, 503, 504];

/** An HTTP client for one server. It follows no redirects, and retries only read-only requests. */
export class HttpClient {
  readonly #pool: ConnectionPool;
  /** Node's own limit does not count connections that are still being opened. */
  readonly #limit: LimitFunction;
  #hasPassedPreflight = false;

  constructor(private readonly settings: HttpSettings) {
    this.#pool = new ConnectionPool(settings);
    this.#limit = pLimit(settings.connections ?? DEFAULT_CONNECTIONS);
  }

  /**
   * Sends a GET with retries, and resolves when the response starts.
   *
   * @throws HttpStatusError for statuses not accepted; `http.*`; `core.cancelled`
   */
  get(request: HttpRequest): Promise<HttpReply> {
    return this.#withRetries(() => this.#getOnce(request), request);
  }

  /** Like `get`, but reads the whole response into memory as text. */
  getText(request: HttpRequest): Promise<HttpText> {
    const attempt = async () => {
      // Reading the text has its own time limit for the whole body.
      const { body, ...head } = await this.#getOnce({ ...request, isLive: true });
      return { ...head, text: await this.#readText(body, MAX_TEXT_BYTES, request) };
    };
    return this.#withRetries(attempt, request);
  }

  /**
   * Sends a body on a new connection, without retries. If the body fails, the request is aborted, so that the server
   * never gets a complete one.
   *
   * @throws the error of the body; HttpStatusError; `http.*`; `core.cancelled`
   */
  async put(request: HttpUpload): Promise<HttpText> {
    const { body, size } = Buffer.isBuffer(request.body)
      ? { body: Readable.from([request.body]), size: request.body.length }
      : { body: request.body, size: request.size };
    const outgoing = countUpload(size, request.onProgress);
    let failure: { error: unknown } | undefined;
    body.on('error', (error) => {
      // A failed connection also destroys the body, which is not a failure of the body itself.
      if (!outgoing.destroyed) failure = { error };
      outgoing.destroy(error);
    });
    outgoing.on('error', () => body.destroy());
    // Use a new connection, because the server may close a keep-alive one just as the body is sent.
    const pool = new ConnectionPool(this.settings);
    // Nothing counts as sent before there is a connection.
    outgoing.once('resume', () => body.pipe(outgoing));
    try {
      const headers = {
        ...request.headers,
        'content-type': request.contentType,
        ...(size !== undefined && { 'content-length': String(size) }),
      };
      const reply = await this.#send(
        pool,
        request.method ?? 'PUT',
        { ...request, headers },
        outgoing,
      );
      const limit = reply.status < 300 ? MAX_TEXT_BYTES : MAX_ERROR_BYTES;
      const text = await this.#readText(reply.body, limit, request);
      this.#assertAcceptedStatus(request, reply, text);
      return { status: reply.status, headers: reply.headers, text };
    } catch (error) {
      this.#throwIfAborted(request);
      throw failure === undefined ? error : failure.error;
    } finally {
      body.destroy();
      outgoing.destroy();
      pool.destroy();
    }
  }

  /**
   * Sends a request once, on a shared connection, and resolves when the response starts, also with an error status.
   *
   * @throws `http.*`; `core.cancelled`
   */
  async sendOnce(method: string, request: HttpRequest, body?: Buffer): Promise<HttpReply> {
    const headers = { ...request.headers, ...(body && { 'content-length': String(body.length) }) };
    const reply = await this.#sendInTurn(method, { ...request, headers }, body);
    if (reply.status >= 300 && reply.status < 400) {
      reply.body.destroy();
      this.#assertAcceptedStatus(request, reply, '');
    }
    if (method === 'GET') this.#assertNotFromProxy(reply);
    return reply;
  }

  /** As `Probe`: once, and with only the headers of the preflight. @throws `http.*` if nothing responds */
  async probe(path: string, signal: AbortSignal): Promise<string | undefined> {
    const request = { path, signal, headers: { ...this.settings.preflight?.headers } };
    const { status, body } = await this.#exchange(this.#pool, 'GET', request);
    const text = await this.#readText(body, MAX_ERROR_BYTES, request).catch(() => undefined);
    return status === 200 ? text : undefined;
  }

  /** Aborts running requests and closes the connections. */
  close(): Promise<void> {
    this.#pool.destroy();
    return Promise.resolve();
  }

  #withRetries<T>(attempt: () => Promise<T>, { signal }: HttpRequest): Promise<T> {
    return withRetries(attempt, this.#shouldRetry, signal).catch((error: unknown) => {
      throw namingPeer(error, this.settings.where);
    });
  }

  #throwIfAborted({ signal }: HttpRequest): void {
    if (signal.aborted) throw namingPeer(abortError(signal.reason), this.settings.where);
  }

  /** Sends a request when a connection is free. The connection is in use until the body is closed. */
  #sendInTurn(method: string, request: HttpRequest, body?: Buffer): Promise<HttpReply> {
    return new Promise((resolve, reject) => {
      this.#limit(async () => {
        const reply = await this.#send(this.#pool, method, request, body && Readable.from([body]));
        resolve(reply);
        await new Promise((closed) => reply.body.once('close', closed));
      }).catch(reject);
    });
  }

  async #getOnce(request: HttpRequest): Promise<HttpReply> {
    const reply = await this.#sendInTurn('GET', request);
    const { status } = reply;
    this.#assertNotFromProxy(reply);
    if (status < 300 || request.accept?.includes(status)) return reply;
    this.#assertAcceptedStatus(
      request,
      reply,
      await this.#readText(reply.body, MAX_ERROR_BYTES, request),
    );
    return reply;
  }

  async #send(
    pool: ConnectionPool,
    method: string,
    request: HttpRequest,
    body?: Readable,
  ): Promise<HttpReply> {
    const { preflight, headers } = this.settings;
    if (preflight !== undefined && !this.#hasPassedPreflight) {
      await preflight.check((path) => this.probe(path, request.signal));
      this.#hasPassedPreflight = true;
    }
    return this.#exchange(
      pool,
      method,
      { ...request, headers: { ...headers, ...request.headers } },
      body,
    );
  }

  async #exchange(
    pool: ConnectionPool,
    method: string,
    request: HttpRequest,
    body?: Readable,
  ): Promise<HttpReply> {
    this.#throwIfAborted(request);
    const { settings } = this;
    const timeouts = {
      ...settings.timeouts,
      headers: request.headersTimeout ?? settings.timeouts.headers,
    };
    const errorContext: ConnectionErrorContext = {
      where: settings.where,
      inSentence: settings.inSentence,
      signal: request.signal,
      timeouts,
      proxy: settings.proxy,
    };
    const path = settings.pathPrefix + request.path + queryText(request.query ?? {});
    try {
      const outgoing = pool.request(method, path, { ...request.headers });
      const response = await exchange(outgoing, body, errorContext);
      const minBytesPerSecond = request.isLive === true ? 0 : undefined;
      return toReply(response, errorContext, { minBytesPerSecond, maxBytes: request.maxBytes });
    } catch (error) {
      throw connectionError(error, errorContext);
    }
  }

  /** Only for reads: after an upload, the proxy's error does not show that the server has received nothing. */
  #assertNotFromProxy({ status, headers, body }: HttpReply): void {
    const proxy = forwardingProxy(this.settings);
    const isErrorPage = status >= 400 && /^text\/html/i.test(headers['content-type'] ?? '');
    if (proxy === undefined || !isErrorPage || !this.settings.sendsNoHtml) return;
    body.destroy();
    throw proxyStatusError(status, this.settings.where, proxy);
  }

  #assertAcceptedStatus(request: HttpRequest, reply: Omit<HttpReply, 'body'>, text: string): void {
    const { status, headers } = reply;
    if (status < 300 || request.accept?.includes(status)) return;
    const { where } = this.settings;
    const proxy = forwardingProxy(this.settings);
    if (status < 400) {
      const message = `${where} redirects (status ${status}) to ${redirectTargetText(headers['location'])}.`;
      throw namingProxy(httpErrors.redirected({ message }), proxy);
    }
    if (proxy === undefined) throw new HttpStatusError(status, headers, text);
    if (status === 407) throw proxyStatusError(status, where, proxy);
    const hint = `; this may come from the proxy ${proxy.url.origin}, see ${proxy.variable} and NO_PROXY`;
    throw new HttpStatusError(status, headers, text, hint);
  }

  readonly #shouldRetry = (error: unknown) => {
    if (error instanceof HttpStatusError) {
      return TRANSIENT_STATUSES.includes(error.status)
        ? { after: parseRetryAfter(error.headers['retry-after'], Date.now()) }
        : undefined;
    }
    return retryIfInterrupted(error);
  };

  #readText(body: Readable, size: number, request: HttpRequest): Promise<string> {
    const { where, timeouts } = this.settings;
    const time = request.headersTimeout ?? timeouts.headers;
    return readResponseText(body, {
      size,
      time,
      tooLarge: () => tooLargeError(where, size),
      tooSlow: () =>
        httpErrors.timeout({
          message: `${where} started to respond, but did not finish within ${timeoutText(time)}.`,
        }),
    });
  }
}

/** Reports the progress of an upload, and fails before the end of a body that does not have the declared size. */
function countUpload(size: number | undefined, onProgress: HttpUpload['onProgress']): Transform {
  let sent = 0;
  const wrongSize = () => new Error(`the body does not have the declared ${size ?? 0} bytes`);
  return new Transform({
    highWaterMark: 256 * 1024,
    transform(chunk: Buffer, _encoding, done) {
      sent += chunk.length;
      onProgress?.(sent, false);
      done(sent > (size ?? Infinity) ? wrongSize() : null, chunk);
    },
    flush(done) {
      const isComplete = sent === (size ?? sent);
      onProgress?.(sent, isComplete);
      done(isComplete ? null : wrongSize());
    },
  });
}

function queryText(query: Record<string, string | undefined>): string {
  const parts = Object.entries(query).flatMap(([name, value]) => {
    if (value === undefined) return [];
    return value === '' ? [name] : [`${name}=${encodeURIComponent(value)}`];
  });
  return parts.length === 0 ? '' : `?${parts.join('&')}`;
}

function redirectTargetText(location: string | undefined): string {
  if (location === undefined) return 'nowhere';
  return URL.canParse(location) ? new URL(location).origin : 'another path';
}
