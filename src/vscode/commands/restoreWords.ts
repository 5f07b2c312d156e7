import { madeBy } from '../../app/messages/hostedMessages';
import type { HostedBackup } from '../../core/model';
import type { RestoreResult } from '../../core/operations/itemisedRestore';
import { isHosted } from '../../core/plan';
import type { AnyPlan, HostedRestorePlan, PlannedChange, RestorePlan } from '../../core/plan';
import {
  countActions,
  countsText,
  destructiveChanges,
  destructiveLines,
  resultsText,
} from '../../core/restoreChoices';
import type { RestoreCheck } from '../../core/ports';
import { lineText } from '../backupPlanWords';
import { timeText } from '../text';
import type { Confirmation } from '../ui';
import { ageText, bytesText, changeFields, counted } from '../../text/figures';

/** Objects named in a question; the rest is counted. */
const NAMED = 8;

/** The last question before a restore. */
export function confirmation(plan: AnyPlan): Confirmation {
  if (isHosted(plan)) return hostedConfirmation(plan, new Date());
  const { cluster, changes } = plan;
  return {
    message:
      changes === undefined
        ? `Replace everything in cluster "${cluster}"?`
        : `Restore into cluster "${cluster}"? ${doneText(changes)}`,
    detail: detail(plan),
    accept: `Restore ${cluster}`,
  };
}

/** `This will create 12 objects and change 1 object.` */
function doneText(changes: readonly PlannedChange[]): string {
  const { create, update } = countActions(changes);
  const one = (count: number, verb: string) =>
    count === 0 ? [] : [`${verb} ${counted(count, 'object')}`];
  return `This will ${[...one(create, 'create'), ...one(update, 'change')].join(' and ')}.`;
}

function detail(plan: RestorePlan): string {
  const { changes } = plan;
  const first = destructiveLines(plan.items);
  const time =
    plan.contentTime === undefined
      ? ''
      : ` of ${timeText(plan.contentTime)} (${ageText(new Date(plan.contentTime), new Date())})`;
  const lines = [
    ...(first.length > 0 ? [safetyLine(plan)] : []),
    ...first.map(({ title }) => `${title}.`),
    `Source: ${plan.source}${time}, ${bytesText(plan.content.contentBytes || plan.content.totalSize)}.`,
    ...(plan.differences === undefined
      ? plan.comparison
          .filter((c) => c.now !== c.after)
          .map((c) => `${c.name}: ${c.now ?? 'unknown'} now, ${c.after} afterwards.`)
      : changeFields(plan.differences, plan.comparedWith).map(
          ([title, things]) => `${title}: ${things}.`,
        )),
    ...(changes === undefined ? [] : changeLines(changes)),
    ...(first.length > 0 ? [] : [safetyLine(plan)]),
    ...plan.items
      .filter((i) => i.severity === 'warning' && i.destructive !== true)
      .map((i) => `Warning: ${i.title}.`),
  ];
  return lines.join('\n');
}

function changeLines(changes: readonly PlannedChange[]): string[] {
  const destroyed = destructiveChanges(changes).map(({ id, target }) =>
    target === undefined ? id : `${id} as ${target}`,
  );
  const more = destroyed.length - NAMED;
  return [
    `Plan: ${countsText(changes)}.`,
    ...(destroyed.length === 0
      ? ['No existing data will be lost.']
      : [
          `Existing data will be lost from: ${destroyed.slice(0, NAMED).join(', ')}${more > 0 ? ` and ${more} more` : ''}.`,
        ]),
  ];
}

function safetyLine({ safetyBackup, noSafetyBackup, changes }: RestorePlan): string {
  if (noSafetyBackup !== undefined) return `No safety backup: ${noSafetyBackup}`;
  if (changes === undefined) {
    return safetyBackup
      ? 'A safety backup is made first.'
      : 'No safety backup will be made. You cannot get back what the cluster contains now.';
  }
  return safetyBackup
    ? 'A safety backup of the objects to change is made first.'
    : 'No safety backup will be made. You cannot undo the changes.';
}

