import type { Difference } from '../../core/contents/compare';
import { fromErrorInfo, toErrorInfo } from '../../core/errors';
import { Lister } from '../../core/index/lister';
import { type Listing, MAX_OBJECTS_ON_THE_WAY } from '../../core/index/listing';
import { IndexTable } from '../../core/index/table';
import { withOmitted } from '../../core/contents/omittedObjects';
import type { SourceComparer } from '../../core/operations/restore/planWithDifferences';
import type { ContentsReaders } from '../../core/operations/restore/newerThanRestore';
import { readLiveContents, readLiveListing } from '../../core/operations/liveContents';
import { entryDifferences } from '../../core/operations/restore/entryDifferences';
import { type StoredSource, folderSource } from '../../core/operations/storedSource';
import { verifySource } from '../../core/operations/verifySource';
import type { BackupSource, ClusterDependencies, RunContext } from '../../core/ports';
import { type ClusterIndex, openClusterIndex } from '../indexing/clusterIndex';
import type { OperationsOptions } from '../messages/workerMessages';
import { openBackupContents, type OpenContents, withTempFiles } from './openContents';

/** Compares through the cluster's index, so that no backup is read twice. */
export class SourceComparison implements SourceComparer {
  /** Set once the source was read in `whileListing`. */
  #lister: Lister | undefined;
  #index: ClusterIndex | undefined;
  gaps: BackupSource['gaps'];

  constructor(
    private readonly source: StoredSource,
    private readonly deps: ClusterDependencies,
    private readonly folders: Pick<OperationsOptions, 'state'>,
    private readonly context: RunContext,
  ) {}

  async whileListing<T>(verify: (deps: ClusterDependencies) => Promise<T>): Promise<T> {
    return this.#whileListing(await this.#openIndex(), verify);
  }

  async listSource(): Promise<void> {
    try {
      const index = await this.#openIndex();
      await this.#addSource(index);
      await index?.save();
    } catch (error) {
      this.#logFailure(error);
    }
  }

  async backups() {
    const index = await this.#openIndex();
    const own = index?.find(this.source.backup?.manifest.id);
    return (index?.backups ?? []).map((backup) => ({
      backup,
      isIndexed: index?.table.has(backup.id) === true,
      isSource: backup === own,
    }));
  }

  async withContents<T>(use: (readers: ContentsReaders) => Promise<T>): Promise<T> {
    const { deps, folders, context } = this;
    const toClose: OpenContents[] = [];
    const kept = (opened: OpenContents) => {
      toClose.push(opened);
      return opened.contents;
    };
    const readCluster: ContentsReaders['readCluster'] = (scope) =>
      withTempFiles(folders, async (openTempFile) => ({
        contents: await readLiveContents(deps, openTempFile, context, scope),
      })).then(kept);
    const openBackup = (id: string) => {
      const backup = { kind: 'backup', backupFolder: deps.backupFolder.location, id } as const;
      return openBackupContents(backup, deps.decryption, folders, context).then(kept);
    };
    try {
      return await use({ readCluster, openBackup });
    } finally {
      for (const { close } of toClose) close();
    }
  }

  /**
   * Returns undefined if the backup folder is lost.
   *
   * @param backupId a backup that it must have, which may be newer than the last call
   */
  async #openIndex(backupId?: string): Promise<ClusterIndex | undefined> {
    if (this.#index && (backupId === undefined || this.#index.find(backupId))) return this.#index;
    const { backupFolder, name: cluster, decryption } = this.deps;
    const where = { backupFolder: backupFolder.location, cluster, decryption };
    this.#index = await openClusterIndex(where, this.context).catch(() => undefined);
    return this.#index;
  }

  async #whileListing<T>(
    index: ClusterIndex | undefined,
    verify: (deps: ClusterDependencies) => Promise<T>,
  ): Promise<T> {
    const { deps } = this;
    if (this.#isIndexed(index)) return verify(deps);
    const lister = (this.#lister = new Lister(deps.format, { limit: MAX_OBJECTS_ON_THE_WAY }));
    return verify({ ...deps, format: { ...deps.format, checker: () => lister } }).finally(() =>
      lister.destroy(),
    );
  }

  async differencesFrom(backupId?: string): Promise<Difference[] | undefined> {
    const { format, definition } = this.deps;
    if (!(backupId ?? definition.capabilities.inside?.live)) return undefined;
    try {
      return await (format.walker === undefined
        ? this.#compareEntries(backupId)
        : this.#compare(await this.#openIndex(backupId), backupId));
    } catch (error) {
      this.#logFailure(error);
      return undefined;
    }
  }

  #logFailure(error: unknown): void {
    this.context.log.info(`The cluster could not be compared: ${toErrorInfo(error).message}`);
  }

  /** Adds a backup of the cluster to its index. Of another source, it returns the listing. */
  async #addSource(index: ClusterIndex | undefined): Promise<Listing | undefined> {
    if (this.#isIndexed(index)) return undefined;
    const own = index?.find(this.source.backup?.manifest.id);
    const listing = await this.#readListing();
    if (own === undefined) return listing;
    if (listing) await index?.add(own, listing);
    return undefined;
  }

  async #compare(index: ClusterIndex | undefined, backupId: string | undefined) {
    const { source, context } = this;
    const earlier = index?.find(backupId);
    if (backupId !== undefined && earlier === undefined) return undefined;
    context.progress({ phase: 'Comparing the cluster with the backup' });
    const own = index?.find(source.backup?.manifest.id);
    const listing = await this.#addSource(index);
    const [failed] = (await index?.complete(earlier ? [earlier] : []))?.unread ?? [];
    if (failed !== undefined) throw fromErrorInfo(failed.error);
    let table = index?.table ?? new IndexTable();
    if (listing) table = table.withTemporary('source', listing);
    if (!earlier) table = table.withTemporary('now', await this.#listCluster());
    const { differences } = await table.compare(
      earlier?.id ?? 'now',
      own?.id ?? 'source',
      context.signal,
    );
    if (earlier) this.gaps = earlier.gaps;
    return withOmitted(differences, this.gaps);
  }

  #listCluster() {
    const { deps, context } = this;
    if (deps.definition.capabilities.unloadableCause === undefined)
      return readLiveListing(deps, context);
    return readLiveListing(deps, context, undefined, (gaps) => (this.gaps = gaps));
  }

  async #compareEntries(backupId: string | undefined) {
    const { source, deps, context } = this;
    const { backupFolder, name } = deps;
    const earlier = (await backupFolder.list(name)).find(
      ({ manifest }) => manifest.id === backupId,
    );
    return earlier && entryDifferences(folderSource(backupFolder, earlier), source, deps, context);
  }

  async #readListing() {
    if (this.#lister === undefined) {
      const { error } = await this.#whileListing(undefined, (deps) =>
        verifySource(this.source, deps, this.context),
      );
      if (error !== undefined) throw fromErrorInfo(error);
    }
    return this.#lister?.listing();
  }

  #isIndexed(index: ClusterIndex | undefined): boolean {
    return index?.table.has(index.find(this.source.backup?.manifest.id)?.id ?? '') === true;
  }
}
