import { Readable, Transform } from 'node:stream';
import type { Dispatcher, Pool } from 'undici';
import { defined } from '../../../core/util/defined';
import { throwIfCancelled } from '../../../core/errors';
import { redact } from '../../../core/util/redact';
import type { HttpProxy } from '../../../network/proxy';
import { ErrorRecordingConnector } from './connector';
import {
  connectionError,
  httpErrors,
  namingProxy,
  proxyStatusError,
  timeoutText,
  stalledError,
} from './httpErrors';
import type { ConnectionErrorContext } from './httpErrors';
import { parseRetryAfter, withRetries } from './retryPolicy';
import { ProxyRoute } from './proxyRoute';
import { StallDetector } from './stallDetector';
import { readResponseText } from './readResponseText';

/** The TLS settings of one cluster. Process-wide settings are never changed. */
export interface TlsSettings {
  /** PEM; replaces the system's CAs when given. */
  ca?: string[];
  cert?: string;
  key?: string;
  servername?: string;
  rejectUnauthorized: boolean;
}

export interface HttpSettings {
  /** Scheme, host and port. */
  origin: string;
  /** A unix socket to connect to instead of the origin's host. */
  socketPath?: string;
  /** Prepended to every path. Has no trailing slash. */
  pathPrefix: string;
  /** Sent with every request. */
  headers: Record<string, string>;
  tls?: TlsSettings;
  /** Default: a direct connection. */
  proxy?: HttpProxy;
  /** Milliseconds: to connect, until the response starts, and between two chunks of a body. */
  timeouts: { connect: number; headers: number; idle: number };
  /** The maximum number of parallel connections. Default: 6. */
  connections?: number;
  /** For messages, e.g. `Consul "prod" at https://10.0.0.1:8501`. */
  where: string;
}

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

export interface HttpReply {
  status: number;
  headers: Readonly<Record<string, string>>;
  /** Fails with `http.cut` or `http.stalled`; destroying it ends the request. */
  body: Readable;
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

interface Transport {
  pool: Pool;
  connector: ErrorRecordingConnector;
  route: ProxyRoute | undefined;
}

/** Size limits for an error response, and for a response that is read as text. */
const MAX_ERROR_BYTES = 64 * 1024;
const MAX_TEXT_BYTES = 64 * 1024 * 1024;
const DEFAULT_CONNECTIONS = 6;
/** Statuses that may be temporary. */
const TRANSIENT_STATUSES = [429, 502, 503, 504];

/** An HTTP client for one server. It follows no redirects, and retries only read-only requests. */
export class HttpClient {
  #transport: Promise<Transport> | undefined;

  constructor(private readonly settings: HttpSettings) {}

  /**
   * Sends a GET with retries, and resolves when the response starts.
   *
   * @throws HttpStatusError for statuses not accepted; `http.*`; `core.cancelled`
   */
  get(request: HttpRequest): Promise<HttpReply> {
    return withRetries(() => this.#getOnce(request), this.#shouldRetry, request.signal);
  }

  /** Like `get`, but reads the whole response into memory as text. */
  getText(request: HttpRequest): Promise<HttpText> {
    const attempt = async () => {
      // Reading the text has its own time limit for the whole body.
      const { body, ...head } = await this.#getOnce({ ...request, isLive: true });
      return { ...head, text: await this.#readText(body, MAX_TEXT_BYTES, request) };
    };
    return withRetries(attempt, this.#shouldRetry, request.signal);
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
    let sent = 0;
    const outgoing = new Transform({
      highWaterMark: 256 * 1024,
      transform(chunk: Buffer, _encoding, done) {
        sent += chunk.length;
        request.onProgress?.(sent, false);
        done(null, chunk);
      },
      flush(done) {
        request.onProgress?.(sent, true);
        done();
      },
    });
    let failure: { error: unknown } | undefined;
    body.on('error', (error) => {
      // A failed connection also destroys the body, which is not a failure of the body itself.
      if (!outgoing.destroyed) failure = { error };
      outgoing.destroy(error);
    });
    outgoing.on('error', () => body.destroy());
    // Use a new connection, because the server may close a keep-alive one just as the body is sent.
    const transport = await this.#open(1);
    try {
      body.pipe(outgoing);
      const reply = await this.#send(transport, request, {
        method: request.method ?? 'PUT',
        headers: {
          'content-type': request.contentType,
          ...(size !== undefined && { 'content-length': String(size) }),
        },
        body: outgoing,
      });
      const limit = reply.status < 300 ? MAX_TEXT_BYTES : MAX_ERROR_BYTES;
      const text = await this.#readText(reply.body, limit, request);
      this.#assertAcceptedStatus(request, reply, text);
      return { status: reply.status, headers: reply.headers, text };
    } catch (error) {
      throwIfCancelled(request.signal);
      throw failure === undefined ? error : failure.error;
    } finally {
      body.destroy();
      outgoing.destroy();
      await closeTransport(transport);
    }
  }

  /** Aborts running requests and closes the connections. */
  async close(): Promise<void> {
    const transport = this.#transport;
    this.#transport = undefined;
    if (transport !== undefined) await closeTransport(await transport);
  }

  async #getOnce(request: HttpRequest): Promise<HttpReply> {
    this.#transport ??= this.#open(this.settings.connections ?? DEFAULT_CONNECTIONS);
    const reply = await this.#send(await this.#transport, request, { method: 'GET' });
    const { status } = reply;
    if (status < 300 || request.accept?.includes(status)) return reply;
    this.#assertAcceptedStatus(
      request,
      reply,
      await this.#readText(reply.body, MAX_ERROR_BYTES, request),
    );
    return reply;
  }

