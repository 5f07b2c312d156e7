import * as z from 'zod';
import { unlessCancelled } from '../../core/errors';
import type { SnapshotReport } from '../../core/ports';
import type { ConsulClient } from './api/client';

type Origin = Readonly<Record<string, string>>;

/** Only a restore brings these back. */
const STORED_TYPES = ['KVS', 'ACLToken', 'ACLPolicy', 'ConfigEntry', 'Intention', 'PreparedQuery'];
/** Services without an agent disappear also after a restore. */
const ALL_TYPES = [...STORED_TYPES, 'ServiceName'];

const rootsSchema = z.object({ TrustDomain: z.string().max(200).optional() });

/**
 * Returns an ID that outlasts the servers, unless the service mesh is off. The trust domain is in a snapshot, needs no
 * token, and is shared by federated datacenters (developer.hashicorp.com/consul/api-docs/connect/ca).
 */
export async function readClusterId(
  client: ConsulClient,
  { datacenter, leader }: { datacenter?: string; leader?: string },
  signal: AbortSignal,
): Promise<{ clusterId?: string }> {
  if (datacenter === undefined || leader === undefined) return {};
  const request = { purpose: 'report its trust domain', signal };
  const roots = await client
    .json('/v1/connect/ca/roots', rootsSchema, request)
    .catch(unlessCancelled(() => undefined));
  return roots?.TrustDomain ? { clusterId: `${datacenter}.${roots.TrustDomain}` } : {};
}

/** Not every Consul has an ID, so a backup records what shows a new start. */
export function originOf({
  identity,
  servers = [],
  counts,
}: Pick<SnapshotReport, 'identity' | 'servers' | 'counts'>): Origin {
  return {
    index: String(identity.index ?? 0),
    servers: servers.map(({ id }) => id).join(),
    ...Object.fromEntries(ALL_TYPES.map((type) => [type, String(counts[type] ?? 0)])),
  };
}

/**
 * A cluster is another one if it was set up again, and lacks most objects of a type. Neither is enough alone: users
 * delete keys, and restore backups on new servers.
 */
export function isSameCluster(earlier: Origin, now: Origin): boolean | undefined {
  if (earlier['servers'] === undefined || now['servers'] === undefined) return undefined;
  const hasLostMost = (type: string) => Number(now[type]) * 2 < Number(earlier[type]);
  // Within one cluster, not even a restore lowers the index.
  if (Number(now['index']) < Number(earlier['index'])) return !ALL_TYPES.some(hasLostMost);
  const servers = now['servers'].split(',');
  const hasEarlierServer = earlier['servers'].split(',').some((id) => servers.includes(id));
  return hasEarlierServer || !STORED_TYPES.some(hasLostMost);
}
