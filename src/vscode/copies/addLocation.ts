import * as vscode from 'vscode';
import { backupsInFolder } from '../../runtime/cluster/clusterEntry';
import type { ClusterConfig } from '../../core/config/parse';
import { isRemote, locationText } from '../../core/copies/copyAddress';
import { undecidedEncryption } from '../../core/copies/encryptedCopies';
import { coreErrors, toErrorInfo } from '../../core/errors';
import * as journey from '../../flows/copies/addLocation';
import { findLocation, type LocationPrompts } from '../../flows/copies/findLocation';
import { commands } from '../../ids';
import { changeConfigText, configFileOf } from '../configText';
import { editorErrors } from '../editorErrors';
import type { Machine } from '../machines/machine';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { dismiss, unlessDismissed } from '../ui/dismissal';
import { setupUiFor } from '../ui/machineUi';
import { errorMessage } from '../ui/messages/errorMessage';
import { notify } from '../ui/messages/notify';
import { nextSetupStep } from '../ui/setupSteps';
import { chooseCluster, type ClusterArgument } from '../commands/choose';
import { filterOf, endWithAdvice } from '../commands/filters';
import { PALETTE_CAPABILITIES } from '../commands/paletteCapabilities';
import { withCurrentEntry } from '../commands/runCommand';
import { LocationWizard } from './locationSteps';
import type { CallOptions } from '../../servers/workers/caller';
import { testWithKeys } from './bucketKeys';
import { editorDialog, failureDialog } from '../ui/editorDialog';

const CHANGE = 'Change Settings';
const TRY_AGAIN = 'Try Again';

const ON_PLATFORM = { text: "The platform stores all backups, so they can't be copied." };

/** *Add Location for Copies (Folder, S3, rclone)…*: asks for the address, tests it, writes the configuration and copies. */
export async function addLocation(services: Services, argument?: ClusterArgument): Promise<void> {
  const { ui } = services;
  const canCopy = filterOf<ClusterEntry>(PALETTE_CAPABILITIES.backupFolder, ON_PLATFORM);
  const entry = await chooseCluster(services, argument, 'Select a cluster to copy', canCopy);
  if (!canCopy(entry)) endWithAdvice(services, ON_PLATFORM);
  const { name } = entry.config;
  const address = await askAndAddLocation(services, entry);
  const added = withCurrentEntry(services, { entry }) as { entry: ClusterEntry };
  if (entry.config.isEncryptionUndecided && isRemote(address)) {
    const refusal = coreErrors.encryptionUndecided(undecidedEncryption(name, address));
    notify(
      ui.warn,
      errorMessage(toErrorInfo(refusal), `Decide whether to encrypt the backups of ${name}.`),
      ['Encrypt Backups…', commands.encryptBackups, added],
      ['Open Configuration', commands.openConfig, added],
    );
    return;
  }
  const hasBackups = backupsInFolder(entry).length > 0;
  const step = nextSetupStep(added.entry);
  // With a step left, such as the encryption, the user decides what comes first.
  if (hasBackups && step === undefined) {
    await vscode.commands.executeCommand(commands.copyBackups, added);
    return;
  }
  notify(
    ui.info,
    `New backups of ${name} will be copied to ${locationText(address)}.`,
    hasBackups
      ? ['Copy Backups Now', commands.copyBackups, added]
      : ['Back Up Now', commands.createBackup, added],
    step,
  );
}

/** Returns the address that was added. */
async function askAndAddLocation(services: Services, entry: ClusterEntry): Promise<string> {
  const machine = services.machines.of(entry);
  const { config } = entry;
  const dialog = editorDialog(services.ui, titleFor(config), entry);
  const caller: journey.LocationCaller = {
    ...newLocationPrompts(services, machine, config),
    dialog,
    machine,
    changeConfig: (_file, change) => changeConfigText(services, configFileOf(entry), change),
  };
  return (await journey.addLocation(caller, config)) ?? dismiss();
}

function titleFor({ name }: ClusterConfig): string {
  return `Add Location for Copies of ${name}`;
}

export function newLocationPrompts(
  services: Services,
  machine: Machine,
  config: ClusterConfig,
): LocationPrompts {
  const wizard = new LocationWizard(setupUiFor(services.ui, machine), {
    title: titleFor(config),
    problemOf: (address) => journey.locationProblem(config, address),
    loadRemotes: () => loadRemotes(machine),
  });
  return locationPrompts(services, machine, wizard);
}

/** @throws `copies.noRclone`, `editor.noItems` */
export async function loadRemotes(machine: Machine): Promise<string[]> {
  const remotes = await machine.call('rcloneRemotes', {});
  if (remotes.length > 0) return remotes;
  throw editorErrors.noItems({
    message: 'rclone has no remote yet: set one up with "rclone config".',
    next: 'Then add the location again.',
  });
}

/** Asks until an address passes a test, and returns its result. */
export async function askUntilItWorks<T>(
  services: Services,
  machine: Machine,
  wizard: LocationWizard,
  test: (address: string, options: CallOptions) => Promise<T>,
): Promise<T> {
  const found = await findLocation(locationPrompts(services, machine, wizard), test);
  return (found ?? dismiss()).result;
}

function locationPrompts(
  services: Services,
  machine: Machine,
  wizard: LocationWizard,
): LocationPrompts {
  return {
    // In the summary of a set-up, Escape is how the user says that there is to be no location.
    askAddress: () => unlessDismissed(wizard.ask()),
    withKeys: (address, test) => testWithKeys(services, machine, address, wizard.keys, test),
    async wantsRetry(address, error) {
      services.log.warn(`Location ${locationText(address)}: ${error.code}: ${error.message}`);
      const dialog = failureDialog('The test of the location failed.', error);
      const answer = await services.ui.decide({ ...dialog, buttons: [CHANGE, TRY_AGAIN] });
      return answer === TRY_AGAIN;
    },
  };
}
