import type * as z from 'zod';
import { defined } from '../../../core/util/defined';
import {
  hasCode,
  isClusterBackupError,
  rewordError,
  type ClusterBackupError,
} from '../../../core/errors';
import { backOffMs, retry } from '../../../core/util/retry';
import {
  HttpClient,
  HttpStatusError,
  type HttpReply,
  type HttpRequest,
  type HttpSettings,
  type HttpUpload,
} from '../../shared/http/client';
import type { ConsulTarget } from './connection';
import { countJsonItems } from './jsonList';
import { consulErrors, START_NEW_SERVERS } from '../errors';

const LIST_ADDRESSES = '"address" can be a list of servers.';
/** The limit for a list that is streamed: more than a Consul server can store. */
const MAX_LIST_BYTES = 8 * 1024 ** 3;
/** How long one request waits for Consul's rate limit. */
const RATE_LIMIT_WAIT_MS = 20_000;

interface ConsulRequestOptions {
  signal: AbortSignal;
  /** For error messages, e.g. `make a snapshot`. */
  purpose: string;
  /** The required ACL rule, in policy syntax. */
  needs?: string;
  query?: Record<string, string | undefined>;
  accept?: readonly number[];
  headersTimeout?: number;
  /** The method for writes. The default is PUT. */
  method?: 'POST' | 'DELETE';
}

/** The length of a list, and the metadata in its response headers. */
export interface ListCount {
  count: number;
  /** X-Consul-Index: the index of the last write to this list. */
  index: number | undefined;
  /** Consul reports that ACLs removed items from the list. */
  filtered: boolean;
}

/** The HTTP client for one Consul. It adds the headers and the datacenter, and translates errors. */
export class ConsulClient {
  readonly #http: HttpClient;
  readonly #secrets: string[];

  constructor(
    readonly target: ConsulTarget,
    settings: HttpSettings,
    readonly isOnlyAddress = false,
  ) {
    this.#secrets = Object.values(settings.headers);
    this.#http = new HttpClient(settings);
  }

  /** Gets and validates JSON. @throws `consul.*`, `http.*` */
  async json<T extends z.ZodType>(
    path: string,
    schema: T,
    options: ConsulRequestOptions,
  ): Promise<z.infer<T>> {
    return (await this.list(path, schema, options)).items;
  }

