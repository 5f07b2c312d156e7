import type { HttpProxy } from '../../../network/proxy';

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

