import * as z from 'zod';
import { hasCode, messageOf } from '../../../core/errors';
import { defined } from '../../../core/util/defined';
import { hasHttpStatus } from '../../shared/http/jsonApi';
import { vaultErrors } from '../errors';
import type { VaultClient } from './client';

export const SNAPSHOT_PATH = 'sys/storage/raft/snapshot';

const shortText = z.string().max(500);

/** The response of sys/seal-status and sys/unseal. With auto-unseal, the numbers are those of the recovery keys. */
export const sealStatusSchema = z
  .object({
    type: shortText,
    initialized: z.boolean(),
    sealed: z.boolean(),
    t: z.number(),
    n: z.number(),
    progress: z.number().default(0),
    version: shortText.optional(),
    recovery_seal: z.boolean().default(false),
    removed_from_cluster: z.boolean().default(false),
    storage_type: shortText.optional(),
    cluster_name: shortText.optional(),
    cluster_id: shortText.optional(),
  })
  .transform((status) => ({
    sealType: status.type,
    isAutoUnseal: status.recovery_seal,
    initialized: status.initialized,
    sealed: status.sealed,
    isRemoved: status.removed_from_cluster,
    threshold: status.t,
    shares: status.n,
    progress: status.progress,
    // A listener can be set to redact these.
    version: status.version || undefined,
    clusterName: status.cluster_name || undefined,
    clusterId: status.cluster_id || undefined,
    storage: status.storage_type || undefined,
  }));

export type SealStatus = z.infer<typeof sealStatusSchema>;

/** See `ClusterStatus.origin`. Vault's API shows only the numbers of the keys. */
export function originOfSeal({ clusterId, isAutoUnseal, threshold, shares }: SealStatus) {
  const keys = `${threshold} of ${shares} ${isAutoUnseal ? 'recovery' : 'unseal'} keys`;
  return { ...defined({ clusterId }), keys };
}

/** Needs no token, and works on a sealed server. @throws `hashicorpVault.notVault`, `http.*` */
export async function readSealStatus(
  client: VaultClient,
  signal: AbortSignal,
): Promise<SealStatus> {
  const request = { path: '/v1/sys/seal-status', purpose: 'report its status', open: true, signal };
  try {
    return await client.get(request, sealStatusSchema);
  } catch (error) {
    const message = messageOf(error);
    if (message.includes('HTTP request to an HTTPS server')) {
      throw vaultErrors.badConnection({
        message: `${client.where} requires TLS.`,
        next: 'Start the address with https://.',
      });
    }
    throw hasHttpStatus(error, 404) ? vaultErrors.notVault({ message, cause: error }) : error;
  }
}

/** For `catch`: returns undefined if a valid token lacks the permission, and rethrows all other errors. */
export function ifDenied(error: unknown): undefined {
  if (!hasCode(error, 'hashicorpVault.denied') || !hasHttpStatus(error, 403)) throw error;
}

/** Throws unless the server handles requests. Unlike its status, this request is audited. It needs no token. */
export async function probeRequests(client: VaultClient, signal: AbortSignal): Promise<void> {
  const request = { path: '/v1/sys/internal/ui/mounts', purpose: 'serve a request', open: true };
  await client.get({ ...request, signal }, z.unknown()).catch((error: unknown) => {
    if (!hasCode(error, /^hashicorpVault\.(denied|refused)$/)) throw error;
  });
}

/** Returns what the token may do with a path (`root` allows all), or undefined if the token may not ask. */
export async function readCapabilities(
  client: VaultClient,
  path: string,
  signal: AbortSignal,
): Promise<string[] | undefined> {
  const request = { path: '/v1/sys/capabilities-self', purpose: 'test the permissions', signal };
  const schema = z.object({ data: z.object({ capabilities: z.array(z.string()) }) });
  const reply = await client
    .send({ ...request, method: 'POST', body: { paths: [path] } }, schema)
    .catch(ifDenied);
  return reply?.data.capabilities;
}

export interface VaultMember {
  id: string;
  /** Host and port for the traffic between the servers. */
  raftAddress: string;
  /** The API's address. Undefined if the server is not in contact with the leader, or the token may not read sys/ha-status. */
  address: string | undefined;
  leader: boolean;
  voter: boolean;
}

const serverSchema = z.object({
  node_id: shortText,
  address: shortText,
  leader: z.boolean(),
  voter: z.boolean(),
});
const configurationSchema = z.object({
  data: z.object({ config: z.object({ servers: z.array(serverSchema).max(1000) }) }),
});
const nodeSchema = z.object({ api_address: shortText, cluster_address: shortText });
const nodesSchema = z.object({ data: z.object({ nodes: z.array(nodeSchema).max(1000) }) });

/** Returns the servers, or undefined if the token may not read sys/storage/raft/configuration. */
export async function readMembers(
  leader: VaultClient,
  signal: AbortSignal,
): Promise<VaultMember[] | undefined> {
  const request = { purpose: 'list its servers', signal };
  const [configuration, nodes] = await Promise.all([
    leader
      .get({ ...request, path: '/v1/sys/storage/raft/configuration' }, configurationSchema)
      .catch(ifDenied),
    leader.get({ ...request, path: '/v1/sys/ha-status' }, nodesSchema).catch(ifDenied),
  ]);
  return configuration?.data.config.servers.map(({ node_id: id, address, ...role }) => ({
    id,
    raftAddress: address,
    address:
      nodes?.data.nodes.find((node) => node.cluster_address.endsWith(`//${address}`))
        ?.api_address || undefined,
    ...role,
  }));
}
