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
  /** Oldest first. Empty if the backup folder is lost. */
  backups(): Promise<{ backup: StoredBackup; isIndexed: boolean; isSource: boolean }[]>;
  /**
   * Returns undefined after a failure, because a restore must also work for a cluster that has lost its leader.
   *
   * @param backupId default: the cluster itself
   */
  differencesFrom(backupId?: string): Promise<Difference[] | undefined>;
  /** Set once a cluster was read whose snapshots may be unloadable. */
  readonly liveGaps: BackupSource['gaps'];
  /** What `use` opens is closed afterwards. */
  withContents<T>(use: (readers: ContentsReaders) => Promise<T>): Promise<T>;
}

/**
 * Plans a restore. If it replaces a whole cluster whose contents can be listed, the plan also counts the differences by
 * object. The backup is still read only once.
 */
export async function planWithDifferences(
  source: StoredSource,
  deps: ClusterDependencies,
  options: PlanOptions,
  comparer: SourceComparer,
  context: RunContext,
): Promise<RestorePlan> {
  const { adapter, format } = deps;
  const manifest = source.backup?.manifest;
  const goingBackLines = (paths: readonly string[]): Promise<PlanLine[]> =>
    comparer.withContents(async (readers) =>
      applicableLines(await newerThanRestoreLine({ ...readers, manifest, paths }, deps, context)),
    );
  const known = await ifStillVerified(options.known, source);
  if (known !== undefined || isItemised(adapter, options.choices) || format.walker === undefined) {
    const plan = await planRestore(source, deps, options, context);
    const { differences, differingPaths, comparedWith } = known ?? {};
    const knownLines = known?.items.filter(
      (line) => isUnloadableSafetyLine(line) || isOmittedLine(line) || isNewerThanRestoreLine(line),
    );
    const written = plan.changes?.filter(isActiveChange).map(({ id }) => id);
    const firstLines = written === undefined ? (knownLines ?? []) : await goingBackLines(written);
    return {
      ...withUnloadableDecided({ ...plan, items: [...firstLines, ...plan.items] }, options),
      ...(differences && { differences }),
      ...(differingPaths && { differingPaths }),
      ...(comparedWith && { comparedWith }),
    };
  }
  const plan = await comparer.whileListing((reading) =>
    planRestore(source, reading, options, context),
  );
  if (plan.items.some(({ code }) => isDamageCode(code))) return plan;
  const isLive = deps.definition.capabilities.inside?.live !== undefined;
  const newest = isLive ? undefined : await newestVerified(comparer);
  if (newest?.isSource) return plan;
  const differences = withoutKept(await comparer.differencesFrom(newest?.backup.id), plan.items);
  throwIfCancelled(context.signal);
  const { liveGaps } = comparer;
  const items = [
    ...unloadableSafetyLines(liveGaps, deps),
    ...omittedLines(liveGaps),
    ...(await goingBackLines((differences ?? []).map(({ path }) => path))),
    ...plan.items,
  ];
  const decided = withUnloadableDecided({ ...plan, items }, options);
  if (differences === undefined) return decided;
  return {
    ...decided,
    ...summarize(differences),
    ...(newest && { comparedWith: new Date(newest.backup.created).toISOString() }),
  };
}

/** Returns the backup that represents a cluster whose live contents can't be read. */
async function newestVerified(comparer: SourceComparer) {
  const all = await comparer.backups();
  const newest = all.findLast(({ backup }) => isVerified(backup) && !backup.undated);
  return newest && (newest.isIndexed || newest.backup.bytes <= MAX_COMPARED_BYTES)
    ? newest
    : undefined;
}
