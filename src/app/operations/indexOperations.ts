import { countByKind, totalDifferences } from '../../core/contents/compare';
import { contentsErrors } from '../../core/contents/errors';
import { ObjectHistory } from '../../core/contents/history';
import type { ObjectVersion } from '../../core/contents/history';
import { readLiveListing } from '../../core/contents/liveContents';
import { fromErrorInfo, throwIfCancelled, toErrorInfo } from '../../core/errors';
import type { Differences } from '../../core/model';
import type { Listing } from '../../core/index/listing';
import { IndexTable } from '../../core/index/table';
import { toPolicyBackup } from '../../core/policy/policyBackup';
import type { DecryptionSecrets, RunContext } from '../../core/ports';
import { isCompleteBackup } from '../../core/retention/guards';
import type { ResolvedCluster } from '../config/resolvedCluster';
import { withClusterDependencies } from '../createClusterDependencies';
import type { SourceRef } from '../createClusterDependencies';
import { findBackupFiles } from '../reading/backupFiles';
import { openClusterIndex, readListing } from '../index/clusterIndex';
import type { ClusterIndex, IndexLocation, UnreadBackup } from '../index/clusterIndex';
import { openBackupContents } from './openContents';
import type { Runtime } from './runtime';

/** The history includes no content of objects larger than this. */
const MAX_TEXT_BYTES = 1 << 20;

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
      const backup = index?.backups.find(({ manifest }) => manifest.id === id);
      if (index === undefined || backup === undefined) {
        other(await readListing(source, decryption, context));
        continue;
      }
      if (!index.table.has(backup.manifest.id)) {
        await index.add(backup, await readListing(source, decryption, context));
      }
      await index.save();
      ids.push(backup.manifest.id);
    }
    let table = own?.index.table ?? new IndexTable();
    for (const [id, listing] of listings) table = table.withTemporary(id, listing);
    return { table, ids };
  }

  /** Adds the content of each version. A backup that can't be read now is added to `unread`. */
  async function readContents(
    { backupFolder, decryption, path }: IndexLocation & { path: string },
    versions: readonly ObjectVersion[],
    unread: UnreadBackup[],
    context: RunContext,
  ): Promise<void> {
    const shown = versions.filter(({ size }) => size !== undefined && size <= MAX_TEXT_BYTES);
    const quiet = { ...context, progress: () => undefined };
    for (const [done, version] of shown.entries()) {
      const { id } = version;
      context.progress({ phase: 'Reading the versions', done, total: shown.length });
      try {
        const source = { kind: 'backup', backupFolder, id } as const;
        const { contents, close } = await openBackupContents(source, decryption, options, quiet);
        const content = await Promise.resolve(contents.find(path)?.content(false)).finally(close);
        if (content !== undefined) version.content = content;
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

    /** Returns all differences. `notCompared` is as in `compareContents`. */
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
      const byId = new Map(index.backups.map((backup) => [backup.manifest.id, backup]));
      const history = new ObjectHistory();
      for (const [position, { id, created }] of index.table.backups.entries()) {
        const backup = byId.get(id);
        const isComplete = backup !== undefined && isCompleteBackup(toPolicyBackup(backup));
        const object = spans.find(({ first, last }) => first <= position && position <= last);
        history.add({ id, created, isComplete, object });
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
     * Counts the differences between each backup and the next in the list.
     *
     * @param p.ids newest first
     * @param p.maxBytes larger backups are not read, and count only if they are in the index
     * @returns one entry fewer than `ids`; undefined if one of the two backups is not in the index
     */
    async contentsChanges(
      p: IndexLocation & { ids: readonly string[]; maxBytes?: number },
      context: RunContext,
    ): Promise<(Differences | undefined)[]> {
      const { ids, maxBytes = Infinity } = p;
      const index = await openClusterIndex(p, context);
      const { unread } = await index.complete(
        index.backups.filter(
          ({ manifest }) => ids.includes(manifest.id) && manifest.bytes <= maxBytes,
        ),
      );
      for (const { id, error } of unread)
        context.log.debug(`${id} was not compared: ${error.message}`);
      const { table } = index;
      const changes: (Differences | undefined)[] = [];
      for (const [at, before] of ids.slice(1).entries()) {
        const after = ids[at] ?? '';
        const hasBoth = table.has(before) && table.has(after);
        const compared = hasBoth ? await table.compare(before, after, context.signal) : undefined;
        changes.push(compared && totalDifferences(countByKind(compared.differences)));
      }
      return changes;
    },
  };
}
