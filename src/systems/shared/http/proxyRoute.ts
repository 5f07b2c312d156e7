import { Socket } from 'node:net';
import type { buildConnector, Pool } from 'undici';
import { isClusterBackupError } from '../../../core/errors';
import { portOf, withoutBrackets } from '../../../network/proxy';
import type { HttpProxy } from '../../../network/proxy';
import { basicAuthHeader } from './basicAuth';
import { connectionError, httpErrors, proxyStatusError } from './httpErrors';
import type { ConnectionErrorContext } from './httpErrors';

type Undici = typeof import('./undici');

/**
 * The way to one server through a proxy. As in Go and curl, an https:// server is reached through a tunnel (CONNECT),
 * and requests for an http:// server are handed to the proxy. undici's ProxyAgent is not used, because its errors do not
 * say whether the proxy or the server failed.
 */
export class ProxyRoute {
  /** Is put before the path of each request. */
  readonly pathPrefix: string;
  /** Are added to each request. Requests in a tunnel get none, so that the server never sees the proxy's password. */
  readonly headers: Readonly<Record<string, string>>;
  readonly #credentials: Record<string, string>;
  readonly #connectToProxy: buildConnector.connector;
  readonly #tunnels: Pool | undefined;

  constructor(
    undici: Undici,
    private readonly proxy: HttpProxy,
    private readonly server: URL,
    private readonly context: Pick<ConnectionErrorContext, 'where' | 'timeouts'>,
  ) {
    const timeout = context.timeouts.connect;
    const { protocol, hostname, host } = proxy.url;
    const target = { protocol, host, hostname: withoutBrackets(hostname), port: portOf(proxy.url) };
    const connect = undici.buildConnector({ timeout });
    this.#connectToProxy = (_, done) =>
      connect(target, (...result) =>
        result[0] === null ? done(...result) : done(this.#unreachableError(result[0]), null),
      );
    this.#credentials = basicAuthHeader('proxy-authorization', proxy.url);
    const isTunnel = server.protocol === 'https:';
    this.pathPrefix = isTunnel ? '' : server.origin;
    this.headers = isTunnel ? {} : this.#credentials;
    this.#tunnels = isTunnel
      ? new undici.Pool(server.origin, { connect: this.#connectToProxy, headersTimeout: timeout })
      : undefined;
  }

  /** Returns a connector that goes through the proxy. @param direct starts TLS with the server */
  connector(direct: buildConnector.connector): buildConnector.connector {
    const tunnels = this.#tunnels;
    if (tunnels === undefined) return this.#connectToProxy;
    return (target, done) => {
      this.#openTunnel(tunnels)
        .then((httpSocket) => direct({ ...target, httpSocket }, done))
        .catch((error: unknown) => done(error as Error, null));
    };
  }

  /** Gives up the tunnels that the proxy has not confirmed yet. */
  async close(): Promise<void> {
    await this.#tunnels?.destroy();
  }

  async #openTunnel(tunnels: Pool): Promise<Socket> {
    const path = `${this.server.hostname}:${portOf(this.server)}`;
    const { statusCode, socket } = await tunnels
      .connect({ path, headers: { host: path, ...this.#credentials } })
      .catch((error: unknown) => {
        throw this.#unreachableError(error);
      });
    if (statusCode >= 200 && statusCode < 300 && socket instanceof Socket) return socket;
    socket.on('error', () => undefined).destroy();
    throw proxyStatusError(statusCode, this.context.where, this.proxy);
  }

  /** Whatever failed, the server has received nothing. */
  #unreachableError(cause: unknown): Error {
    if (isClusterBackupError(cause)) return cause;
    const { where, timeouts } = this.context;
    const { message } = connectionError(cause, {
      where: `The proxy ${this.proxy.url.origin}`,
      timeouts: { ...timeouts, headers: timeouts.connect },
      signal: new AbortController().signal,
    });
    return httpErrors.unreachable({
      message: `${where} could not be reached. ${message}`,
      next: this.proxy.advice,
      cause,
    });
  }
}
