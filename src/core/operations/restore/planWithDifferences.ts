import type { StoredBackup } from '../../backups/backup';
import { isVerified } from '../../backups/policyBackup';
import type { Difference } from '../../contents/compare';
import { isOmittedLine, omittedLines, withoutKept } from '../../contents/omittedObjects';
import { throwIfCancelled } from '../../errors';
import type { PlanLine, RestorePlan } from '../../model/plan';
import { applicableLines } from '../../model/planLines';
import { isActiveChange } from '../../model/restoreChoices';
import {
  type BackupSource,
  type ClusterDependencies,
  isItemised,
  type RunContext,
} from '../../ports';
import { defined } from '../../util/defined';
import type { StoredSource } from '../storedSource';
import { isDamageCode } from '../verifySource';
import {
  type ContentsReaders,
  isNewerThanRestoreLine,
  newerThanRestoreLine,
} from './newerThanRestore';
import { planRestore } from './planRestore';
import { ifStillVerified } from './proofs';
import { summarize } from './replaced';
import type { PlanOptions } from './systemPlan';
import {
  acceptsUnloadableSafety,
  isUnloadableSafetyLine,
  unloadableSafetyLines,
  withUnloadableDecided,
} from './unloadableSafety';

/** Reading a larger backup only to compare with it would keep the user waiting. */
const MAX_COMPARED_BYTES = 1e9;

/** Compares the backup that is restored with the cluster, or with one of the cluster's backups. */
export interface SourceComparer {
  /** Runs work that verifies the source, and lists its objects in the same read. */
  whileListing<T>(verify: (deps: ClusterDependencies) => Promise<T>): Promise<T>;
  /** Lists the source's objects unless they are known, so that `differencesFrom` is quick. It does not fail. */
  listSource(): Promise<void>;
  /** Oldest first. Empty if the backup folder is lost. */
  backups(): Promise<{ backup: StoredBackup; isIndexed: boolean; isSource: boolean }[]>;
  /**
   * Returns undefined after a failure, because a restore must also work for a cluster that has lost its leader.
   *
   * @param backupId default: the cluster itself
   */
  differencesFrom(backupId?: string): Promise<Difference[] | undefined>;
  /** Of the state that `differencesFrom` has read last, if its snapshots may have any. */
  readonly gaps: BackupSource['gaps'];
  /** What `use` opens is closed afterwards. */
  withContents<T>(use: (readers: ContentsReaders) => Promise<T>): Promise<T>;
}

export interface ComparingPlanOptions extends PlanOptions {
  /**
   * The restore follows without a question. A possible plan of a whole snapshot then leaves the differences to the
   * restore, which has to ask the cluster for a snapshot anyway.
   */
  isUnattended?: boolean | undefined;
}

/** Whether the cluster's objects can be compared with those of a backup at any time. */
export function isComparedLive({ definition, format }: ClusterDependencies): boolean {
  return format.walker !== undefined && definition.capabilities.inside?.live !== undefined;
}

/**
 * Plans a restore. If it replaces a whole cluster whose contents can be listed, the plan also counts the differences by
 * object. The backup is still read only once.
 */
export async function planWithDifferences(
  source: StoredSource,
  deps: ClusterDependencies,
  options: ComparingPlanOptions,
  comparer: SourceComparer,
  context: RunContext,
): Promise<RestorePlan> {
  const { adapter, format } = deps;
  const goingBack = (paths: readonly string[]) =>
    goingBackLines({ source, paths }, deps, comparer, context);
  const known = await ifStillVerified(options.known, source);
  const isFirstComparison =
    known === undefined && !isItemised(adapter, options.choices) && format.walker !== undefined;
  const plan = await (isFirstComparison
    ? comparer.whileListing((reading) => planRestore(source, reading, options, context))
    : planRestore(source, deps, options, context));
  const withFirstLines = (lines: readonly PlanLine[]) =>
    withUnloadableDecided({ ...plan, items: [...lines, ...plan.items] }, options);

  if (plan.changes !== undefined)
    return withFirstLines(await goingBack(plan.changes.filter(isActiveChange).map(({ id }) => id)));
  if (!isFirstComparison) {
    const { differences, differingPaths, comparedWith, items = [] } = known ?? {};
    const knownLines = items.filter(
      (line) => isUnloadableSafetyLine(line) || isOmittedLine(line) || isNewerThanRestoreLine(line),
    );
    return {
      ...withFirstLines(knownLines),
      ...defined({ differences, differingPaths, comparedWith }),
    };
  }
  if (plan.items.some(({ code }) => isDamageCode(code))) return plan;
  // A user can accept only what the plan shows.
  const mayCompareLater = options.isUnattended === true && !acceptsUnloadableSafety(options);
  if (mayCompareLater && plan.possible && isComparedLive(deps)) {
    // The restore then finds the source's objects in the index.
    await comparer.listSource();
    return plan;
  }
  const newest = isComparedLive(deps) ? undefined : await newestVerified(comparer);
  if (newest?.isSource) return plan;
  const differences = withoutKept(await comparer.differencesFrom(newest?.backup.id), plan.items);
  throwIfCancelled(context.signal);
  const gaps = newest ? undefined : comparer.gaps;
  const decided = withFirstLines([
    ...unloadableSafetyLines(gaps, deps),
    ...omittedLines(gaps),
    ...(await goingBack((differences ?? []).map(({ path }) => path))),
  ]);
  if (differences === undefined) return decided;
  return {
    ...decided,
    ...summarize(differences),
    ...(newest && { comparedWith: new Date(newest.backup.created).toISOString() }),
  };
}

/**
 * Warns if the source is the safety backup of a restore, and objects were written since that restore.
 *
 * @param paths the objects that the source replaces
 * @param stateId a backup of the state that is replaced. Default: the cluster itself
 */
export function goingBackLines(
  {
    source,
    paths,
    stateId,
  }: { source: StoredSource; paths: readonly string[]; stateId?: string | undefined },
  deps: ClusterDependencies,
  comparer: SourceComparer,
  context: RunContext,
): Promise<PlanLine[]> {
  return comparer.withContents(async ({ readCluster, openBackup }) => {
    const goingBack = {
      manifest: source.backup?.manifest,
      paths,
      openBackup,
      readCluster: stateId === undefined ? readCluster : () => openBackup(stateId),
    };
    return applicableLines(await newerThanRestoreLine(goingBack, deps, context));
  });
}

/** Returns the backup that represents a cluster whose live contents can't be read. */
async function newestVerified(comparer: SourceComparer) {
  const all = await comparer.backups();
  const newest = all.findLast(({ backup }) => isVerified(backup) && !backup.undated);
  return newest && (newest.isIndexed || newest.backup.bytes <= MAX_COMPARED_BYTES)
    ? newest
    : undefined;
}
