import { basename, dirname } from 'node:path';
import { HistorySearch } from '../../core/search/historySearch';
import type { HistoryQuery, SearchableBackups } from '../../core/search/historySearch';
import { unreadPart } from '../../core/search/searchResults';
import type { FoundMatches, NotSearched } from '../../core/search/searchResults';
import { coreErrors, throwIfCancelled, toErrorInfo } from '../../core/errors';
import type { Listing } from '../../core/index/listing';
import { toPolicyBackup } from '../../core/policy/policyBackup';
import type { Contents, DecryptionSecrets, RunContext } from '../../core/ports';
import { isCompleteBackup } from '../../core/retention/guards';
import { isHostedByDefault } from '../../core/policy/hostedPolicy';
import { systemById } from '../../systems/registry';
import { openBackupFolder } from '../../backupFolder/backupFolder';
import { openClusterIndex, readListing } from '../index/clusterIndex';
import { backupFolderOptions } from '../backupFolderOptions';
import { openBackupContents } from './openContents';
import type { Runtime } from './runtime';

export interface SearchedCluster {
  backupFolder: string;
  /** The name of the cluster's subfolder of the backup folder. */
  cluster: string;
  /** The ID of the cluster type. */
  system: string;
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
  /** Returns what is left out before any backup is read, and whether there is anything to search. */
  async function surveyCluster(
    { backupFolder, cluster, system }: SearchedCluster,
    { log }: RunContext,
  ) {
    const definition = systemById(system);
    const parts: NotSearched[] =
      definition?.capabilities.hosted === undefined ? [] : [{ reason: 'onPlatform' }];
    if (definition?.capabilities.inside === undefined) {
      if (!isHostedByDefault(definition)) parts.push({ reason: 'notBrowsable' });
      return { parts, hasBackups: false };
    }
    const folder = openBackupFolder(backupFolderOptions(backupFolder, log));
    const backups = await folder.list(cluster);
    const problems = folder
      .problems()
      .filter(({ path }) => [path, dirname(path)].some((one) => basename(one) === cluster));
    parts.push(...problems.map(({ error }) => unreadPart(error)));
    const missing = backups
      .filter(({ state }) => state !== 'present')
      .map(({ manifest }) => manifest.id);
    if (missing.length > 0) {
      const error = coreErrors.unknownBackup({
        message: 'Their files are missing from the backup folder.',
        next: 'If they have copies, search each one with "cluster-backup find".',
      });
      parts.push(unreadPart(toErrorInfo(error), missing));
    }
    if (backups.length + problems.length === 0) parts.push({ reason: 'noBackups' });
    return { parts, hasBackups: backups.length > missing.length };
  }

  async function openBackups(
    { backupFolder, cluster, decryption }: SearchedCluster,
    context: RunContext,
  ) {
    const index = await openClusterIndex({ backupFolder, cluster, decryption }, context);
    let readCount = 0;
    const start = (id: string) => {
      const phase = `Searching ${cluster}, backup ${++readCount} of up to ${index.backups.length}`;
      context.progress({ phase });
      const reading: RunContext = {
        ...context,
        progress: (update) => context.progress({ ...update, phase }),
      };
      return { ref: { kind: 'backup', backupFolder, id } as const, reading };
    };
    const addToIndex = async (id: string, read: Contents | Listing) => {
      const backup = index.backups.find(({ manifest }) => manifest.id === id);
      if (backup !== undefined && !index.table.has(id)) await index.add(backup, read);
    };
    const source: SearchableBackups = {
      backups: index.backups.map((backup) => {
        const { id, created } = backup.manifest;
        return { id, created, isComplete: isCompleteBackup(toPolicyBackup(backup)) };
      }),
      indexed: () => index.table.backups,
      objects: (matchesPath) => index.table.objects(matchesPath),
      async addToIndex(id) {
        const { ref, reading } = start(id);
        await addToIndex(id, await readListing(ref, decryption, reading));
      },
      async read(id, files, use) {
        const { ref, reading } = start(id);
        const { contents, close } = await openBackupContents(ref, decryption, options, reading, {
          files,
        });
        try {
          await addToIndex(id, contents);
          await use(contents);
        } finally {
          close();
        }
      },
    };
    return { source, save: () => index.save() };
  }

  return {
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
          const { parts, hasBackups } = await surveyCluster(cluster, context);
          if (parts.length > 0) await onNotSearched(at, parts);
          if (!hasBackups) return [];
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
    },
  };
}
