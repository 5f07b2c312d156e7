import type { StoredBackup } from '../../core/backups/backup';
import { throwIfCancelled } from '../../core/errors';
import { planRestore } from '../../core/operations/restore/planRestore';
import type { PlanOptions } from '../../core/operations/restore/systemPlan';
import { ifStillVerified } from '../../core/operations/restore/proofs';
import { summarize } from '../../core/operations/restore/replaced';
import {
  isUnloadableSafetyLine,
  unloadableSafetyLines,
  withUnloadableDecided,
} from '../../core/operations/restore/unloadableSafety';
import type { StoredSource } from '../../core/operations/storedSource';
import { isNewerThanRestoreLine } from '../../core/operations/undo/newerThanRestore';
import { isDamageCode } from '../../core/operations/verifySource';
import { isOmittedLine, omittedLines, withoutKept } from '../../core/contents/omittedObjects';
import type { RestorePlan } from '../../core/model/plan';
import { isActiveChange } from '../../core/model/restoreChoices';
import { type ClusterDependencies, isItemised, type RunContext } from '../../core/ports';
import type { ClusterIndex } from '../indexing/clusterIndex';
import { isVerified } from '../../core/backups/policyBackup';
import type { OperationsOptions } from '../messages/workerMessages';
import { goingBackLines } from './goingBackLines';
import { SourceComparison } from './sourceComparison';

/** Reading a larger backup only to compare with it would keep the user waiting. */
const MAX_COMPARED_BYTES = 1e9;

/**
 * Plans a restore. If it replaces a whole cluster whose contents can be listed, the plan also counts the differences by
 * object. The backup is still read only once.
 */
export async function planWithDifferences(
  source: StoredSource,
  deps: ClusterDependencies,
  options: PlanOptions,
  folders: Pick<OperationsOptions, 'state'>,
  context: RunContext,
): Promise<RestorePlan> {
  const { adapter, format } = deps;
  const { choices } = options;
  const known = await ifStillVerified(options.known, source);
  if (known !== undefined || isItemised(adapter, choices) || format.walker === undefined) {
    const plan = await planRestore(source, deps, options, context);
    const { differences, differingPaths, comparedWith } = known ?? {};
    const knownLines = known?.items.filter(
      (line) => isUnloadableSafetyLine(line) || isOmittedLine(line) || isNewerThanRestoreLine(line),
    );
    const written = plan.changes?.filter(isActiveChange).map(({ id }) => id);
    const firstLines =
      written === undefined
        ? (knownLines ?? [])
        : await goingBackLines(source, written, deps, folders, context);
    return {
      ...withUnloadableDecided({ ...plan, items: [...firstLines, ...plan.items] }, options),
      ...(differences && { differences }),
      ...(differingPaths && { differingPaths }),
      ...(comparedWith && { comparedWith }),
    };
  }
  const comparison = new SourceComparison(source, deps, context);
  const index = await comparison.openIndex();
  const plan = await comparison.whileListing(index, (reading) =>
    planRestore(source, reading, options, context),
  );
  if (plan.items.some(({ code }) => isDamageCode(code))) return plan;
  const isLive = deps.definition.capabilities.inside?.live !== undefined;
  const newest = isLive || index === undefined ? undefined : newestVerified(index);
  if (newest !== undefined && newest === index?.find(source.backup?.manifest.id)) return plan;
  const differences = withoutKept(await comparison.differencesFrom(index, newest?.id), plan.items);
  throwIfCancelled(context.signal);
  const { liveGaps } = comparison;
  const differing = (differences ?? []).map(({ path }) => path);
  const items = [
    ...unloadableSafetyLines(liveGaps, deps),
    ...omittedLines(liveGaps),
    ...(await goingBackLines(source, differing, deps, folders, context)),
    ...plan.items,
  ];
  const decided = withUnloadableDecided({ ...plan, items }, options);
  if (differences === undefined) return decided;
  return {
    ...decided,
    ...summarize(differences),
    ...(newest && { comparedWith: new Date(newest.created).toISOString() }),
  };
}

/** Returns the backup that represents a cluster whose live contents can't be read. */
function newestVerified({ backups, table }: ClusterIndex): StoredBackup | undefined {
  const newest = backups.findLast((one) => isVerified(one) && !one.undated);
  if (newest === undefined) return undefined;
  const { id, bytes } = newest;
  return table.has(id) || bytes <= MAX_COMPARED_BYTES ? newest : undefined;
}
