import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { SnapshotReport, StartScratch } from '../../core/ports';
import { HttpClient } from '../shared/http';
import { noAnswer, startProgram } from '../shared/scratchProgram';
import type { ScratchProgram } from '../shared/scratchProgram';
import { consulErrors } from './errors';
import { startContainer } from './scratchContainer';

const HOST = '127.0.0.1';
/** The timeout of one readiness check. */
const PATIENCE = 5000;
/** Kinds that change without a write: the server's own node, and whatever other agents must confirm. */
const MOVING = ['node', 'service', 'check', 'session', 'coordinate'];

/**
 * Starts a temporary server from `consul` on PATH, or else from its image. It listens only on the loopback address,
 * joins no cluster, and stores everything in its folder. ACLs are disabled, so no token of the backup is needed.
 */
export const startScratch: StartScratch = async (options, context) => {
  const { env, report, version } = options;
  const name = `rehearsal-${randomBytes(4).toString('hex')}`;
  const settings = settingsOf(name, report);
  const whyNot = ({ address, ended }: Server) =>
    noAnswer(() => isLed(address, name, context.signal), ended, context.signal);
  let server: Server = await startFromPath(settings, options);
  try {
    let why = await whyNot(server);
    if (server.ended()?.isMissing === true) {
      server = await startContainer(name, settings, version, env, context);
      why = await whyNot(server);
    }
    if (why !== undefined) {
      const message = `The Consul of the rehearsal did not start: ${why}`;
      throw consulErrors.noScratch({
        message,
        next: 'Fix the problem in the message, then try again.',
      });
    }
  } catch (error) {
    await server.stop();
    throw error;
  }
  const { address, stop } = server;
  return {
    connected: { name: 'rehearsal', system: 'consul', connection: { address }, secrets: {} },
    title: 'a temporary Consul on this machine',
    moving: MOVING,
    stop,
  };
};

type Server = ScratchProgram & { address: string };

async function startFromPath(
  settings: Readonly<Record<string, unknown>>,
  { folder, env }: Parameters<StartScratch>[0],
): Promise<Server> {
  const data = join(folder, 'consul');
  await mkdir(data, { recursive: true, mode: 0o700 });
  const [http = 0, server = 0, serf = 0] = await freePorts(3);
  const ports = { http, server, serf_lan: serf, serf_wan: -1, dns: -1 };
  const file = join(folder, 'consul.json');
  const whole = { ...settings, data_dir: data, client_addr: HOST, ports };
  await writeFile(file, JSON.stringify(whole), { mode: 0o600 });
  const { PATH = '', HOME = '', SystemRoot = '' } = env;
  // Pass a minimal environment, so that no variable redirects the server.
  const own = { PATH, HOME, SystemRoot };
  const program = startProgram(folder, 'consul', ['agent', `-config-file=${file}`], own);
  return { ...program, address: `http://${HOST}:${http}` };
}

/** Configures a single server that contacts none of the hosts in the backup. */
function settingsOf(name: string, { facts, counts }: SnapshotReport): Record<string, unknown> {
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
export async function isLed(address: string, name: string, signal: AbortSignal): Promise<boolean> {
  const http = new HttpClient({
    origin: address,
    pathPrefix: '',
    headers: {},
    timeouts: { connect: PATIENCE, headers: PATIENCE, idle: PATIENCE },
    where: 'The Consul of the rehearsal',
  });
  const ask = async (path: string) => (await http.getText({ path, signal })).text;
  try {
    if (!(await ask('/v1/agent/self')).includes(`"${name}"`)) return false;
    return (await ask('/v1/status/leader')).length > 2;
  } catch {
    return false;
  } finally {
    await http.close();
  }
}

/** Opens all ports at the same time, so that they differ. */
async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, HOST));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))));
  return ports;
}
