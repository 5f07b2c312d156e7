import { mapConcurrently } from '../../../core/util/concurrent';
import { AclRecords } from './aclRecords';
import { ConfigEntries } from './configEntries';
import { Intentions } from './intentions';
import type { LiveRecord, RecordApi, RecordStore } from './recordApi';

const PARALLEL_READS = 8;

const STORES: Readonly<Record<string, (api: RecordApi) => RecordStore>> = {
  'config/': (api) => new ConfigEntries(api),
  'intention/': (api) => new Intentions(api),
  'acl/policy/': (api) => new AclRecords(api, 'policy'),
  'acl/role/': (api) => new AclRecords(api, 'role'),
  'acl/token/': (api) => new AclRecords(api, 'token'),
};

/** Whether there is a store for the record at this path. */
export function isWritableRecord(path: string): boolean {
  return Object.keys(STORES).some((folder) => path.startsWith(folder));
}

/** The stores of all kinds, for one pass over the cluster. */
export class RecordStores {
  readonly #stores: [folder: string, store: RecordStore][];

  constructor(api: RecordApi) {
    this.#stores = Object.entries(STORES).map(([folder, create]) => [folder, create(api)]);
  }

  /** @param path passes `isWritableRecord` */
  of(path: string): RecordStore {
    const [, store] = this.#stores.find(([folder]) => path.startsWith(folder)) ?? [];
    if (store === undefined) throw new Error(`No store has ${path}.`);
    return store;
  }

  async readAll(paths: readonly string[]): Promise<Map<string, LiveRecord | undefined>> {
    const read = async (path: string) => [path, await this.of(path).read(path)] as const;
    return new Map(await mapConcurrently(paths, PARALLEL_READS, read));
  }
}
