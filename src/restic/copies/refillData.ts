import { dirname } from 'node:path/posix';
import type { CopiedRepositories } from '../../backupFolder/copies/data/copiedRepositories';
import {
  type CopiedRepository,
  NOT_THE_FILE,
} from '../../backupFolder/copies/data/copiedRepository';
import { isList, kindOf, ofKind, type DataFile } from '../../backupFolder/copies/data/fileLists';
import { listCopiedRepositories } from '../../backupFolder/copies/listCopies';
import { locationText, nameInAddress } from '../../core/copies/copyAddress';
import { hasCode } from '../../core/errors';
import { defined } from '../../core/util/defined';
import type { Copy, DataState, RefillData } from '../../core/operations/refill/refillPlan';
import { verifyErrors } from '../../core/operations/verifySource';
import type { CopyStore, RunContext } from '../../core/ports';
import { PASSWORDS_FOLDER } from '../passwords';
import { addressIn, placeOf, readRecord, writeRecord } from '../places';
import { versionsToTry } from '../fileVersions';
import { transferInOrder } from './inOrder';
import { withLiveRepository, type LiveRepository } from './liveRepository';

/** Brings the repositories of a cluster back from their copies. Call `close` at the end. */
export class RepositoryRefill implements RefillData {
  private readonly stores = new Map<string, CopyStore>();
  private readonly listings = new Map<string, CopiedRepositories>();
  /** Whether a file of a live repository is intact, so that each is read once for all backups. */
  private readonly intact = new Map<string, boolean>();
  /** For a plan, which changes nothing. */
  private readonly present = new Map<string, DataFile[]>();

  /** @param cluster `backups` is its folder, and `bucket` its configured repository */
  constructor(
    private readonly cluster: { backups: string; bucket: string | undefined },
    private readonly open: (location: string) => Promise<CopyStore>,
  ) {}

  async lacking(copy: Copy, state: DataState, { signal }: RunContext): Promise<DataFile[]> {
    const found: DataFile[][] = [];
    for (const copied of await this.repositoriesOf(copy, signal)) {
      const { place } = await this.targetOf(copy, copied.name);
      await withLiveRepository(place, 'refill', async (live) => {
        const present = this.present.get(copied.name) ?? (await live.listAll(signal));
        this.present.set(copied.name, present);
        found.push(await this.select({ copy, state, copied, live, present }, signal));
      });
    }
    return found.flat();
  }

  async download(copy: Copy, state: DataState, context: RunContext): Promise<void> {
    const { signal } = context;
    for (const copied of await this.repositoriesOf(copy, signal)) {
      const { place, record } = await this.targetOf(copy, copied.name);
      await withLiveRepository(place, 'refill', async (live) => {
        const present = await live.listAll(signal);
        const files = await this.select({ copy, state, copied, live, present }, signal);
        await transferInOrder(files, 'Downloading a repository', context, async (file) => {
          if (await downloadFile(copied, live, file, signal)) this.intact.set(file.sha256, true);
          else if (kindOf(file.name) !== PASSWORDS_FOLDER)
            throw damageAt(copy, copied.pathOf(file.name));
        });
        if ((await live.list(PASSWORDS_FOLDER, signal)).length === 0)
          throw damageAt(copy, copied.pathOf(PASSWORDS_FOLDER));
      });
      if (record !== undefined) await writeRecord(this.cluster.backups, record);
    }
  }

  close(): void {
    for (const store of this.stores.values()) store.close();
  }

  /**
   * Others may have written a copy's manifest, so the configured bucket is used instead of the one that it names.
   *
   * @returns `record` if the repository has none
   */
  private async targetOf({ manifest }: Copy, name: string) {
    const { backups, bucket } = this.cluster;
    const existing = await readRecord(backups, name);
    if (existing !== undefined) return { place: placeOf(backups, existing), record: undefined };
    const ref = manifest.incremental?.repositories.find((one) => one.name === name);
    const address = ref?.address === undefined ? undefined : addressIn(bucket, name);
    const record = { name, node: ref?.node ?? '', ...defined({ address }) };
    return { place: placeOf(backups, record), record };
  }

  private async select(
    { copy, state, copied, live, present }: Comparison,
    signal: AbortSignal,
  ): Promise<DataFile[]> {
    const lists = await copied.allNeedsOf(copy.manifest, signal);
    const needs = lists.find(({ lost }) => lost.length === 0);
    if (needs === undefined) throw damageAt(copy, copied.folder);
    const byName = new Map(present.map((file) => [file.name, file]));
    const missing: DataFile[] = [];
    const damaged: DataFile[] = [];
    for (const file of [
      ...needs.files.filter(({ name }) => !isList(name)),
      ...copied.passwords(),
    ]) {
      const own = byName.get(file.name);
      if (own === undefined) missing.push(file);
      // Nothing shows which of two `config` files is right, unless restic has failed.
      else if (file.name === 'config') {
        if (own.sha256 !== file.sha256 && state === 'damaged') damaged.push(file);
      } else if (own.bytes !== file.bytes || state === 'damaged') {
        if (!(await this.isIntact(live, own, signal))) damaged.push(file);
      }
    }
    return [...damaged, ...(state === 'intact' ? withoutDeleted(missing, present) : missing)];
  }

  private async isIntact(live: LiveRepository, file: DataFile, signal: AbortSignal) {
    const isIntact =
      this.intact.get(file.sha256) ?? (await live.checksumOf(file, signal)) === file.sha256;
    this.intact.set(file.sha256, isIntact);
    return isIntact;
  }

  private async repositoriesOf(backup: Copy, signal: AbortSignal): Promise<CopiedRepository[]> {
    const { location, path } = backup;
    const name = nameInAddress(location, path);
    const store = this.stores.get(location) ?? (await this.open(location));
    this.stores.set(location, store);
    const key = `${location}\n${dirname(name)}`;
    const listing =
      this.listings.get(key) ?? (await listCopiedRepositories(store, [dirname(name)], signal));
    this.listings.set(key, listing);
    return listing.of({ name, backup });
  }
}

interface Comparison {
  copy: Copy;
  state: DataState;
  copied: CopiedRepository;
  live: LiveRepository;
  present: readonly DataFile[];
}

/** Leaves out the missing files that pruning or re-encrypting may have deleted. Pruning deletes indexes and packs. */
function withoutDeleted(missing: readonly DataFile[], present: readonly DataFile[]): DataFile[] {
  const has = (files: readonly DataFile[], kind: string) => ofKind(files, kind).length > 0;
  const pruned = ['index', 'data'];
  const deleted = [
    ...(pruned.every((kind) => has(missing, kind) && has(present, kind)) ? pruned : []),
    ...(has(present, PASSWORDS_FOLDER) ? [PASSWORDS_FOLDER] : []),
  ];
  return missing.filter(({ name }) => !deleted.includes(kindOf(name)));
}

/** @returns false if no version of the file has its checksum */
async function downloadFile(
  copied: CopiedRepository,
  live: LiveRepository,
  file: DataFile,
  signal: AbortSignal,
): Promise<boolean> {
  for (const version of versionsToTry(copied, file)) {
    try {
      await live.add(file, () => copied.read(file, signal, version), signal);
      return true;
    } catch (error) {
      if (!hasCode(error, NOT_THE_FILE)) throw error;
    }
  }
  return false;
}

function damageAt({ location }: Copy, path: string): Error {
  return verifyErrors.storedHash({
    message: `${path} at ${locationText(location)} is missing or damaged.`,
  });
}
