import type { SecretLookup, SecretNeed } from '../../core/config/secrets';
import type { AccessKeys } from '../../core/copies/bucketKeys';
import type { KeySource } from '../../core/ports';
import type { OnMachine } from '../../runtime/cluster/clusterEntry';
import type { Connection } from '../../servers/workers/caller';
import type { Ui } from '../ui/ui';
import type { TryPassphrase } from './askPassphrase';

/** Looks up, asks for and stores the secrets that the configuration of one machine refers to. */
export abstract class MachineSecrets implements OnMachine {
  abstract readonly server: string | undefined;

  constructor(
    protected readonly ui: () => Ui,
    private readonly connection: Connection,
  ) {}

  /** Looks up a secret without prompting. */
  readonly stored: SecretLookup = Object.assign((need: SecretNeed) => this.current(need), {
    previous: (need: SecretNeed) => this.previous(need),
  });

  /** Looks up a secret, and prompts if it is not stored. Returns undefined for an environment variable that is not set. */
  readonly storedOrPrompt: SecretLookup = Object.assign(
    async (need: SecretNeed) => (await this.current(need)) ?? this.ask(need),
    { previous: (need: SecretNeed) => this.previous(need) },
  );

  readonly tryPassphrase: TryPassphrase = async (of, decryption) =>
    (await this.connection.call('tryPassphrases', { ...of, decryption, newest: true }))[0];

  /** Asks for a secret and stores it. Returns undefined for an environment variable, which can't be entered. */
  async ask(need: SecretNeed): Promise<string | undefined> {
    const { reference } = need;
    if ('env' in reference) return undefined;
    const { askSecret } = await import('./askSecret');
    const value = await askSecret(this.ui(), this, need, reference.secret);
    await this.store(need, value);
    return value;
  }

  /**
   * Stores a secret. A replaced passphrase is kept, to open old backups.
   *
   * @param warn tells the user that the secret may get lost
   */
  abstract store(need: SecretNeed, value: string, warn?: (text: string) => unknown): Promise<void>;

  abstract storeBucketKeys(id: string, keys: AccessKeys): Promise<void>;

  /** Accepts the stored previous passphrases as complete, so that lost ones are no longer reported. Can add one. */
  abstract acceptPrevious(need: SecretNeed, added?: string): Promise<void>;

  /** Whether a secret, or its previous passphrases, were stored and are now missing. */
  abstract isLost(need: SecretNeed): Promise<boolean>;

  /** Returns an OpenPGP key by its path on this machine. @throws `config.unreadable` */
  abstract readonly keyFile: (path: string) => Promise<KeySource>;

  protected abstract current(need: SecretNeed): Promise<string | undefined>;

  protected abstract previous(need: SecretNeed): Promise<string[]>;
}
