import { stat } from 'node:fs/promises';
import { connect } from 'node:net';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { succeeds } from '../../../core/util/catchErrors';
import type { TlsSettings } from '../../shared/http/client';
import {
  readCurrentContext,
  readCustomHeaders,
  readBundleHost,
  readContext,
  readEngineTls,
  findTlsFiles,
  type TlsFiles,
} from './dockerFiles';
import { dockerErrors } from './errors';
import {
  hasTlsFields,
  UNENCRYPTED_ENGINE_WARNING,
  UNVERIFIED_ENGINE_WARNING,
  type DockerConnection,
} from './connectionFields';
import { hostText, isLocalEngine, parseHost, usesTls, type EngineHost } from './host';
import type { Environment } from '../../../core/util/environment';

/** Short, because a local engine accepts a connection immediately. */
const PROBE_TIMEOUT_MS = 1_000;

/** The way to an engine behind a swarm's relay. */
export interface RelayHost {
  kind: 'relay';
  manager: EngineTarget;
  /** The name of the relay's container on that manager. */
  gateway: string;
  /** Of the node's task on the relay's network, or of the node itself. */
  address: string;
  port: number;
  node: string;
}

/** The resolved connection settings of an engine. They contain a private key: never log them. */
export interface EngineTarget {
  /** The address for messages: `unix:///var/run/docker.sock`, `tcp://10.0.0.5:2376`, `ssh://ops@node1`. */
  where: string;
  /** The source of the address, for messages: `the entry's host`, `the context "prod"`, `DOCKER_HOST`. */
  from: string;
  host: EngineHost | RelayHost;
  /** The user's custom headers, sent with each request. */
  headers?: Readonly<Record<string, string>>;
  tls: TlsSettings | undefined;
  /** Milliseconds. */
  timeouts: { connect: number; headers: number; idle: number };
  /** Warnings that appear only after resolving, e.g. for an unencrypted context. */
  warnings: string[];
}

/** Lets tests override the default sockets. */
export interface SocketOverrides {
  sockets?: readonly string[];
}

interface EngineSource {
  from: string;
  host: EngineHost;
  files: TlsFiles;
  /** Forces TLS, regardless of the address. */
  tls?: boolean;
}

/**
 * Resolves the engine in the order of the Docker CLI (docker/cli cli/command/cli.go `resolveContextName`): the
 * configuration, DOCKER_HOST, DOCKER_CONTEXT, the current context, then the default sockets. Address and certificates
 * always come from the same source.
 *
 * @throws `docker.badConnection`, `docker.badContext`, `docker.badBundle`, `docker.noSocket`
 */
export async function resolveEngineTarget(
  entry: DockerConnection,
  env: Environment,
  overrides: SocketOverrides = {},
): Promise<EngineTarget & { host: EngineHost }> {
  assertConsistentFields(entry);
  const source = await findEngineSource(entry, env, overrides);
  const { host, from } = source;
  const files = { ...source.files };
  const skip = entry.insecureSkipVerify === true;
  const configured = Object.values(files).some((file) => file !== undefined);
  const ownTls = hasTlsFields(entry);
  const tls = host.kind === 'tcp' && (source.tls === true || usesTls(host, configured || ownTls));
  const where = hostText(host, tls);
  if (!tls && ownTls) {
    throw dockerErrors.badConnection({
      message: `TLS is configured for the engine at ${where}, whose address does not use TLS.`,
      next: 'Remove the TLS fields, or use an address that begins with tcp:// or https://.',
    });
  }
  return {
    where,
    from,
    host,
    headers: await readCustomHeaders(dockerConfigFolder(env), env['DOCKER_CUSTOM_HEADERS']),
    tls: tls ? await readEngineTls(`the engine at ${where}`, files, entry) : undefined,
    timeouts: {
      connect: entry.timeouts.connect * 1000,
      headers: entry.timeouts.headers * 1000,
      idle: entry.timeouts.idle * 1000,
    },
    warnings: [
      ...(tls && skip ? [UNVERIFIED_ENGINE_WARNING] : []),
      ...(host.kind === 'tcp' && !tls && !isLocalEngine(host) ? [UNENCRYPTED_ENGINE_WARNING] : []),
    ],
  };
}

