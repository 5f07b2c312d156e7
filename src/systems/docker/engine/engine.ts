import type { Duplex, Readable } from 'node:stream';
import type * as z from 'zod';
import type { HttpReply } from '../../shared/http/reply';

export interface EngineRequest {
  method?: 'GET' | 'HEAD' | 'POST' | 'PUT' | 'DELETE';
  /** Objects, such as `filters`, are sent as JSON. */
  query?: Readonly<Record<string, string | number | boolean | object | undefined>>;
  /** Sent as JSON; bigints are written as integers. */
  body?: unknown;
  headers?: Readonly<Record<string, string>>;
  /** For `json` and `stream`: an older API, which reports what the newest has dropped. */
  api?: string;
  /** Keeps the objects of relays in a list. */
  listsRelay?: boolean;
  /** For error messages: "list its services". */
  purpose: string;
  signal: AbortSignal;
  /** Seconds until the response starts. The default depends on the request; `Infinity` means no limit. */
  timeout?: number;
  /** Seconds without data during the response. The default is `timeouts.idle`; `Infinity` means no limit. */
  idle?: number;
  /** The minimum number of bytes within `idle`, if that is set. By default, any byte is enough. */
  minBytes?: number;
}

export interface AttachRequest extends EngineRequest {
  /**
   * For a container with `StdinOnce` that must see the end of its input. The input gets its own connection, because a
   * named pipe of Windows closes both directions together.
   */
  endsInput?: boolean;
  /** What to ask at the end of the output, to see that the engine still runs. The default is a ping. */
  atEnd?: { path: string; onResponse: (text: string) => void };
}

/** The user's login at a registry. It is a secret. */
export interface RegistryLogin {
  /** Undefined if the user has none. */
  headers?: Readonly<Record<string, string>>;
  /** Why it could not be read. */
  problem?: string;
}

/**
 * The connection to one engine. Ordinary calls go through `callEngine`; streams, and what dockerode lacks, use these
 * methods. Paths are those of the Engine API without the version: `/services`.
 */
export interface DockerEngine {
  /** The address for messages: `unix:///var/run/docker.sock`, `tcp://10.0.0.5:2376`, `ssh://ops@node1`. */
  readonly where: string;
  /** Returns the API version in use, which is the engine's newest. */
  apiVersion(signal: AbortSignal): Promise<string>;
  /**
   * Sends a request and parses the JSON response. Integers above 2^53 become bigints.
   * @throws `docker.*`; `EngineStatusError` for an error status
   */
  json<T = unknown>(path: string, request: EngineRequest, schema?: z.ZodType<T>): Promise<T>;
  /** Sends a request and streams the response. The status is always 2xx. */
  stream(path: string, request: EngineRequest): Promise<HttpReply>;
  /** Uploads a buffer or a chunked stream, and resolves with the text of the response. */
  send(path: string, body: Readable | Buffer, request: EngineRequest): Promise<string>;
  /**
   * Opens a bidirectional connection (`/containers/{id}/attach`, `/exec/{id}/start`). End the writable side only
   * with `endsInput`.
   * @throws `docker.*`; `EngineStatusError` for an error status
   */
  attach(path: string, request: AttachRequest): Promise<Duplex>;
  isPodman?: ((request: EngineRequest) => Promise<boolean>) | undefined;
  /** Returns the user's login at the registry of an image. */
  loginFor?: ((image: string, signal: AbortSignal) => Promise<RegistryLogin>) | undefined;
  /** Closes all connections. */
  close(): Promise<void>;
}

/** A client that knows from its first request whether the engine is Podman. */
export interface ProbedEngine extends DockerEngine {
  isPodman(request: EngineRequest): Promise<boolean>;
  loginFor(image: string, signal: AbortSignal): Promise<RegistryLogin>;
}

/** Our own header on the tar of a file whose owner Podman has not reported. Its value is the file's path. */
export const UNKNOWN_OWNER_HEADER = 'x-cluster-backup-unknown-owner';
