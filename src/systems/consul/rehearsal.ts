import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { hasCode, messageOf, throwIfCancelled } from '../../core/errors';
import type {
  ConnectedCluster,
  RunContext,
  SnapshotReport,
  StartRehearsalSystem,
} from '../../core/ports';
import { isAtLeast } from '../../core/util/versions';
import { runProgram } from '../../host/programs/runProgram';
import { HttpClient } from '../shared/http/client';
import { checkIsolation, isolatedSocket, startIsolated } from '../shared/isolatedProgram';
import {
  licenceVariable,
  type RehearsalProgram,
  startRehearsalProgram,
  waitOrExplainFailure,
} from '../shared/rehearsalProgram';
import { loadHttpSettings, resolveTarget } from './api/connection';
import { consulErrors } from './errors';
import { savesAllMethods } from './loginMethods';
import { startConsulContainer } from './rehearsalContainer';
import { makeRehearsalKeys } from './rehearsalKeys';
import { isEnterpriseVersion } from './snapshot/recordTypes';

const SERVER = { title: 'Consul', programs: ['consul'], refuse: consulErrors.noScratch };
const HOST = '127.0.0.1';
/** The timeout of one readiness check. */
const PROBE_TIMEOUT_MS = 5000;
/** Kinds that change without a write: the server's own node, and whatever other agents must confirm. */
const VOLATILE_KINDS = ['node', 'service', 'check', 'session', 'coordinate'];
/** Nothing can listen on port 0. Go's clients for HTTP and gRPC use these proxies for all other machines. */
const NO_REQUESTS = { HTTP_PROXY: `http://${HOST}:0`, HTTPS_PROXY: `http://${HOST}:0` };

/**
 * Starts a temporary server that is as isolated as this machine allows. It joins no cluster, and stores
 * everything in its folder. ACLs are disabled, so no token of the backup is needed. Only this user can reach it.
 */
export const startRehearsalSystem: StartRehearsalSystem = async (options, context) => {
  const server = await startServer(options, context);
  return {
    connected: connectedTo(server),
    title: 'a temporary Consul on this machine',
    // Without ACLs, an old server lists no login methods, and its snapshots have only one.
    volatileKinds:
      (options.report.counts['ACLAuthMethod'] ?? 0) > 1 && !savesAllMethods(options.version)
        ? [...VOLATILE_KINDS, 'method']
        : VOLATILE_KINDS,
    rounds: [{ accept: ['consul.tokensAsleep'] }],
    stop: server.stop,
  };
};

type Options = Parameters<StartRehearsalSystem>[0];
interface Endpoint {
  address: string;
  /** Further fields of the connection. */
  tls?: Record<string, string>;
}
type Server = RehearsalProgram & Endpoint;
type Way = 'isolated' | 'plain';

function connectedTo({ address, tls }: Endpoint): ConnectedCluster {
  return { name: 'rehearsal', system: 'consul', connection: { address, ...tls }, secrets: {} };
}

/** Prefers `consul` in namespaces, then its image without a network, and then `consul` as a plain process. */
async function startServer(options: Options, context: RunContext): Promise<Server> {
  const { env, report, version } = options;
  const { log, signal } = context;
  const name = `rehearsal-${randomBytes(4).toString('hex')}`;
  const settings = serverSettings(name, report);
  const obstacle = await whyNotIsolated(options);
  const program = await probeProgram(env);
  const startProgram = async (way: Way) =>
    whenReady(await startFromPath(settings, options, program, way, signal), name, signal);
  if (obstacle === undefined) return startProgram('isolated');
  log.debug(obstacle);
  const isEnterprise =
    report.facts['enterpriseTypes'] !== undefined || isEnterpriseVersion(version ?? '');
  try {
    const origin = { version, isEnterprise };
    // By default, other accounts can't write to a named pipe, so they can send no request.
    const socketPath =
      process.platform === 'win32' ? `//./pipe/${name}` : isolatedSocket(SERVER, options.folder);
    const container = await startConsulContainer(
      { name, socketPath },
      settings,
      origin,
      env,
      context,
    );
    return await whenReady(container, name, signal);
  } catch (imageError) {
    throwIfCancelled(signal);
    if (!program.hasStarted) throw imageError;
    const plain = await startProgram('plain');
    log.info(
      "The temporary Consul can't be isolated here, so only its settings keep it from the network. To isolate it, pull its image into a Docker engine on this machine.",
    );
    return plain;
  }
}

/** Stops a server that does not get ready. */
async function whenReady(server: Server, name: string, signal: AbortSignal): Promise<Server> {
  try {
    const probe = () => isServerReady(server, name, signal);
    const failure = await waitOrExplainFailure(probe, server.ended, signal);
    if (failure === undefined) return server;
    throw consulErrors.noScratch({
      message: `The Consul of the rehearsal did not start: ${failure}`,
      next: /licen[sc]e/i.test(failure)
        ? 'Set CONSUL_LICENSE_PATH to the file with a valid licence, then try again.'
        : 'Fix the problem in the message, then try again.',
    });
  } catch (error) {
    await server.stop();
    throw error;
  }
}

