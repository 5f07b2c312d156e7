import * as vscode from 'vscode';
import { commands } from '../../ids';
import type { ClusterAtLocation } from '../../runtime/newMachine/findClusters';
import { offText } from '../../sheets/recoveredCluster';
import { systemById } from '../../systems/registry';
import { counted } from '../../text/figures';
import { timeText } from '../../text/localTime';
import { type ClusterArgument, chooseMachine } from '../commands/choose';
import { askUntilItWorks, loadRemotes } from '../copies/addLocation';
import { LocationWizard } from '../copies/locationSteps';
import type { Machine } from '../machines/machine';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { dismiss } from '../ui/dismissal';
import { setupUiFor } from '../ui/machineUi';
import { notify } from '../ui/messages/notify';
import { withProgress } from '../ui/progress';
import { currentEntry } from './chooseFolders';
import { offWords, recoveryDialog } from './recoveryDialog';
import { type ListLocation, recover } from '../../flows/setup/recover';
import { addedEntry, editorCaller } from './editorCaller';

const title = 'Recover from a Location';

/** *Recover from a Location…*: finds the clusters at a location, adds one, and opens its restore plan. */
export async function recoverFromLocation(
  services: Services,
  argument?: ClusterArgument,
): Promise<void> {
  const machine = await chooseMachine(services, argument, 'Select the machine to recover on');
  await recoverOn(services, machine);
}

/** @param address of the location, if that is known */
export async function recoverOn(
  services: Services,
  machine: Machine,
  address?: string,
  lostMachine?: string,
): Promise<void> {
  const { added } = await recover({
    ...(await editorCaller(services, machine, title)),
    lostMachine,
    atLocation: (list) => askLocation(services, machine, address, list),
    chooseClusters: async ({ clusters }) => [await pickCluster(services, machine, clusters)],
    async confirm({ proposed, config }, storedConnection) {
      await services.ui.confirm(recoveryDialog(proposed, config, storedConnection));
      return true;
    },
  });
  for (const { proposed, config } of added) {
    const entry = addedEntry(services, machine, config);
    if (entry === undefined) continue;
    await services.reveal(entry);
    await showPlan(services, entry, proposed.found);
    offerSettingsThatAreOff(services, currentEntry(services, entry));
  }
}

/** Resolves when the restore is over, or its page is closed. The user picks the backup only if none is the obvious one. */
async function showPlan(
  services: Services,
  added: ClusterEntry,
  { restorable }: ClusterAtLocation,
) {
  await withProgress(`Listing the backups of ${added.config.name}`, () =>
    services.store.refreshCopies(added),
  );
  // The file's watcher may have replaced the entry.
  const entry = currentEntry(services, added);
  const backup = entry.backups.find(({ id }) => id === restorable);
  await vscode.commands.executeCommand(commands.restoreBackup, { entry, backup });
}

function offerSettingsThatAreOff(services: Services, entry: ClusterEntry): void {
  const { name, off = [] } = entry.config;
  if (off.length === 0) return;
  const text = `Some settings of ${name} are off since the recovery: ${offWords(off)}.`;
  const message = { text, next: offText(off) };
  notify(services.ui.warn, message, ['Open Configuration', commands.openConfig, { entry }]);
}

async function askLocation(
  services: Services,
  machine: Machine,
  known: string | undefined,
  list: ListLocation,
) {
  const wizard = new LocationWizard(setupUiFor(services.ui, machine), {
    title,
    problemOf: () => undefined,
    loadRemotes: () => loadRemotes(machine),
    known,
  });
  const file = (await machine.configFiles()).at(-1) ?? '';
  return askUntilItWorks(services, machine, wizard, async (address, options) =>
    list(await machine.call('resolveAddress', { file, address }), options),
  );
}

async function pickCluster(
  { store, ui }: Services,
  machine: Machine,
  clusters: readonly ClusterAtLocation[],
) {
  const isTaken = (name: string) =>
    store.entriesOn(machine).some(({ config }) => config.name === name);
  const items = clusters.map((found) => {
    const { name, system, backups, machines } = found;
    const madeBy = machines.map((maker) => ` · ${maker.name}`).join('');
    const newest = timeText(backups[0]?.created ?? 0);
    return {
      icon: systemById(system)?.icon ?? 'question',
      label: name,
      description: isTaken(name) ? 'already configured' : (systemById(system)?.title ?? system),
      detail: `${counted(backups.length, 'backup')}, newest: ${newest}${madeBy}`,
      found,
    };
  });
  const picked = await ui.pick(items, { title, placeHolder: 'Select a cluster to add' });
  if (!isTaken(picked.label)) return picked.found;
  const entry = store.entriesOn(machine).find(({ config }) => config.name === picked.label);
  notify(ui.info, `${picked.label} is already configured, and is kept as it is.`, [
    'Add Location…',
    commands.addLocation,
    { entry },
  ]);
  dismiss();
}
