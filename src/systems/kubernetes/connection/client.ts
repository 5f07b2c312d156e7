import { setMaxListeners } from 'node:events';
import { Readable } from 'node:stream';
import type { WebSocket } from 'ws';
import { throwIfCancelled } from '../../../core/errors';
import type { ConnectedCluster } from '../../../core/ports';
import { defined } from '../../../core/util/defined';
import { untilCancelled } from '../../../core/util/untilCancelled';
import { HttpClient, type HttpReply, type HttpSettings } from '../../shared/http/client';
import { Link } from '../../shared/http/link';
import { retryIfInterrupted, withRetries } from '../../shared/http/retryPolicy';
import type { Environment } from '../../shared/http/settings';
import { TokenCache } from '../../shared/http/tokenCache';
import { type Credentials, requestCredentials } from './credentials';
import { kubeconfigErrors, withKubeconfigAdvice } from './errors';
import { connectionSchema } from './fields';
import { resolveTarget } from './kubeconfig';
import { withoutSecrets } from './plugin';
import { readText, unpackedBody, warningsOf } from './response';
import { settingsFor } from './settings';
import { Throttle } from './throttle';
import type { SocketRequest } from './webSocket';

export interface ApiRequest {
  path: string;
  query?: Record<string, string | undefined>;
  /** Default: JSON. */
  accept?: string;
  /** Milliseconds. Overrides `timeouts.headers`. */
  headersTimeout?: number;
  signal: AbortSignal;
}

type AnyRequest = ApiRequest & {
  method?: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  body?: string;
  /** Default: JSON. */
  contentType?: string;
};

/**
 * A connection to an API server. Error statuses are returned, except 401 and 429: the server has not processed such a
 * request, so it is sent again. Apart from that, only a GET is repeated, and only if its connection broke.
 */
export interface KubernetesClient {
  /** For messages: `Kubernetes "prod" at https://10.0.0.1:6443`. */
  where: string;
  server: string;
  context: string | undefined;
  /** As in `Target`. */
  isByChance?: boolean | undefined;
  /** Of the context, or of the pod. */
  namespace: string | undefined;
  /** Streams a GET. The body of a successful response must be read, to free its connection. */
  open(request: ApiRequest): Promise<{ status: number; body: AsyncIterable<Buffer> }>;
  send(request: AnyRequest): Promise<{ status: number; text: string; warnings: string[] }>;
  /** As `openWebSocket`. */
  openSocket(request: SocketRequest): Promise<WebSocket | number>;
  /** Aborts the running requests and the credential plugin. */
  close(): Promise<void>;
}

/**
 * Reads the kubeconfig. No plugin runs and no server is contacted before the first request.
 *
 * @param socketPath a unix socket that leads to the server
 * @throws `kubeconfig.*`, `http.badProxy`
 */
export async function openClient(
  cluster: ConnectedCluster,
  env: Environment,
  socketPath?: string,
): Promise<KubernetesClient> {
  const entry = connectionSchema.parse(cluster.connection);
  const target = await resolveTarget(entry, env);
  const unwatched = {
    ...(await settingsFor(cluster.name, target, entry, env)),
    ...defined({ socketPath }),
  };
  const link = new Link(unwatched.where, (signal) => {
    // Any status will do, so no credentials are needed.
    const client = new HttpClient(unwatched);
    return client.probe('/version', signal).finally(() => client.close());
  });
  const settings = { ...unwatched, onConnection: link.watch };
  const read = <T>(attempt: () => Promise<T>, signal: AbortSignal) =>
    link.send(() => withRetries(attempt, retryIfInterrupted, signal), true, signal);
  const closing = new AbortController();
  const login = {
    cluster: target.cluster,
    settings,
    env: withoutSecrets(env, Object.values(cluster.secrets)),
    timeoutMs: entry.timeouts.login * 1000,
    signal: closing.signal,
  };
  // No margin: plugins have caches of their own, and would return the same token for each request until it expires.
  const credentials = new TokenCache(() => requestCredentials(target.user, login), 0);
  const sender = new Sender(settings, credentials, closing.signal);
  return {
    where: settings.where,
    server: settings.origin + settings.pathPrefix,
    context: target.context,
    isByChance: target.isByChance,
    namespace: target.namespace,
    open(request) {
      const attempt = async () => {
        const reply = await sender.send(request);
        const body =
          reply.status < 400
            ? unpackedBody(reply, settings.where)
            : Readable.from([Buffer.from(await readText(reply, settings))]);
        return { status: reply.status, body };
      };
      return read(attempt, request.signal);
    },
    send(request) {
      const attempt = async () => {
        const reply = await sender.send(request);
        const text = await readText(reply, settings, request.headersTimeout);
        return { status: reply.status, text, warnings: warningsOf(reply) };
      };
      const { method = 'GET', signal } = request;
      return method === 'GET' ? read(attempt, signal) : link.send(attempt, false, signal);
    },
    async openSocket(request) {
      const { openWebSocket } = await import('./webSocket');
      const { authorization, certificate } = await credentials.get(request.signal);
      const { tls, headers } = settings;
      const withCredentials = {
        ...settings,
        headers: { ...headers, ...defined({ authorization }) },
        ...(tls && { tls: { ...tls, ...certificate } }),
      };
      return link.send(() => openWebSocket(withCredentials, request), false, request.signal);
    },
    close() {
      closing.abort();
      link.close();
      return sender.close();
    },
  };
}