async function startFromPath(
  settings: Readonly<Record<string, unknown>>,
  { folder, env }: Options,
  program: Awaited<ReturnType<typeof probeProgram>>,
  way: Way,
  signal: AbortSignal,
): Promise<Server> {
  const data = join(folder, 'consul');
  await mkdir(data, { recursive: true, mode: 0o700 });
  const [http = 0, server = 0, serf = 0] = await findFreePorts(3);
  const keys = way === 'plain' ? await makeRehearsalKeys(folder, program, signal) : undefined;
  const ports = {
    ...(keys === undefined ? { http } : { http: -1, https: http }),
    server,
    serf_lan: serf,
    serf_wan: -1,
    dns: -1,
    // Since 1.14, a server opens port 8503 by default. Earlier versions reject this setting.
    ...(isAtLeast(program.version, '1.14') && { grpc_tls: -1 }),
  };
  const file = join(folder, 'consul.json');
  // The report lacks the peerings that follow a record which we can't read.
  const hasPeering = way === 'plain' && isAtLeast(program.version, '1.13');
  const config = {
    ...settings,
    ...keys?.settings,
    ...(hasPeering && { peering: { enabled: false } }),
    data_dir: data,
    client_addr: HOST,
    ports,
  };
  await writeFile(file, JSON.stringify(config), { mode: 0o600 });
  const args = ['agent', `-config-file=${file}`];
  const licence = await licenceVariable('CONSUL', env);
  if (keys === undefined) {
    const script = { script: 'exec consul "$@"', args, port: http, licence };
    const address = `unix://${isolatedSocket(SERVER, folder)}`;
    return { ...startIsolated(SERVER, folder, script, env), address };
  }
  // Consul writes the plain snapshot to a temporary file.
  const variables = { ...program.env, ...NO_REQUESTS, ...licence, TMPDIR: folder, TMP: folder };
  const started = startRehearsalProgram(folder, 'consul', args, variables);
  return { ...started, address: `https://${HOST}:${http}`, tls: keys.connection };
}

/** Consul is also rehearsed without Linux or namespaces, and through a version manager's script. */
async function whyNotIsolated({ folder, env }: Options): Promise<string | undefined> {
  try {
    isolatedSocket(SERVER, folder);
    await checkIsolation(SERVER, env, 'consul version');
    return undefined;
  } catch (error) {
    if (!hasCode(error, 'consul.noScratch')) throw error;
    return messageOf(error);
  }
}

/** The version is empty if the program fails. Starting the server then shows why. */
async function probeProgram({ PATH = '', HOME = '', SystemRoot = '' }: Options['env']) {
  // A minimal environment, so that no variable redirects the server.
  const env = { PATH, HOME, SystemRoot };
  const { stdout, hasStarted } = await runProgram('consul', ['version'], {
    env,
    timeoutMs: 60_000,
  });
  return { env, hasStarted, version: /^Consul v(\S+)/m.exec(stdout)?.[1] ?? '' };
}

/** Configures a single server that contacts none of the hosts in the backup. */
function serverSettings(name: string, { facts, counts }: SnapshotReport): Record<string, unknown> {
  const { datacenter } = facts;
  return {
    server: true,
    bootstrap_expect: 1,
    node_name: name,
    ...(typeof datacenter === 'string' && { datacenter }),
    bind_addr: HOST,
    advertise_addr: HOST,
    disable_update_check: true,
    // A single server need not wait for others in an election.
    performance: { raft_multiplier: 1 },
    log_level: 'warn',
    leave_on_terminate: false,
    // Otherwise the leader contacts the CA and the peered clusters of the backup (hashicorp/consul
    // agent/consul/leader.go, establishLeadership). Servers before 1.13 do not support the `peering` setting.
    connect: { enabled: false },
    ...((counts['Peering'] ?? 0) > 0 && { peering: { enabled: false } }),
  };
}

/** Whether the server with this node name responds at the address and has a leader. */
export async function isServerReady(
  endpoint: Endpoint,
  name: string,
  signal: AbortSignal,
): Promise<boolean> {
  const http = new HttpClient({
    ...(await loadHttpSettings(resolveTarget(connectedTo(endpoint), {}), {})),
    timeouts: { connect: PROBE_TIMEOUT_MS, headers: PROBE_TIMEOUT_MS, idle: PROBE_TIMEOUT_MS },
  });
  const getText = async (path: string) => (await http.getText({ path, signal })).text;
  try {
    if (!(await getText('/v1/agent/self')).includes(`"${name}"`)) return false;
    return (await getText('/v1/status/leader')).length > 2;
  } catch {
    return false;
  } finally {
    await http.close();
  }
}

/** Opens all ports at the same time, so that they differ. */
async function findFreePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, HOST));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))));
  return ports;
}
