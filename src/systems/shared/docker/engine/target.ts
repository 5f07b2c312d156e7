import { stat } from 'node:fs/promises';
import { connect } from 'node:net';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { succeeds } from '../../../../core/failures';
import type { TlsSettings } from '../../http';
import {
  currentContext,
  customHeaders,
  readBundleHost,
  readContext,
  readTls,
  tlsFilesIn,
  type TlsFiles,
} from './dockerFiles';
import { dockerErrors } from './errors';
import { hasTlsFields, IN_CLEAR, NOT_VERIFIED, type DockerConnection } from './fields';
import { hostText, isLocal, parseHost, usesTls, type EngineHost } from './host';

/** Short, because a local engine accepts a connection immediately. */
const PROBE_MS = 1_000;

export type Environment = Readonly<Record<string, string | undefined>>;

/** The resolved connection settings of an engine. They contain a private key: never log them. */
export interface EngineTarget {
  /** The address for messages: `unix:///var/run/docker.sock`, `tcp://10.0.0.5:2376`, `ssh://ops@node1`. */
  where: string;
  /** The source of the address, for messages: `the entry's host`, `the context "prod"`, `DOCKER_HOST`. */
  from: string;
  host: EngineHost;
  /** The user's custom headers, sent with each request. */
  headers?: Readonly<Record<string, string>>;
  tls: TlsSettings | undefined;
  /** Milliseconds. */
  timeouts: { connect: number; headers: number; idle: number };
  /** Warnings that appear only after resolving, e.g. for an unencrypted context. */
  warnings: string[];
}

/** Lets tests override the default sockets. */
export interface Places {
  sockets?: readonly string[];
}

interface Meant {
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
export async function resolveTarget(
  entry: DockerConnection,
  env: Environment,
  places: Places = {},
): Promise<EngineTarget> {
  refuseContradictions(entry);
  const meant = await find(entry, env, places);
  const { host, from } = meant;
  const files = { ...meant.files };
  const skip = entry.insecureSkipVerify === true;
  const configured = Object.values(files).some((file) => file !== undefined);
  const ownTls = hasTlsFields(entry);
  const tls = host.kind === 'tcp' && (meant.tls === true || usesTls(host, configured || ownTls));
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
    headers: await customHeaders(configFolder(env), env['DOCKER_CUSTOM_HEADERS']),
    tls: tls
      ? await readTls(`the engine at ${where}`, files, entry.tlsServerName, skip)
      : undefined,
    timeouts: {
      connect: entry.timeouts.connect * 1000,
      headers: entry.timeouts.headers * 1000,
      idle: entry.timeouts.idle * 1000,
    },
    warnings: [
      ...(tls && skip ? [NOT_VERIFIED] : []),
      ...(host.kind === 'tcp' && !tls && !isLocal(host) ? [IN_CLEAR] : []),
    ],
  };
}

function refuseContradictions(entry: DockerConnection): void {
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

async function find(entry: DockerConnection, env: Environment, places: Places): Promise<Meant> {
  if (entry.host !== undefined) {
    const { caFile, clientCert, clientKey } = entry;
    const files = { ca: caFile, cert: clientCert, key: clientKey };
    return { from: "the entry's `host`", host: parseHost(entry.host), files };
  }
  const { clientBundle } = entry;
  if (clientBundle !== undefined) {
    const host = parseHost(await readBundleHost(clientBundle));
    const files = await tlsFilesIn(clientBundle);
    return { from: `the client bundle ${clientBundle}`, host, files, tls: true };
  }
  const config = configFolder(env);
  if (entry.context !== undefined && entry.context !== 'default') {
    return fromContext(config, entry.context);
  }
  const named = env['DOCKER_HOST'] || undefined;
  if (named !== undefined) return fromEnvironment(named, config, env);
  // The context `default` means the same as no context.
  const context =
    entry.context ?? (env['DOCKER_CONTEXT'] || (await currentContext(config))) ?? 'default';
  if (context !== 'default') return fromContext(config, context);
  const path = await findSocket(places.sockets ?? usualSockets(env));
  return { from: 'the usual places', host: { kind: 'socket', path }, files: {} };
}

async function fromContext(config: string, name: string): Promise<Meant> {
  const context = await readContext(config, name);
  const files = context.tlsFolder === undefined ? {} : await tlsFilesIn(context.tlsFolder);
  return { from: `the Docker context "${name}"`, host: parseHost(context.host), files };
}

async function fromEnvironment(text: string, config: string, env: Environment): Promise<Meant> {
  const host = parseHost(text);
  const wanted = Boolean(env['DOCKER_TLS_VERIFY'] || env['DOCKER_TLS']);
  const tls = host.kind === 'tcp' && (wanted || usesTls(host, false));
  const folder = env['DOCKER_CERT_PATH'] || config;
  return { from: 'DOCKER_HOST', host, files: tls ? await tlsFilesIn(folder) : {}, tls };
}

/** Returns the configuration folder of the Docker CLI. */
export function configFolder(env: Environment): string {
  return env['DOCKER_CONFIG'] || join(home(env), '.docker');
}

function home(env: Environment): string {
  return env[process.platform === 'win32' ? 'USERPROFILE' : 'HOME'] || homedir();
}

/** Returns the default sockets of a system-wide engine, a rootless engine and Docker Desktop. */
export function usualSockets(env: Environment): string[] {
  if (process.platform === 'win32') {
    return ['//./pipe/docker_engine', '//./pipe/dockerDesktopLinuxEngine'];
  }
  const runtime = env['XDG_RUNTIME_DIR'] || undefined;
  return [
    '/var/run/docker.sock',
    ...(runtime === undefined ? [] : [join(runtime, 'docker.sock')]),
    join(home(env), '.docker', 'run', 'docker.sock'),
    join(home(env), '.docker', 'desktop', 'docker.sock'),
  ];
}

/**
 * Returns the first socket that accepts a connection, or else the first that exists, so that connecting reports the
 * problem.
 */
async function findSocket(sockets: readonly string[]): Promise<string> {
  for (const probe of [answers, exists]) {
    for (const socket of sockets) if (await probe(socket)) return socket;
  }
  throw dockerErrors.noSocket({
    message: `No Docker engine is configured, and none is listening at ${sockets.join(', ')}.`,
  });
}

/** Tests by connecting: a Windows named pipe shows no permissions, and a stopped engine leaves its socket behind. */
function answers(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(path);
    const end = (does: boolean) => {
      socket.destroy();
      resolve(does);
    };
    socket.setTimeout(PROBE_MS, () => end(false));
    socket.once('connect', () => end(true));
    socket.once('error', () => end(false));
  });
}

const exists = (path: string): Promise<boolean> => succeeds(stat(path));
