import { covers } from '../../core/backups/covers';
import { locationsOf } from '../../core/copies/copyAddress';
import type { PolicyConfig } from '../../core/config/policy';
import {
  type HistoryQuery,
  HistorySearch,
  type SearchableBackups,
} from '../../core/search/historySearch';
import { notSearchedIn } from '../../core/search/notSearched';
import { type FoundMatches, type NotSearched, unreadPart } from '../../core/search/searchResults';
import { throwIfCancelled, toErrorInfo } from '../../core/errors';
import type { Listing } from '../../core/index/listing';
import type { Contents, DecryptionSecrets, RunContext } from '../../core/ports';
import { defined } from '../../core/util/defined';
import { isHostedByDefault, restoresOnPlatform } from '../../core/backups/hostedPolicy';
import { loadSystem } from '../../systems/catalog';
import { backupsOfCluster } from '../cluster/clusterBackups';
import {
  backupRefIn,
  type IndexLocation,
  openClusterIndex,
  readListing,
} from '../indexing/clusterIndex';
import { openBackupContents } from './openContents';
import type { Runtime } from './runtime';
import { datedBackup } from '../../core/backups/datedBackup';

export interface SearchedCluster extends Pick<IndexLocation, 'withCopies'> {
  backupFolder: string;
  /** The name of the cluster's subfolder of the backup folder. */
  cluster: string;
  /** The ID of the cluster type. */
  system: string;
  /** For its locations. */
  policy?: PolicyConfig | undefined;
  decryption: DecryptionSecrets;
}

/** The callbacks get the position of the cluster in `clusters`. */
interface SearchParams extends HistoryQuery {
  clusters: readonly SearchedCluster[];
  onFound: (cluster: number, found: FoundMatches) => Promise<void>;
  onNotSearched: (cluster: number, parts: NotSearched[]) => Promise<void>;
}

/** The search in all backups. It is not recorded as an activity, and its text is never logged. */
export function createSearchOperations({ options }: Runtime) {
  /** Returns what is not in the backup folder, or can't be read there. A location may take seconds to respond. */
  async function listNotSearched(
    {
      cluster: name,
      system,
      backupFolder,
      policy,
      withCopies,
    }: Omit<SearchedCluster, 'decryption'>,
    context: RunContext,
  ): Promise<NotSearched[]> {
    const definition = await loadSystem(system);
    const parts: NotSearched[] =
      definition?.capabilities.hosted === undefined ? [] : [{ reason: 'onPlatform' }];
    if (definition?.capabilities.inside === undefined) {
      return isHostedByDefault(definition) ? parts : [...parts, { reason: 'notBrowsable' }];
    }
    const listed = { name, system, backupFolder, ...defined({ policy }) };
    const list = await backupsOfCluster(listed, 'always', context);
    const isEmpty = list.backups.length + list.vanished.length + list.unknown.length === 0;
    if (isEmpty && !definition.capabilities.exports && restoresOnPlatform(definition, policy?.mode))
      return parts;
    if (isEmpty) return [...parts, { reason: 'noBackups' }];
    const skipped = notSearchedIn(list);
    return [...parts, ...skipped.filter(({ reason }) => !withCopies || reason !== 'onlyCopies')];
  }

  async function openBackups(
    { backupFolder, cluster, system, policy, decryption, withCopies }: SearchedCluster,
    context: RunContext,
  ) {
    const location = { backupFolder, cluster, locations: locationsOf({ policy }), decryption };
    const index = await openClusterIndex({ ...location, withCopies }, context);
    let readCount = 0;
    const start = (id: string) => {
      const phase = `Searching ${cluster}, backup ${++readCount} of up to ${index.backups.length}`;
      context.progress({ phase });
      const reading: RunContext = {
        ...context,
        progress: (update) => context.progress({ ...update, phase }),
      };
      return { ref: backupRefIn(location, id), reading };
    };
    const addToIndex = async (id: string, read: Contents | Listing) => {
      const backup = index.find(id);
      if (backup !== undefined && !index.table.has(id)) await index.add(backup, read);
    };
    const definition = await loadSystem(system);
    const source: SearchableBackups = {
      backups: index.backups.map((backup) => ({
        ...datedBackup(backup),
        covers: (path) => backup.files.every(({ manifest }) => covers(manifest, definition, path)),
      })),
      indexed: () => index.table.backups,
      objects: (matchesPath) => index.table.objects(matchesPath),
      async addToIndex(id) {
        const { ref, reading } = start(id);
        const backup = index.find(id);
        const target = backup && index.targetFor(backup);
        await addToIndex(id, await readListing(ref, decryption, reading, { target }));
      },
      async read(id, wanted, use) {
        const { ref, reading } = start(id);
        const { contents, close } = await openBackupContents(ref, decryption, options, reading, {
          ...wanted,
          raw: true,
        });
        try {
          await addToIndex(id, contents);
          await use(contents, reading.progress);
        } finally {
          close();
        }
      },
    };
    return { source, save: () => index.save() };
  }

  return {
    listNotSearched,

    /**
     * Searches all backups of these clusters: first the paths of every cluster, which need no backup to be read, and
     * then the rest. A cluster that fails is reported to `onNotSearched`, and does not stop the others.
     */
    async searchAllBackups(params: SearchParams, context: RunContext) {
      const { clusters, onFound, onNotSearched, ...query } = params;
      const { signal } = context;
      const attempt = async (at: number, step: () => Promise<NotSearched[]>) => {
        const parts = await step().catch((error: unknown) => {
          throwIfCancelled(signal);
          return [unreadPart(toErrorInfo(error))];
        });
        if (parts.length > 0) await onNotSearched(at, parts);
      };
      const started: { at: number; search: HistorySearch; save: () => Promise<unknown> }[] = [];
      for (const [at, cluster] of clusters.entries()) {
        await attempt(at, async () => {
          if ((await loadSystem(cluster.system))?.capabilities.inside === undefined) return [];
          const { source, save } = await openBackups(cluster, context);
          const search = new HistorySearch(source, query, (found) => onFound(at, found), signal);
          await search.searchIndex();
          started.push({ at, search, save });
          return [];
        });
      }
      // The index is also saved after cancelling, so that the next search continues from there.
      for (const { at, search, save } of started) {
        await attempt(at, () => search.searchBackups().finally(save));
      }
      // Last, so that a location that does not respond delays no match.
      await Promise.all(
        clusters.map((cluster, at) => attempt(at, () => listNotSearched(cluster, context))),
      );
    },
  };
}
