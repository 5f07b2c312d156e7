import { advise } from '../../../core/advice';
import { coreErrors, isCancellation, toErrorInfo } from '../../../core/errors';
import type { RestoreCheck, RunContext, WholeRestoreRequest } from '../../../core/ports';
import type { VaultCluster } from '../api/cluster';
import { AUDIT_SETUP_ADVICE, vaultErrors } from '../errors';
import type { VaultFacts } from '../snapshot/facts';
import { needsKeys, type ServerState, serverText, watchServers } from '../unseal/servers';
import { unsealAdvice, Unsealer } from '../unseal/unsealer';
import { checkWorking, untestedSetup } from './checkWorking';
import { needsRestart, sourceFacts } from './keyLines';
import type { SentSnapshot } from './send';

/** How long the other servers get after the leader has applied the snapshot. */
const FOLLOW_SECONDS = 120;

/**
 * Waits until the snapshot is applied, unseals the servers if someone gives the keys, checks each server, and sends a request.
 *
 * @param token for the check, if the configured login may not work afterwards
 * @throws `hashicorpVault.restoreSealed`, `hashicorpVault.restoreUnconfirmed`, `core.checkAfterRestore`
 */
export async function checkRestored(
  cluster: VaultCluster,
  request: WholeRestoreRequest,
  sent: SentSnapshot,
  context: RunContext,
  token?: string,
): Promise<RestoreCheck[]> {
  await cluster.forgetLogin();
  const source = sourceFacts(request);
  try {
    await waitUntilApplied(cluster, source, sent, request.content.identity.index ?? 0, context);
    const settled = await settleServers(cluster, source, sent, context);
    assertAllRestored(cluster, source, sent, settled);
    const count = sent.working.length;
    const untested = [...sent.unchecked];
    if (sent.wasForced && !settled.wasSealed) {
      context.log.warn(
        'The cluster stayed unsealed, but at its next restart only the unseal keys from the time of the backup work. No key was tested: rehearse the backup with these keys before a server restarts.',
      );
      untested.push('the unseal keys of the backup, which the next restart needs');
    }
    untested.push(
      ...(await checkWorking(cluster, source, token, context)),
      ...untestedSetup(cluster, source, sent, context),
    );
    if (source.namespaceSeals !== undefined)
      untested.push('the namespaces with a separate seal, which their owners must unseal');
    return [
      { name: 'Unsealed servers with the snapshot', expected: count, found: count },
      ...untested.map((name) => ({ name, expected: 1, found: undefined })),
    ];
  } catch (cause) {
    if (!isCancellation(cause)) throw cause;
    throw vaultErrors.restoreSealed({
      message: `${cluster.target.title} accepted the snapshot, and may be sealed. The check was cancelled.`,
      next: unsealAdvice(cluster, sent.working),
      cause,
    });
  }
}

/** Vault responds before it starts to restore. Raft then continues above its own index and that of the snapshot. */
async function waitUntilApplied(
  cluster: VaultCluster,
  { auditId }: VaultFacts,
  { leader, appliedIndex, wasForced, seal, working }: SentSnapshot,
  snapshotIndex: number,
  { progress, signal }: RunContext,
): Promise<void> {
  const { target } = cluster;
  progress({ phase: 'Waiting for the leader to apply the snapshot' });
  const isApplied = ([one]: ServerState[]) =>
    (one?.appliedIndex ?? 0) > Math.max(appliedIndex, snapshotIndex);
  const isSealed = ([one]: ServerState[]) => one?.seal?.sealed === true;
  const last = await watchServers(
    [leader],
    (now) => isApplied(now) || isSealed(now) || now.some(({ isDown }) => isDown),
    target.timeouts.apply,
    signal,
  );
  // With the same keys, a server seals itself only if the restore has failed.
  if (isApplied(last) || (wasForced && isSealed(last))) return;
  if (auditId !== undefined && isSealed(last)) {
    const unseal = seal.isAutoUnseal
      ? 'Then restart each sealed server.'
      : unsealAdvice(cluster, working);
    throw vaultErrors.restoreSealed({
      message: `${target.title} accepted the snapshot, and then sealed itself. Probably it can't set up the backup's audit devices.`,
      next: advise`${AUDIT_SETUP_ADVICE} ${unseal} If the log names another cause, the snapshot may not be applied: correct that cause, and restore again.`,
    });
  }
  throw vaultErrors.restoreUnconfirmed({
    message: `${target.title} accepted the snapshot, but may not have applied it: ${last.map(serverText).join()}.`,
  });
}