  async #send(
    { pool, connector, route }: Transport,
    request: HttpRequest,
    options: Pick<Dispatcher.RequestOptions, 'method' | 'body'> & {
      headers?: Record<string, string>;
    },
  ): Promise<HttpReply> {
    throwIfCancelled(request.signal);
    const { settings } = this;
    const timeouts = {
      ...settings.timeouts,
      headers: request.headersTimeout ?? settings.timeouts.headers,
    };
    const errorContext: ConnectionErrorContext = {
      where: settings.where,
      signal: request.signal,
      timeouts,
      proxy: settings.proxy,
    };
    const path = settings.pathPrefix + request.path + queryText(request.query ?? {});
    try {
      const reply = await pool.request({
        ...options,
        path: (route?.pathPrefix ?? '') + path,
        headers: { ...settings.headers, ...request.headers, ...options.headers, ...route?.headers },
        headersTimeout: timeouts.headers,
        // `guardBody` has its own limit, which keep-alive whitespace does not extend.
        bodyTimeout: 0,
        signal: request.signal,
      });
      return {
        status: reply.statusCode,
        headers: flattenHeaders(reply.headers),
        body: guardBody(reply.body, errorContext, connector, request),
      };
    } catch (error) {
      throw connectionError(connector.causeOf(error), errorContext);
    }
  }

  #assertAcceptedStatus(request: HttpRequest, reply: Omit<HttpReply, 'body'>, text: string): void {
    const { status, headers } = reply;
    if (status < 300 || request.accept?.includes(status)) return;
    const { origin, where } = this.settings;
    // In a tunnel, only the server can respond.
    const proxy = origin.startsWith('http:') ? this.settings.proxy : undefined;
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
    const code = (error as { code?: unknown }).code;
    return code === 'http.reset' || code === 'http.cut' ? {} : undefined;
  };

  async #open(connections: number): Promise<Transport> {
    const undici = await import('./undici');
    const { origin, socketPath, tls, proxy, timeouts } = this.settings;
    const direct = undici.buildConnector({
      timeout: timeouts.connect,
      ...defined({ socketPath }),
      ...tls,
    });
    const route = proxy && new ProxyRoute(undici, proxy, new URL(origin), this.settings);
    const connector = new ErrorRecordingConnector(route?.connector(direct) ?? direct);
    const { connect } = connector;
    const pool = new undici.Pool(origin, { connections, allowH2: false, pipelining: 1, connect });
    return { pool, connector, route };
  }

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

async function closeTransport({ pool, route }: Transport): Promise<void> {
  await Promise.all([pool.destroy(), route?.close()]);
}

/**
 * Wraps a body so that it fails with `http.*` errors, also if it stalls or is too large. undici itself handles aborted
 * connections and cancellation.
 */
function guardBody(
  body: Readable,
  errorContext: ConnectionErrorContext,
  connector: ErrorRecordingConnector,
  { isLive = false, maxBytes = Infinity }: HttpRequest,
): Readable {
  const { idle } = errorContext.timeouts;
  const pace = isLive ? new StallDetector(idle, 0) : new StallDetector(idle);
  let received = 0;
  const out = new Transform({
    highWaterMark: 256 * 1024,
    transform(chunk: Buffer, _encoding, done) {
      received += chunk.length;
      pace.received(chunk.length);
      if (received > maxBytes) done(tooLargeError(errorContext.where, maxBytes));
      else done(null, chunk);
    },
    destroy(error, done) {
      clearInterval(timer);
      body.destroy();
      done(error);
    },
  });
  const timer = setInterval(() => {
    if (out.writableNeedDrain) pace.restart();
    else if (pace.hasStalled()) out.destroy(stalledError(errorContext, received));
  }, pace.checkIntervalMs);
  body.once('end', () => clearInterval(timer));
  body.on('error', (error) => {
    out.destroy(connectionError(connector.causeOf(error), { ...errorContext, received }));
  });
  body.pipe(out);
  return out;
}

function tooLargeError(where: string, size: number) {
  return httpErrors.tooLarge({
    message: `${where} responds to a small request with more than ${size / 1024} KiB.`,
  });
}

function flattenHeaders(
  headers: Record<string, string | string[] | undefined>,
): Record<string, string> {
  const pairs = Object.entries(headers).map(([name, value]) => [
    name.toLowerCase(),
    Array.isArray(value) ? value.join(', ') : (value ?? ''),
  ]);
  return Object.fromEntries(pairs) as Record<string, string>;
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
