import type { ClusterConfig } from '../../core/config/parse';
import { PERMISSIONS } from '../../core/config/permissions';
import { applicableEntries } from '../../core/model/sheet';
import type { SystemDefinition } from '../../core/ports';
import { succeeds } from '../../core/util/catchErrors';
import { defined } from '../../core/util/defined';
import type { Connection } from '../../servers/workers/caller';
import { systemById } from '../../systems/registry';
import type { Choice } from '../dialog';
import type { AddingCaller, ClusterChoice, NewCluster } from './addingCaller';
import { type Connected, connectCluster, firstFile } from './connectCluster';
import { completeData, dataRows } from './dataRows';
import {
  connectionRow,
  encryptionRow,
  fileRow,
  nameRow,
  offersEncryption,
  proposeData,
} from './entryRows';
import { relayedNodesText, statusOf, withEntry } from './lookAtData';
import { previousOf } from './proposal';
import { backUpAndStart, protectCluster, type Protection, whileAdded } from './protectCluster';
import { completeLocation, protectionRows, withSharedSettings } from './protectionRows';
import {
  previousRow,
  replacesRemoved,
  withPreviousPassphrase,
  withRemovedName,
} from './recognizeCluster';
import {
  findRunningSchedules,
  giveLackingSecrets,
  lackingSecretsText,
  type RunningSchedules,
} from './runningSchedules';
import { saveProposal } from './saveProposal';
import { type Acceptance, reviewProposal } from './summary';
import { Wizard } from './wizard';

const ADD_AND_BACK_UP = { label: 'Add and Back Up Now', backsUp: true };
const ONLY_ADD = { label: 'Add without a Backup', backsUp: false };

const HEALTH = { healthy: 'healthy', degraded: 'degraded', noLeader: 'no leader' };

interface Unfinished {
  config: ClusterConfig;
  system: SystemDefinition;
}

/** Connects to a cluster, shows all that is proposed in one summary, writes that, and makes the first backup. */
export async function addCluster(caller: AddingCaller, protection: Protection): Promise<void> {
  const wizard = new Wizard(caller.dialog);
  const connected = await connectCluster(caller, wizard, () => chooseCluster(caller, wizard));
  if ('other' in connected) {
    const { config, system } = connected.other;
    return whileAdded(config, () => protectCluster(caller, protection, config, system));
  }
  const proposed = await propose(caller, connected);
  const { proposal, backsUp } = caller.dialog.canAsk
    ? await reviewAndPrepare(caller, proposed)
    : { proposal: proposed, backsUp: false };
  const config = await saveProposal(caller, proposal);
  const { name, file, backupFolder } = config;
  if (previousOf(proposal)?.entry)
    await succeeds(caller.machine.call('forgetRemovedCluster', { name, file }));
  // If this fails, the first backup is also compared with the copies of other machines.
  await succeeds(caller.machine.call('recordNewCluster', { name, backupFolder }));
  await caller.showAdded(config, proposal, { backsUp });
  await whileAdded(config, () =>
    backUpAndStart(caller, protection, config, proposal.system, { backsUp }),
  );
}

/** Lists the clusters that are set up on a machine and not configured yet. @param only the ID of a cluster type */
export async function findClusters(
  machine: Connection,
  configured: readonly ClusterConfig[],
  { only, server }: { only?: string | undefined; server: string | undefined },
): Promise<ClusterChoice[]> {
  const found = await machine.call('findNewClusters', { configured, only });
  return found.flatMap(({ system: id, cluster }) => {
    const system = systemById(id);
    // A schedule runs without the variables of this environment.
    const fields = cluster.explicitFields ?? cluster.fields;
    const description = server === undefined ? cluster.from : `on ${server}`;
    return system ? { ...cluster, icon: 'search', description, system, fields } : [];
  });
}

