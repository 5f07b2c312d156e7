import { basename } from 'node:path';
import * as vscode from 'vscode';
import { readKeyFile, resolveCluster } from '../../../app/config/resolvedCluster';
import { editConfig } from '../../../core/config/edit';
import type { EncryptionConfig } from '../../../core/config/schema';
import {
  ENCRYPTION_BINDING,
  passphraseSecretName,
  secretVariable,
} from '../../../core/config/secrets';
import { isCancellation } from '../../../core/errors';
import type { BackupFile } from '../../../core/model';
import { commands } from '../../../ids';
import { isUnencrypted, unencryptedCopiesText } from '../../../sheets/encryption';
import { backupFolderLabels } from '../../../sheets/backupFolder';
import { counted, listText } from '../../../text/figures';
import { changeConfigText } from '../../configText';
import { askNewPassphrase, askPassphrase } from '../../secrets/askPassphrase';
import type { Services } from '../../services';
import type { ClusterEntry } from '../../store/clusterStore';
import { chooseCluster } from '../choose';
import type { ClusterArgument } from '../choose';
import { runOperation } from '../runOperation';
import { passphraseNeedOf } from './previousPassphrases';

const TITLE = 'Cluster Backup: Encrypt Backups';

const usesBackupFolder = ({ definition }: ClusterEntry) =>
  backupFolderLabels(definition) !== undefined;

/** *Encrypt Backups…*: turns encryption on for a cluster, and encrypts the backups that it already has. */
export async function encryptBackups(
  services: Services,
  argument?: ClusterArgument,
): Promise<void> {
  const { store, ui } = services;
  const question = 'Select a cluster to encrypt its backups';
  let entry = await chooseCluster(services, argument, question, usesBackupFolder);
  if (entry === undefined) return;
  const { name, file } = entry.config;
  if (!usesBackupFolder(entry)) {
    void ui.info(`The platform stores all backups of ${name}, so they can't be encrypted here.`);
    return;
  }
  const wasOff = entry.config.encryption === 'none';
  // Collected, so that they don't appear as notifications behind the question about existing backups.
  const warnings: string[] = [];
  if (wasOff) {
    const encryption = await askEncryption(services, entry, (text) => warnings.push(text));
    if (encryption === undefined) return;
    await changeConfigText(file, (text) =>
      editConfig(text, ['clusters', name, 'encryption'], encryption),
    );
    await store.reload();
    entry = { ...entry, config: { ...entry.config, encryption } };
    if (passphraseNeedOf(entry) && (entry.config.policy?.schedules ?? []).length > 0) {
      const variable = secretVariable(passphraseSecretName(name));
      warnings.push(`If an agent backs up ${name}, give it the passphrase in ${variable}.`);
    }
  }
  const backups = (await (await store.backupFolderOf(entry)).list(name)).filter(isUnencrypted);
  if (backups.length > 0) return encryptExisting(services, entry, backups, wasOff, warnings);
  if (wasOff) {
    const message = [`New backups of ${name} will be encrypted.`, ...warnings].join(' ');
    void (warnings.length === 0 ? ui.info(message) : ui.warn(message));
    return;
  }
  const actions = passphraseNeedOf(entry) === undefined ? [] : ['Change Passphrase…'];
  void ui
    .info(
      `Encryption is on for ${name}, and the backup folder has no unencrypted backups.`,
      ...actions,
    )
    .then(
      (answer) => answer && vscode.commands.executeCommand(commands.changePassphrase, { entry }),
    );
}

