import { isStored } from '../../core/backups/backup';
import { newestRestorable } from '../../core/backups/restorable';
import { messageOf } from '../../core/errors';
import type { UnopenedBackup } from '../../core/backups/observations';
import type { Services } from '../services';
import type { ClusterEntry } from './clusterStore';
import { MachineQueues } from './machineQueues';
import { Observable } from './observable';

/** By the kind of a backup's encryption. */
const PASSPHRASE_FIELDS: Readonly<Record<string, string>> = {
  passphrase: 'encryption.passphrase',
  openpgp: 'encryption.privateKeyPassphrase',
};

/** Tests whether each cluster's secrets open its newest restorable backup, which no listing reports. */
export class Observer extends Observable {
  /** The tests of secrets run one after the other, so that they leave time for other queries. */
  readonly #tests = new MachineQueues();
  readonly #waiting = new Set<ClusterEntry>();
  /** The backup for which each cluster's secrets were last tested. */
  readonly #tested = new WeakMap<ClusterEntry, string | undefined>();

  constructor(private readonly services: Services) {
    super();
    const { store } = services;
    this.subscriptions.push(
      // Like a health check, a test reads stored secrets only once the clusters are shown.
      store.onDidCheck((entry) => this.#testSecrets(entry)),
      store.onDidChange((entry) => {
        if (entry && this.#tested.has(entry) && this.#tested.get(entry) !== backupOf(entry)?.id)
          this.#testSecrets(entry);
      }),
    );
  }

  #testSecrets(entry: ClusterEntry): void {
    if (entry.config.encryption === 'none' || this.#waiting.has(entry)) return;
    this.#waiting.add(entry);
    this.#tests
      .add(entry, async () => {
        this.#waiting.delete(entry);
        const unopened = await this.#findUnopened(entry);
        if (JSON.stringify(unopened) === JSON.stringify(entry.unopened)) return;
        entry.unopened = unopened;
        this.services.policyStatus.refresh(entry);
      })
      .catch((error: unknown) => this.services.log.debug(messageOf(error)));
  }

  async #findUnopened(entry: ClusterEntry): Promise<UnopenedBackup | undefined> {
    const machine = this.services.machines.of(entry);
    const backup = backupOf(entry);
    this.#tested.set(entry, backup?.id);
    if (backup === undefined || !isStored(backup)) return undefined;
    const { configuredDecryption } = await import('../secrets/decryption');
    const decryption = await configuredDecryption(this.services, entry);
    const { passphrase, keyPassphrase, privateKeys } = decryption;
    if ((passphrase ?? keyPassphrase) === undefined) {
      const { secretNeeds } = await import('../../core/config/secretNeeds');
      const wanted = PASSPHRASE_FIELDS[backup.files[0].manifest.encryption.kind];
      const need = secretNeeds(entry.config, entry.definition).find(
        ({ field }) => field === wanted,
      );
      if (need !== undefined && (await machine.secrets.isLost(need)))
        return { id: backup.id, by: 'lost' };
    }
    if ((passphrase ?? privateKeys) === undefined) return undefined;
    return machine.call('findUnopened', { backup, decryption });
  }
}

function backupOf({ backups, config }: ClusterEntry) {
  return newestRestorable(backups, config, new Date());
}
