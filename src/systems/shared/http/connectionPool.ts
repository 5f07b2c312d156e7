import { type EventEmitter, once } from 'node:events';
import { Agent, ClientRequest, type IncomingMessage } from 'node:http';
import { connect, isIP, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import { callbackify } from 'node:util';
import { systemTrust } from '../../../host/network/authorities';
import { type HttpProxy, isSocks, portOf, withoutBrackets } from '../../../host/network/proxy';
import { basicAuthHeader } from './basicAuth';
import { startDeadline } from './deadline';
import { proxyStatusError, proxyUnreachableError } from './httpErrors';
import type { HttpSettings } from './settings';

/** An unused connection is closed before most servers would close it, so that no request is sent just as they do. */
const UNUSED_TIMEOUT_MS = 4000;
/** Keeps firewalls from forgetting a connection during a long wait for a response, and notices if one has. */
const TCP_KEEP_ALIVE_MS = 30_000;

/**
 * The connections to one server. As in Go and curl, a proxy opens a tunnel (CONNECT) to an https:// server, and is
 * handed the requests for an http:// server.
 */
export class ConnectionPool extends Agent {
  readonly #server: URL;
  readonly #connecting = new Set<Socket>();

  constructor(
    private readonly settings: HttpSettings,
    private readonly alpn = 'http/1.1',
  ) {
    super({ keepAlive: true, keepAliveMsecs: TCP_KEEP_ALIVE_MS, timeout: UNUSED_TIMEOUT_MS });
    this.#server = new URL(settings.origin);
  }

  /** Starts a request. It does not use `http.request`, because VS Code replaces that with one that ignores the agent. */
  request(method: string, path: string, headers: Record<string, string>): ClientRequest {
    const { host, origin } = this.#server;
    const proxy = forwardingProxy(this.settings);
    return new ClientRequest({
      agent: this,
      method,
      path: proxy === undefined ? path : origin + path,
      headers: {
        host,
        ...this.settings.repeatedHeaders,
        ...headers,
        ...(proxy && loginHeader(proxy)),
      },
    });
  }

  override createConnection(
    _options: unknown,
    done?: (error: Error | null, socket: Duplex) => void,
  ): undefined {
    if (done !== undefined) callbackify(() => this.open())(done);
  }

  /** Also gives up the connections that are not ready yet. */
  override destroy(): void {
    for (const socket of this.#connecting) socket.destroy(new Error('the client was closed'));
    super.destroy();
  }

  async open(): Promise<Duplex> {
    const { proxy, socketPath, tls } = this.settings;
    const server = this.#server;
    const socket =
      proxy === undefined ? await this.#connect(server, socketPath) : await this.#viaProxy(proxy);
    const connection =
      server.protocol === 'https:' ? await this.#startTls(socket, server, tls) : socket;
    this.settings.onConnection?.(connection);
    return connection;
  }

  async #viaProxy(proxy: HttpProxy): Promise<Socket> {
    const socks = isSocks(proxy.url) ? await import('./socks') : undefined;
    try {
      let socket = await this.#connect(proxy.url);
      if (proxy.url.protocol === 'https:')
        socket = await this.#startTls(socket, proxy.url, this.settings.proxyTls);
      if (socks) await this.#inTime(socket, socks.openSocksTunnel(socket, proxy, this.settings));
      else if (this.#server.protocol === 'https:') await this.#openTunnel(socket, proxy);
      return socket;
    } catch (error) {
      throw proxyUnreachableError(error, this.settings, proxy);
    }
  }

  async #connect(address: URL, path?: string): Promise<Socket> {
    const host = withoutBrackets(address.hostname);
    const socket = connect(path === undefined ? { host, port: Number(portOf(address)) } : { path });
    await this.#waitFor('connect', socket);
    return socket.setNoDelay().setKeepAlive(true, TCP_KEEP_ALIVE_MS);
  }

  async #startTls(plain: Socket, address: URL, tls?: HttpSettings['tls']): Promise<Socket> {
    const host = withoutBrackets(address.hostname);
    const usesSystemTrust = tls?.ca === undefined && tls?.rejectUnauthorized !== false;
    const secureContext = usesSystemTrust ? await this.#inTime(plain, systemTrust(tls)) : undefined;
    if (plain.destroyed)
      throw (
        plain.errored ??
        Object.assign(new Error('closed before the handshake'), { code: 'ECONNRESET' })
      );
    const socket = connectTls({
      socket: plain,
      host,
      ...(isIP(host) === 0 && { servername: host }),
      ALPNProtocols: [address === this.#server ? this.alpn : 'http/1.1'],
      ...tls,
      secureContext,
    });
    await this.#waitFor('secureConnect', socket);
    return socket;
  }

  async #openTunnel(socket: Socket, proxy: HttpProxy): Promise<void> {
    const target = `${this.#server.hostname}:${portOf(this.#server)}`;
    const request = new ClientRequest({
      createConnection: () => socket,
      method: 'CONNECT',
      path: target,
      headers: { host: target, connection: 'keep-alive', ...loginHeader(proxy) },
    });
    const [response] = await this.#waitFor('connect', socket, request.end());
    const { statusCode = 0 } = response as IncomingMessage;
    if (statusCode >= 200 && statusCode < 300) return;
    socket.destroy();
    throw proxyStatusError(statusCode, this.settings.where, proxy);
  }

  #waitFor(event: string, socket: Socket, emitter: EventEmitter = socket): Promise<unknown[]> {
    return this.#inTime(socket, once(emitter, event));
  }

  /** Waits for one step of connecting, and destroys the socket if that takes too long. */
  async #inTime<T>(socket: Socket, step: Promise<T>): Promise<T> {
    const deadline = startDeadline(this.settings.timeouts.connect, () =>
      socket.destroy(Object.assign(new Error('no connection in time'), { code: 'ETIMEDOUT' })),
    );
    // An error between two steps must not end the process. The next step fails instead.
    this.#connecting.add(socket.on('error', () => undefined));
    try {
      return await step;
    } finally {
      deadline.stop();
      this.#connecting.delete(socket);
    }
  }
}

/** Returns the proxy if it reads the requests, and so may respond in the server's place. In a tunnel, it can't. */
export function forwardingProxy({ origin, proxy }: HttpSettings): HttpProxy | undefined {
  return origin.startsWith('http:') && proxy && !isSocks(proxy.url) ? proxy : undefined;
}

function loginHeader(proxy: HttpProxy): Record<string, string> {
  return basicAuthHeader('proxy-authorization', proxy.url);
}