/** Returns the new value of `encryption`, or undefined if the user cancels. A passphrase is stored. */
async function askEncryption(
  services: Services,
  entry: ClusterEntry,
  warn: (text: string) => void,
): Promise<EncryptionConfig | undefined> {
  const { secrets, ui } = services;
  const { name } = entry.config;
  const withPassphrase = {
    icon: 'lock',
    label: 'Passphrase',
    detail: 'VS Code stores it after you enter it. gpg --decrypt can also open the backups',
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
  if (picked === withKeys) return askPublicKeys(services);
  const secret = passphraseSecretName(name);
  const encryption = { passphrase: { secret } };
  const need = passphraseNeedOf({ ...entry, config: { ...entry.config, encryption } });
  // The backup folder may contain backups from an earlier time with encryption, whose passphrase is still valid.
  const hasEncrypted = entry.backups.some(({ files }) =>
    files.some(({ manifest }) => manifest.encryption.kind === 'passphrase'),
  );
  const passphrase =
    need && hasEncrypted
      ? await askPassphrase(ui, need, secrets.tryPassphrase)
      : await askNewPassphrase(
          ui,
          `Enter a new passphrase for backups of ${name}.`,
          entry.definition.passphraseRule,
        );
  if (passphrase === undefined) return undefined;
  await secrets.store(secret, ENCRYPTION_BINDING, passphrase, warn);
  return encryption;
}

/** @throws `openpgp.badKey`, `openpgp.keyExpired`, `config.unreadable` */
async function askPublicKeys({ client, ui }: Services): Promise<EncryptionConfig | undefined> {
  const [use, addMore] = ['Use These Keys', 'Add Another Key…'];
  const paths = new Set<string>();
  for (;;) {
    const file = await ui.openFile({ title: `${TITLE}: Select a public key`, openLabel: 'Choose' });
    if (file !== undefined) paths.add(file.fsPath);
    if (paths.size === 0) return undefined;
    const publicKeys = await Promise.all([...paths].map(readKeyFile));
    await client.call('tryPublicKeys', { publicKeys });
    const encryption = { kind: 'openpgp', publicKeys } as const;
    const warnings = await client.call('encryptionWarnings', { encryption });
    const answer = await ui.decide({
      message: `Encrypt backups for the keys in ${listText([...paths].map((path) => basename(path)))}?`,
      detail: [
        'You need one of the private keys to view, verify or restore a backup.',
        ...warnings.map(({ message, next }) => `${message} ${next}`),
      ].join('\n\n'),
      buttons: [use, addMore],
    });
    if (answer !== addMore) return answer === use ? { publicKeys: [...paths] } : undefined;
  }
}

/** @param knownPassphrase the user has just entered the passphrase */
async function encryptExisting(
  services: Services,
  { config, definition }: ClusterEntry,
  backups: BackupFile[],
  knownPassphrase: boolean,
  warnings: readonly string[],
): Promise<void> {
  const { secrets, ui } = services;
  const { name, encryption } = config;
  const hasKeys = typeof encryption === 'object' && 'publicKeys' in encryption;
  const copies = unencryptedCopiesText(backups) ?? '';
  const answer = await ui.decide({
    message: `Also encrypt ${counted(backups.length, 'existing backup')} of ${name}?`,
    detail: [
      'New backups are encrypted. An existing backup gets a new ID, and its unencrypted file is deleted when the encrypted file is complete.',
      `Without ${hasKeys ? 'one of the private keys' : 'the passphrase'}, nobody can open the backups afterwards. ${copies}`.trim(),
      ...warnings,
    ].join('\n\n'),
    buttons: ['Encrypt Existing Backups'],
    leave: 'Not Now',
  });
  if (answer === undefined) return;
  // The cluster is not contacted, so its token is not needed.
  const withoutTokens = { ...definition, secretFields: [] };
  const cluster = await resolveCluster(config, withoutTokens, secrets.storedOrPrompt);
  const title = `Encrypting backups of ${name}`;
  const params = { cluster, knownPassphrase };
  const result = await runOperation(services, title, 'encryptExisting', params).catch(
    (error: unknown) => {
      if (!isCancellation(error)) throw error;
    },
  );
  if (result === undefined) {
    void ui.warn(
      `Cancelled. Some backups of ${name} may still be unencrypted. To continue, run "Encrypt Backups…" again. ${copies}`.trim(),
    );
    return;
  }
  const done = `Encrypted ${counted(result.done.length, 'backup')} of ${name}.`;
  const failures = result.left.map(
    ({ file, error }) => `${file} is still unencrypted: ${error.message}`,
  );
  const message = [done, ...failures, copies].join(' ').trim();
  void (message === done ? ui.info(message) : ui.warn(message));
}
