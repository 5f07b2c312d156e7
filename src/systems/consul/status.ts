import { defined } from '../../core/util/defined';
import type { ClusterStatus, ServerStatus } from '../../core/model/model';
import type { ClusterBackupError } from '../../core/errors';
import { listText } from '../../text/figures';
import { poll } from '../../core/util/poll';
import { addressText } from './api/address';
import { targetWarnings } from './api/connection';
import { consulErrors } from './errors';
import { isEnterpriseVersion } from './snapshot/recordTypes';
import { type ConsulClient, unlessDenied } from './api/client';
import {
  agentSelfSchema,
  type AutopilotHealth,
  autopilotHealthSchema,
  datacentersSchema,
  leaderSchema,
  peersSchema,
  raftConfigurationSchema,
} from './api/apiSchemas';

/**
 * Without a leader, Consul delays requests that need one (here, to resolve the token) for seven seconds before it
 * rejects them. The status does not wait that long.
 */
const LEADERLESS_TIMEOUT_MS = 1500;
/** How long an election and the new leader's first health check may take. */
const ELECTION_TIMEOUT_MS = 5000;
/** Raft may still list a server that the gossip has forgotten. It then has no name, and the status `none`. */
const UNHEALTHY_STATES: Record<string, string> = { alive: 'behind', none: 'gone' };

/** The cluster status, with details that only this adapter needs. */
export interface ConsulStatus extends ClusterStatus {
  /** Also printed by `status --json`. */
  datacenter?: string;
  /**
   * Whether server health is available: `pending` for about two seconds under a new leader, `denied` if the token may
   * not read it.
   */
  healthView: 'seen' | 'pending' | 'denied';
  /** The Raft IDs of the servers. Empty if the token may not read them. */
  serverIds: readonly string[];
  /** Last index of the leader's log. */
  index?: number;
}

/**
 * Reads the status with whatever permissions the token has. What it may not read is omitted, and a warning names the
 * missing permission.
 *
 * @throws `http.*` if Consul is unreachable, `consul.wrongDatacenter`, `consul.notConsul`
 */
export async function readStatus(client: ConsulClient, signal: AbortSignal): Promise<ConsulStatus> {
  const { target } = client;
  const purpose = 'report its status';
  const warnings = new Set(targetWarnings(target));
  // Sent first and alone: it needs no permission, and shows whether Consul is reachable.
  const datacenters = await unlessDenied(
    client.json('/v1/catalog/datacenters', datacentersSchema, {
      purpose,
      signal,
      query: { dc: undefined },
    }),
    rethrowIfUnreachable,
  );
  assertKnownDatacenter(client, datacenters);
  const failure: Pick<ClusterStatus, 'reason'> = {};
  const leader =
    (await unlessDenied(
      client.json('/v1/status/leader', leaderSchema, { purpose, signal }),
      (error) => {
        if (error.code === 'consul.serverError')
          failure.reason = `The request for the leader failed: ${error.message}`;
      },
    )) ?? '';
  const { agent, health, healthView, missing, denials } = await readAgentAndHealth(
    client,
    leader,
    signal,
  );
  const { servers, serverIds } = await readServers(client, health, leader, signal);

  for (const denial of denials) warnings.add(denial);
  if (missing.length > 0) {
    warnings.add(`The token can't read everything: ${missing.join(' and ')} is missing.`);
  }
  if (hasNoSpareVoter(servers)) {
    warnings.add(
      'If one more server is lost, the cluster loses its quorum. Start or add a server.',
    );
  }
  if (dependsOnOneServer(client, servers)) {
    const hosts = listText(servers.map(hostOf));
    warnings.add(
      `Backups stop if the server at "address" is lost. Add the other servers to "address" in the configuration, as a list. The servers are at ${hosts}.`,
    );
  }
  const ownDatacenter = agent?.Datacenter ?? soleItem(datacenters);
  const datacenter = target.datacenter ?? ownDatacenter;
  const forwarded = ownDatacenter !== undefined && ownDatacenter !== datacenter;
  if (forwarded) {
    warnings.add(`Reached through an agent of datacenter "${ownDatacenter}", over the WAN.`);
  }
  const versions = new Set((health?.Servers ?? []).map((s) => s.Version).filter((v) => v !== ''));
  if (versions.size > 1)
    warnings.add(`The servers run different versions: ${[...versions].join(', ')}.`);
  const leading = health?.Servers.find((server) => server.Leader);
  const version = versionOf(leading?.Version, forwarded ? undefined : agent?.Version);
  return {
    ...(version !== undefined && version !== '' && { version }),
    ...(datacenter !== undefined && { datacenter, site: { kind: 'datacenter', name: datacenter } }),
    ...(leader !== '' && { leader }),
    ...assessHealth(leader, health, servers),
    ...failure,
    servers,
    ...quorumOf(servers, health),
    warnings: [...warnings],
    healthView,
    serverIds,
    ...defined({ index: leading?.LastIndex }),
  };
}

