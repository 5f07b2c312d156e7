import { readLiveListing } from '../../core/contents/liveContents';
import type { BackupScope, Differences } from '../../core/model';
import type { Listing } from '../../core/index/listing';
import { IndexTable } from '../../core/index/table';
import type { DecryptionSecrets, RunContext } from '../../core/ports';
import type { ResolvedCluster } from '../config/resolvedCluster';
import { withClusterDependencies } from '../createClusterDependencies';
import type { SourceRef } from '../createClusterDependencies';
import { findBackupFiles } from '../reading/backupFiles';
import { openClusterIndex, readListing } from '../index/clusterIndex';
import type { ClusterIndex, IndexLocation } from '../index/clusterIndex';
import type { Runtime } from './runtime';

interface StoredSide {
  source: SourceRef;
  decryption: DecryptionSecrets;
}

/** A backup or a file, or a cluster as it is now. */
export type ComparedSide =
  StoredSide | { cluster: ResolvedCluster; scope?: BackupScope | undefined };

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
            readLiveListing(deps, context, side.scope),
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
