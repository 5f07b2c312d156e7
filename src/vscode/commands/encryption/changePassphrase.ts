import * as vscode from 'vscode';
import type { PassphraseTestResult } from '../../../app/operations/passphraseOperations';
import { previousValuesVariable } from '../../../core/config/secrets';
import type { SecretNeed } from '../../../core/config/secrets';
import { commands } from '../../../ids';
import { askNewPassphrase } from '../../secrets/askPassphrase';
import type { Services } from '../../services';
import type { ClusterEntry } from '../../store/clusterStore';
import { chooseCluster } from '../choose';
import type { ClusterArgument } from '../choose';
import { runOperation } from '../runOperation';
import { passphraseNeedOf, tryOnAllBackups } from './previousPassphrases';
import { counted } from '../../../text/figures';

const REENCRYPT = 'Re-encrypt Backups';

/**
 * *Change Passphrase…*: sets the passphrase for new backups. The previous one is kept to open old backups, which can be
 * re-encrypted.
 */
export async function changePassphrase(
  services: Services,
  argument?: ClusterArgument,
): Promise<void> {
  const { secrets, store, ui } = services;
  const hasPassphrase = (one: ClusterEntry) => passphraseNeedOf(one) !== undefined;
  const entry = await chooseCluster(
    services,
    argument,
    'Select a cluster to change its passphrase',
    hasPassphrase,
  );
  if (entry === undefined) return;
  const { name } = entry.config;
  const need = passphraseNeedOf(entry);
  if (need === undefined) {
    const actions = entry.config.encryption === 'none' ? ['Encrypt Backups…'] : [];
    void ui
      .info(`Backups of "${name}" are not encrypted with a passphrase.`, ...actions)
      .then(
        (answer) => answer && vscode.commands.executeCommand(commands.encryptBackups, { entry }),
      );
    return;
  }
  const { reference } = need;
  const sharing = store.entries.filter((one) => isSameSecret(passphraseNeedOf(one), need));
  if ('secret' in reference) {
    const clusterNames = sharing.map(({ config }) => config.name).join(', ');
    const value = await askNewPassphrase(
      ui,
      `Enter the new passphrase for backups of ${clusterNames}.`,
      sharing.find(({ definition }) => definition.passphraseRule)?.definition.passphraseRule,
    );
    if (value === undefined) return;
    await secrets.store(reference.secret, need.binding, value);
    void ui.info(
      `The new passphrase is stored. New backups of ${clusterNames} will be encrypted with it.`,
    );
  } else {
    const { env } = reference;
    void ui.info(
      `The passphrase of "${name}" comes from the environment variable ${env}. Set ${env} to the new passphrase and ${previousValuesVariable(env)} to the previous one, then restart VS Code.`,
    );
  }
  for (const one of store.entries.filter((other) => isSameSecret(passphraseNeedOf(other), need))) {
    await offerReencryption(services, one);
  }
}

function isSameSecret(one: SecretNeed | undefined, other: SecretNeed): boolean {
  return JSON.stringify(one?.reference) === JSON.stringify(other.reference);
}

/** Offers to re-encrypt the backups that still need a previous passphrase. */
async function offerReencryption(services: Services, entry: ClusterEntry): Promise<void> {
  const { secrets, store, ui } = services;
  const { name } = entry.config;
  const cluster = await store.resolve(entry, secrets.stored);
  const tried = await tryOnAllBackups(services, entry, cluster.decryption);
  const count = (by: PassphraseTestResult['opens']) =>
    tried.filter(({ opens }) => opens === by).length;
  const [old, unopenable] = [count('former'), count('neither')];
  if (unopenable > 0) {
    void ui.warn(
      `None of the stored passphrases opens ${counted(unopenable, 'backup')} of ${name}. To add a previous passphrase, run "Enter Secrets…" on the cluster.`,
    );
  }
  if (old === 0) return;
  const answer = await ui.decide({
    message: `Re-encrypt the old backups of ${name} with the new passphrase?`,
    detail: `Backups that need a previous passphrase: ${old} of ${tried.length}. That passphrase is kept. After re-encryption, these backups open only with the new one. Each backup is rewritten and verified before it replaces the old file.`,
    buttons: [REENCRYPT],
    leave: 'Not Now',
  });
  if (answer !== REENCRYPT) return;
  const title = `Re-encrypting backups of ${name}`;
  const { done, left } = await runOperation(services, title, 'encryptAgain', { cluster });
  const failed = left.map(({ file, error }) => `${file}: ${error.message}`).join(' ');
  if (failed === '') {
    void ui.info(
      `Re-encrypted ${counted(done.length, 'backup')} of ${name} with the new passphrase.`,
    );
  } else {
    void ui.warn(
      `${name}: ${counted(done.length, 'backup')} re-encrypted, ${left.length} failed and unchanged. ${failed}`,
    );
  }
}