/** The leader's version lacks the edition (agent/metadata/build.go). Since 1.12.1, that of the agent has it. */
function versionOf(leader: string | undefined, agent: string | undefined): string | undefined {
  if (!leader) return agent;
  return isEnterpriseVersion(agent ?? '') && !isEnterpriseVersion(leader)
    ? `${leader}+ent`
    : leader;
}

/** Like `readStatus`, but waits a few seconds for an election and the new leader's first health check to finish. */
export async function readSettledStatus(
  client: ConsulClient,
  signal: AbortSignal,
): Promise<ConsulStatus> {
  return poll(() => readStatus(client, signal), {
    until: ({ health, healthView }) => health !== 'noLeader' && healthView !== 'pending',
    seconds: ELECTION_TIMEOUT_MS / 1000,
    signal,
  });
}

/** Reads the parts that need permissions: the agent's configuration and the health of the servers. */
async function readAgentAndHealth(client: ConsulClient, leader: string, signal: AbortSignal) {
  const purpose = 'report its status';
  const missing: string[] = [];
  const denials: string[] = [];
  const recordDenial = (rule: string) => (error: ClusterBackupError) => {
    if (error.code === 'consul.denied') missing.push(rule);
    if (error.code === 'consul.tokenUnknown') denials.push(error.message);
  };
  const self = unlessDenied(
    client.json('/v1/agent/self', agentSelfSchema, {
      purpose,
      signal,
      query: { dc: undefined },
      ...(leader === '' && { headersTimeout: LEADERLESS_TIMEOUT_MS }),
    }),
    recordDenial('agent = "read"'),
  );
  const autopilot =
    leader === ''
      ? undefined
      : unlessDenied(
          client.json('/v1/operator/autopilot/health', autopilotHealthSchema, {
            purpose,
            signal,
            // This endpoint uses 429 for "not healthy", not for a rate limit.
            accept: [429],
          }),
          recordDenial('operator = "read"'),
        );
  const [agentSelf, serverHealth] = await Promise.all([self, autopilot]);
  // Unhealthy with an empty server list means that no server has been checked yet.
  const pending = serverHealth?.Healthy === false && serverHealth.Servers.length === 0;
  const unseen = serverHealth === undefined && leader !== '';
  const healthView: ConsulStatus['healthView'] = pending ? 'pending' : unseen ? 'denied' : 'seen';
  return {
    agent: agentSelf?.Config,
    health: pending ? undefined : serverHealth,
    healthView,
    missing: missing.sort(),
    denials,
  };
}

function assertKnownDatacenter(client: ConsulClient, known: string[] | undefined): void {
  const { datacenter, where } = client.target;
  if (datacenter === undefined || known === undefined || known.includes(datacenter)) return;
  throw consulErrors.wrongDatacenter({
    message: `${where} is not in datacenter "${datacenter}"; it knows ${known.map((d) => `"${d}"`).join(', ')}.`,
  });
}