function assertConsistentFields(entry: DockerConnection): void {
  const named = (['host', 'context', 'clientBundle'] as const).filter(
    (f) => entry[f] !== undefined,
  );
  if (named.length > 1) {
    throw dockerErrors.badConnection({
      message: `The engine's entry has ${named.join(' and ')}. Only one of them can be used.`,
      next: 'Keep one of them.',
    });
  }
  if ((entry.clientCert === undefined) !== (entry.clientKey === undefined)) {
    throw dockerErrors.badConnection({
      message: "The engine's entry has only one of `clientCert` and `clientKey`.",
      next: 'Set both, or neither.',
    });
  }
  const files = [entry.caFile, entry.clientCert].some((file) => file !== undefined);
  if (files && entry.host === undefined) {
    throw dockerErrors.badConnection({
      message: "The engine's entry has certificates but no `host`.",
      next: 'Set `host`. Contexts and client bundles have their own certificates.',
    });
  }
  if (hasTlsFields(entry) && named.length === 0) {
    throw dockerErrors.badConnection({
      message: "The engine's entry has TLS settings, but no engine address.",
      next: 'Set `host`, `context` or `clientBundle`. For an engine from the environment, only the TLS settings of the environment apply.',
    });
  }
}

async function findEngineSource(
  entry: DockerConnection,
  env: Environment,
  overrides: SocketOverrides,
): Promise<EngineSource> {
  if (entry.host !== undefined) {
    const { caFile, clientCert, clientKey } = entry;
    const files = { ca: caFile, cert: clientCert, key: clientKey };
    return { from: "the entry's `host`", host: parseHost(entry.host), files };
  }
  const { clientBundle } = entry;
  if (clientBundle !== undefined) {
    const host = parseHost(await readBundleHost(clientBundle));
    const files = await findTlsFiles(clientBundle);
    return { from: `the client bundle ${clientBundle}`, host, files, tls: true };
  }
  const config = dockerConfigFolder(env);
  if (entry.context !== undefined && entry.context !== 'default') {
    return fromContext(config, entry.context);
  }
  const named = env['DOCKER_HOST'] || undefined;
  if (named !== undefined) return fromEnvironment(named, config, env);
  // The context `default` means the same as no context.
  const context =
    entry.context ?? (env['DOCKER_CONTEXT'] || (await readCurrentContext(config))) ?? 'default';
  if (context !== 'default') return fromContext(config, context);
  const path = await findSocket(overrides.sockets ?? defaultSockets(env));
  return { from: 'the usual places', host: { kind: 'socket', path }, files: {} };
}

async function fromContext(config: string, name: string): Promise<EngineSource> {
  const context = await readContext(config, name);
  const files = context.tlsFolder === undefined ? {} : await findTlsFiles(context.tlsFolder);
  return { from: `the Docker context "${name}"`, host: parseHost(context.host), files };
}

async function fromEnvironment(
  text: string,
  config: string,
  env: Environment,
): Promise<EngineSource> {
  const host = parseHost(text);
  const wanted = Boolean(env['DOCKER_TLS_VERIFY'] || env['DOCKER_TLS']);
  const tls = host.kind === 'tcp' && (wanted || usesTls(host, false));
  const folder = env['DOCKER_CERT_PATH'] || config;
  return { from: 'DOCKER_HOST', host, files: tls ? await findTlsFiles(folder) : {}, tls };
}

/** Returns the configuration folder of the Docker CLI. */
export function dockerConfigFolder(env: Environment): string {
  return env['DOCKER_CONFIG'] || join(homeFolder(env), '.docker');
}

function homeFolder(env: Environment): string {
  return env[process.platform === 'win32' ? 'USERPROFILE' : 'HOME'] || homedir();
}

/** Returns the default sockets of a system-wide engine, a rootless engine and Docker Desktop. */
export function defaultSockets(env: Environment): string[] {
  if (process.platform === 'win32') {
    return ['//./pipe/docker_engine', '//./pipe/dockerDesktopLinuxEngine'];
  }
  const runtime = env['XDG_RUNTIME_DIR'] || undefined;
  return [
    '/var/run/docker.sock',
    ...(runtime === undefined ? [] : [join(runtime, 'docker.sock')]),
    join(homeFolder(env), '.docker', 'run', 'docker.sock'),
    join(homeFolder(env), '.docker', 'desktop', 'docker.sock'),
  ];
}

/**
 * Returns the first socket that accepts a connection, or else the first that exists, so that connecting reports the
 * problem.
 */
export async function findSocket(sockets: readonly string[]): Promise<string> {
  for (const probe of [acceptsConnection, exists]) {
    for (const socket of sockets) if (await probe(socket)) return socket;
  }
  throw dockerErrors.noSocket({
    message: `No Docker engine is configured, and none is listening at ${sockets.join(', ')}.`,
  });
}

/** Tests by connecting: a Windows named pipe shows no permissions, and a stopped engine leaves its socket behind. */
function acceptsConnection(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(path);
    const end = (accepted: boolean) => {
      socket.destroy();
      resolve(accepted);
    };
    socket.setTimeout(PROBE_TIMEOUT_MS, () => end(false));
    socket.once('connect', () => end(true));
    socket.once('error', () => end(false));
  });
}

const exists = (path: string): Promise<boolean> => succeeds(stat(path));
