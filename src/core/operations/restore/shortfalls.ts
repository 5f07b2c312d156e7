// "Restored" is said only if nothing differs, except what the user chose to keep or programs have written since.
import { counted, truncatedListText } from '../../../text/figures';
import type { ErrorInfo } from '../../errors';
import type { HostedBackup } from '../../model/model';
import { type AnyRestorePlan, isHostedPlan, type PlannedChange } from '../../model/plan';
import { chosenWith, isActiveChange, staysMissing } from '../../model/restoreChoices';
import { applicableEntries } from '../../model/sheet';
import type { RestoreResult, Shortfall } from './preparedRestore';

/** Returns the result of a restore that had written everything when it was cancelled. */
export function resultOfLateCancel(
  plan: AnyRestorePlan,
  { category, changes = [], unfinished }: ErrorInfo,
): RestoreResult | undefined {
  if (category !== 'cancelled' || unfinished !== undefined) return undefined;
  const done = new Set(changes.flatMap(({ id, result }) => (result === 'done' ? id : [])));
  if (!plan.changes?.filter(isActiveChange).every(({ id }) => done.has(id))) return undefined;
  const text = 'The cancel came too late: everything was written. Only the check was left out.';
  return { checks: [], changes, shortfalls: [{ cause: 'notCompared', text }] };
}

/** Returns the chosen conflicts for which the user has given no choice. */
export function undecidedConflicts(plan: AnyRestorePlan): PlannedChange[] {
  if (isHostedPlan(plan)) return [];
  const { conflict, conflicts } = plan.choices ?? {};
  return chosenWith(plan, 'conflict').filter(({ id }) => (conflicts?.[id] ?? conflict) !== 'skip');
}

/** Returns what the plan itself shows that the restore will not bring back. */
export function plannedShortfalls(plan: AnyRestorePlan): Shortfall[] {
  const chosen = plan.changes?.filter((change) => change.chosen) ?? [];
  const blocked = chosen.filter(({ action }) => action === 'cannot');
  const lacks = plan.items.filter(({ isLack }) => isLack);
  return applicableEntries<Shortfall>([
    naming('conflict', 'Not restored because of a conflict', undecidedConflicts(plan)),
    naming('blocked', 'Not restored because of a blocker', blocked),
    naming('lacking', 'Missing, and not in the backup', chosen.filter(staysMissing)),
    ...lacks.map(({ title, detail = '' }): Shortfall => ({
      cause: 'lacking',
      text: `${title}. ${detail}`.trim(),
    })),
  ]);
}

/** @param titles `SystemDefinition.countTitles` */
export function shortfallsOf(
  plan: AnyRestorePlan,
  { changes = [], checks, hosted, shortfalls = [] }: RestoreResult,
  titles: Readonly<Record<string, string>> = {},
): Shortfall[] {
  if (isHostedPlan(plan)) return hosted ? platformFailures(hosted) : [];
  const differing = changes.filter(({ difference }) => difference !== undefined);
  const { counts, notUnderstood } = plan.content;
  const uncounted = checks
    .filter(({ name, found }) => name in counts && found === undefined)
    .filter(({ isWrittenSince, isUnlisted }) => !isWrittenSince && !isUnlisted)
    .map(({ name }) => titles[name] ?? name);
  const isUnread = plan.changes === undefined && notUnderstood !== undefined;
  return applicableEntries<Shortfall>([
    ...shortfalls,
    naming('differs', 'Not known to be as in the backup', differing),
    ...plannedShortfalls(plan),
    uncounted.length > 0 && {
      cause: 'notCompared',
      text: `Could not be compared with the backup: ${uncounted.join(', ')}.`,
    },
    isUnread && {
      cause: 'notCompared',
      text: `The cluster was not compared with the backup. ${notUnderstood}`,
    },
  ]);
}

function naming(
  cause: Shortfall['cause'],
  title: string,
  objects: readonly Pick<PlannedChange, 'id'>[],
): Shortfall | false {
  const ids = objects.map(({ id }) => id);
  const list = `${counted(ids.length, 'object')} (${truncatedListText(ids, 5)})`;
  return ids.length > 0 && { cause, text: `${title}: ${list}.` };
}

function platformFailures({ name, error, parts = [] }: HostedBackup): Shortfall[] {
  return applicableEntries([
    error && `${name} failed: ${error}`,
    ...parts.map((part) => part.error && `${part.name} of ${name} failed: ${part.error}`),
  ]).map((text) => ({ cause: 'differs', text }));
}
