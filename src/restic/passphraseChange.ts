import { join } from 'node:path';
import { isRemote, joinAddress } from '../core/copies/copyAddress';
import { REPOSITORIES_FOLDER } from '../core/model/incrementalData';
import type { OpenLocation } from '../core/operations/copy/copyTypes';
import type { RepositoryPasswords } from '../core/operations/encrypt/encryptionTypes';
import type { RunContext } from '../core/ports';
import { withFiles } from './files';
import {
  type CurrentKey,
  type PasswordKeys,
  readPassword,
  storePassword,
  tryPasswordFiles,
  writePassword,
} from './passwords';
import {
  findPlace,
  listRepositories,
  placeOf,
  readRecord,
  type RepositoryRecord,
  writeRecord,
} from './places';

/** Brings the password files of a cluster's repositories to its current passphrase. It needs no restic. */
export class PassphraseChange implements RepositoryPasswords {
  /** The folders and addresses that have a password for the current passphrase. Each test takes a moment. */
  private readonly ready = new Set<string>();

  /** @param backups the cluster's folder in the backup folder */
  constructor(
    private readonly backups: string,
    private readonly keys: PasswordKeys & CurrentKey,
  ) {}

  names(): Promise<string[]> {
    return listRepositories(this.backups);
  }

  async store(name: string, { signal }: RunContext): Promise<void> {
    const place = await findPlace(this.backups, name);
    const { folder, address } = place;
    if ((await this.isReady(folder, signal)) && (await this.isReady(address, signal))) return;
    await storePassword(place, await readPassword(folder, this.keys, signal), this.keys, signal);
  }

  async storeAt(location: OpenLocation, name: string, temporary: string, context: RunContext) {
    const copy = copyOf(location, name);
    if (await this.isReady(copy, context.signal)) return;
    const password = await readPassword(copy, this.keys, context.signal);
    const file = await writePassword(temporary, password, this.keys);
    await location.store.put(`${pathOf(location, name)}/${file.name}`, file, context);
  }

  async removePrevious(name: string, location: OpenLocation | undefined, signal: AbortSignal) {
    const { folder, address } = await findPlace(this.backups, name);
    for (const at of new Set(location ? [copyOf(location, name)] : [address, folder])) {
      const { hasCurrent, previous } = await this.test(at, signal);
      if (!hasCurrent) continue;
      for (const file of previous) await withFiles(at, (files) => files.remove(file, signal));
    }
  }

  /** Whether new backups go to a repository that another passphrase opens. */
  async isExposed(signal: AbortSignal): Promise<boolean> {
    for (const record of await recordsInUse(this.backups)) {
      const { previous } = await this.test(placeOf(this.backups, record).folder, signal);
      if (previous.length > 0) return true;
    }
    return false;
  }

  private async isReady(at: string, signal: AbortSignal): Promise<boolean> {
    if (!this.ready.has(at) && (await this.test(at, signal)).hasCurrent) this.ready.add(at);
    return this.ready.has(at);
  }

  private test(at: string, signal: AbortSignal) {
    const { encryptor, passphrase } = this.keys;
    const keys = { encryptor, decryption: { passphrase } };
    return withFiles(at, async (files) => {
      const previous: string[] = [];
      let hasCurrent = false;
      for await (const { name, result } of tryPasswordFiles(files, keys, signal)) {
        if (typeof result === 'string') hasCurrent = true;
        else previous.push(name);
      }
      return { hasCurrent, previous };
    });
  }
}

function pathOf({ cluster }: OpenLocation, name: string): string {
  return `${cluster}/${REPOSITORIES_FOLDER}/${name}`;
}

function copyOf(location: OpenLocation, name: string): string {
  return (isRemote(location.to) ? joinAddress : join)(location.to, pathOf(location, name));
}

async function recordsInUse(backups: string): Promise<RepositoryRecord[]> {
  const names = await listRepositories(backups);
  const records = await Promise.all(names.map((name) => readRecord(backups, name)));
  return records.flatMap((record) => (record === undefined || record.retired ? [] : record));
}

/**
 * Makes the next backup start new repositories. The caller has the cluster's lock.
 *
 * @returns the names of those that were in use
 */
export async function retireRepositories(backups: string): Promise<string[]> {
  const records = await recordsInUse(backups);
  for (const record of records) await writeRecord(backups, { ...record, retired: true });
  return records.map(({ name }) => name);
}
