import { createHash } from 'node:crypto';
import type * as vscode from 'vscode';
import type { SecretNeed } from '../../core/config/secrets';
import type { TryPassphrase } from './askPassphrase';

const PREVIOUS_PREFIX = 'former:';
const OWNERS_PREFIX = 'owners:';
const STORED_PREFIX = 'stored:';

interface Keys {
  /** Earlier versions stored the secret here, for all workspaces. It is only read. */
  shared: string;
  own: string;
}

interface Candidate {
  key: string;
  value: string;
  previous: string[];
}

interface Listener {
  tryPassphrase: TryPassphrase;
  /** A secret that was stored is missing. */
  onLost(): void;
}

/**
 * VS Code shares its secret storage among all windows, workspaces and profiles. So each secret has an owner, which alone
 * replaces it: its configuration file, and for a passphrase also the backups that it opens. A new owner, such as a moved
 * workspace or a renamed cluster, starts with a copy of the secret of that name.
 */
export class OwnedSecrets {
  readonly #adoptions = new Map<string, Promise<void>>();
  #ownersWritten: Promise<unknown> = Promise.resolve();

  /** @param state records which secrets exist, because VS Code silently deletes those that it can't decrypt */
  constructor(
    private readonly storage: Pick<vscode.SecretStorage, 'get' | 'store'>,
    private readonly state: Pick<vscode.Memento, 'get' | 'update'>,
    private readonly listener: Listener,
  ) {}

  async get(need: SecretNeed): Promise<string | undefined> {
    const value = await this.storage.get((await this.#keysOf(need)).own);
    if (value === undefined && (await this.#isLost(need, ''))) this.listener.onLost();
    return value;
  }

  async previous(need: SecretNeed): Promise<string[]> {
    const { own } = await this.#keysOf(need);
    if (await this.#isLost(need, PREVIOUS_PREFIX)) this.listener.onLost();
    return this.#readList(PREVIOUS_PREFIX + own);
  }

  /** @param keepsPrevious the replaced value is added to the previous ones */
  async set(need: SecretNeed, value: string, keepsPrevious: boolean): Promise<void> {
    const keys = await this.#keysOf(need);
    const before = await this.storage.get(keys.own);
    if (keepsPrevious && before !== undefined && before !== value) {
      const all = [before, ...(await this.#readList(PREVIOUS_PREFIX + keys.own))];
      await this.#writePrevious(
        keys,
        all.filter((one) => one !== value),
      );
    }
    await this.#writeValue(keys, value);
  }

  async addPrevious(need: SecretNeed, added: readonly string[]): Promise<void> {
    const keys = await this.#keysOf(need);
    const known = await this.#readList(PREVIOUS_PREFIX + keys.own);
    await this.#writePrevious(keys, [...known, ...added]);
  }

  /** Whether a secret, or its previous passphrases, were stored and are now missing. */
  async isLost(need: SecretNeed): Promise<boolean> {
    return (await this.#isLost(need, '')) || this.#isLost(need, PREVIOUS_PREFIX);
  }

  async #isLost(need: SecretNeed, prefix: string): Promise<boolean> {
    const { own, shared } = keysOf(need);
    const key = [prefix + own, prefix + shared].find(
      (one) => this.state.get(STORED_PREFIX + one) === true,
    );
    return key !== undefined && (await this.storage.get(key)) === undefined;
  }

  /** Returns the keys, once a new owner has its copy. */
  async #keysOf(need: SecretNeed): Promise<Keys> {
    const keys = keysOf(need);
    const adoption =
      this.#adoptions.get(keys.own) ??
      this.#adopt(need, keys).finally(() => this.#adoptions.delete(keys.own));
    this.#adoptions.set(keys.own, adoption);
    await adoption;
    return keys;
  }

  async #adopt(need: SecretNeed, keys: Keys): Promise<void> {
    const isStored = async () => (await this.storage.get(keys.own)) !== undefined;
    if (await isStored()) return;
    const chosen = await this.#choose(need, keys, await this.#candidates(keys));
    // Another window may have stored a value meanwhile.
    if (chosen === undefined || (await isStored())) return;
    const known = await this.#readList(PREVIOUS_PREFIX + keys.own);
    if (chosen.previous.length > 0) await this.#writePrevious(keys, [...known, ...chosen.previous]);
    await this.#writeValue(keys, chosen.value);
  }

  async #candidates({ shared }: Keys): Promise<Candidate[]> {
    const found: Candidate[] = [];
    for (const key of [shared, ...(await this.#readList(OWNERS_PREFIX + shared))]) {
      const value = await this.storage.get(key);
      if (value === undefined) continue;
      const previous = await this.#readList(PREVIOUS_PREFIX + key);
      const same = found.find((one) => one.value === value);
      if (same === undefined) found.push({ key, value, previous });
      else same.previous.push(...previous);
    }
    return found;
  }

  /** Returns undefined if the user has to be asked. */
  async #choose(need: SecretNeed, { shared }: Keys, candidates: Candidate[]) {
    // After a loss, a value of that name is another owner's.
    const isLost = await this.#isLost(need, '');
    if (candidates.length <= 1 && !isLost) return candidates[0];
    const results: (string | undefined)[] = [];
    for (const { value: passphrase, previous: previousPassphrases } of candidates) {
      const decryption = { passphrase, previousPassphrases };
      const newest = need.opens && (await this.listener.tryPassphrase(need.opens, decryption));
      results.push(newest?.opens);
    }
    if (results.some((result) => result !== undefined))
      return candidates[results.indexOf('present')] ?? candidates[results.indexOf('former')];
    const isReplaced = (value: string) => candidates.some((one) => one.previous.includes(value));
    return candidates.find(({ key, value }) => key === shared && !isReplaced(value));
  }

  async #writeValue({ own, shared }: Keys, value: string): Promise<void> {
    const addOwner = async () => {
      const owners = await this.#readList(OWNERS_PREFIX + shared);
      if (!owners.includes(own))
        await this.storage.store(OWNERS_PREFIX + shared, JSON.stringify([...owners, own]));
    };
    await (this.#ownersWritten = this.#ownersWritten.then(addOwner, addOwner));
    await this.#write(own, value);
  }

  #writePrevious({ own }: Keys, values: readonly string[]): Promise<void> {
    return this.#write(PREVIOUS_PREFIX + own, JSON.stringify([...new Set(values)]));
  }

  async #write(key: string, value: string): Promise<void> {
    await this.storage.store(key, value);
    await this.state.update(STORED_PREFIX + key, true);
  }

  async #readList(key: string): Promise<string[]> {
    const list: unknown = JSON.parse((await this.storage.get(key)) ?? '[]');
    return Array.isArray(list) ? list.filter((one) => typeof one === 'string') : [];
  }
}

/** A key includes the address that the secret was entered for, so the same name finds nothing for another host. */
function keysOf({ reference, binding, file, opens }: SecretNeed): Keys {
  const digestOf = (text: string) => createHash('sha256').update(text).digest('hex').slice(0, 32);
  const shared = `secret:${'secret' in reference ? reference.secret : ''}@${digestOf(binding)}`;
  const owner = JSON.stringify([file, opens?.backupFolder, opens?.cluster]);
  return { shared, own: `${shared}/${digestOf(owner)}` };
}