/**
 * How a restore went.
 *
 * @param plan what was restored
 * @param took how long it took
 */
export function outcomeText(result: RestoreResult, plan: AnyPlan, took: string): string {
  const { changes, checks, safetyBackup } = result;
  if (isHosted(plan)) {
    const before =
      safetyBackup === undefined
        ? ''
        : ` The previous state is stored on the platform as ${safetyBackup}.`;
    return `Restored ${plan.source} on the platform of ${plan.cluster}, in ${took}. The platform reports success.${before}`;
  }
  const { content } = plan;
  const isCount = ({ name }: RestoreCheck) => name in content.counts;
  const compared = checks.filter((c) => c.found !== undefined);
  const other = checks.filter((c) => c.found === undefined);
  const names = (list: readonly RestoreCheck[]) => list.map(({ name }) => name).join(', ');
  const counts = compared.filter(isCount).map((c) => `${c.name} ${c.expected}`);
  const states = compared
    .filter((c) => !isCount(c) && (c.expected !== 0 || c.found !== 0))
    .map((c) => `${c.name}: ${c.found} of ${c.expected}.`);
  const [uncounted, unchecked] = [other.filter(isCount), other.filter((c) => !isCount(c))];
  const whole =
    counts.length === 0
      ? ['The cluster responds.', ...states].join(' ')
      : [`The cluster responds and matches the snapshot: ${counts.join(', ')}.`, ...states].join(
          ' ',
        );
  return [
    `Restored ${plan.cluster} in ${took}.`,
    changes === undefined ? whole : `Of ${changes.length} objects: ${resultsText(changes)}.`,
    uncounted.length > 0 ? `Could not be compared: ${names(uncounted)}.` : undefined,
    unchecked.length > 0 ? `Not checked: ${names(unchecked)}.` : undefined,
    safetyBackup === undefined ? undefined : 'The previous state is kept as a safety backup.',
  ]
    .filter((line) => line !== undefined)
    .join(' ');
}

/** The same of a restore on the platform. */
function hostedConfirmation(plan: HostedRestorePlan, now: Date): Confirmation {
  const { cluster, backup, items } = plan;
  const destroyed = destructiveLines(items);
  return {
    message: `Restore ${backup.name} on the platform of cluster "${cluster}"?`,
    detail: [
      hostedSafetyLine(plan),
      ...destroyed.map(lineText),
      `Backup: ${factsText(backup, now)}.`,
      ...answerLines(plan),
      ...items
        .filter((line) => line.severity === 'warning' && line.destructive !== true)
        .map(({ title }) => `Warning: ${title}.`),
    ].join('\n'),
    accept: `Restore ${cluster}`,
  };
}

/** What was answered, in the plan's own words: where to, with or without code. */
function answerLines({ items, choices: { answers = {} } }: HostedRestorePlan): string[] {
  const questions = items.flatMap(({ questions: asked = [] }) => asked);
  return Object.entries(answers).map(([answer, value]) => {
    const question = questions.find((q) => q.answer === answer);
    const label = question?.options?.find((option) => option.value === value)?.label ?? value;
    const asked = (question?.title ?? answer).replace(/\?$/, '');
    return `${asked}: ${label}.`;
  });
}

function hostedSafetyLine({ safetyBackup, noSafetyBackup }: HostedRestorePlan): string {
  if (noSafetyBackup !== undefined) return `No safety backup: ${noSafetyBackup}`;
  return safetyBackup
    ? 'The platform makes a safety backup first.'
    : 'No safety backup will be made. You cannot get the current state back.';
}

/** A platform's backup in a line. */
export function factsText(backup: HostedBackup, now: Date): string {
  const { id, group, created, bytes, where } = backup;
  return [
    group,
    created === undefined ? undefined : `${timeText(created)} (${ageText(new Date(created), now)})`,
    bytes === undefined ? undefined : bytesText(bytes),
    madeBy(backup),
    where,
    `ID ${id}`,
  ]
    .filter((fact) => fact !== undefined)
    .join(', ');
}
