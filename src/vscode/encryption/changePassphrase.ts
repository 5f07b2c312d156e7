import * as vscode from 'vscode';
import { previousValuesVariable, type SecretNeed } from '../../core/config/secrets';
import { applicableEntries } from '../../core/model/sheet';
import * as journey from '../../flows/encryption/changePassphrase';
import { commands } from '../../ids';
import type { OnMachine } from '../../runtime/cluster/clusterEntry';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { chooseCluster, type ClusterArgument } from '../commands/choose';
import { filterOf } from '../commands/filters';
import { editorDialog } from '../ui/editorDialog';
import { encryptFiles } from './encryptFiles';
import { passphraseNeedOf } from './previousPassphrases';

/**
 * *Change Passphrase (Password)…*: sets the passphrase for new backups. The previous one is kept to open old backups, which can be
 * re-encrypted.
 */
export async function changePassphrase(
  services: Services,
  argument?: ClusterArgument,
): Promise<void> {
  const { ui } = services;
  const hasPassphrase = filterOf((one: ClusterEntry) => passphraseNeedOf(one) !== undefined, {
    text: 'No cluster encrypts its backups with a passphrase.',
    next: { button: 'Encrypt Backups…', command: commands.encryptBackups },
  });
  const entry = await chooseCluster(
    services,
    argument,
    'Select a cluster to change its passphrase',
    hasPassphrase,
  );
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
  if ('secret' in reference) {
    await changeStoredPassphrase(services, entry, need);
  } else {
    const { env } = reference;
    void ui.info({
      text: `The passphrase of "${name}" comes from the environment variable ${env}.`,
      next: `Run "cluster-backup manage passphrase ${name} --change" in a terminal.${entry.server === undefined ? ` Then restart VS Code with the new passphrase in ${env}, and the previous one in ${previousValuesVariable(env)}.` : ''}`,
    });
  }
  for (const { entry: one } of await clustersSharing(services, entry, need)) {
    // A passphrase from the environment has not changed yet.
    await encryptFiles(services, one, { knownPassphrase: 'secret' in reference });
  }
}

async function changeStoredPassphrase(services: Services, entry: ClusterEntry, need: SecretNeed) {
  const { secrets } = services.machines.of(entry);
  const sharing = await clustersSharing(services, entry, need);
  const previous = (await secrets.stored.previous?.(need)) ?? [];
  const caller: journey.PassphraseCaller = {
    dialog: editorDialog(services.ui, 'Cluster Backup: Passphrase', entry),
    known: applicableEntries([await secrets.stored(need), ...previous]),
    async isLocked({ name: cluster, backupFolder }, [passphrase = '', ...previousPassphrases]) {
      const decryption = { passphrase, previousPassphrases };
      const newest = await secrets.tryPassphrase({ backupFolder, cluster }, decryption);
      return newest?.opens === 'neither';
    },
    async store(passphrase, entered) {
      for (const one of sharing) {
        for (const value of entered) await secrets.acceptPrevious(one.need, value);
        await secrets.store(one.need, passphrase);
      }
    },
  };
  const clusters = sharing.map((one) => ({
    config: one.entry.config,
    rule: one.need.rule,
    capabilities: one.entry.definition.capabilities,
  }));
  await journey.changePassphrase(caller, clusters);
}

/** A stored secret of the same name is another one if it is in another configuration file, or has another value. */
async function clustersSharing({ machines, store }: Services, on: OnMachine, changed: SecretNeed) {
  const { secrets } = machines.of(on);
  const isSame = async (need: SecretNeed) =>
    JSON.stringify(need.reference) === JSON.stringify(changed.reference) &&
    ('env' in need.reference ||
      (need.file === changed.file &&
        (await secrets.stored(need)) === (await secrets.stored(changed))));
  const sharing: { entry: ClusterEntry; need: SecretNeed }[] = [];
  for (const entry of store.entriesOn(on)) {
    const need = passphraseNeedOf(entry);
    if (need !== undefined && (await isSame(need))) sharing.push({ entry, need });
  }
  return sharing;
}