/** Sends requests with current credentials, at the pace that the server allows. */
class Sender {
  readonly #throttle = new Throttle();
  /** By the plugin's certificate. A new one needs new connections, while responses on the old ones are still read. */
  readonly #clients = new Map<string | undefined, HttpClient>();

  constructor(
    private readonly settings: HttpSettings,
    private readonly credentials: TokenCache<Credentials>,
    private readonly closed: AbortSignal,
  ) {}

  async send(request: AnyRequest): Promise<HttpReply> {
    const { where } = this.settings;
    // Node prints a warning if more than 10 parallel requests share a signal.
    setMaxListeners(Infinity, request.signal, this.closed);
    const started = performance.now();
    let refusals = 0;
    let isRenewed = false;
    for (;;) {
      await untilCancelled(this.#throttle.wait(this.closed), request.signal);
      const credentials = await this.credentials.get(request.signal);
      const reply = await this.#sendOnce(request, credentials);
      // The body may fail before it is read. Its reader still gets the error.
      reply.body.on('error', () => undefined);
      if (reply.status !== 401 && reply.status !== 429) return reply;

      if (reply.status === 401) {
        reply.body.destroy();
        if (isRenewed)
          throw kubeconfigErrors.denied({
            message: `${where} does not accept the credentials (status 401).`,
          });
        isRenewed = true;
        await untilCancelled(this.credentials.drop(credentials), request.signal);
      } else {
        const isPaused = this.#throttle.pause(reply.headers['retry-after'], {
          started,
          refusals: ++refusals,
        });
        // Reading the body keeps the connection, which spares a busy server a TLS handshake.
        await readText(reply, this.settings);
        if (!isPaused)
          throw kubeconfigErrors.throttled({
            message: `${where} is too busy to accept the request (status 429).`,
          });
      }
    }
  }

  async close(): Promise<void> {
    await Promise.all([...this.#clients.values()].map((client) => client.close()));
  }

  async #sendOnce(
    request: AnyRequest,
    { authorization, certificate }: Credentials,
  ): Promise<HttpReply> {
    throwIfCancelled(this.closed);
    const {
      method = 'GET',
      accept = 'application/json',
      contentType = 'application/json',
      body,
      ...rest
    } = request;
    const bytes = body === undefined ? undefined : Buffer.from(body);
    const headers = { accept, ...defined({ authorization, 'content-type': bytes && contentType }) };
    try {
      return await this.#clientFor(certificate).sendOnce(method, { ...rest, headers }, bytes);
    } catch (error) {
      throw withKubeconfigAdvice(error, this.settings.proxy);
    }
  }

  #clientFor(certificate: Credentials['certificate']): HttpClient {
    const { tls } = this.settings;
    const client =
      this.#clients.get(certificate?.cert) ??
      new HttpClient({ ...this.settings, ...(tls && { tls: { ...tls, ...certificate } }) });
    this.#clients.set(certificate?.cert, client);
    return client;
  }
}
