import type { ClusterConfig } from '../../core/config/parse';
import { secretNeeds } from '../../core/config/secretNeeds';
import type { SecretLookup } from '../../core/config/secrets';
import type { ClusterStatus } from '../../core/model/model';
import type { SystemDefinition } from '../../core/ports';
import { findClusters, addCluster as runJourney } from '../../flows/setup/addCluster';
import type { AddingCaller, TestResult } from '../../flows/setup/addingCaller';
import type { TypedSecrets } from '../../flows/setup/caller';
import { findUnfinished } from '../../flows/setup/setupState';
import { commands } from '../../ids';
import { entryTitle } from '../../runtime/cluster/clusterEntry';
import { resolveCluster } from '../../runtime/cluster/resolvedCluster';
import { systems } from '../../systems/registry';
import { type ClusterArgument, chooseMachine } from '../commands/choose';
import type { Machine } from '../machines/machine';
import { approve } from '../secrets/approvals';
import { askPassphrase } from '../secrets/askPassphrase';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { setupUiFor } from '../ui/machineUi';
import { notify } from '../ui/messages/notify';
import { withProgress, withStatusBarProgress } from '../ui/progress';
import { finishWalkthroughStep } from '../ui/walkthrough';
import { editorCaller, withAddedEntry } from './editorCaller';
import { pickFolders } from './pickFolders';
import { editorProtection } from './protectInEditor';

const TITLE = 'Add Cluster';

/** *Add Cluster…*: tests the connection, shows one summary, writes the configuration and makes the first backup. */
export async function addCluster(services: Services, argument?: ClusterArgument): Promise<void> {
  const machine = await chooseMachine(
    services,
    argument,
    'Select the machine that makes the backups',
  );
  await addClusterOn(services, machine);
}

export async function addClusterOn(services: Services, machine: Machine): Promise<void> {
  const { server } = machine;
  const configured = services.store.entriesOn(machine).map(({ config }) => config);
  const [found, unfinished] = await withStatusBarProgress('Looking for clusters', () =>
    Promise.all([
      findClusters(machine, configured, { server }),
      findUnfinished(machine, configured),
    ]),
  );
  const withEntry = withAddedEntry(services, machine);
  const caller: AddingCaller = {
    ...(await editorCaller(services, machine, TITLE)),
    systems,
    found,
    unfinished,
    configured,
    takenNames: configured.map(({ name }) => name),
    test: (config, system, typed) => testCluster(machine, config, system, typed),
    async checkPassphrase(config, system, typed) {
      const need = secretNeeds(config, system).find(({ opens }) => opens !== undefined);
      if (need === undefined) return typed;
      const ui = setupUiFor(services.ui, machine);
      return askPassphrase(ui, need, machine.secrets.tryPassphrase, typed);
    },
    askFolders: (question) => pickFolders(services.ui, `${TITLE}: Folders`, question),
    showAdded: (config, { tested, entry: { encryption } }, { backsUp }) =>
      withEntry(config, async (entry) => {
        void finishWalkthroughStep('add');
        // The summary has shown what backups read and run, and only this user can open them.
        if (encryption?.kind === 'passphrase' && 'status' in tested)
          await approve(services, await services.store.resolve(entry, 'stored'));
        await services.reveal(entry);
        // The result of the first backup says more.
        if (!backsUp) notifyAdded(services, entry, tested);
      }),
  };
  await runJourney(caller, editorProtection(services, machine));
}

function notifyAdded({ ui }: Services, entry: ClusterEntry, tested: TestResult): void {
  notify(
    ui.info,
    `Added ${entryTitle(entry)}: ${describeTest(tested)}.`,
    ['Back Up Now', commands.createBackup, { entry }],
    ['Open Configuration', commands.openConfig, { entry }],
  );
}

async function testCluster(
  machine: Machine,
  config: ClusterConfig,
  system: SystemDefinition,
  typed: TypedSecrets,
): Promise<ClusterStatus> {
  const { stored, keyFile } = machine.secrets;
  const lookup: SecretLookup = async (need) => typed[need.field] ?? stored(need);
  const cluster = await resolveCluster(config, system, lookup, keyFile);
  return withProgress(`Connecting to ${system.title}`, ({ signal }) =>
    machine.call('status', { cluster, testAccess: true }, { signal }),
  );
}

function describeTest(tested: TestResult): string {
  if ('error' in tested)
    return tested.error.category === 'refused' ? 'no backup is possible yet' : 'not reachable yet';
  const { status } = tested;
  if (status === undefined) return 'connected';
  // A managed platform lists no servers, so a missing leader is normal.
  const leaderless = status.servers.length === 0 ? undefined : 'no leader';
  const facts = [
    status.title,
    status.version === undefined ? undefined : `version ${status.version}`,
    status.leader === undefined ? leaderless : `leader ${status.leader}`,
    status.site && `${status.site.kind} ${status.site.name}`,
    status.health,
  ];
  return facts.filter((f) => f !== undefined).join(', ');
}
