import { basename } from 'node:path';
import { editConfig } from '../../core/config/edit';
import type { EncryptionConfig } from '../../core/config/schema';
import { passphraseSecretName, secretVariable } from '../../core/config/secrets';
import { commands } from '../../ids';
import { backupFolderLabels } from '../../sheets/backupFolder';
import { listText } from '../../text/figures';
import { changeConfigText, configFileOf } from '../configText';
import type { Machine } from '../machines/machine';
import { askNewPassphrase, askPassphrase } from '../secrets/askPassphrase';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { chooseCluster } from '../commands/choose';
import type { ClusterArgument } from '../commands/choose';
import { filterOf } from '../commands/filters';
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
  if (entry === undefined) return;
  const { name } = entry.config;
  if (!usesBackupFolder(entry)) {
    void ui.info(`The platform stores all backups of ${name}, so they can't be encrypted here.`);
    return;
  }
  const wasOff = entry.config.encryption === 'none';
  // Collected, so that they don't appear as notifications behind the question about existing backups.
  const warnings: string[] = [];
  if (wasOff) {
    entry = await turnOnEncryption(services, entry, (text) => warnings.push(text));
    if (entry === undefined) return;
  }
  if (await encryptFiles(services, entry, { knownPassphrase: wasOff, warnings })) return;
  if (wasOff) {
    const text = `New backups of ${name} will be encrypted.`;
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
    `All backups and copies of ${name} have the configured encryption.`,
    passphraseNeedOf(entry) && ['Change Passphrase…', commands.changePassphrase, { entry }],
  );
}

/** Asks how new backups are encrypted, and saves that. Returns the changed cluster, or undefined if the user cancels. */
export async function turnOnEncryption(
  services: Services,
  entry: ClusterEntry,
  warn: (text: string) => void,
): Promise<ClusterEntry | undefined> {
  const { name, policy } = entry.config;
  const encryption = await askEncryption(services, entry, warn);
  if (encryption === undefined) return undefined;
  await changeConfigText(services, configFileOf(entry), (text) =>
    editConfig(text, ['clusters', name, 'encryption'], encryption),
  );
  const changed = { ...entry, config: { ...entry.config, encryption } };
  if (entry.server === undefined && passphraseNeedOf(changed) && policy?.schedules?.length) {
    const variable = secretVariable(passphraseSecretName(name));
    warn(`If an agent backs up ${name}, give it the passphrase in ${variable}.`);
  }
  return changed;
}

/** Returns the new value of `encryption`, or undefined if the user cancels. A passphrase is stored. */
async function askEncryption(
  services: Services,
  entry: ClusterEntry,
  warn: (text: string) => void,
): Promise<EncryptionConfig | undefined> {
  const machine = services.machines.of(entry);
  const { secrets } = machine;
  const ui = setupUiFor(services.ui, entry);
  const { name } = entry.config;
  const withPassphrase = {
    icon: 'lock',
    label: 'Passphrase',
    detail: `${entry.server ?? 'VS Code'} stores it after you enter it. gpg --decrypt can also open the backups`,
  };
  const withKeys = {
    icon: 'key',
    label: 'OpenPGP public keys',
    detail: 'Only the owners of the private keys can open the backups',
  };
  const picked = await ui.pick([withPassphrase, withKeys], {
    title: TITLE,
    placeHolder: `Select how to encrypt the backups of ${name}`,
  });
  if (picked === undefined) return undefined;
  if (picked === withKeys) return askPublicKeys(services, machine);
  const secret = passphraseSecretName(name);
  const encryption = { passphrase: { secret } };
  const need = passphraseNeedOf({ ...entry, config: { ...entry.config, encryption } });
  if (need === undefined) return undefined;
  // The backup folder may contain backups from an earlier time with encryption, whose passphrase is still valid.
  const hasEncrypted = entry.backups.some(({ files }) =>
    files.some(({ manifest }) => manifest.encryption.kind === 'passphrase'),
  );
  const passphrase = hasEncrypted
    ? await askPassphrase(ui, need, secrets.tryPassphrase)
    : await askNewPassphrase(
        ui,
        `Enter a new passphrase for backups of ${name}.`,
        entry.definition.passphraseRule,
      );
  if (passphrase === undefined) return undefined;
  await secrets.store(need, passphrase, warn);
  return encryption;
}

/** @throws `openpgp.badKey`, `openpgp.keyExpired`, `config.unreadable` */
async function askPublicKeys(
  { ui }: Services,
  machine: Machine,
): Promise<EncryptionConfig | undefined> {
  const use = 'Use These Keys';
  const addMore = 'Add Another Key…';
  const paths = new Set<string>();
  for (;;) {
    const file = await askFilePath(ui, machine, `${TITLE}: Select a public key`);
    if (file !== undefined) paths.add(file);
    if (paths.size === 0) return undefined;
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
    if (answer !== addMore) return answer === use ? { publicKeys: [...paths] } : undefined;
  }
}
