import { randomUUID } from 'node:crypto';
import * as vscode from 'vscode';
import type { SecretLookup, SecretNeed } from '../../core/config/secrets';
import type { TryPassphrase } from './askPassphrase';
import { OwnedSecrets } from './ownedSecrets';
import type { Ui } from '../ui/ui';
import { messageFrom } from '../ui/messages/message';
import { BucketKeyStore } from './bucketKeyStore';

/** Looks up, asks for and stores the secrets that a configuration refers to. */
export class SecretStore {
  /** Set when the commands are registered. */
  tryPassphrase: TryPassphrase | undefined;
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
    private readonly ui: () => Ui,
  ) {
    this.buckets = new BucketKeyStore(storage, state);
    this.#owned = new OwnedSecrets(storage, state, {
      tryPassphrase: async (...given) => this.tryPassphrase?.(...given),
      onLost: () => {
        this.onLost?.();
        this.onLost = undefined;
      },
    });
  }

  /** Looks up a secret without prompting. */
  readonly stored: SecretLookup = Object.assign(
    async (need: SecretNeed) =>
      'env' in need.reference
        ? (await import('../../runtime/secrets/environmentSecret')).readEnvironmentSecret(
            this.env,
            need.reference.env,
          )
        : this.#owned.get(need),
    { previous: (need: SecretNeed) => this.#previousPassphrases(need) },
  );

  /** Looks up a secret, and prompts if it is not stored. Returns undefined if the user cancels. */
  readonly storedOrPrompt: SecretLookup = Object.assign(
    async (need: SecretNeed) =>
      (await this.stored(need)) ?? ('env' in need.reference ? undefined : this.ask(need)),
    { previous: (need: SecretNeed) => this.#previousPassphrases(need) },
  );

  /** Asks for a secret and stores it. */
  async ask(need: SecretNeed): Promise<string | undefined> {
    const { reference } = need;
    if ('env' in reference) return undefined;
    const value =
      need.opens === undefined
        ? await this.ui().input({
            title: 'Cluster Backup: Enter Secret',
            prompt: `Enter the ${need.title}. It will be stored as "${reference.secret}" and used only for this purpose.`,
            password: true,
          })
        : await (
            await import('./askPassphrase')
          ).askPassphrase(this.ui(), need, this.tryPassphrase);
    if (value === undefined || value === '') return undefined;
    await this.store(need, value);
    return value;
  }

  /**
   * Stores a secret. A replaced passphrase is kept, to open old backups.
   *
   * @param warn tells the user that VS Code may lose the secret
   */
  async store(
    need: SecretNeed,
    value: string,
    warn = (text: string): unknown => this.ui().warn(messageFrom(text)),
  ): Promise<void> {
    const { ENCRYPTION_BINDING } = await import('../../core/config/secrets');
    await this.#owned.set(need, value, need.binding === ENCRYPTION_BINDING);
    if (this.persistenceWarning !== undefined) warn(this.persistenceWarning);
    // Warn only once: VS Code drops the fourth notification within a second, which may be the important one.
    this.persistenceWarning = undefined;
  }

  /** Accepts the stored previous passphrases as complete, so that lost ones are no longer reported. Can add one. */
  async acceptPrevious(need: SecretNeed, added?: string): Promise<void> {
    if ('secret' in need.reference)
      await this.#owned.addPrevious(need, added === undefined ? [] : [added]);
  }

  /** Whether a secret, or its previous passphrases, were stored and are now missing. */
  async isLost(need: SecretNeed): Promise<boolean> {
    return 'secret' in need.reference && this.#owned.isLost(need);
  }

  async #previousPassphrases(need: SecretNeed): Promise<string[]> {
    if ('secret' in need.reference) return this.#owned.previous(need);
    const { readPreviousSecrets } = await import('../../runtime/secrets/environmentSecret');
    return readPreviousSecrets(this.env, need.reference.env);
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
