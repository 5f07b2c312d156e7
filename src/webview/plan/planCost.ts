// The first sentence of a plan: what the restore replaces or deletes, and since when changes are lost.
import {
  type AnyPlan,
  isHostedPlan,
  isUndoPlan,
  type PlanLine,
  type RestorePlan,
  type UndoPlan,
} from '../../core/model/plan';
import { destructiveLines, isActiveChange } from '../../core/model/restoreChoices';
import { applicableEntries } from '../../core/model/sheet';
import { capitalised, counted, listText } from '../../text/figures';
import { timeText } from '../../text/localTime';
import { isPlacementOnly } from '../../sheets/planAnswer';

interface Cost {
  title: string;
  /** The line of the plan that says so. */
  line?: PlanLine;
}

/** Returns undefined if nothing is lost. */
export function planCost(plan: AnyPlan): Cost | undefined {
  if (isHostedPlan(plan)) {
    // Only these lines say what a platform replaces. A prominent one is about the backup.
    const line = destructiveLines(plan.items).find(({ prominent }) => !prominent);
    return line && { title: line.title, line };
  }
  const title = isUndoPlan(plan) ? undoCost(plan) : restoreCost(plan);
  return title === undefined ? undefined : { title };
}

function restoreCost(plan: RestorePlan): string | undefined {
  const since = plan.contentTime === undefined ? 'the backup' : timeText(plan.contentTime);
  if (plan.changes === undefined) {
    const steps = plan.items.flatMap(({ step }) =>
      step ? `${step.verb.toLowerCase()}s ${step.subject}` : [],
    );
    const effects = listText([...steps, `replaces everything in "${plan.cluster}"`]);
    return `${capitalised(effects)}: changes since ${since} are lost`;
  }
  const replaced = plan.changes
    .filter(isActiveChange)
    .filter((change) => change.destructive === true && !isPlacementOnly(change));
  if (replaced.length === 0) return undefined;
  const own = replaced.length === 1 ? 'its' : 'their';
  return `Replaces ${counted(replaced.length, 'object')}: ${own} changes since ${since} are lost`;
}

function undoCost({ changes }: UndoPlan): string | undefined {
  const active = changes.filter(isActiveChange);
  const deleted = active.filter(({ action }) => action === 'delete').length;
  const later = active.filter(({ conflict }) => conflict !== undefined).length;
  const costs = applicableEntries([
    deleted > 0 && `deletes ${counted(deleted, 'object')}`,
    later > 0 && `overwrites ${counted(later, 'later change')}`,
  ]);
  return costs.length === 0 ? undefined : capitalised(listText(costs));
}
