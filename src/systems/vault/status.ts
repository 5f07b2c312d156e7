import * as z from 'zod';
import { hasCode, messageOf, throwIfCancelled } from '../../core/errors';
import type { ClusterStatus, ServerStatus } from '../../core/model/model';
import { defined } from '../../core/util/defined';
import { truncatedListText } from '../../text/figures';
import { ifNotFound } from '../shared/http/jsonApi';
import type { VaultClient } from './api/client';
import type { VaultCluster } from './api/cluster';
import { findLeader, type Leader } from './api/leader';
import { ifDenied, originOfSeal, readMembers, readSealStatus } from './api/sys';
import { connectionWarnings } from './fields';
import { tokenWarnings } from './tokenExpiry';

const autopilotSchema = z.object({
  data: z.object({ servers: z.record(z.string(), z.object({ healthy: z.boolean() })).nullish() }),
});

/** Reports as much as the token may read. @throws like `findLeader`, except that a missing leader is a status */
export async function readStatus(
  cluster: VaultCluster,
  signal: AbortSignal,
): Promise<ClusterStatus> {
  const { target } = cluster;
  const warnings = connectionWarnings(target.addresses, target.insecureSkipVerify);
  let leader: Leader;
  try {
    leader = await findLeader(cluster, signal);
  } catch (error) {
    if (!hasCode(error, 'hashicorpVault.noLeader')) throw error;
    return { health: 'noLeader', reason: messageOf(error), servers: [], warnings };
  }
  const { client, seal } = leader;
  warnings.push(...(await tokenWarnings(target, client, { signal })));
  const [servers, ...found] = await Promise.all([
    readServers(client, signal),
    ...cluster
      .configured()
      .filter((one) => one !== client)
      .map((one) => problemOf(one, leader, signal)),
  ]);
  const problems = found.flatMap((problem) => problem ?? []);
  const unhealthy = servers.filter(({ healthy }) => !healthy).map(({ name }) => name);
  if (unhealthy.length > 0)
    problems.push(`Sealed, stopped or behind the leader: ${truncatedListText(unhealthy)}.`);
  const voters = servers.filter(({ voter }) => voter);
  const total = voters.length;
  const alive = voters.filter(({ healthy }) => healthy).length;
  return {
    ...defined({ version: seal.version }),
    leader: client.address,
    origin: originOfSeal(seal),
    ...(problems.length === 0
      ? { health: 'healthy' }
      : { health: 'degraded', reason: problems.join(' ') }),
    servers,
    ...(total > 0 && { quorum: { needed: Math.floor(total / 2) + 1, alive, total } }),
    warnings,
  };
}

/** Returns no servers if their health is not known. */
async function readServers(leader: VaultClient, signal: AbortSignal): Promise<ServerStatus[]> {
  const request = {
    path: '/v1/sys/storage/raft/autopilot/state',
    purpose: 'report the health of its servers',
    signal,
  };
  const [members = [], state] = await Promise.all([
    readMembers(leader, signal),
    leader.get(request, autopilotSchema).catch(ifNotFound).catch(ifDenied),
  ]);
  if (state === undefined) return [];
  return members.map(({ id, address, raftAddress, ...role }) => ({
    name: id,
    address: address ?? raftAddress,
    ...role,
    healthy: role.leader || state.data.servers?.[id]?.healthy === true,
  }));
}

/** Returns why a configured server could not take over from the leader. */
async function problemOf(
  server: VaultClient,
  leader: Leader,
  signal: AbortSignal,
): Promise<string | undefined> {
  try {
    const { sealed, clusterId } = await readSealStatus(server, signal);
    if (sealed) return `${server.address} is sealed.`;
    return clusterId === leader.seal.clusterId
      ? undefined
      : `${server.address} belongs to another cluster.`;
  } catch (error) {
    throwIfCancelled(signal);
    return messageOf(error);
  }
}
