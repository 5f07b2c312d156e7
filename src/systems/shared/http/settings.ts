import type { Duplex } from 'node:stream';
import { defined } from '../../../core/util/defined';
import { type HttpProxy, proxyFor, type ProxyRules } from '../../../host/network/proxy';
import { httpErrors } from './httpErrors';
import type { Environment } from '../../../core/util/environment';

export type { Environment };

/** The TLS settings of one cluster. Process-wide settings are never changed. */
export interface TlsSettings {
  /** PEM; replaces the system's CAs when given. */
  ca?: string[];
  cert?: string;
  key?: string;
  servername?: string;
  rejectUnauthorized: boolean;
}

/** Gets a small response, or undefined if the server does not serve that path. */
export type Probe = (path: string) => Promise<string | undefined>;

export interface HttpSettings {
  /** Gets each new connection. */
  onConnection?: ((socket: WatchedConnection) => void) | undefined;
  /** Scheme, host and port. */
  origin: string;
  /** A unix socket to connect to instead of the origin's host. */
  socketPath?: string;
  /** Prepended to every path. Has no trailing slash. */
  pathPrefix: string;
  /** Sent with every request. */
  headers: Record<string, string>;
  /** Also sent with every request, once for each value. */
  repeatedHeaders?: Record<string, string[]>;
  tls?: TlsSettings;
  /** Default: a direct connection. */
  proxy?: HttpProxy;
  /** For an https:// proxy. Default: the system's CAs are trusted. */
  proxyTls?: TlsSettings;
  /** Set if the server has no error pages, so that such a page is known to come from the proxy. */
  sendsNoHtml?: true;
  /** Milliseconds: to connect, until the response starts, and between two chunks of a body. */
  timeouts: { connect: number; headers: number; idle: number };
  /** Runs before the first request, with these headers instead of the usual ones. It throws to refuse the server. */
  preflight?: { headers: Record<string, string>; check: (probe: Probe) => Promise<void> };
  /** The maximum number of parallel connections. Default: 6. */
  connections?: number;
  /** For messages, e.g. `Consul "prod" at https://10.0.0.1:8501`. */
  where: string;
  /** `where` in the middle of a sentence, if that differs. */
  inSentence?: string | undefined;
}

/** A server as a cluster type or a webhook describes it. */
interface HttpEndpoint {
  /** http:// or https://. Its path is put before every request path. */
  address: string;
  /** A unix socket to connect to instead. It is never reached through a proxy. */
  socketPath?: string | undefined;
  where: string;
  inSentence?: string;
  headers?: Record<string, string>;
  tls?: TlsSettings | undefined;
  /** In seconds, as in the configuration. */
  timeouts: HttpSettings['timeouts'];
  /** How the vendor's own tool reads the proxy variables. */
  proxyRules: ProxyRules;
  sendsNoHtml?: true;
}

/**
 * Returns the settings for a server, with the proxy that the operation's environment names for it.
 *
 * @throws `http.badProxy`
 */
export function httpSettings(endpoint: HttpEndpoint, env: Environment): HttpSettings {
  const { socketPath, where, inSentence, headers = {}, tls, proxyRules, sendsNoHtml } = endpoint;
  const { connect, headers: response, idle } = endpoint.timeouts;
  const url = new URL(endpoint.address);
  const proxy =
    socketPath === undefined ? proxyFor(url, env, proxyRules, httpErrors.badProxy) : undefined;
  return {
    origin: url.origin,
    pathPrefix: url.pathname.replace(/\/+$/, ''),
    headers,
    timeouts: { connect: connect * 1000, headers: response * 1000, idle: idle * 1000 },
    where,
    ...defined({ inSentence, socketPath, tls, proxy, sendsNoHtml }),
  };
}

/** Parses like Go's strconv.ParseBool. Other values count as not set. */
export function parseGoBool(text: string | undefined): boolean | undefined {
  if (text === undefined) return undefined;
  if (/^(1|t|T|TRUE|true|True)$/.test(text)) return true;
  if (/^(0|f|F|FALSE|false|False)$/.test(text)) return false;
  return undefined;
}

export type WatchedConnection = Duplex & { bytesRead: number };
