import type { ChangeResult, RestoreChoices } from '../core/model/model';
import {
  askedValueOf,
  hasPath,
  isRenamable,
  isUndoChange,
  renamesGroup,
} from '../core/model/changeGuards';
import type { EngineObjectChange, ObjectChange, UndoChange } from '../core/model/changeTypes';
import {
  type AnyPlan,
  type PlannedChange,
  CONTENT_DIFFERENCE,
  SAME_DATABASE,
} from '../core/model/plan';
import { isActiveChange, staysMissing } from '../core/model/restoreChoices';
import { applicableEntries, type Notice, type Section } from '../core/model/sheet';
import { pageText, shellWord } from '../text/escape';
import { bytesText, capitalised, counted, pluralOf, truncatedListText } from '../text/figures';
import { versionGroups } from './conflictVersions';
import { acceptQuestion, secretQuestion } from './planLines';

/** What a restore will do with an object, or has done. */
export const CHANGE_STATUSES = {
  create: { badge: 'Create', tone: 'good', icon: 'add' },
  update: { badge: 'Update', tone: 'info', icon: 'edit' },
  delete: { badge: 'Delete', tone: 'info', icon: 'trash' },
  leave: { badge: 'Keep', tone: 'info', icon: 'check' },
  missing: { badge: 'Missing', tone: 'warning', icon: 'warning' },
  conflict: { badge: 'Conflict', tone: 'warning', icon: 'warning' },
  cannot: { badge: 'Blocked', tone: 'bad', icon: 'circle-slash' },
  done: { badge: 'Done', tone: 'good', icon: 'pass-filled' },
  check: { badge: 'To check', tone: 'warning', icon: 'warning' },
  notWorking: { badge: 'Not working', tone: 'bad', icon: 'error' },
  left: { badge: 'Unchanged', tone: 'info', icon: 'check' },
  skipped: { badge: 'Not restored', tone: 'warning', icon: 'circle-slash' },
  failed: { badge: 'Failed', tone: 'bad', icon: 'error' },
  unknown: { badge: 'Not known', tone: 'warning', icon: 'question' },
  notReached: { badge: 'Not started', tone: 'warning', icon: 'debug-pause' },
  notChosen: { badge: 'Not chosen', tone: 'info', icon: 'dash' },
} as const;

export type ChangeStatus = keyof typeof CHANGE_STATUSES;

const UNDO_STATUSES = {
  ...CHANGE_STATUSES,
  create: { badge: 'Restore', tone: 'good', icon: 'add' },
  update: { badge: 'Revert', tone: 'info', icon: 'discard' },
  cannot: { badge: 'Not undone', tone: 'warning', icon: 'circle-slash' },
} as const;

/** A planned change, a result, or both. Only a change of an undo has `change`. */
type ChangeOrResult = Partial<ObjectChange & ChangeResult & Pick<UndoChange, 'change'>>;

export function statusLabel(status: ChangeStatus, { change }: ChangeOrResult = {}) {
  return (change === undefined ? CHANGE_STATUSES : UNDO_STATUSES)[status];
}

/** An object of a plan, with its result once the restore is over. */
export type Change = PlannedChange & Partial<ChangeResult>;

export function changeStatusOf({
  result,
  chosen,
  action = 'leave',
  code,
  warning,
  problem,
  isUnknown,
  change,
}: ChangeOrResult): ChangeStatus {
  if (isUnknown) return 'unknown';
  if (problem !== undefined) return 'notWorking';
  if (warning !== undefined) return 'check';
  if (chosen && staysMissing({ action, code })) return 'missing';
  const isUnresolved = change === undefined && (action === 'conflict' || action === 'cannot');
  if (isUnresolved && (result === 'left' || result === 'notReached')) return 'skipped';
  return result ?? (chosen ? action : 'notChosen');
}

/** Returns the statuses that occur, with their counts: `['create', '12 create']`. */
export function statusCounts(changes: readonly ChangeOrResult[]): [ChangeStatus, string][] {
  return (Object.keys(CHANGE_STATUSES) as ChangeStatus[]).flatMap((status) => {
    const { length } = changes.filter((change) => changeStatusOf(change) === status);
    return length === 0
      ? []
      : [[status, `${length} ${statusLabel(status, changes[0]).badge.toLowerCase()}`]];
  });
}

