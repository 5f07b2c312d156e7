import { shownVersionOf } from '../../core/contents/changeTexts';
import { isCovered } from '../../core/contents/compare';
import { contentsErrors } from '../../core/contents/errors';
import { ObjectHistory } from '../../core/contents/history';
import type { ObjectVersion } from '../../core/contents/history';
import { readLiveListing } from '../../core/contents/liveContents';
import { fromErrorInfo, throwIfCancelled, toErrorInfo } from '../../core/errors';
import type { Differences } from '../../core/model';
import type { Listing } from '../../core/index/listing';
import { IndexTable } from '../../core/index/table';
import type { DecryptionSecrets, RunContext } from '../../core/ports';
import type { ResolvedCluster } from '../config/resolvedCluster';
import { withClusterDependencies } from '../createClusterDependencies';
import type { SourceRef } from '../createClusterDependencies';
import { findBackupFiles } from '../reading/backupFiles';
import { backupRefIn, openClusterIndex, readListing } from '../index/clusterIndex';
import type { ClusterIndex, IndexLocation, UnreadBackup } from '../index/clusterIndex';
import { openBackupContents } from './openContents';
import type { Runtime } from './runtime';

interface StoredSide {
  source: SourceRef;
  decryption: DecryptionSecrets;
}

/** A backup or a file, or a cluster as it is now. */
export type ComparedSide = StoredSide | { cluster: ResolvedCluster };

/**
 * Questions that need no values. For backups in a backup folder, the index answers them, after missing backups were
 * added.
 */
export function createIndexOperations({ options }: Runtime) {
  /**
   * Returns a table with all sides, and their IDs in it. The first side in a backup folder decides whose index is used.
   */
  async function tableOf(sides: readonly ComparedSide[], context: RunContext) {
    let own: { index: ClusterIndex; backupFolder: string } | undefined;
    const listings = new Map<string, Listing>();
    const ids: string[] = [];
    for (const side of sides) {
      const other = (listing: Listing) => {
        listings.set(String(ids.length), listing);
        ids.push(String(ids.length));
      };
      if ('cluster' in side) {
        other(
          await withClusterDependencies(side.cluster, options, context.log, (deps) =>
            readLiveListing(deps, context),
          ),
        );
        continue;
      }
      const { source, decryption } = side;
      const files = source.kind === 'backup' ? await findBackupFiles(source, context) : undefined;
      const backupFolder = source.kind === 'backup' ? source.backupFolder : undefined;
      const { id, cluster } = (await files?.any())?.backup.manifest ?? {};
      if (backupFolder !== undefined && cluster !== undefined) {
        own ??= {
          backupFolder,
          index: await openClusterIndex({ backupFolder, cluster, decryption }, context),
        };
      }
      const index = own?.backupFolder === backupFolder ? own?.index : undefined;
      const backup = index?.find(id);
      if (index === undefined || backup === undefined) {
        other(await readListing(source, decryption, context));
        continue;
      }
      if (!index.table.has(backup.id)) {
        await index.add(backup, await readListing(source, decryption, context));
      }
      await index.save();
      ids.push(backup.id);
    }
    let table = own?.index.table ?? new IndexTable();
    for (const [id, listing] of listings) table = table.withTemporary(id, listing);
    return { table, ids };
  }

  /** Adds the content of each version. A backup that can't be read now is added to `unread`. */
  async function readContents(
    { decryption, path, ...location }: IndexLocation & { path: string },
    versions: readonly ObjectVersion[],
    unread: UnreadBackup[],
    context: RunContext,
  ): Promise<void> {
    const shown = versions.filter(({ size }) => size !== undefined);
    const quiet = { ...context, progress: () => undefined };
    for (const [done, version] of shown.entries()) {
      const { id } = version;
      context.progress({ phase: 'Reading the versions', done, total: shown.length });
      try {
        const source = backupRefIn(location, id);
        const { contents, close } = await openBackupContents(source, decryption, options, quiet);
        try {
          const object = contents.find(path);
          if (object !== undefined) version.shown = await shownVersionOf(object);
        } finally {
          close();
        }
      } catch (error) {
        throwIfCancelled(context.signal);
        unread.push({ id, error: toErrorInfo(error) });
      }
    }
  }

  return {
    /** Lists a folder like `contentsList`, without facts. */
    async contentsFolder({ path, ...side }: StoredSide & { path: string }, context: RunContext) {
      const { table, ids } = await tableOf([side], context);
      return table.tree(ids[0] ?? '').list(path, { limit: Infinity }).entries;
    },

    /** Returns all differences, as `compareContents` does. */
    async contentsDiff(p: { before: ComparedSide; after: ComparedSide }, context: RunContext) {
      const { table, ids } = await tableOf([p.before, p.after], context);
      const [before = '', after = ''] = ids;
      return table.compare(before, after, context.signal);
    },

    /**
     * Returns the versions of one object across all backups of a cluster in a backup folder, oldest first.
     *
     * @param p.texts includes the content of each version, for which one backup each is read
     * @returns `unread`: the IDs of backups that could not be read, with their errors
     */
    async contentsHistory(
      p: IndexLocation & { path: string; texts: boolean },
      context: RunContext,
    ) {
      const { cluster, path } = p;
      const index = await openClusterIndex(p, context);
      const { unread } = await index.complete();
      const spans = index.table.spans(path);
      const history = new ObjectHistory();
      for (const [position, backup] of index.table.backups.entries()) {
        const object = spans.find(({ first, last }) => first <= position && position <= last);
        history.add({ ...backup, isCovered: isCovered(backup.coverage, path), object });
      }
      const { versions } = history;
      if (p.texts) await readContents(p, versions, unread, context);
      if (versions.length > 0) return { versions, unread };
      // The cause may be that no backup could be read, for example with a wrong passphrase.
      const [first] = unread;
      if (first !== undefined) throw fromErrorInfo(first.error);
      throw contentsErrors.notThere({
        message: `No backup of "${cluster}" contains ${JSON.stringify(path)}.`,
        next: 'To find the path, run "cluster-backup find --all TEXT".',
      });
    },

    /**
     * Counts the differences within each pair of backups, in the paths that both cover.
     *
     * @param p.pairs IDs
     * @param p.read the IDs of the backups that are read if the index lacks them
     * @returns undefined for a pair with a backup that is not in the index
     */
    async contentsChanges(
      p: IndexLocation & {
        pairs: readonly { before: string; after: string }[];
        read: readonly string[];
      },
      context: RunContext,
    ): Promise<(Differences | undefined)[]> {
      const index = await openClusterIndex(p, context);
      const { unread } = await index.complete(
        index.backups.filter(({ id }) => p.read.includes(id)),
      );
      for (const { id, error } of unread)
        context.log.debug(`${id} was not compared: ${error.message}`);
      return index.table.countChanges(p.pairs);
    },
  };
}
