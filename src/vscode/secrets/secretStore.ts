import { createHash, randomUUID } from 'node:crypto';
import * as vscode from 'vscode';
import type { SecretLookup, SecretNeed } from '../../core/config/secrets';
import type { TryPassphrase } from './askPassphrase';
import type { Ui } from '../ui/ui';
import { messageFrom } from '../ui/messages/message';

/**
 * The secrets in VS Code's secret storage. Each key includes the address that the secret was entered for, so a
 * configuration that points the same name at another host finds nothing and the user is asked.
 */
export class SecretStore {
  /** Set when the commands are registered. */
  tryPassphrase: TryPassphrase | undefined;
  /** A warning that VS Code may not keep secrets. It is shown once, when the next secret is stored. */
  persistenceWarning: string | undefined;
  /** Called once, when a secret that was stored turns out to be missing. */
  onLost: (() => void) | undefined;

  /** @param state records which secrets exist, because VS Code silently deletes those that it can't decrypt */
  constructor(
    private readonly storage: vscode.SecretStorage,
    private readonly state: vscode.Memento,
    private readonly env: Readonly<Record<string, string | undefined>>,
    private readonly ui: () => Ui,
  ) {}

  /** Looks up a secret without prompting. */
  readonly stored: SecretLookup = Object.assign(
    async ({ reference, binding }: SecretNeed) =>
      'env' in reference
        ? (await import('../../runtime/secrets/environmentSecret')).readEnvironmentSecret(
            this.env,
            reference.env,
          )
        : this.#get(storageKey(reference.secret, binding)),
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
    await this.store(reference.secret, need.binding, value);
    return value;
  }

  /**
   * Stores a secret. A replaced passphrase is kept, to open old backups.
   *
   * @param warn tells the user that VS Code may lose the secret
   */
  async store(
    name: string,
    binding: string,
    value: string,
    warn = (text: string): unknown => this.ui().warn(messageFrom(text)),
  ): Promise<void> {
    const { ENCRYPTION_BINDING } = await import('../../core/config/secrets');
    const key = storageKey(name, binding);
    const before = await this.storage.get(key);
    if (binding === ENCRYPTION_BINDING && before !== undefined && before !== value) {
      const previous = [before, ...(await this.#readPrevious(key))].filter((one) => one !== value);
      await this.#set(PREVIOUS_PREFIX + key, JSON.stringify([...new Set(previous)]));
    }
    await this.#set(key, value);
    if (this.persistenceWarning !== undefined) warn(this.persistenceWarning);
    // Warn only once: VS Code drops the fourth notification within a second, which may be the important one.
    this.persistenceWarning = undefined;
  }

  /** Accepts the stored previous passphrases as complete, so that lost ones are no longer reported. Can add one. */
  async acceptPrevious({ reference, binding }: SecretNeed, added?: string): Promise<void> {
    if ('env' in reference) return;
    const key = storageKey(reference.secret, binding);
    const all = [...(await this.#readPrevious(key)), ...(added === undefined ? [] : [added])];
    await this.#set(PREVIOUS_PREFIX + key, JSON.stringify(all));
  }

  /** Whether a secret, or its previous passphrases, were stored and are now missing. */
  async isLost({ reference, binding }: SecretNeed): Promise<boolean> {
    if ('env' in reference) return false;
    const key = storageKey(reference.secret, binding);
    for (const one of [key, PREVIOUS_PREFIX + key]) {
      if (this.#wasStored(one) && (await this.storage.get(one)) === undefined) return true;
    }
    return false;
  }

  async #get(key: string): Promise<string | undefined> {
    const wasStored = this.#wasStored(key);
    const value = await this.storage.get(key);
    // Earlier versions did not record what they stored.
    if (value !== undefined && !wasStored) await this.state.update(STORED_PREFIX + key, true);
    if (value === undefined && wasStored) {
      this.onLost?.();
      this.onLost = undefined;
    }
    return value;
  }

  async #set(key: string, value: string): Promise<void> {
    await this.storage.store(key, value);
    await this.state.update(STORED_PREFIX + key, true);
  }

  #wasStored(key: string): boolean {
    return this.state.get(STORED_PREFIX + key) === true;
  }

  async #previousPassphrases({ reference, binding }: SecretNeed): Promise<string[]> {
    if ('env' in reference) {
      return (await import('../../runtime/secrets/environmentSecret')).readPreviousSecrets(
        this.env,
        reference.env,
      );
    }
    return this.#readPrevious(storageKey(reference.secret, binding));
  }

  async #readPrevious(key: string): Promise<string[]> {
    const text = await this.#get(PREVIOUS_PREFIX + key);
    const previous: unknown = JSON.parse(text ?? '[]');
    return Array.isArray(previous) ? previous.filter((one) => typeof one === 'string') : [];
  }

  /** Fires when any secret changed, in any window. */
  get onDidChange(): vscode.Event<vscode.SecretStorageChangeEvent> {
    return this.storage.onDidChange;
  }
}

const PREVIOUS_PREFIX = 'former:';
const STORED_PREFIX = 'stored:';

function storageKey(name: string, binding: string): string {
  return `secret:${name}@${createHash('sha256').update(binding).digest('hex').slice(0, 32)}`;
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
  if (expected !== undefined && found === expected) return undefined;
  const marker = randomUUID();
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