  /** Like `json`, but also returns whether ACLs filtered the result. */
  async list<T extends z.ZodType>(
    path: string,
    schema: T,
    options: ConsulRequestOptions,
  ): Promise<{ items: z.infer<T>; filtered: boolean }> {
    const { text, headers } = await this.#withinRateLimit(options, () =>
      this.#http.getText(this.#request(path, options)),
    );
    let value: unknown;
    try {
      value = JSON.parse(text);
    } catch (error) {
      throw this.#notConsulError(path, 'no JSON', error);
    }
    const parsed = schema.safeParse(value);
    if (!parsed.success) throw this.#notConsulError(path, 'JSON of another form', parsed.error);
    return { items: parsed.data, filtered: isFiltered(headers) };
  }

  /**
   * Counts a list without keeping it.
   *
   * @param onItem gets the JSON of each item
   * @throws `consul.*`, `http.*`
   */
  async count(
    path: string,
    options: ConsulRequestOptions,
    onItem?: (text: string) => void,
  ): Promise<ListCount> {
    const request = this.#request(path, { accept: [404], ...options });
    const reply = await this.#withinRateLimit(options, () =>
      this.#http.get({ ...request, maxBytes: MAX_LIST_BYTES }),
    );
    const index = Number(reply.headers['x-consul-index']);
    const count = await countJsonItems(reply.body, reply.status === 404 ? undefined : onItem);
    if (count === undefined && reply.status !== 404) throw this.#notConsulError(path, 'no list');
    return {
      count: reply.status === 404 ? 0 : (count ?? 0),
      index: Number.isFinite(index) && index > 0 ? index : undefined,
      filtered: isFiltered(reply.headers),
    };
  }

  /**
   * Gets a response as a stream. Retries the request, but never once the body has started. @throws `consul.*`, `http.*`
   */
  stream(path: string, options: ConsulRequestOptions): Promise<HttpReply> {
    return this.#translateErrors(options, () => this.#http.get(this.#request(path, options)));
  }

  /** Gets a small response as text. Status 404 is not an error. @throws `consul.*`, `http.*` */
  getText(path: string, options: ConsulRequestOptions): Promise<{ status: number; text: string }> {
    const request = this.#request(path, { accept: [404], ...options });
    return this.#withinRateLimit(options, () => this.#http.getText(request));
  }

  /** Sends a write. It is repeated only if a rate limit has refused it. @throws `consul.*`, `http.*` */
  write(
    path: string,
    body: Buffer,
    options: ConsulRequestOptions,
  ): Promise<{ status: number; text: string }> {
    const sent = {
      body,
      contentType: 'application/json',
      ...defined({ method: options.method }),
    };
    return this.#withinRateLimit(options, () =>
      this.#http.put({ ...this.#request(path, options), ...sent }),
    );
  }

  /**
   * Uploads a snapshot, without retries.
   *
   * @throws HttpStatusError, `http.*`, or the error of the stream
   */
  async sendSnapshot(
    upload: Pick<HttpUpload, 'body' | 'size' | 'onProgress' | 'signal'>,
  ): Promise<void> {
    await this.#http.put({
      ...upload,
      path: '/v1/snapshot',
      query: { dc: this.target.datacenter },
      headersTimeout: this.target.timeouts.apply * 1000,
      contentType: 'application/octet-stream',
    });
  }

  close(): Promise<void> {
    return this.#http.close();
  }

  /** Converts an error status and Consul's plain-text message into a `consul.*` error. */
  toConsulError(failure: HttpStatusError, purpose: string, needs?: string): ClusterBackupError {
    const { where } = this.target;
    const serverMessage = this.serverMessageOf(failure);
    const cause = { cause: failure };
    // Since 1.15, the second text can come with status 404 (agent/acl_endpoint.go, ACLTokenSelf).
    if (/ACL not found|Supplied token does not exist/i.test(serverMessage)) {
      const message = `${where} does not know this token, so it refused to ${purpose}.`;
      return consulErrors.tokenUnknown({ message, ...cause });
    }
    if (
      failure.status === 401 ||
      failure.status === 403 ||
      /Permission denied/i.test(serverMessage)
    ) {
      const message = `${where} refused to ${purpose}: the token lacks ${needs ?? 'a permission'} (status ${failure.status}: ${serverMessage}).`;
      const next = needs === undefined ? {} : { next: `Use a token whose policy has ${needs}.` };
      return consulErrors.denied({ message, ...(!needs?.startsWith('acl') && next), ...cause });
    }
    if (NO_LEADER.test(serverMessage)) {
      const message = `${where} could not ${purpose}: the cluster has no leader that responds (${serverMessage}).`;
      return consulErrors.noLeader({ message, ...cause });
    }
    if (/No path to datacenter/i.test(serverMessage)) {
      const message = `${where} has no route to datacenter "${this.target.datacenter ?? ''}".`;
      return consulErrors.wrongDatacenter({ message, ...cause });
    }
    // The leader uses 503 for rate-limited requests that no other server can handle (agent/consul/rate/handler.go,
    // ErrRetryLater).
    if (failure.status === 429 || /rate limit exceeded/i.test(serverMessage)) {
      const message = `${where} has reached its request limit and did not ${purpose} (${serverMessage}).`;
      return consulErrors.rateLimited({ message, ...cause });
    }
    if (/HTTP request to an HTTPS server/i.test(serverMessage)) {
      const message = `${where} requires HTTPS, but the address starts with http://.`;
      const next = 'Start the address with https://.';
      return consulErrors.notConsul({ message, next, ...cause });
    }
    // Consul's own limits (agent/kvs_endpoint.go and txn_endpoint.go, "Request body(%d bytes) too large, max size: …").
    if (failure.status === 413 && /max size: \d+ bytes/.test(serverMessage)) {
      const message = `${where} takes no request of this size, so it could not ${purpose} (${serverMessage}).`;
      return consulErrors.tooLarge({ message, ...cause });
    }
    // Otherwise it comes from a proxy in front of Consul.
    if (failure.status === 413) {
      const message = `A proxy before ${where} does not accept a request of this size (status 413), so Consul could not ${purpose}.`;
      return consulErrors.tooLargeForProxy({ message, ...cause });
    }
    if (failure.status < 500) {
      const message = `${where} does not respond like Consul (status ${failure.status}: ${serverMessage}).`;
      return consulErrors.notConsul({ message, ...cause });
    }
    const message = `${where} failed to ${purpose} (status ${failure.status}: ${serverMessage}).`;
    return consulErrors.serverError({ message, ...cause });
  }

  /** Returns the server's message as one short line, without secrets or HTML. */
  serverMessageOf(failure: HttpStatusError): string {
    return failure.serverMessage(this.#secrets);
  }

  #request(path: string, options: ConsulRequestOptions): HttpRequest {
    const { signal, accept, headersTimeout, query } = options;
    return {
      path,
      query: { dc: this.target.datacenter, ...query },
      signal,
      ...defined({ accept, headersTimeout }),
    };
  }

  /** Consul checks its rate limits before it does anything, so a write may be repeated too. */
  #withinRateLimit<T>(options: ConsulRequestOptions, send: () => Promise<T>): Promise<T> {
    const deadline = performance.now() + RATE_LIMIT_WAIT_MS;
    const pauseAfter = (error: unknown, failures: number) =>
      hasCode(error, 'consul.rateLimited') && performance.now() < deadline
        ? backOffMs(100, Math.min(failures, 5))
        : undefined;
    return retry(() => this.#translateErrors(options, send), pauseAfter, options.signal);
  }

  async #translateErrors<T>(options: ConsulRequestOptions, send: () => Promise<T>): Promise<T> {
    try {
      return await send();
    } catch (error) {
      if (this.isOnlyAddress && hasCode(error, /^http\.unreachable$/))
        throw rewordError(error, ({ next }) => ({
          next: `${next} ${LIST_ADDRESSES} ${START_NEW_SERVERS}`,
        }));
      if (!(error instanceof HttpStatusError)) throw error;
      throw this.toConsulError(error, options.purpose, options.needs);
    }
  }

  #notConsulError(path: string, what: string, cause?: unknown): ClusterBackupError {
    const message = `${this.target.where} does not respond like Consul: ${path} returns ${what}.`;
    return consulErrors.notConsul({ message, cause });
  }
}

function isFiltered(headers: HttpReply['headers']): boolean {
  return headers['x-consul-results-filtered-by-acls'] === 'true';
}

/** Matches errors for a missing leader, including failures to forward a request to a leader that is gone. */
const NO_LEADER =
  /No cluster leader|dial tcp|rpc error getting client|leadership lost|not the leader|not ready to serve consistent reads/i;

/** Returns the response, or undefined if the cluster denies it or can't provide it. Other errors are rethrown. */
export async function unlessDenied<T>(
  response: Promise<T>,
  onDenied?: (error: ClusterBackupError) => void,
): Promise<T | undefined> {
  try {
    return await response;
  } catch (error) {
    if (!isClusterBackupError(error) || !UNAVAILABLE_CODES.has(error.code)) throw error;
    onDenied?.(error);
    return undefined;
  }
}

const UNAVAILABLE_CODES = new Set([
  'consul.denied',
  'consul.tokenUnknown',
  'consul.noLeader',
  'consul.notConsul',
  'consul.serverError',
  'http.timeout',
]);
