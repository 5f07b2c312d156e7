import * as z from 'zod';
import {
  hasCode,
  isClusterBackupError,
  messageOf,
  rewordError,
  throwIfCancelled,
  unlessCancelled,
} from '../../../core/errors';
import { sealedAdvice, vaultErrors } from '../errors';
import { addressProblem, normalizeAddress } from '../../shared/http/address';
import type { VaultClient } from './client';
import { readSealStatus, type SealStatus } from './sys';

interface Servers {
  configured(): VaultClient[];
  mayContact(address: string): boolean;
  member(address: string): VaultClient;
}

export interface Leader {
  client: VaultClient;
  seal: SealStatus;
  /** The address that the leader gives for itself. It differs from the client's behind a load balancer. */
  advertised: string;
}

const leaderSchema = z.object({
  is_self: z.boolean().default(false),
  leader_address: z.string().default(''),
});

const STORAGE_ADVICE = new Map([
  [
    'consul',
    'Back up that Consul cluster instead, with "system": "consul". Its snapshots contain the data of Vault.',
  ],
  [
    'file',
    'Stop the server, and back up the folder that `path` names in its storage block. For a Docker volume, use "system": "docker".',
  ],
  [
    'inmem',
    'This server keeps its data only in memory, as in dev mode. Use Raft storage for data that you need to keep.',
  ],
]);

/**
 * Asks the configured servers in turn, without a token, until one is the leader or leads to it. If none does, Vault
 * Proxy in front of a standby stands in for the leader, because it follows the standby's redirects itself.
 *
 * @param isDirect no proxy may stand in
 * @throws `hashicorpVault.sealed`, `.notInitialized`, `.noRaft`, `.noLeader`, `.leaderNotTrusted`, `.notVault`; `http.*`
 */
export async function findLeader(
  servers: Servers,
  signal: AbortSignal,
  { isDirect = false } = {},
): Promise<Leader> {
  const failures: unknown[] = [];
  const standbys: Leader[] = [];
  for (const client of servers.configured()) {
    try {
      const { isLeader, ...server } = await readRole(client, signal);
      if (isLeader) return server;
      if (!isDirect && server.advertised !== '') standbys.push(server);
      return await followToLeader(servers, server, signal);
    } catch (error) {
      throwIfCancelled(signal);
      failures.push(error);
    }
  }
  for (const standby of standbys) if (await isVaultProxy(standby.client, signal)) return standby;
  // An unsealed server reports most about the cluster, and an unreachable one least.
  const best =
    failures.find((error) => hasCode(error, /\.(noLeader|leaderNotTrusted)$/)) ??
    failures.find((error) => hasCode(error, /^hashicorpVault\./)) ??
    failures[0];
  if (failures.length === 1 || !isClusterBackupError(best)) throw best;
  const message = [...new Set([best, ...failures].map(messageOf))].join(' ');
  throw rewordError(best, () => ({ message }));
}

/** Goes to the address that a server gives for the leader. @throws like `findLeader` */
export async function followToLeader(
  servers: Servers,
  { client, seal, advertised }: Leader,
  signal: AbortSignal,
): Promise<Leader> {
  if (advertised === '') throw vaultErrors.noLeader({ message: `${client.where} has no leader.` });
  const shown =
    addressProblem(advertised) === undefined
      ? normalizeAddress(advertised).slice(0, 200)
      : 'an invalid address';
  const standby = `${client.where} is a standby, and its leader is at ${shown}.`;
  if (!servers.mayContact(advertised)) {
    throw vaultErrors.leaderNotTrusted({
      message: `${standby} The token was not sent, because that address is not configured, not on this machine, and not verified with your own CA.`,
    });
  }
  const { isLeader, ...leader } = await readRole(servers.member(advertised), signal).catch(
    (error: unknown) => {
      throwIfCancelled(signal);
      if (!isClusterBackupError(error)) throw error;
      const message = `${standby} ${error.message}`;
      // A standby still names a lost leader for a few seconds.
      if (!hasCode(error, /\.(sealed|unreachable)$/)) throw rewordError(error, () => ({ message }));
      const next =
        'Check that more than half of the servers run and are unsealed. If this machine reaches the leader at another address, add that to `address`.';
      throw vaultErrors.noLeader({ message, next, cause: error });
    },
  );
  // A remote server that names 127.0.0.1 does not mean a Vault on this machine.
  if (leader.seal.clusterId !== seal.clusterId) {
    throw vaultErrors.leaderNotTrusted({
      message: `${standby} The token was not sent, because another cluster responds at that address.`,
      next: 'List the addresses of all servers in `address`, or correct `api_addr` on the servers.',
    });
  }
  if (isLeader) return leader;
  throw vaultErrors.noLeader({
    message: `${standby} A standby responds at that address too.`,
    next: 'Try again. If that address is a load balancer, list the addresses of all servers in `address`.',
  });
}

/** Vault Proxy and Vault Agent add this header to each response that they pass on, also without a cache. */
function isVaultProxy(client: VaultClient, signal: AbortSignal): Promise<boolean> {
  return client
    .stream({ path: '/v1/sys/leader', purpose: 'name its leader', open: true, signal })
    .then(
      ({ headers, body }) => {
        body.on('error', () => undefined).resume();
        return /^(HIT|MISS)$/.test(String(headers['x-cache']));
      },
      unlessCancelled(() => false),
    );
}

async function readRole(
  client: VaultClient,
  signal: AbortSignal,
): Promise<Leader & { isLeader: boolean }> {
  const { where } = client;
  const seal = await readSealStatus(client, signal);
  const { storage = 'raft' } = seal;
  if (storage !== 'raft') {
    const next = STORAGE_ADVICE.get(storage);
    const message = `${where} uses the storage "${storage}". Only Raft storage has snapshots.`;
    throw vaultErrors.noRaft({ message, ...(next !== undefined && { next }) });
  }
  if (!seal.initialized)
    throw vaultErrors.notInitialized({ message: `${where} is not initialized.` });
  if (seal.sealed)
    throw vaultErrors.sealed({
      message: `${where} is sealed.`,
      next: sealedAdvice(client.clusterName),
    });
  const role = await client.get(
    { path: '/v1/sys/leader', purpose: 'name its leader', open: true, signal },
    leaderSchema,
  );
  return { client, seal, isLeader: role.is_self, advertised: role.leader_address };
}
