// The first sentence of a plan: what the restore replaces or deletes, and since when changes are lost.
import {
  type AnyPlan,
  isHostedPlan,
  isUndoPlan,
  type PlanLine,
  type PlannedChange,
  type RestorePlan,
  type UndoPlan,
} from '../../core/model/plan';
import { chosenWith, destructiveLines, isActiveChange } from '../../core/model/restoreChoices';
import { applicableEntries } from '../../core/model/sheet';
import { capitalised, counted, listText, pluralOf } from '../../text/figures';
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
  const { length: replaced } = chosenWith(plan, 'create', 'update').filter(
    (change) => change.destructive === true && !isPlacementOnly(change),
  );
  const deleted = chosenWith(plan, 'delete');
  if (deleted.length > 0) {
    const costs = applicableEntries([
      replaced > 0 && `replaces ${counted(replaced, 'object')}`,
      `deletes ${countedByKind(deleted)}`,
    ]);
    return `${capitalised(listText(costs))}: changes since ${since} are lost`;
  }
  if (replaced === 0) return undefined;
  const own = replaced === 1 ? 'its' : 'their';
  return `Replaces ${counted(replaced, 'object')}: ${own} changes since ${since} are lost`;
}

/** `2 services`, or `3 objects` if their kinds differ. */
function countedByKind(changes: readonly PlannedChange[]): string {
  const [kind, otherKind] = new Set(changes.map((change) => change.kind));
  const noun = otherKind === undefined ? (kind ?? 'object') : 'object';
  return counted(changes.length, noun, pluralOf(noun));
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
