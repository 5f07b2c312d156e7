import type { PassphraseTestResult } from '../../runtime/calls/passphraseOperations';
import { secretNeeds } from '../../core/config/secretNeeds';
import type { SecretNeed } from '../../core/config/secrets';
import type { DecryptionSecrets } from '../../core/ports';
import { counted } from '../../text/figures';
import { configuredDecryption } from '../secrets/decryption';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { unlessDismissed } from '../ui/dismissal';
import { setupUiFor } from '../ui/machineUi';
import { withProgress } from '../ui/progress';
import { progressAsText } from '../ui/progressText';
import { notify } from '../ui/messages/notify';
import { commands } from '../../ids';

/** Returns the secret that a cluster's backups are encrypted with, if it is a passphrase. */
export function passphraseNeedOf({ config, definition }: ClusterEntry): SecretNeed | undefined {
  return secretNeeds(config, definition).find(({ opens }) => opens !== undefined);
}

/** Finds out which passphrase opens each backup of a cluster, with cancellable progress. */
function tryOnAllBackups(
  { machines }: Services,
  { server, config: { name, backupFolder } }: ClusterEntry,
  decryption: DecryptionSecrets,
): Promise<PassphraseTestResult[]> {
  return withProgress(`Testing the passphrase on the backups of ${name}`, ({ signal, report }) =>
    machines
      .of({ server })
      .call(
        'tryPassphrases',
        { backupFolder, cluster: name, decryption },
        { signal, progress: progressAsText(report) },
      ),
  );
}

/** Asks for previous passphrases until all backups open or the user stops. Stores those that open a backup. */
export async function askPreviousPassphrases(
  services: Services,
  entry: ClusterEntry,
): Promise<void> {
  const need = passphraseNeedOf(entry);
  if (need === undefined || 'env' in need.reference) return;
  const { secrets } = services.machines.of(entry);
  const ui = setupUiFor(services.ui, entry);
  const { name } = entry.config;
  const tried = await tryOnAllBackups(services, entry, await configuredDecryption(services, entry));
  let locked = tried.filter(({ opens }) => opens === 'neither');
  await secrets.acceptPrevious(need);
  if (locked.length === 0) return;
  for (let note = ''; locked[0] !== undefined;) {
    const asking = ui.input({
      title: 'Cluster Backup: Previous Passphrase',
      prompt: `${note}No stored passphrase opens ${counted(locked.length, 'backup')} of ${name}. Enter the previous passphrase of ${locked[0].file}.`,
      password: true,
    });
    const passphrase = await unlessDismissed(asking);
    if (!passphrase) {
      const text = `No stored passphrase opens ${counted(locked.length, 'backup')} of ${name}.`;
      notify(ui.warn, text, ['Enter Secrets…', commands.enterSecrets, { entry }]);
      return;
    }
    const results = await tryOnAllBackups(services, entry, { passphrase });
    const opened = new Set(results.filter(({ opens }) => opens === 'present').map(({ id }) => id));
    const stillLocked = locked.filter(({ id }) => !opened.has(id));
    const isUseful = stillLocked.length < locked.length;
    if (isUseful) await secrets.acceptPrevious(need, passphrase);
    note = isUseful ? 'That passphrase is stored. ' : 'That passphrase was wrong. ';
    locked = stillLocked;
  }
  const text = `The stored passphrases now open all backups of ${name} that have a passphrase.`;
  notify(ui.info, text, ['Show Overview', commands.showOverview, { entry }]);
}
