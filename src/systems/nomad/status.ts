import * as z from 'zod';
import { hasCode } from '../../core/errors';
import type { ClusterStatus } from '../../core/model/model';
import { defined } from '../../core/util/defined';
import { truncatedListText } from '../../text/figures';
import { compareVersions } from '../../core/util/versions';
import { ifDenied, type NomadClient } from './api/client';
import { connectionWarnings } from './api/fields';
import { nomadErrors } from './errors';

const namesSchema = z.array(z.string());
const membersSchema = z.object({
  ServerRegion: z.string(),
  Members: z.array(
    z.object({
      Name: z.string(),
      Status: z.string(),
      Tags: z.object({
        id: z.string(),
        region: z.string(),
        build: z.string(),
        rpc_addr: z.string(),
        port: z.string(),
        nonvoter: z.string().optional(),
      }),
    }),
  ),
});

/** `version` is that of the oldest server, because every server must be able to read a snapshot. */
export interface NomadStatus {
  status: ClusterStatus;
  /** Empty if the token may not list the servers. */
  serverIds: string[];
}

/** Reads the status with requests that also work without a leader. */
export async function readStatus(client: NomadClient, signal: AbortSignal): Promise<NomadStatus> {
  const request = { purpose: 'report its status', query: { stale: '' }, signal };
  await assertIsNomad(client, signal);
  const [leader, peers, gossip] = await Promise.all([
    client.json('/v1/status/leader', z.string(), request).catch((error: unknown) => {
      if (hasCode(error, 'nomad.noLeader')) return '';
      throw error;
    }),
    client.json('/v1/status/peers', namesSchema, request),
    client.json('/v1/agent/members', membersSchema, request).catch(ifDenied),
  ]);
  const region = client.target.region ?? gossip?.ServerRegion;
  const members = (gossip?.Members ?? []).filter(
    ({ Tags, Status }) => Tags.region === region && Status !== 'left',
  );
  const servers = members.map(({ Name, Status, Tags: { rpc_addr: host, port, nonvoter } }) => {
    const address = `${host.includes(':') ? `[${host}]` : host}:${port}`;
    const voter = peers.includes(address) && nonvoter === undefined;
    return { name: Name, address, leader: address === leader, voter, healthy: Status === 'alive' };
  });
  const [version] = members.map(({ Tags }) => Tags.build).sort(compareVersions);
  const unseen =
    gossip === undefined
      ? []
      : peers.filter((peer) => !servers.some(({ address }) => address === peer));
  servers.push(
    ...unseen.map((address) => {
      const isLeader = address === leader;
      return { name: address, address, leader: isLeader, voter: true, healthy: isLeader };
    }),
  );
  const status = {
    ...defined({ version, leader: leader || undefined }),
    ...(region !== undefined && { site: { kind: 'region', name: region } }),
    ...healthOf(leader !== '', servers),
    servers,
    warnings: [...connectionWarnings(client.target), ...(gossip ? [] : [SERVERS_UNKNOWN])],
  };
  return { status, serverIds: members.map(({ Tags }) => Tags.id) };
}

const SERVERS_UNKNOWN =
  'The health and version of the servers are unknown: this needs a valid token with node { policy = "read" }.';

/** Consul has the same status endpoints, but no regions. */
async function assertIsNomad(client: NomadClient, signal: AbortSignal): Promise<void> {
  const request = { purpose: 'list its regions', signal };
  if ((await client.find('/v1/regions', namesSchema, request)) !== undefined) return;
  throw nomadErrors.notNomad({ message: `${client.target.where} does not have Nomad's API.` });
}

function healthOf(
  hasLeader: boolean,
  servers: ClusterStatus['servers'],
): Pick<ClusterStatus, 'health' | 'reason' | 'quorum'> {
  const voters = servers.filter(({ voter }) => voter);
  const failed = voters.filter(({ healthy }) => !healthy).map(({ name }) => name);
  const total = voters.length;
  const quorum = total > 0 && {
    quorum: { needed: Math.floor(total / 2) + 1, alive: total - failed.length, total },
  };
  const reason = failed.length > 0 ? `Not alive: ${truncatedListText(failed)}.` : undefined;
  if (!hasLeader)
    return {
      health: 'noLeader',
      reason: reason ?? 'The servers have elected no leader.',
      ...quorum,
    };
  return {
    health: reason === undefined ? 'healthy' : 'degraded',
    ...defined({ reason }),
    ...quorum,
  };
}
