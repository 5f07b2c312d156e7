import type { ChangeResult, RestoreChoices } from '../core/model';
import type { PlannedChange } from '../core/plan';
import { isActive } from '../core/restoreChoices';
import { listed } from '../core/sheet';
import type { Notice, Question, Section } from '../core/sheet';
import { bytesText, counted, pluralOf } from '../text/figures';
import { acceptQuestion, secretQuestion } from './planLines';

/** What a restore will do with an object, or has done. */
export const STATUSES = {
  create: { badge: 'Create', tone: 'good', icon: 'add' },
  update: { badge: 'Update', tone: 'info', icon: 'edit' },
  leave: { badge: 'Keep', tone: 'info', icon: 'check' },
  conflict: { badge: 'Conflict', tone: 'warning', icon: 'warning' },
  cannot: { badge: 'Blocked', tone: 'bad', icon: 'circle-slash' },
  done: { badge: 'Done', tone: 'good', icon: 'pass-filled' },
  left: { badge: 'Unchanged', tone: 'info', icon: 'check' },
  failed: { badge: 'Failed', tone: 'bad', icon: 'error' },
  notReached: { badge: 'Not started', tone: 'warning', icon: 'debug-pause' },
  notChosen: { badge: 'Not chosen', tone: 'info', icon: 'dash' },
} as const;

export type Status = keyof typeof STATUSES;

/** An object of a plan, with its result once the restore is over. */
export type Change = PlannedChange & Partial<ChangeResult>;

export function statusOf({ result, chosen, action = 'leave' }: Partial<Change>): Status {
  return result ?? (chosen ? action : 'notChosen');
}

/** Returns the statuses that occur, with their counts: `['create', '12 create']`. */
export function statusCounts(changes: readonly Partial<Change>[]): [Status, string][] {
  return (Object.keys(STATUSES) as Status[]).flatMap((status) => {
    const { length } = changes.filter((change) => statusOf(change) === status);
    return length === 0 ? [] : [[status, `${length} ${STATUSES[status].badge.toLowerCase()}`]];
  });
}

/** `12 create, 3 keep, 4 not chosen`, or `9 done, 1 failed`. */
export function countsText(changes: readonly Partial<Change>[]): string {
  const counts = statusCounts(changes).map(([, text]) => text);
  return counts.join(', ') || 'nothing chosen';
}

export function withResults(changes: Change[], results: ChangeResult[] | undefined): Change[] {
  if (results === undefined) return changes;
  const byId = new Map(results.map((result) => [result.id, result]));
  return changes.map((one) => ({
    ...one,
    ...(one.chosen && !isActive(one) && { result: 'left' }),
    ...byId.get(one.id),
  }));
}

export interface ChangesView {
  by: 'group' | 'kind';
  filter: string;
  /** A status that no object has is ignored: a filter of the plan must not hide a failure. */
  statuses: Status[];
}

export const ALL_CHANGES: ChangesView = { by: 'group', filter: '', statuses: [] };

/** Returns the groups with matching objects. Objects in no stack come last. The counts include hidden objects. */
export function groupsOf(all: readonly Change[], { by, filter, statuses } = ALL_CHANGES) {
  const wanted = statuses.filter((status) => all.some((change) => statusOf(change) === status));
  const words = filter.toLowerCase().split(/\s+/);
  const matches = (change: Change) => {
    if (wanted.length > 0 && !wanted.includes(statusOf(change))) return false;
    const text = [change.id, change.target, change.group, change.reason, change.code].join(' ');
    return words.every((word) => text.toLowerCase().includes(word));
  };
  const byKey = new Map<string, Change[]>(all.map((change) => [change[by] ?? '', []]));
  for (const change of all) byKey.get(change[by] ?? '')?.push(change);
  const groups = [...byKey];
  if (by === 'group') groups.sort(([a], [b]) => Number(!a) - Number(!b) || a.localeCompare(b));
  return groups.flatMap(([key, own]) => {
    const title =
      by === 'kind' ? pluralOf(key.charAt(0).toUpperCase() + key.slice(1)) : stackTitle(key);
    const changes = own.filter(matches);
    return changes.length === 0 ? [] : { title, changes, counts: countsText(own) };
  });
}