/** `12 create, 3 keep, 4 not chosen`, or `9 done, 1 failed`. */
export function statusCountsText(changes: readonly ChangeOrResult[]): string {
  const counts = statusCounts(changes).map(([, text]) => text);
  return counts.join(', ') || 'nothing chosen';
}

export function withResults(changes: Change[], results: ChangeResult[] | undefined): Change[] {
  if (results === undefined) return changes;
  const byId = new Map(results.map((result) => [result.id, result]));
  return changes.map((one) => ({
    ...one,
    ...(one.chosen && !isActiveChange(one) && !isUndoChange(one) && { result: 'left' }),
    ...byId.get(one.id),
  }));
}

/** A result alone does not say whether an object was left because it matched, or because it could not be restored. */
export function withPlannedActions(
  { changes = [] }: AnyPlan,
  results: readonly ChangeResult[],
): ChangeResult[] {
  const planned = new Map(
    changes.map((change) => {
      const { id, action, chosen, code } = change;
      return [id, { action, chosen, code, ...(isUndoChange(change) && { change: change.change }) }];
    }),
  );
  return results.map((result) => ({ ...planned.get(result.id), ...result }));
}

export interface ChangesView {
  by: 'group' | 'kind';
  filter: string;
  /** A status that no object has is ignored: a filter of the plan must not hide a failure. */
  statuses: ChangeStatus[];
}

export const DEFAULT_CHANGES_VIEW: ChangesView = { by: 'group', filter: '', statuses: [] };

/** Returns the groups with matching objects. Objects in no group come last. The counts include hidden objects. */
export function groupChanges(
  all: readonly Change[],
  { by, filter, statuses } = DEFAULT_CHANGES_VIEW,
) {
  const activeStatuses = statuses.filter((status) =>
    all.some((change) => changeStatusOf(change) === status),
  );
  const words = filter.toLowerCase().split(/\s+/);
  const matches = (change: Change) => {
    if (activeStatuses.length > 0 && !activeStatuses.includes(changeStatusOf(change))) return false;
    const text = [
      change.id,
      change.kind,
      change.target,
      change.group,
      change.reason,
      change.code,
    ].join(' ');
    return words.every((word) => text.toLowerCase().includes(word));
  };
  const byKey = new Map<string, Change[]>(all.map((change) => [change[by] ?? '', []]));
  for (const change of all) byKey.get(change[by] ?? '')?.push(change);
  const groups = [...byKey];
  if (by === 'group') groups.sort(([a], [b]) => Number(!a) - Number(!b) || a.localeCompare(b));
  const titleOf = (key: string) => {
    if (by === 'kind') return pluralOf(capitalised(key));
    return groupTitle(groupKindOf(all), key);
  };
  return groups.flatMap(([key, groupMembers]) => {
    const title = titleOf(key);
    const changes = groupMembers.filter(matches);
    return changes.length === 0 ? [] : { title, changes, counts: statusCountsText(groupMembers) };
  });
}

/** Returns what the cluster type calls the groups of these objects, or undefined if none is in a group. */
export function groupKindOf(all: readonly Change[]): string | undefined {
  const [noun] = all.flatMap((change) => ('groupNoun' in change ? change.groupNoun : []));
  return noun ?? all.find(({ groupKind }) => groupKind !== undefined)?.groupKind;
}

export function groupTitle(kind: string | undefined, name: string): string {
  if (kind === undefined) return 'All objects';
  return name === '' ? `In no ${kind}` : `${capitalised(kind)} ${name}`;
}

export function changeReasonText({
  message,
  warning,
  reason,
  action,
  differences,
}: ChangeOrResult): string | undefined {
  if (warning !== undefined) return applicableEntries([warning, message]).join(' ');
  const differs = `${differences?.join() === CONTENT_DIFFERENCE ? 'Its content' : 'The existing object'} differs from the backup.`;
  return message ?? reason ?? (action === 'conflict' ? differs : undefined);
}

/** If only the content differs, the reason says all. */
export function listedDifferences({ differences = [] }: Change): string[] {
  return differences.join() === CONTENT_DIFFERENCE ? [] : differences;
}

const MAX_DIFFERENCES = 10;
/** More objects with the same status and cause share one notice. */
const MAX_ALIKE = 3;

function secretFlag(
  id: string,
  { given, stored }: NonNullable<EngineObjectChange['asks']>,
): string {
  if (stored === true) return 'from the backup';
  return given ? 'given' : `--secret ${id.slice(id.indexOf('/') + 1)}=FILE`;
}