const isGone = ({ isDown, seal }: ServerState) => isDown === true || seal?.isRemoved === true;

interface Settled {
  leader: ServerState | undefined;
  behind: ServerState[];
  wasSealed: boolean;
}

/** A standby seals itself only when the snapshot reaches it, which can be after the others were unsealed. */
async function settleServers(
  cluster: VaultCluster,
  source: VaultFacts,
  sent: SentSnapshot,
  context: RunContext,
): Promise<Settled> {
  const unsealer = new Unsealer('Unseal key of the backup', context);
  const seconds = Math.min(FOLLOW_SECONDS, cluster.target.timeouts.apply);
  const unsealed = new Set<ServerState['client']>();
  const isNewlySealed = (server: ServerState) => needsKeys(server) && !unsealed.has(server.client);
  let restoredIndex: number | undefined;
  const judge = (servers: ServerState[]): Settled => {
    const leader = servers.find(({ isLeader }) => isLeader);
    restoredIndex ??= leader?.appliedIndex;
    const behind = servers.filter(
      ({ appliedIndex = 0, seal }) =>
        appliedIndex < (restoredIndex ?? Infinity) || seal?.clusterId !== leader?.seal?.clusterId,
    );
    return { leader, behind, wasSealed: unsealed.size > 0 };
  };
  const isSettled = (servers: ServerState[]) =>
    servers.some(isNewlySealed) ||
    servers.filter(isGone).length > servers.length / 2 ||
    judge(servers).behind.every(isGone);
  const sealedError = (reason: string, firstStep = '') =>
    vaultErrors.restoreSealed({
      message: `${cluster.target.title} has the snapshot, but is sealed. ${reason}${source.plugins ? ' Its external plugins were not tested: send a request to their mounts after unsealing.' : ''} Servers: ${[...sent.working.map(({ address }) => address), ...sent.absent, ...sent.unchecked].join(', ')}.`,
      next: advise`${firstStep && `${firstStep} `}${unsealAdvice(cluster, sent.working)}`,
    });
  for (;;) {
    context.progress({ phase: 'Checking each server' });
    const servers = await watchServers(sent.working, isSettled, seconds, context.signal);
    const sealed = servers.filter(isNewlySealed);
    if (sealed.length === 0) return judge(servers);
    if (sealed.some(({ seal }) => seal && needsRestart(source, seal))) {
      throw sealedError(
        'The unseal keys of the backup work only after a restart.',
        'First restart each server.',
      );
    }
    const left = await unsealer.unseal(sealed).catch((error: unknown) => {
      const { message, next } = toErrorInfo(error);
      throw isCancellation(error) ? error : sealedError(message, next);
    });
    if (left.length > 0) throw sealedError('It needs the unseal keys of the backup.');
    for (const { client } of sealed) unsealed.add(client);
  }
}

function assertAllRestored(
  { target }: VaultCluster,
  { clusterId, auditId }: VaultFacts,
  { absent, unchecked }: SentSnapshot,
  { leader, behind, wasSealed }: Settled,
): void {
  // If the servers that we see have sealed themselves, so have the others.
  const leftOut = [...behind.map(serverText), ...absent, ...(wasSealed ? unchecked : [])];
  if (leader === undefined && !behind.some(({ seal }) => seal?.isRemoved)) {
    const hasDevices = auditId !== undefined;
    throw coreErrors.checkAfterRestore({
      message: `${target.title} has the snapshot, but no leader.${hasDevices ? " The servers may be unable to set up the backup's audit devices." : ''} Servers: ${leftOut.join(', ')}.`,
      next: `${hasDevices ? AUDIT_SETUP_ADVICE : 'Look for "post-unseal setup failed" in the log of the servers, and correct the cause.'} A leader is elected once more than half of the servers also run and are unsealed.`,
    });
  }
  if (leftOut.length > 0) {
    throw coreErrors.checkAfterRestore({
      message: `${target.title} has the snapshot${leader ? '' : ' and no leader'}, but some servers were left out: ${leftOut.join(', ')}.`,
      next:
        leader === undefined
          ? 'Restore into one new server, then let the others join it with empty data folders.'
          : 'Restart and unseal these servers. A server that has missed the snapshot needs its previous keys. If it then finds no leader, remove it from the cluster, and let it join again with an empty data folder.',
    });
  }
  const found = leader?.seal?.clusterId;
  if (clusterId && found && found !== clusterId) {
    throw vaultErrors.restoreUnconfirmed({
      message: `${target.title} accepted the snapshot, but has the cluster ID ${found} instead of ${clusterId}.`,
    });
  }
}
