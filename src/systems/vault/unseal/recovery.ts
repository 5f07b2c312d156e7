import { coreErrors, unlessCancelled } from '../../../core/errors';
import type { RunContext, Recovery, RecoveryStep } from '../../../core/ports';
import type { VaultCluster } from '../api/cluster';
import { probeRequests, readMembers } from '../api/sys';
import { AUDIT_SETUP_ADVICE, vaultErrors } from '../errors';
import {
  needsKeys,
  readServers,
  type ServerState,
  serverText,
  stateText,
  watchServers,
} from './servers';
import { SERVERS_FIELD, UNSEAL_STEP, unsealAdvice, Unsealer } from './unsealer';

const ELECTION_SECONDS = 60;

const hasLeader = (servers: readonly ServerState[]) => servers.some((server) => server.hasLeader);

export async function readRecovery(
  cluster: VaultCluster,
  { signal }: RunContext,
): Promise<Recovery> {
  return recoveryOf(cluster, await readServers(cluster.configured(), signal), signal);
}

/** @throws `hashicorpVault.sealed` if a server needs more keys; `.keyRefused`, `.leaderNotTrusted`, `.noLeader` */
export async function runRecoveryStep(
  cluster: VaultCluster,
  step: string,
  answers: Readonly<Record<string, string>>,
  context: RunContext,
): Promise<Recovery> {
  if (step !== UNSEAL_STEP)
    throw coreErrors.unsupported({ message: `There is no step "${step}".` });
  const { signal } = context;
  const others = (answers[SERVERS_FIELD] ?? '').split(/[\s,]+/).filter((text) => text !== '');
  if (!others.every((address) => cluster.mayContact(address))) {
    // The text is not repeated, because it may be a key that was pasted into the wrong field.
    throw vaultErrors.leaderNotTrusted({
      message: "One of the further addresses can't be verified, so no key was sent.",
    });
  }
  const clients = [
    ...new Set([...cluster.configured(), ...others.map((address) => cluster.member(address))]),
  ];
  const sealed = await new Unsealer('Unseal key', context).unseal(
    await readServers(clients, signal),
  );
  if (sealed.length > 0) {
    throw vaultErrors.sealed({
      message: `More unseal keys are needed. Still sealed: ${sealed.map(serverText).join(', ')}.`,
      next: unsealAdvice(cluster, clients),
    });
  }
  context.progress({ phase: 'Waiting for a leader' });
  const isSettled = (all: ServerState[]) => all.every((one) => one.hasLeader !== false);
  const servers = await watchServers(clients, isSettled, ELECTION_SECONDS, signal);
  if (hasLeader(servers)) return recoveryOf(cluster, servers, signal);
  throw vaultErrors.noLeader({
    message: `${cluster.target.title} has no leader yet. Servers: ${servers.map(serverText).join(', ')}.`,
    next: `Start and unseal more than half of the servers. To unseal servers that are not listed here, repeat this step with their addresses: --answer ${SERVERS_FIELD}=ADDRESS,ADDRESS. If enough servers are unsealed, their audit devices may fail. ${AUDIT_SETUP_ADVICE}`,
  });
}

async function recoveryOf(
  cluster: VaultCluster,
  servers: readonly ServerState[],
  signal: AbortSignal,
): Promise<Recovery> {
  const steps = [unsealStep(servers)];
  if (!hasLeader(servers)) {
    return servers.some(({ seal }) => seal?.sealed)
      ? { state: 'sealed', summary: 'Sealed servers serve no requests.', steps }
      : {
          state: 'lost',
          summary: 'There is no leader. Start and unseal more than half of the servers.',
          steps,
        };
  }
  const problem = await cluster
    .leader(signal)
    .then((leader) => probeRequests(leader, signal).catch(unlessCancelled((message) => message)))
    .catch(unlessCancelled(() => undefined));
  if (typeof problem === 'string') {
    const summary = `${problem} Check its audit devices in the leader's log.`;
    return { state: 'degraded', summary, steps };
  }
  // After a restore, the configured token may no longer be valid.
  const members = await cluster
    .leader(signal)
    .then((leader) => readMembers(leader, signal))
    .catch(unlessCancelled(() => undefined));
  const isWorking = servers.every((server) => server.hasLeader);
  const unlisted =
    members === undefined || members.length > servers.length
      ? ' Servers that are not listed were not checked.'
      : '';
  return isWorking
    ? {
        state: 'healthy',
        summary: `The listed servers are unsealed and have a leader.${unlisted}`,
        steps,
      }
    : { state: 'degraded', summary: 'The cluster has a leader, but not all servers work.', steps };
}

function unsealStep(servers: readonly ServerState[]): RecoveryStep {
  const common = {
    id: UNSEAL_STEP,
    title: 'Unseal the servers',
    destructive: false,
    commands: [],
    state: servers.every((server) => server.hasLeader) ? 'optional' : 'next',
    facts: servers.map((server) => [server.client.address, stateText(server)]),
  } satisfies Partial<RecoveryStep>;
  if (!servers.some(needsKeys) && servers.some(({ seal }) => seal?.isAutoUnseal)) {
    if (!servers.some(({ seal }) => seal?.sealed)) {
      const detail =
        'These servers use auto-unseal, and none is sealed. This step only checks them.';
      return { ...common, automatic: true, detail };
    }
    const detail =
      'These servers use auto-unseal. Check that a sealed server can reach its key service, then restart the server.';
    return { ...common, automatic: false, detail };
  }
  return {
    ...common,
    automatic: true,
    detail:
      'Asks for the unseal keys, and sends them to each sealed server. The keys are not stored. After a restore, use the keys from the time of the backup.',
    questions: [
      {
        field: SERVERS_FIELD,
        title: 'Addresses of further servers, with commas between them',
        value: '',
        optional: true,
      },
    ],
  };
}
