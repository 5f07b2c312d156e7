import { agentSelfSchema, datacentersSchema, replicationSchema } from './api/apiSchemas';
import { type ConsulClient, unlessDenied } from './api/client';

/** Where the ACLs, intentions and configuration entries of a datacenter are written. One on its own is a primary. */
export type DatacenterRole =
  | { is: 'primary' | 'unknown' }
  /** Without `hasOwnTokens` (token replication), it stores no tokens, and lists those of the primary. */
  | { is: 'secondary'; primary: string; hasOwnTokens: boolean };

/**
 * Asks the cluster whether it is a secondary datacenter. Only a server's configuration proves that it is not: a client
 * agent without `primary_datacenter` names its own datacenter (hashicorp/consul agent/config/builder.go).
 */
export async function readDatacenterRole(
  client: ConsulClient,
  signal: AbortSignal,
): Promise<DatacenterRole> {
  const options = { purpose: 'name its primary datacenter', signal };
  const ofAgent = { ...options, query: { dc: undefined } };
  const agent = await unlessDenied(client.json('/v1/agent/self', agentSelfSchema, ofAgent));
  const own = client.target.datacenter ?? agent?.Config.Datacenter;
  const local = agent?.Config.Datacenter === own ? agent : undefined;
  const configured = local?.Config.PrimaryDatacenter ?? local?.DebugConfig?.PrimaryDatacenter;
  if (local?.Config.Server === true && (configured === own || configured === ''))
    return { is: 'primary' };

  // It needs no permission, but is refused if ACLs are disabled.
  const replication = await unlessDenied(
    client.json('/v1/acl/replication', replicationSchema, options),
  );
  const primary = replication?.SourceDatacenter || configured;
  if (primary && primary !== own)
    return { is: 'secondary', primary, hasOwnTokens: replication?.ReplicationType === 'tokens' };
  if (replication !== undefined) return { is: 'primary' };
  const all = await unlessDenied(
    client.json('/v1/catalog/datacenters', datacentersSchema, ofAgent),
  );
  return { is: all?.length === 1 ? 'primary' : 'unknown' };
}

/** Whether the cluster answers for tokens with those of another datacenter. */
export function listsPrimaryTokens(role: DatacenterRole | undefined): boolean {
  return role?.is === 'secondary' && !role.hasOwnTokens;
}
