import { coreErrors, hasCode } from '../../core/errors';
import type { BackupRequest, BackupSource, RunContext } from '../../core/ports';
import { defined } from '../../core/util/defined';
import { fixedPauses, retry } from '../../core/util/retry';
import type { VaultCluster } from './api/cluster';
import { findLeader, followToLeader, type Leader } from './api/leader';
import { originOfSeal, readCapabilities, SNAPSHOT_PATH } from './api/sys';
import { KEY_SERVICE_ADVICE, vaultErrors } from './errors';
import { tokenWarnings } from './tokenExpiry';
import { vaultFactsOf } from './snapshot/facts';
import { licenceNeeds } from '../shared/raft/licence';

/** With Vault's default timing, an election takes up to 10 seconds. */
const ELECTION_WAIT = { attempts: 7, pauseMs: 2000 };

/** Starts a snapshot on the leader. The caller must verify the stream, because Vault sends status 200 before the data. */
export async function startBackup(
  cluster: VaultCluster,
  { mode }: BackupRequest,
  context: RunContext,
): Promise<BackupSource> {
  if (mode !== 'consistent') {
    throw coreErrors.unsupported({
      message: `${cluster.target.product.name} has no backup mode "${mode}".`,
    });
  }
  const { signal } = context;
  const attempt = async () => {
    context.progress({ phase: 'Looking for the leader' });
    const leader = await findLeader(cluster, signal);
    const warnings = await tokenWarnings(cluster.target, leader.client, context);
    const source = await requestSnapshot(cluster, leader, context).catch(async (error: unknown) => {
      if (!hasCode(error, 'http.redirected')) throw error;
      // A load balancer has passed this request to a standby, or the leader has just changed.
      return requestSnapshot(cluster, await followToLeader(cluster, leader, signal), context);
    });
    for (const warning of warnings) context.log.warn(warning);
    return source;
  };
  return retry(
    attempt,
    fixedPauses((error) => hasCode(error, 'hashicorpVault.noLeader'), ELECTION_WAIT),
    signal,
  );
}

async function requestSnapshot(
  { target }: VaultCluster,
  { client, seal }: Leader,
  context: RunContext,
): Promise<BackupSource> {
  context.progress({ phase: 'Waiting for the cluster to make a snapshot' });
  const { body } = await client.stream({
    path: `/v1/${SNAPSHOT_PATH}`,
    purpose: 'make a snapshot',
    headersTimeout: target.timeouts.prepare * 1000,
    signal: context.signal,
  });
  const { clusterId, clusterName, version } = seal;
  const origin: Record<string, string> = { ...originOfSeal(seal), ...defined({ clusterName }) };
  return {
    stream: body,
    ...defined({ systemVersion: version }),
    needs: licenceNeeds('VAULT', version),
    notes: [],
    damageAdvice: seal.isAutoUnseal
      ? KEY_SERVICE_ADVICE
      : "Check the leader's log and the limits of any proxy, then back up again.",
    origin,
    validate: (report) => {
      const { keyId } = vaultFactsOf(report);
      Object.assign(origin, defined({ keyId }));
    },
    isSameCluster: ({ clusterId: earlier }) =>
      earlier && clusterId ? earlier === clusterId : undefined,
  };
}

/** Throws if Vault would refuse a backup. */
export async function testSnapshotAccess(
  cluster: VaultCluster,
  signal: AbortSignal,
): Promise<void> {
  const leader = await cluster.leader(signal);
  const allowed = await readCapabilities(leader, SNAPSHOT_PATH, signal);
  if (allowed === undefined) {
    // A token without the default policy may not ask, so only an attempt shows what it may do.
    const headersTimeout = cluster.target.timeouts.prepare * 1000;
    const { body } = await leader.stream({
      path: `/v1/${SNAPSHOT_PATH}`,
      purpose: 'make a snapshot',
      headersTimeout,
      signal,
    });
    body.on('error', () => undefined).destroy();
  } else if (!allowed.includes('read') && !allowed.includes('root')) {
    throw vaultErrors.denied({
      message: `${leader.where} would refuse a backup: the token lacks "read" on ${SNAPSHOT_PATH}.`,
    });
  }
}
