import * as z from 'zod';
import { hasCode, messageOf, throwIfCancelled } from '../../../core/errors';
import { sleepUnlessCancelled } from '../../../core/util/retry';
import type { VaultClient } from '../api/client';
import { readSealStatus, type SealStatus } from '../api/sys';

const POLL_MS = 250;

/** What a server reports without a token. */
export interface ServerState {
  client: VaultClient;
  /** Undefined if the server does not respond. */
  seal?: SealStatus;
  problem?: string;
  /** It accepts no connections, unlike a server that is busy with a restore. */
  isDown?: boolean;
  isLeader?: boolean;
  hasLeader?: boolean;
  appliedIndex?: number;
}

const leaderSchema = z.object({
  is_self: z.boolean().default(false),
  leader_address: z.string().default(''),
  raft_applied_index: z.number().default(0),
});

/** @throws only `core.cancelled` */
export function readServer(client: VaultClient, signal: AbortSignal): Promise<ServerState> {
  const read = async (): Promise<ServerState> => {
    const seal = await readSealStatus(client, signal);
    if (seal.sealed) return { client, seal };
    // Vault responds to this only after a running restore has released its state lock.
    const request = { path: '/v1/sys/leader', purpose: 'name its leader', open: true, signal };
    const reply = await client.get(request, leaderSchema);
    const hasLeader = reply.is_self || reply.leader_address !== '';
    return {
      client,
      seal,
      isLeader: reply.is_self,
      hasLeader,
      appliedIndex: reply.raft_applied_index,
    };
  };
  return read().catch((error: unknown) => {
    throwIfCancelled(signal);
    return { client, problem: messageOf(error), isDown: hasCode(error, 'http.unreachable') };
  });
}

export function readServers(clients: readonly VaultClient[], signal: AbortSignal) {
  return Promise.all(clients.map((client) => readServer(client, signal)));
}

/** Reads the servers until the condition is true or the time is over, and returns their last state. */
export async function watchServers(
  clients: readonly VaultClient[],
  isSettled: (servers: ServerState[]) => boolean,
  seconds: number,
  signal: AbortSignal,
): Promise<ServerState[]> {
  const end = performance.now() + seconds * 1000;
  for (;;) {
    const servers = await readServers(clients, signal);
    if (isSettled(servers) || performance.now() > end) return servers;
    await sleepUnlessCancelled(POLL_MS, signal);
  }
}

export function needsKeys({ seal }: ServerState): boolean {
  return (
    seal !== undefined && seal.initialized && seal.sealed && !seal.isAutoUnseal && !seal.isRemoved
  );
}

export function stateText({ seal, problem, isLeader, hasLeader }: ServerState): string {
  if (seal === undefined) return `no response: ${problem ?? ''}`;
  if (seal.isRemoved) return 'removed from the cluster';
  if (!seal.initialized) return 'not initialized';
  if (seal.sealed && seal.isAutoUnseal) return 'sealed, waits for its key service';
  if (seal.sealed) return `sealed, ${seal.progress} of ${seal.threshold} keys entered`;
  if (isLeader) return 'unsealed, leader';
  return hasLeader ? 'unsealed, standby' : 'unsealed, without a leader';
}

export function serverText(server: ServerState): string {
  return `${server.client.address} (${stateText(server)})`;
}
