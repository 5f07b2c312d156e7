import { countByKind, ruleThatLeavesOut, totalDifferences } from '../../core/contents/compare';
import { namingBetween } from '../../core/model/nodeRenames';
import { listFolder } from '../../core/contents/data/lookUp';
import { withDatabases } from '../../core/contents/databaseChanges';
import { savedPath, sharesIn, shareSwap } from '../../core/contents/sharePaths';
import { tableEntries } from '../../core/contents/tableEntries';
import { isDumpId } from '../../core/model/dumpId';
import { findPart } from '../../core/model/tablePaths';
import { counted } from '../../text/figures';
import { NeedsDataError } from '../../core/index/lister';
import type { Differences } from '../../core/model/model';
import { readCurrentTables } from '../../core/operations/currentTables';
import type { RunContext, TablesByServer } from '../../core/ports';
import { withClusterDependencies } from '../cluster/createClusterDependencies';
import { type IndexLocation, openClusterIndex } from '../indexing/clusterIndex';
import { namingOfSides } from '../indexing/sideNaming';
import { type ComparedSide, type StoredSide, tableOf } from '../indexing/tableOf';
import { backupTables } from './databaseOperations';
import { openBackupContents } from './openContents';
import type { Runtime } from './runtime';

/**
 * Questions that need no values. For backups in a backup folder, the index answers them, after missing backups were
 * added.
 */
export function createIndexOperations({ options }: Runtime) {
  async function storedEntries(side: StoredSide, path: string, context: RunContext) {
    const all = { limit: Infinity };
    try {
      const { table, ids } = await tableOf([side], options, context, { withoutData: true });
      return table.tree(ids[0] ?? '').list(path, all).entries;
    } catch (error) {
      if (!(error instanceof NeedsDataError)) throw error;
    }
    const opened = await openBackupContents(side.source, side.decryption, options, context);
    return (await listFolder(opened.contents, path, all, context).finally(opened.close)).entries;
  }

  async function storedCoverage(side: StoredSide, path: string, context: RunContext) {
    try {
      const { table, ids } = await tableOf([side], options, context, { withoutData: true });
      return table.backups.find(({ id }) => ids.includes(id))?.coverage;
    } catch (error) {
      if (!(error instanceof NeedsDataError)) throw error;
    }
    const opened = await openBackupContents(side.source, side.decryption, options, context);
    // The files of an incremental backup count as not covered until they are listed.
    await listFolder(opened.contents, path, { limit: 1 }, context).finally(opened.close);
    return opened.contents.coverage;
  }

  return {
    /** Returns the rule that has left a file or folder out of a backup, or undefined if the backup would contain it. */
    async contentsLeftOutBy({ path, ...side }: StoredSide & { path: string }, context: RunContext) {
      const coverage = await storedCoverage(side, path, context);
      const saved = savedPath(path, sharesIn({ coverage }));
      // A pattern such as `cache/` matches a folder only with its final slash.
      const asFolder = saved.replace(/\/?$/, '/');
      const ofFolder = ruleThatLeavesOut(coverage, asFolder);
      return ruleThatLeavesOut(coverage, saved) ?? (ofFolder?.patterns && ofFolder);
    },

    /** Lists a folder like `contentsList`, without facts. A dump is also a folder of databases and tables. */
    async contentsFolder({ path, ...side }: StoredSide & { path: string }, context: RunContext) {
      const entries = await storedEntries(side, path, context);
      if (entries.length > 0 || !isDumpId(`${path}/`)) return entries;
      const report = await backupTables(side, context);
      const { dump = '' } = findPart(report, path) ?? {};
      const { unlisted } = report.tables?.[dump] ?? {};
      if (unlisted) context.log.warn(`Not listed in ${dump}: ${counted(unlisted, 'small table')}.`);
      return tableEntries(report, path);
    },

    /** Returns all differences, as `compareContents` does. */
    async contentsDiff(p: { before: ComparedSide; after: ComparedSide }, context: RunContext) {
      const { table, ids } = await tableOf([p.before, p.after], options, context);
      const [before = '', after = ''] = ids;
      const naming = await namingOfSides(p.before, p.after, context);
      const compared = await table.compare(before, after, context.signal, undefined, naming);
      // The index has no tables.
      const hasServers = table.backups.some(
        ({ id, coverage }) => ids.includes(id) && coverage?.some(({ server }) => server),
      );
      if (!hasServers) return compared;
      const tablesOf = async (side: ComparedSide, other?: TablesByServer) => {
        if ('cluster' in side)
          return (
            other &&
            withClusterDependencies(side.cluster, options, context.log, (deps) =>
              readCurrentTables(deps, other, context),
            )
          );
        return (await backupTables(side, context)).tables;
      };
      const earlier = await tablesOf(p.before);
      return withDatabases(compared, earlier, await tablesOf(p.after, earlier));
    },

    /**
     * Counts the differences within each pair of backups, in the paths that both cover.
     *
     * @param p.pairs IDs
     * @param p.read the IDs of the backups that are read if the index lacks them, unless they are incremental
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
        { withoutData: true },
      );
      for (const { id, error } of unread)
        context.log.debug(`${id} was not compared: ${error.message}`);
      const counts = index.table.countChanges(p.pairs);
      const { renames, table } = index;
      const shares = new Map(table.backups.map((backup) => [backup.id, sharesIn(backup)]));
      for (const [at, { before, after }] of p.pairs.entries()) {
        const swap = shareSwap(shares.get(before) ?? [], shares.get(after) ?? []);
        if (!counts[at] || (!swap && renames.length === 0)) continue;
        const [from = 0, to = 0] = [before, after].map((id) => index.find(id)?.created);
        const naming = namingBetween(renames, from, to);
        if (!swap && renames.every((rename) => naming(rename.from) === rename.from)) continue;
        const compared = await table.compare(before, after, context.signal, undefined, naming);
        counts[at] = totalDifferences(countByKind(compared.differences));
      }
      return counts;
    },
  };
}