/** Folders and files can be moved, but not renamed. Their names are paths without the first slash. */
export function targetText(change: Change, target: string): string {
  const isPath =
    !isUndoChange(change) &&
    !isRenamable(change) &&
    ['folder', 'config', 'secret'].includes(change.kind);
  return isPath ? `/${target}` : target;
}

/** The name of an object, with its new one. A folder or file of a machine gets the first slash of its path. */
export function changeTitle(change: Change): string {
  const { id, kind, name, target, result } = change;
  const isOnMachine = !hasPath(change) && id !== `${kind}/${name}` && id.endsWith(`/${name}`);
  const title = isOnMachine ? targetText(change, name) : name;
  return target && result !== 'conflict' ? `${title} as ${targetText(change, target)}` : title;
}

/** What patches change in an object, and the other objects that are written or deleted with it. */
export function sideEffectGroups(change: Change) {
  const { result } = change;
  if (result !== undefined && result !== 'done') return [];
  const patched = 'patched' in change ? change.patched : [];
  const { affects = [], deletes = [] } = isUndoChange(change) ? change : {};
  return [
    { title: 'Patched', lines: patched },
    { title: result ? 'Also changed' : 'Also changes', lines: affects },
    { title: result ? 'Also deleted' : 'Also deletes', lines: deletes },
  ].filter(({ lines }) => lines.length > 0);
}

export function changeNotice(change: Change, choices: RestoreChoices): Notice {
  const { id, chosen, target, bytes, code, acceptable } = change;
  const asks = askedValueOf(change);
  const conflict = isUndoChange(change) ? change.conflict : undefined;
  const differences = listedDifferences(change);
  if (!chosen) return { ...CHANGE_STATUSES.notChosen, title: id };
  const facts = applicableEntries([
    target && `as ${targetText(change, target)}`,
    // A conflict writes nothing, and the size lacks what a database's dump or copy adds.
    bytes !== undefined && change.action !== 'conflict' && bytesText(bytes),
    change.destructive && (conflict ? 'overwrites a later change' : 'DESTRUCTIVE'),
  ]);
  const lines = differences.slice(0, MAX_DIFFERENCES).map((line) => `differs: ${line}`);
  const more = differences.length - lines.length;
  return {
    ...statusLabel(changeStatusOf(change), change),
    ...(conflict && { tone: 'warning' }),
    title: facts.length === 0 ? id : `${id} (${facts.join(', ')})`,
    text: changeReasonText(change),
    code,
    groups: [
      { lines },
      more > 0 && { lines: [`and ${counted(more, 'more difference')}`] },
      ...sideEffectGroups(change),
      ...(isUndoChange(change) ? versionGroups(change) : []),
    ],
    actions: [
      conflict &&
        change.action === 'conflict' && {
          id: 'overwrite',
          title: 'Overwrite',
          command: `--conflict ${shellWord(`${id}=replace`)}`,
        },
    ],
    questions: [
      acceptable && !!code && acceptQuestion(code, choices),
      asks && {
        ...secretQuestion(id, asks),
        flag: secretFlag(id, asks),
      },
    ],
  };
}

/** Builds a section for each group, with its objects. */
export function changeSections(all: readonly Change[], choices: RestoreChoices = {}): Section[] {
  return groupChanges(all).map(({ title, counts, changes }) => ({
    id: title,
    title: `${title} (${counts})`,
    notices: changes.map((change) => changeNotice(change, choices)),
  }));
}

/** @param causeOf objects with the same cause can share a notice, which has the reason of the first */
export function mergedNotices<T extends { id: string }>(
  all: readonly T[],
  causeOf: (change: T) => string,
  toNotice: (change: T) => Notice,
): Notice[] {
  const byCause = new Map<string, T[]>(all.map((change) => [causeOf(change), []]));
  for (const change of all) byCause.get(causeOf(change))?.push(change);
  return [...byCause.values()].flatMap((alike) => {
    const [first] = alike;
    if (first === undefined || alike.length <= MAX_ALIKE) return alike.map(toNotice);
    const notice = toNotice(first);
    const ids = alike.map(({ id }) => id);
    const text = notice.text && `The first: ${notice.text}`;
    return { ...notice, title: truncatedListText(ids, MAX_ALIKE), text, groups: [], actions: [] };
  });
}

