import { basename } from 'node:path';
import { encryptedNoun } from '../../core/config/encryptedFiles';
import { askNewPassphrase } from '../../flows/encryption/askNewPassphrase';
import * as journey from '../../flows/encryption/turnOnEncryption';
import { commands } from '../../ids';
import { backupFolderLabels } from '../../sheets/backupFolder';
import { listText } from '../../text/figures';
import { changeConfigText, configFileOf } from '../configText';
import type { Machine } from '../machines/machine';
import { askPassphrase } from '../secrets/askPassphrase';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { chooseCluster, type ClusterArgument } from '../commands/choose';
import { filterOf } from '../commands/filters';
import { dismiss, unlessDismissed } from '../ui/dismissal';
import { editorDialog } from '../ui/editorDialog';
import { askFilePath, setupUiFor } from '../ui/machineUi';
import { encryptFiles } from './encryptFiles';
import { passphraseNeedOf } from './previousPassphrases';
import { fitDialog } from '../ui/messages/dialog';
import { notify } from '../ui/messages/notify';
import { nextSetupStep } from '../ui/setupSteps';

const TITLE = 'Cluster Backup: Encrypt Backups';

const usesBackupFolder = filterOf(
  ({ definition }: ClusterEntry) => backupFolderLabels(definition) !== undefined,
  { text: "The platform stores all backups, so they can't be encrypted here." },
);

/** *Encrypt Backups…*: turns encryption on for a cluster, and brings its backups and copies to that encryption. */
export async function encryptBackups(
  services: Services,
  argument?: ClusterArgument,
): Promise<void> {
  const { ui } = services;
  const question = 'Select a cluster to encrypt its backups';
  let entry = await chooseCluster(services, argument, question, usesBackupFolder);
  const { name } = entry.config;
  if (!usesBackupFolder(entry)) {
    void ui.info(`The platform stores all backups of ${name}, so they can't be encrypted here.`);
    return;
  }
  const noun = encryptedNoun(entry.definition.capabilities);
  const wasOff = entry.config.encryption === 'none';
  // Collected, so that they don't appear as notifications behind the question about existing backups.
  const warnings: string[] = [];
  if (wasOff) entry = await turnOnEncryption(services, entry, (text) => warnings.push(text));
  if (await encryptFiles(services, entry, { knownPassphrase: wasOff, warnings })) return;
  if (wasOff) {
    const text = `New ${noun} of ${name} will be encrypted.`;
    const backUp = ['Back Up Now', commands.createBackup, { entry }] as const;
    notify(
      warnings.length === 0 ? ui.info : ui.warn,
      { text, more: warnings.join(' ') },
      backUp,
      nextSetupStep(entry),
    );
    return;
  }
  notify(
    ui.info,
    `All ${noun} and copies of ${name} have the configured encryption.`,
    passphraseNeedOf(entry) && ['Change Passphrase…', commands.changePassphrase, { entry }],
  );
}

/** Asks how new backups are encrypted, and saves that. Returns the changed cluster. */
export async function turnOnEncryption(
  services: Services,
  entry: ClusterEntry,
  warn: (text: string) => void,
): Promise<ClusterEntry> {
  const machine = services.machines.of(entry);
  const dialog = editorDialog(services.ui, TITLE, entry);
  const caller: journey.TurningOnCaller = {
    dialog: { ...dialog, note: warn },
    changeConfig: (_file, change) => changeConfigText(services, configFileOf(entry), change),
    async providePassphrase(config) {
      const need = passphraseNeedOf({ ...entry, config }) ?? dismiss();
      const passphrase = hasPassphraseBackups(entry)
        ? await askPassphrase(setupUiFor(services.ui, entry), need, machine.secrets.tryPassphrase)
        : await askNewPassphrase(dialog, config.name, need.rule, entry.definition.capabilities);
      await machine.secrets.store(need, passphrase, warn);
    },
    reachesSchedules: entry.server !== undefined,
    publicKeys: {
      secretStore: entry.server ?? 'VS Code',
      noun: encryptedNoun(entry.definition.capabilities),
      askFiles: () => askPublicKeys(services, machine),
    },
  };
  const config = await journey.turnOnEncryption(caller, entry.config);
  return { ...entry, config };
}

/** The backup folder may contain backups from an earlier time with encryption, whose passphrase is still valid. */
function hasPassphraseBackups({ backups }: ClusterEntry): boolean {
  return backups.some(({ files }) =>
    files.some(({ manifest }) => manifest.encryption.kind === 'passphrase'),
  );
}

/** @throws `openpgp.badKey`, `openpgp.keyExpired`, `config.unreadable` */
async function askPublicKeys({ ui }: Services, machine: Machine): Promise<string[]> {
  const use = 'Use These Keys';
  const addMore = 'Add Another Key…';
  const paths = new Set<string>();
  for (;;) {
    const asking = askFilePath(ui, machine, `${TITLE}: Select a public key`);
    // Closing the dialog for a further key leads back to the keys that are selected.
    const file = paths.size === 0 ? await asking : await unlessDismissed(asking);
    if (file !== undefined) paths.add(file);
    const publicKeys = await Promise.all([...paths].map(machine.secrets.keyFile));
    await machine.call('tryPublicKeys', { publicKeys });
    const encryption = { kind: 'openpgp', publicKeys } as const;
    const warnings = await machine.call('encryptionWarnings', { encryption });
    const answer = await ui.decide({
      ...fitDialog(
        `Encrypt backups for the keys in ${listText([...paths].map((path) => basename(path)))}?`,
        [
          'You need one of the private keys to open a backup.',
          ...warnings.map(({ message }) => message),
        ],
        warnings.map(({ next }) => next),
      ),
      buttons: [use, addMore],
    });
    if (answer === use) return [...paths];
  }
}
