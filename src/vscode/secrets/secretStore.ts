import { randomUUID } from 'node:crypto';
import * as vscode from 'vscode';
import type { SecretNeed } from '../../core/config/secrets';
import type { AccessKeys } from '../../core/copies/bucketKeys';
import type { Connection } from '../../servers/workers/caller';
import { OwnedSecrets } from './ownedSecrets';
import type { Ui } from '../ui/ui';
import { messageFrom } from '../ui/messages/message';
import { BucketKeyStore } from './bucketKeyStore';
import { MachineSecrets } from './machineSecrets';

/** The secrets of this machine's clusters: in VS Code's secret storage, and in its environment. */
export class SecretStore extends MachineSecrets {
  readonly server = undefined;
  /** A warning that VS Code may not keep secrets. It is shown once, when the next secret is stored. */
  persistenceWarning: string | undefined;
  /** Called once, when a secret that was stored turns out to be missing. */
  onLost: (() => void) | undefined;

  readonly buckets: BucketKeyStore;
  readonly #owned: OwnedSecrets;

  constructor(
    private readonly storage: vscode.SecretStorage,
    state: vscode.Memento,
    private readonly env: Readonly<Record<string, string | undefined>>,
    ui: () => Ui,
    connection: Connection,
  ) {
    super(ui, connection);
    this.buckets = new BucketKeyStore(storage, state);
    this.#owned = new OwnedSecrets(storage, state, {
      tryPassphrase: this.tryPassphrase,
      onLost: () => {
        this.onLost?.();
        this.onLost = undefined;
      },
    });
  }

  /** A passphrase that was replaced in a terminal gives way to the new one. */
  protected async current(need: SecretNeed): Promise<string | undefined> {
    const own = await this.#ownValue(need);
    const replacement = await this.#replacement(need, own);
    if (replacement === undefined) return own;
    if ('secret' in need.reference) {
      await this.#owned.addPrevious(need, replacement.previous);
      await this.#owned.set(need, replacement.current, true);
    }
    return replacement.current;
  }

  async #replacement(need: SecretNeed, own: string | undefined) {
    if (need.opens === undefined || own === undefined) return undefined;
    return (await import('./scheduleSecrets')).storedReplacementOf(need, own);
  }

  async #ownValue(need: SecretNeed): Promise<string | undefined> {
    if ('secret' in need.reference) return this.#owned.get(need);
    const { readEnvironmentSecret } = await import('../../runtime/secrets/environmentSecret');
    return readEnvironmentSecret(this.env, need.reference.env);
  }

  readonly keyFile = async (path: string) =>
    (await import('../../runtime/cluster/resolvedCluster')).readKeyFile(path);

  storeBucketKeys(id: string, keys: AccessKeys): Promise<void> {
    return this.buckets.store(id, keys);
  }

  async store(
    need: SecretNeed,
    value: string,
    warn = (text: string): unknown => this.ui().warn(messageFrom(text)),
  ): Promise<void> {
    const { ENCRYPTION_BINDING } = await import('../../core/config/secrets');
    const { changeForSchedules } = await import('./scheduleSecrets');
    // The secret is stored here in any case. `SecretsWatcher` reports if the schedules lack it.
    await changeForSchedules(this, need, value).catch(() => undefined);
    await this.#owned.set(need, value, need.binding === ENCRYPTION_BINDING);
    if (this.persistenceWarning !== undefined) warn(this.persistenceWarning);
    // Warn only once: VS Code drops the fourth notification within a second, which may be the important one.
    this.persistenceWarning = undefined;
  }

  async acceptPrevious(need: SecretNeed, added?: string): Promise<void> {
    if ('secret' in need.reference)
      await this.#owned.addPrevious(need, added === undefined ? [] : [added]);
  }

  async isLost(need: SecretNeed): Promise<boolean> {
    return 'secret' in need.reference && this.#owned.isLost(need);
  }

  protected async previous(need: SecretNeed): Promise<string[]> {
    if ('secret' in need.reference) return this.#owned.previous(need);
    const { readPreviousSecrets } = await import('../../runtime/secrets/environmentSecret');
    const own = await readPreviousSecrets(this.env, need.reference.env);
    const { previous = [] } = (await this.#replacement(need, await this.#ownValue(need))) ?? {};
    return [...new Set([...own, ...previous])];
  }

  /** Fires when any secret changed, in any window. */
  get onDidChange(): vscode.Event<vscode.SecretStorageChangeEvent> {
    return this.storage.onDidChange;
  }
}

const MARKER_KEY = 'mark';

/**
 * Checks whether VS Code stores secrets permanently. In a browser it may keep them in memory only, and no API reports
 * that. So a marker is stored, and looked for at the next start.
 *
 * @returns a warning if secrets will or may be lost, otherwise undefined
 */
export async function checkSecretPersistence(
  { secrets, globalState }: Pick<vscode.ExtensionContext, 'secrets' | 'globalState'>,
  isBrowser = vscode.env.uiKind === vscode.UIKind.Web,
): Promise<string | undefined> {
  const expected = globalState.get<string>(MARKER_KEY);
  const found = await secrets.get(MARKER_KEY);
  // Profiles share their secrets, but not their state, so any marker counts.
  if (expected !== undefined && found !== undefined) return undefined;
  const marker = found ?? randomUUID();
  await secrets.store(MARKER_KEY, marker);
  await globalState.update(MARKER_KEY, marker);
  const advice =
    'Keep a copy of your secrets, or write {"env": "NAME"} in the configuration and set that environment variable for VS Code.';
  if (expected !== undefined) {
    return `This VS Code does not store secrets permanently, so it will ask for them again after a reload. ${advice}`;
  }
  if (isBrowser) {
    return `VS Code in a browser may forget secrets when the page is loaded again. ${advice}`;
  }
  return undefined;
}
