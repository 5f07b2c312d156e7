import type * as vscode from 'vscode';
import type { AccessKeys, BucketKeys } from '../../core/copies/bucketKeys';

const IDS = 'bucketKeys';
const storageKey = (id: string) => `bucketKeys:${id}`;

/** Keeps the keys of buckets in the secret storage. The state lists the buckets, so that most users never wait for it. */
export class BucketKeyStore {
  #read: { ids: string; keys: Promise<BucketKeys> } | undefined;

  constructor(
    private readonly storage: vscode.SecretStorage,
    private readonly state: vscode.Memento,
  ) {}

  /** Undefined if none were ever stored. Keys that can't be read are left out, so their bucket reports that. */
  all(): Promise<BucketKeys> | undefined {
    const ids = this.state.get<string[]>(IDS, []);
    if (ids.length === 0) return undefined;
    if (this.#read?.ids !== ids.join()) this.#read = { ids: ids.join(), keys: this.#readAll(ids) };
    return this.#read.keys;
  }

  async store(id: string, { accessKeyId, secretAccessKey }: AccessKeys): Promise<void> {
    await this.storage.store(storageKey(id), `${accessKeyId}\n${secretAccessKey}`);
    await this.state.update(IDS, [...new Set([...this.state.get<string[]>(IDS, []), id])]);
    this.invalidate();
  }

  /** Call it when the secret storage has changed. */
  invalidate(): void {
    this.#read = undefined;
  }

  async #readAll(ids: readonly string[]): Promise<BucketKeys> {
    const all: Record<string, AccessKeys> = {};
    for (const id of ids) {
      const text = await this.storage.get(storageKey(id)).then(undefined, () => undefined);
      const [accessKeyId, secretAccessKey] = text?.split('\n') ?? [];
      if (accessKeyId && secretAccessKey) all[id] = { accessKeyId, secretAccessKey };
    }
    return all;
  }
}

/** The variables from which an agent reads the keys. */
export const keyVariables = ({ accessKeyId, secretAccessKey }: AccessKeys) => ({
  AWS_ACCESS_KEY_ID: accessKeyId,
  AWS_SECRET_ACCESS_KEY: secretAccessKey,
});