/** Failures come last, because a terminal shows the end of a long output. */
export function resultsSection(results: readonly ChangeResult[]): Section {
  const notices = [
    'left',
    'done',
    'missing',
    'skipped',
    'check',
    'conflict',
    'notWorking',
    'notReached',
    'unknown',
    'failed',
  ]
    .flatMap((status) => results.filter((one) => changeStatusOf(one) === status))
    .map((one) => ({
      ...CHANGE_STATUSES[changeStatusOf(one)],
      title: one.id,
      text: changeReasonText(one),
    }));
  return { id: 'results', title: `Results (${statusCountsText(results)})`, notices };
}

export const CONFLICT_POLICY_OPTIONS = [
  { value: 'skip', label: 'Skip', detail: 'keep the existing object' },
  { value: 'replace', label: 'Replace', detail: 'overwrite it with the version from the backup' },
  { value: 'add', label: 'Add Missing', detail: 'add what the table lacks, and keep the rest' },
  {
    value: 'rename',
    label: 'Rename',
    detail: 'restore it as a copy with a new name, and keep the existing one',
  },
] as const;

/** Returns the policies that a plan supports, and the one that applies to objects without a policy of their own. */
export function conflictPolicyChoice({ conflictPolicies }: AnyPlan, choices: RestoreChoices) {
  return {
    options: CONFLICT_POLICY_OPTIONS.filter(
      ({ value }) => conflictPolicies?.includes(value) ?? value !== 'add',
    ),
    value: choices.conflict ?? conflictPolicies?.[0] ?? 'skip',
  };
}

/** Whether the user can choose what happens to the existing object. */
export function canChooseConflictPolicy(change: PlannedChange, choices: RestoreChoices): boolean {
  // The conflicts of an undo are decided next to their three versions.
  if (isUndoChange(change)) return false;
  if (change.code === SAME_DATABASE) return true;
  if (choices.conflicts?.[change.id] !== undefined || changeStatusOf(change) === 'conflict')
    return true;
  // The policy for all objects has resolved the conflict.
  return (
    (choices.conflict ?? 'skip') !== 'skip' &&
    isActiveChange(change) &&
    !!change.differences?.length
  );
}

export function canChooseNewName(change: PlannedChange, choices: RestoreChoices): boolean {
  if (choices.rename?.[change.id] !== undefined) return true;
  if (renamesGroup(change)) return change.chosen;
  if (!change.chosen || change.action === 'leave') return false;
  const policy = choices.conflicts?.[change.id] ?? choices.conflict;
  return isRenamable(change) || (policy === 'rename' && canChooseConflictPolicy(change, choices));
}

/**
 * Returns a notice for each blocker of objects that can be accepted or was accepted. The first object's reason
 * represents all objects with the same code.
 */
export function acceptNotices({ changes = [], items }: AnyPlan, choices: RestoreChoices): Notice[] {
  const codes = applicableEntries(changes.map(({ acceptable, code }) => acceptable && code));
  const accepted = (choices.accept ?? []).filter(
    (code) => !items.some((line) => line.code === code),
  );
  return [...new Set([...codes, ...accepted])].map((code) => {
    const blocked = changes.filter((change) => change.code === code);
    const names = blocked.map(({ name }) => pageText(name));
    const question = acceptQuestion(code, choices);
    return {
      ...(question.value ? { tone: 'warning', badge: 'Warning' } : CHANGE_STATUSES.cannot),
      title: truncatedListText(names, 3) || 'You accepted a risk',
      text: blocked.find(({ reason }) => reason)?.reason,
      code,
      questions: [question],
    };
  });
}

/** Returns a change that stands for a member's group, to be renamed like an object. Only a group with a renamable service has one. */
export function renamableGroupOf(
  member: PlannedChange | undefined,
  changes: readonly PlannedChange[],
): ObjectChange | undefined {
  const { group, groupKind: kind } = member ?? {};
  if (group === undefined || kind === undefined) return undefined;
  const members = changes.filter((change) => change.group === group);
  if (!members.some((change) => change.kind === 'service' && isRenamable(change))) return undefined;
  const name = members.find(({ cloneOf }) => cloneOf)?.cloneOf?.group ?? group;
  return { id: `${kind}/${name}`, kind, name, target: group, action: 'create', chosen: true };
}