function chooseCluster({ unfinished, found, systems, given }: AddingCaller, wizard: Wizard) {
  const toFinish = unfinished.flatMap((config) => {
    const system = systems.find(({ id }) => id === config.system);
    const label = `Finish the Setup of ${config.name}`;
    return system ? { icon: 'debug-continue', label, other: { config, system } } : [];
  });
  const types = systems.map((system) => ({
    label: system.title,
    ...defined({ description: system.hint }),
    system,
    fields: {},
  }));
  const choices: (ClusterChoice | (Choice & { other: Unfinished }))[] = [
    ...toFinish,
    ...found,
    ...types,
  ];
  const isFound = choices.length > types.length;
  return wizard.step('cluster', (dialog) =>
    dialog.pick({
      id: 'cluster',
      prompt: `Select ${isFound ? 'a cluster that was found, or ' : ''}a cluster type`,
      inline: isFound ? 'Select a cluster' : undefined,
      choices,
      given: given?.cluster ?? (choices.length === 1 ? choices[0] : undefined),
    }),
  );
}

/** A script gets no schedule, copy or recipient. It gets the relay, because its backups would lack the other nodes. */
async function propose(
  caller: AddingCaller,
  { name, connection, tested }: Connected,
): Promise<NewCluster> {
  const { dialog, given, timeZone } = caller;
  const { system } = connection;
  const encryptsByDefault =
    system.format === undefined
      ? undefined
      : (given?.encrypt ?? (offersEncryption(system) || undefined));
  const entry = { connection, encryptsByDefault };
  const cluster = { name, file: firstFile(caller), system, entry, tested, seen: {} };
  if (dialog.canAsk) {
    const withData = await proposeData(caller, await withRemovedName(caller, cluster));
    const isRelayDeclined = previousOf(withData)?.entry?.['relay'] === false;
    const decided = isRelayDeclined ? withEntry(withData, { relay: false }) : withData;
    return withSharedSettings(caller, { ...decided, schedule: { timeZone } });
  }
  const nodes = relayedNodesText(cluster);
  if (nodes !== undefined) {
    const relayed = `They are backed up through a relay. ${PERMISSIONS.relay.effect}`;
    const decline = 'To turn it off, set "relay": false in the configuration.';
    dialog.note(`${nodes} ${relayed} ${decline}`, 'important');
  }
  return proposeData(caller, cluster);
}

async function reviewAndPrepare(caller: AddingCaller, proposed: NewCluster) {
  const running = await findRunningSchedules(caller);
  const accepted = await review(caller, proposed, running);
  await giveLackingSecrets(caller, running, accepted.proposal);
  return accepted;
}

function acceptances(cluster: NewCluster): [Acceptance, ...Acceptance[]] {
  if ('error' in cluster.tested) return [ONLY_ADD];
  return replacesRemoved(cluster) ? [ONLY_ADD, ADD_AND_BACK_UP] : [ADD_AND_BACK_UP, ONLY_ADD];
}

function review(caller: AddingCaller, proposed: NewCluster, running: RunningSchedules) {
  return reviewProposal<NewCluster>(
    caller,
    {
      heading: (cluster) => ({ title: cluster.name, note: testText(cluster) }),
      acceptances,
      rows: (cluster, config) => [
        previousRow(caller, cluster),
        ...dataRows(caller, cluster, config),
        offersEncryption(cluster.system) && encryptionRow(caller, cluster, config),
        ...protectionRows(caller, cluster, config).map((row) =>
          row.label === 'Schedule'
            ? { ...row, details: [lackingSecretsText(running, config, cluster.system)] }
            : row,
        ),
        nameRow(caller, cluster),
        connectionRow(caller, cluster, config),
        caller.files.length > 1 && fileRow(caller, cluster),
      ],
      async complete(cluster) {
        const located = await completeLocation(caller, cluster);
        if (!located.isComplete) return located;
        return completeData(caller, await withPreviousPassphrase(caller, located.proposal));
      },
    },
    proposed,
  );
}

function testText(cluster: NewCluster): string {
  const { system, tested } = cluster;
  if ('error' in tested) return `${system.title}, the connection test failed`;
  const { version, health } = statusOf(cluster) ?? {};
  const product = applicableEntries([system.title, version]).join(' ');
  return health === undefined ? product : `${product}, ${HEALTH[health]}`;
}