async function readServers(
  client: ConsulClient,
  health: AutopilotHealth | undefined,
  leader: string,
  signal: AbortSignal,
): Promise<{ servers: ServerStatus[]; serverIds: string[] }> {
  if (health !== undefined) {
    const servers = health.Servers.map((server) => ({
      name: server.Name,
      ...(server.Address !== '' && { address: server.Address }),
      leader: server.Leader,
      voter: server.Voter,
      healthy: server.Healthy,
    }));
    return { servers, serverIds: health.Servers.map(({ ID }) => ID) };
  }
  const purpose = 'list its servers';
  // Server health is unknown here. Servers count as healthy, and a warning names the missing permission.
  const configuration = await unlessDenied(
    client.json('/v1/operator/raft/configuration', raftConfigurationSchema, {
      purpose,
      signal,
      query: { stale: '' },
      ...(leader === '' && { headersTimeout: LEADERLESS_TIMEOUT_MS }),
    }),
  );
  const healthy = leader !== '';
  if (configuration !== undefined) {
    const servers = configuration.Servers.map((server) => ({
      name: server.Node,
      address: server.Address,
      leader: server.Leader,
      voter: server.Voter,
      healthy,
    }));
    return { servers, serverIds: configuration.Servers.map(({ ID }) => ID) };
  }
  const peers = await unlessDenied(
    client.json('/v1/status/peers', peersSchema, { purpose, signal }),
  );
  const servers = (peers ?? []).map((address) => ({
    name: address,
    address,
    leader: address === leader,
    voter: true,
    healthy,
  }));
  return { servers, serverIds: [] };
}

function assessHealth(
  leader: string,
  health: AutopilotHealth | undefined,
  servers: ServerStatus[],
): Pick<ClusterStatus, 'health' | 'reason'> {
  if (leader === '') {
    const voters = servers.filter(({ voter }) => voter).length;
    const needed =
      voters > 1
        ? `${majorityOf(voters)} of the ${voters} voters`
        : 'more than half of the servers';
    return {
      health: 'noLeader',
      reason: `To elect a leader, ${needed} must run and reach each other.`,
    };
  }
  if (health === undefined) return { health: 'healthy' };
  const down = health.Servers.filter((server) => !server.Healthy);
  if (health.Healthy && down.length === 0) return { health: 'healthy' };
  const names = down.map(
    ({ Name, Address, ID, SerfStatus }) =>
      `${Name || Address || ID} (${UNHEALTHY_STATES[SerfStatus] ?? SerfStatus})`,
  );
  const reason =
    names.length === 0
      ? 'Consul reports that it is not healthy.'
      : `Not healthy: ${names.join(', ')}.`;
  return { health: 'degraded', reason };
}

/** Any other host may be a load balancer or a client agent, which finds a running server by itself. */
function dependsOnOneServer(
  { isOnlyAddress, target }: ConsulClient,
  servers: readonly ServerStatus[],
): boolean {
  const address = addressText(target.address, target.tls);
  const isAddressed = (server: ServerStatus) => address.includes(`//${hostOf(server)}:`);
  return isOnlyAddress && servers.length > 1 && servers.some(isAddressed);
}

function hostOf({ name, address = name }: ServerStatus): string {
  return address.replace(/:\d+$/, '');
}

function majorityOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/** A single server is a choice, and has no quorum to warn about. */
function hasNoSpareVoter(servers: readonly ServerStatus[]): boolean {
  const voters = servers.filter(({ voter }) => voter);
  const working = voters.filter(({ healthy }) => healthy);
  return voters.length > 1 && working.length === majorityOf(voters.length);
}

function quorumOf(
  servers: ServerStatus[],
  health: AutopilotHealth | undefined,
): Pick<ClusterStatus, 'quorum'> {
  const total = servers.filter((server) => server.voter).length;
  if (total === 0 || health === undefined) return {};
  const alive = health.Servers.filter(
    (s) => s.Voter && s.Healthy && s.SerfStatus === 'alive',
  ).length;
  return { quorum: { needed: majorityOf(total), alive, total } };
}

/** Rethrows errors that mean that no Consul responds, even to a request that needs no leader. */
function rethrowIfUnreachable(error: ClusterBackupError): void {
  if (error.code === 'consul.notConsul' || error.code === 'http.timeout') throw error;
}

function soleItem(list: string[] | undefined): string | undefined {
  return list?.length === 1 ? list[0] : undefined;
}