export const stackTitle = (stack = ''): string => (stack ? `Stack ${stack}` : 'In no stack');

export function reasonText({ message, reason, action }: Change): string | undefined {
  const differs = 'The existing object differs from the backup.';
  return message ?? reason ?? (action === 'conflict' ? differs : undefined);
}

const MAX_DIFFERENCES = 10;

/** Builds a section for each stack, with its objects. */
export function changeSections(all: readonly Change[], choices: RestoreChoices = {}): Section[] {
  const toNotice = (change: Change): Notice => {
    const { id, chosen, target, bytes, code, acceptable, asks, differences = [] } = change;
    if (!chosen) return { ...STATUSES.notChosen, title: id };
    const facts = listed([
      target && `as ${target}`,
      bytes !== undefined && bytesText(bytes),
      change.destructive && 'DESTRUCTIVE',
    ]);
    const lines = differences.slice(0, MAX_DIFFERENCES).map((line) => `differs: ${line}`);
    const more = differences.length - lines.length;
    return {
      ...STATUSES[change.action],
      title: facts.length === 0 ? id : `${id} (${facts.join(', ')})`,
      text: reasonText(change),
      code,
      groups: [{ lines }, more > 0 && { lines: [`and ${counted(more, 'more difference')}`] }],
      questions: [
        acceptable && !!code && acceptQuestion(code, choices),
        asks && {
          ...secretQuestion(id, asks),
          flag: asks.given ? 'given' : `--secret ${id.slice(id.indexOf('/') + 1)}=FILE`,
        },
      ],
    };
  };
  return groupsOf(all).map(({ title, counts, changes }) => ({
    id: title,
    title: `${title} (${counts})`,
    notices: changes.map(toNotice),
  }));
}

/** Failures come last, because a terminal shows the end of a long output. */
export function resultsSection(results: readonly ChangeResult[]): Section {
  const notices = ['left', 'done', 'notReached', 'failed']
    .flatMap((status) => results.filter(({ result }) => result === status))
    .map(({ id, result, message }) => ({ ...STATUSES[result], title: id, text: message }));
  return { id: 'results', title: `Results (${countsText(results)})`, notices };
}

export const POLICIES = [
  { value: 'skip', label: 'Skip', detail: 'keep the existing object' },
  { value: 'replace', label: 'Replace', detail: 'overwrite it with the version from the backup' },
  { value: 'rename', label: 'Rename', detail: 'restore it under a new name' },
] as const;

/** Whether the user can choose what happens to the existing object. */
export function offersPolicy(change: PlannedChange, choices: RestoreChoices): boolean {
  if (choices.conflicts?.[change.id] !== undefined || statusOf(change) === 'conflict') return true;
  // The policy for all objects has resolved the conflict.
  return (
    (choices.conflict ?? 'skip') !== 'skip' && isActive(change) && !!change.differences?.length
  );
}

export function offersName(change: PlannedChange, choices: RestoreChoices): boolean {
  if (choices.rename?.[change.id] !== undefined) return true;
  if (!change.chosen || change.action === 'leave') return false;
  const policy = choices.conflicts?.[change.id] ?? choices.conflict;
  return change.renamable === true || (policy === 'rename' && offersPolicy(change, choices));
}

/**
 * Returns a question for each blocker that can be accepted or was accepted. The first object's reason represents all
 * objects with the same code.
 */
export function acceptQuestions(changes: readonly Change[], choices: RestoreChoices): Question[] {
  const codes = listed(changes.map(({ acceptable, code }) => acceptable && code));
  return [...new Set([...codes, ...(choices.accept ?? [])])].map((code) => {
    const own = changes.filter((change) => change.code === code);
    const text = own.find(({ reason }) => reason)?.reason ?? code;
    const title = `Continue despite: ${text} (${counted(own.length, 'object')}, ${code})`;
    return { ...acceptQuestion(code, choices), title };
  });
}
