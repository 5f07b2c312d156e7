import { isStored } from '../../core/backups/backup';
import { newestRestorable } from '../../core/backups/restorable';
import { messageOf } from '../../core/errors';
import type { UnopenedBackup } from '../../core/backups/observations';
import { backupFolderErrorOf } from '../../runtime/cluster/clusterEntry';
import type { Services } from '../services';
import type { ClusterEntry } from './clusterStore';
import { Observable } from './observable';

/** By the kind of a backup's encryption. */
const PASSPHRASE_FIELDS: Readonly<Record<string, string>> = {
  passphrase: 'encryption.passphrase',
  openpgp: 'encryption.privateKeyPassphrase',
};

/** Keeps what the verdicts need current, although no listing reports its changes: the records of other processes, and the secrets. */
export class Observer extends Observable {
  /** The tests of secrets run one after the other, so that they leave time for other queries. */
  #tests = Promise.resolve();
  readonly #waiting = new Set<ClusterEntry>();
  /** The backup for which each cluster's secrets were last tested. */
  readonly #tested = new WeakMap<ClusterEntry, string | undefined>();

  constructor(private readonly services: Services) {
    super();
    const { store } = services;
    this.subscriptions.push(
      // Like a health check, a test reads stored secrets only once the clusters are shown.
      store.onDidCheck((entry) => {
        void this.#readRecords(entry);
        this.#testSecrets(entry);
      }),
      store.onDidChange((entry) => {
        if (entry && this.#tested.has(entry) && this.#tested.get(entry) !== backupOf(entry)?.id)
          this.#testSecrets(entry);
      }),
    );
    this.everyMinute(() => {
      for (const entry of store.entries) void this.#readRecords(entry);
    });
  }

  async #readRecords(entry: ClusterEntry): Promise<void> {
    const { config, backups, listed } = entry;
    if (!listed || backupFolderErrorOf(entry) !== undefined) return;
    if (!(await this.services.store.probes.responds(config.backupFolder))) return;
    const { readObservations } = await import('./lazyDependencies');
    const observed = await readObservations(config, backups, new Date());
    // A listing in the meantime has read the records too.
    if (backups === entry.backups) this.#update(entry, { observed });
  }

  #testSecrets(entry: ClusterEntry): void {
    if (entry.config.encryption === 'none' || this.#waiting.has(entry)) return;
    this.#waiting.add(entry);
    this.#tests = this.#tests
      .then(async () => {
        this.#waiting.delete(entry);
        this.#update(entry, { unopened: await this.#findUnopened(entry) });
      })
      .catch((error: unknown) => this.services.log.debug(messageOf(error)));
  }

  async #findUnopened(entry: ClusterEntry): Promise<UnopenedBackup | undefined> {
    const { client, secrets } = this.services;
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
      if (need !== undefined && (await secrets.isLost(need))) return { id: backup.id, by: 'lost' };
    }
    if ((passphrase ?? privateKeys) === undefined) return undefined;
    return client.call('findUnopened', { backup, decryption });
  }

  #update(entry: ClusterEntry, found: Pick<ClusterEntry, 'observed' | 'unopened'>): void {
    const stateOf = () => JSON.stringify([entry.observed, entry.unopened]);
    const before = stateOf();
    Object.assign(entry, found);
    if (stateOf() !== before) this.services.policyStatus.refresh(entry);
  }
}

function backupOf({ backups, config }: ClusterEntry) {
  return newestRestorable(backups, config, new Date());
}
