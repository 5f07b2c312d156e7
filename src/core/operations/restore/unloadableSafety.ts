import { advise, perCaller } from '../../advice';
import { coreErrors, rewordError } from '../../errors';
import type { Manifest } from '../../model/manifest';
import type { RestorePlan, RestorePlanItem } from '../../model/plan';
import { blocker } from '../../model/planLines';
import type { ClusterDependencies } from '../../ports';
import { isPossible } from '../planGuards';
import type { PlanOptions } from './systemPlan';

const CODE = 'core.safetyUnloadable';

export const isUnloadableSafetyLine = ({ code }: RestorePlanItem): boolean => code === CODE;

export const acceptsUnloadableSafety = ({ choices }: PlanOptions): boolean =>
  choices?.accept?.includes(CODE) === true;

/** @param gaps of a snapshot of the cluster as it is now */
export function unloadableSafetyLines(
  gaps: Manifest['gaps'],
  { definition }: ClusterDependencies,
): RestorePlanItem[] {
  const gap = gaps?.find(({ cause }) => cause === definition.capabilities.unloadableCause);
  if (gap === undefined) return [];
  const title =
    "You can't go back completely, because the cluster would not load its own safety backup";
  return [blocker(CODE, title, `${gap.text} ${gap.next}`, { prominent: true, acceptable: true })];
}

/** Such a safety backup is no way back, so it blocks the restore, unless the user accepts that or wants none. */
export function withUnloadableDecided(plan: RestorePlan, options: PlanOptions): RestorePlan {
  const isBlocked = options.safetyBackup && !acceptsUnloadableSafety(options);
  const severity = isBlocked ? 'blocker' : 'warning';
  const items = plan.items.map((line): RestorePlanItem =>
    isUnloadableSafetyLine(line) ? { ...line, severity } : line,
  );
  return { ...plan, items, possible: isPossible({ ...plan, items }) };
}

/**
 * Looks at the safety backup itself: the cluster may have changed since the plan, or the plan has not read it.
 *
 * @throws `core.planChanged`, after which a new plan shows the blocker
 */
export async function assertSafetyAsPlanned(
  id: string,
  plan: RestorePlan,
  deps: ClusterDependencies,
): Promise<void> {
  if (deps.definition.capabilities.unloadableCause === undefined) return;
  if (plan.items.some(isUnloadableSafetyLine)) return;
  const backups = await deps.backupFolder.list(deps.name);
  const made = backups.find(({ manifest }) => manifest.id === id);
  const [line] = unloadableSafetyLines(made?.manifest.gaps, deps);
  if (line === undefined) return;
  const error = coreErrors.planChanged({
    message: `The cluster would not load its safety backup. The plan did not show that, so nothing was changed. ${line.detail ?? ''}`,
    next: advise`Correct that and restore again, or restore without another safety backup.${perCaller(' For that, add --no-safety-backup.')}`,
  });
  throw rewordError(error, () => ({ isPlanOutdated: true }));
}
