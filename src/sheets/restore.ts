import type { ChangeResult, HostedBackup, RestoreChoices } from '../core/model';
import type { RestoreResult } from '../core/operations/restore/itemisedRestore';
import { isHostedPlan } from '../core/plan';
import type {
  AnyPlan,
  PlanLine,
  PlannedChange,
  RestoreComparison,
  RestorePlan,
} from '../core/plan';
import type { RestoreCheck } from '../core/ports';
import { countActions, destructiveChanges, destructiveLines } from '../core/restoreChoices';
import { applicableEntries } from '../core/sheet';
import type { Fact, List, Notice, Sheet, Table, Tone } from '../core/sheet';
import { shellWord } from '../text/escape';
import {
  ageText,
  bytesText,
  counted,
  countText,
  truncatedListText,
  pluralOf,
} from '../text/figures';
import { contentsSummaryText } from '../text/terminal';
import { changeSections, statusCountsText, resultsSection } from './restoreChanges';
import { hostedFacts } from './hosted';
import { planNotice, planNotices } from './planLines';

const notice = (tone: Tone, title: string, text?: string): Notice => ({ tone, title, text });

/** A terminal can't collapse a long list. */
const MAX_PRINTED_PATHS = 20;

/** Builds the sheet of a restore plan. */
export function restoreSheet(plan: AnyPlan): Sheet {
  const replaced = replacedContentsSheet(plan, { maxPaths: MAX_PRINTED_PATHS });
  return {
    title: `Restore plan: ${plan.cluster}`,
    verdict: restoreVerdict(plan),
    facts: restoreFacts(plan),
    tables: replaced.tables,
    sections: plan.changes ? changeSections(plan.changes, plan.choices) : replaced.sections,
    notices: [
      ...restoreNotices(plan),
      plan.possible && { ...safetyBackupNotice(plan), text: undefined },
    ],
  };
}

export function restoreFacts(plan: AnyPlan): Fact[] {
  if (isHostedPlan(plan))
    return [['Backup', `${plan.source}, on the platform`], ...mainHostedFacts(plan.backup)];
  const { identity, stats = [], counts, totalSize, contentBytes } = plan.content;
  const records = stats.reduce((sum, { count }) => sum + count, 0);
  const size = bytesText(totalSize);
  return [
    ['Backup', plan.source],
    ['ID', plan.backupId, { as: 'code' }],
    plan.contentTime ? ['Made', plan.contentTime, { as: 'time' }] : ['Made', 'unknown'],
    ['Size', bytesText(contentBytes || totalSize)],
    // A format without records has counts of its own.
    [
      'Content',
      records ? `${size} in ${counted(records, 'record')}` : contentsSummaryText(undefined, counts),
    ],
    ['Index', identity.index],
    ['Cluster index', plan.current.index],
    ['Objects', plan.changes && statusCountsText(plan.changes)],
  ];
}

/** Returns enough facts to recognize a backup on a platform, and few enough for a dialog. */
export function mainHostedFacts(backup: HostedBackup): Fact[] {
  const names = ['ID', 'Group', 'State', 'Created', 'Size', 'Origin', 'Location'];
  return hostedFacts(backup, {}, new Date()).filter(([name]) => names.includes(name));
}

/** Converts the lines of the plan to notices, each with its questions and any follow-up restore. */
export function restoreNotices(
  plan: AnyPlan,
  choices: RestoreChoices = plan.choices ?? {},
): Notice[] {
  return planNotices(plan.items, (line) => {
    const answers = { ...choices.answers };
    // A proposed answer applies until another one is given, unless a button or a blocker waits for it.
    for (const { answer, value, action, options } of line.questions ?? []) {
      const isDefault =
        isHostedPlan(plan) || (options !== undefined && line.severity !== 'blocker');
      if (isDefault && value && !action) answers[answer] ??= value;
    }
    return {
      ...planNotice(line, { ...choices, answers }),
      actions: [followUpRestoreAction(plan, line)],
    };
  });
}

function followUpRestoreAction(plan: AnyPlan, line: PlanLine) {
  if (line.afterwards === undefined || isHostedPlan(plan)) return undefined;
  const { only, action: title } = line.afterwards;
  const flags = only.map(({ kind, name }) => `--only ${shellWord(`${kind}/${name}`)}`).join(' ');
  const command = `cluster-backup restore ${plan.backupId ?? 'FILE'} --to ${plan.cluster} ${flags}`;
  return { id: 'afterwards', on: String(plan.items.indexOf(line)), title, command };
}

/** Whether every chosen object already exists and matches the backup. */
export function isAlreadyRestored({ changes = [], items }: AnyPlan): boolean {
  const chosen = changes.filter((change) => change.chosen);
  if (chosen.length === 0 || items.some(({ severity }) => severity === 'blocker')) return false;
  return chosen.every(({ action }) => action === 'leave');
}

/** @param pathText escapes the ID of an object for its target */
export function restoreVerdict(plan: AnyPlan, pathText: (path: string) => string = String): Notice {
  const { changes = [], items } = plan;
  const count = (wantedSeverity: string) =>
    items.filter(({ severity }) => severity === wantedSeverity).length;
  const { conflict, cannot } = countActions(changes);
  const seeList = 'The list shows the reason and your options for each object.';
  if (!plan.possible) {
    const blockers = `The plan has ${counted(count('blocker'), 'blocker')}.`;
    const differ = `${counted(conflict, 'object differs', 'objects differ')} from the backup`;
    if (count('blocker') || !plan.changes)
      return notice('bad', 'This restore is not possible', blockers);
    if (conflict > 0) return notice('info', differ, 'Choose what to replace.');
    if (cannot > 0) return notice('bad', 'None of the chosen objects can be restored', seeList);
    return isAlreadyRestored(plan)
      ? notice('good', 'Nothing to do', 'Everything you chose already matches the backup.')
      : notice('info', 'Nothing is chosen', 'Choose what to restore.');
  }
  const overwritten = destructiveChanges(changes).map((change) =>
    pathText(overwrittenName(change)),
  );
  const unresolvedCount = conflict + cannot;
  const effects = applicableEntries([
    plan.changes && restoreEffectText(plan),
    overwritten.length > 0 &&
      `${counted(overwritten.length, 'object')} will lose existing data: ${truncatedListText(overwritten, 3)}.`,
    unresolvedCount > 0 &&
      `${counted(unresolvedCount, 'chosen object')} can’t be restored until you resolve a conflict or blocker.`,
  ]);
  const verdict = (tone: Tone, title: string, end: string) =>
    notice(tone, title, [...effects, end].join('\n'));
  if (count('warning') > 0) {
    const advice = `Read the ${count('warning') === 1 ? 'warning' : 'warnings'} before you go on.`;
    return verdict('warning', `Possible, with ${counted(count('warning'), 'warning')}`, advice);
  }
  if (unresolvedCount > 0)
    return verdict(
      'warning',
      `Possible, except for ${counted(unresolvedCount, 'object')}`,
      seeList,
    );
  const ready = isHostedPlan(plan)
    ? 'The platform can restore this backup.'
    : 'The backup is intact.';
  return verdict('good', 'Ready to restore', `${ready} There are no blockers.`);
}

const overwrittenName = ({ id, target }: PlannedChange) =>
  applicableEntries([id, target]).join(' as ');

function restoreEffectText({ changes = [] }: AnyPlan): string {
  const { create, update } = countActions(changes);
  const part = (verb: string, count: number) => count > 0 && `${verb} ${counted(count, 'object')}`;
  return `This restore will ${applicableEntries([part('create', create), part('change', update)]).join(' and ')}.`;
}

function safetyBackupNotice(plan: AnyPlan): Notice {
  const { safetyBackup, noSafetyBackup = 'You can’t undo the restore.', changes } = plan;
  if (!safetyBackup || plan.noSafetyBackup) {
    return { tone: 'warning', badge: 'Warning', title: `No safety backup: ${noSafetyBackup}` };
  }
  const title = isHostedPlan(plan)
    ? 'The platform makes a safety backup first.'
    : `A safety backup${changes ? ' of the objects to change' : ''} is made first.`;
  const text =
    'Nothing is changed until it is complete, so that you can return to the current state.';
  return { tone: 'info', icon: 'shield', title, text };
}

const STEPS = {
  hosted: {
    'Restore by the platform':
      'This page follows the restore until it ends. Once it has started, the platform continues even if you cancel here.',
  },
  whole: {
    Restore:
      'The backup is verified again while it is sent. The last part is sent only if the backup is intact.',
    Check: 'After the restore, the cluster must respond and match the backup.',
  },
  objects: {
    'Restore, object by object':
      'Objects are restored in the order of their dependencies. Objects that are not chosen stay unchanged. If something fails, restore again to complete the rest.',
    Check: 'After the restore, each object is compared with the backup.',
  },
};

/** Returns the steps that follow the confirmation, in order. */
export function restoreSteps(plan: AnyPlan): List<Notice> {
  const { asksForSecret: asks, items, changes } = plan;
  const steps = STEPS[isHostedPlan(plan) ? 'hosted' : changes ? 'objects' : 'whole'];
  return [
    asks && {
      tone: 'info',
      title: `You will be asked for a ${asks.field} to check the restore with`,
      text: `${asks.reason}. Have one ready from the time of the backup.`,
    },
    safetyBackupNotice(plan),
    ...destructiveLines(items).map(({ title, detail }) => notice('warning', title, detail)),
    ...Object.entries(steps).map(([title, text]) => notice('info', title, text)),
  ];
}

function countsTable(
  title: string,
  [first = '', ...figures]: string[],
  rows: Table['rows'],
): Table {
  const columns = figures.map((name) => ({ title: name, figures: 'count' as const }));
  return {
    id: 'counts',
    title,
    noun: ['type', 'types'],
    columns: [{ title: first }, ...columns],
    rows,
  };
}

/** Compares the cluster's contents with the backup's, largest change first. */
export function replacedContentsSheet(
  plan: AnyPlan,
  { isDone = false, ...pathOptions }: PathOptions & { isDone?: boolean } = {},
): Pick<Sheet, 'sections' | 'tables'> {
  if (isHostedPlan(plan) || plan.changes) return {};
  const growth = ({ now = 0, after }: RestoreComparison) => after - now;
  const sorted = plan.comparison.toSorted((a, b) => Math.abs(growth(b)) - Math.abs(growth(a)));
  const rows = sorted.map((row) => {
    const [{ name, title, now, after }, value] = [row, growth(row)];
    const text = value
      ? `${countText(Math.abs(value))} ${value > 0 ? 'more' : 'fewer'}`
      : 'same number';
    const typeLabel = title === undefined ? name : `${title} (${name})`;
    return {
      cells: [typeLabel, now ?? 'not known', after, now === undefined ? '' : { text, value }],
    };
  });
  const [tense, before] = isDone ? ['was', 'Before'] : ['will be', 'Now'];
  const uncounted = rows.length === 0 ? ' The current contents could not be counted.' : '';
  const text = `Everything in "${plan.cluster}" ${tense} replaced with the backup, even where the numbers are the same. Anything written since the backup was made ${tense} lost.${uncounted}`;
  return {
    sections: [
      {
        id: 'comparison',
        title: `What ${tense} replaced`,
        text,
        facts: comparisonFacts(plan),
        notices: differenceNotices(plan, pathOptions),
      },
    ],
    tables: [rows.length > 0 && countsTable('Contents', ['What', before, 'After', 'Change'], rows)],
  };
}

const EFFECTS = [
  { change: 'removed', word: 'Deleted', tone: 'warning', icon: 'diff-removed' },
  { change: 'changed', word: 'Changed', tone: 'info', icon: 'diff-modified' },
  { change: 'added', word: 'Created', tone: 'info', icon: 'diff-added' },
] as const;

/** Returns what a restore deletes, changes and creates, each with a text such as `1 key, 2 policies`. */
function effectsOf({ differences = {} }: RestorePlan) {
  return EFFECTS.flatMap((effect) => {
    const counts = Object.entries(differences).flatMap(([kind, { [effect.change]: count }]) =>
      count ? counted(count, kind, pluralOf(kind)) : [],
    );
    const total = Object.values(differences).reduce((sum, one) => sum + one[effect.change], 0);
    return total === 0 ? [] : { ...effect, total, text: counts.join(', ') };
  });
}

interface PathOptions {
  maxPaths?: number;
  /** Escapes a path for its target. */
  pathText?: (path: string) => string;
}

/** Names the objects that a restore deletes, changes and creates. */
function differenceNotices(
  plan: RestorePlan,
  { maxPaths, pathText = String }: PathOptions,
): Notice[] {
  return effectsOf(plan).map(({ change, word, tone, icon, total, text }) => {
    const lines = (plan.differingPaths?.[change] ?? []).slice(0, maxPaths).map(pathText);
    if (lines.length < total) {
      lines.push(`and ${countText(total - lines.length)} more; "cluster-backup diff" lists all`);
    }
    return { tone, icon, title: `${word}: ${text}`, groups: [{ lines }] };
  });
}

function comparisonFacts(plan: RestorePlan): Fact[] {
  const { differences, comparedWith } = plan;
  const same = `nothing: ${comparedWith ? 'that backup' : 'the cluster'} already matches`;
  const newest = comparedWith && `the newest backup, made ${ageText(comparedWith)}`;
  return [
    ['Compared with', newest, { detail: "the contents of the cluster can't be read" }],
    ['Changed', differences !== undefined && effectsOf(plan).length === 0 && same],
  ];
}

/** Builds the final confirmation of a restore. `losses` are repeated even directly below the plan. */
export function restoreConfirmation(plan: AnyPlan) {
  const { cluster, changes, items, source } = plan;
  const overwritten = destructiveChanges(changes ?? []).map(overwrittenName);
  const dataLossText = overwritten.length
    ? `Existing data will be lost from: ${truncatedListText(overwritten, 8)}.`
    : 'No existing data will be lost.';
  const warnings = items.filter((line) => line.severity === 'warning' && !line.destructive);
  return {
    question: isHostedPlan(plan)
      ? `Restore ${source} on the platform of cluster "${cluster}"?`
      : changes
        ? `Restore into cluster "${cluster}"? ${restoreEffectText(plan)}`
        : `Replace everything in cluster "${cluster}"?`,
    accept: `Restore ${cluster}`,
    losses: applicableEntries([
      safetyBackupNotice(plan).title,
      // Only these lines say what a platform replaces.
      ...destructiveLines(items).map(({ title, detail }) =>
        applicableEntries([`${title}.`, isHostedPlan(plan) && detail]).join(' '),
      ),
      changes && `${dataLossText} All other objects stay unchanged.`,
    ]),
    facts: [
      ...restoreFacts(plan),
      ...(isHostedPlan(plan) ? answerFacts(plan) : changedFacts(plan)),
    ],
    warnings: warnings.map(({ title }) => `Warning: ${title}.`),
  };
}

function changedFacts(plan: RestorePlan): Fact[] {
  const fact = ({ name, now, after }: RestoreComparison) =>
    [name, now !== after && `${now ?? 'unknown'} now, ${after} afterwards`] as const;
  if (plan.differences === undefined) return plan.comparison.map(fact);
  return [...comparisonFacts(plan), ...effectsOf(plan).map(({ word, text }): Fact => [word, text])];
}

function answerFacts(plan: AnyPlan): Fact[] {
  return Object.entries(plan.choices?.answers ?? {}).map((answer) => answerFact(plan, answer));
}

/**
 * Returns the readable title and value of an answer.
 *
 * @param titles from `Capabilities.answers`, for questions that the plan no longer asks
 */
export function answerFact(
  { items }: AnyPlan,
  [key, value]: [string, string],
  titles: Readonly<Record<string, string>> = {},
): [string, string] {
  const question = items
    .flatMap((line) => line.questions ?? [])
    .find(({ answer }) => answer === key);
  const [kind = '', name] = key.split(/(?<=^[^:]*:)/);
  const title = titles[kind]
    ? applicableEntries([titles[kind], name]).join(' ')
    : (question?.title ?? key);
  const option = question?.action
    ? undefined
    : question?.options?.find((one) => one.value === value);
  return [title.replace(/[?:]$/, ''), option?.label ?? value];
}

/** Builds the sheet of a finished or failed restore, with any follow-up restores. */
export function restoreResultSheet(
  plan: AnyPlan,
  changes?: ChangeResult[],
  checks: RestoreCheck[] = [],
): Partial<Sheet> {
  const rows = checks.map((one) => ({
    cells: [one.name, one.expected, one.found ?? 'not counted'],
  }));
  return {
    tables: [countsTable('', ['Checked', 'Expected', 'Found'], rows)],
    sections: [changes && resultsSection(changes)],
    notices: plan.items.map(
      (line) =>
        line.afterwards && {
          tone: 'info',
          title: line.title,
          actions: [followUpRestoreAction(plan, line)],
        },
    ),
  };
}

/** @param duration e.g. `3 seconds` */
export function restoredNotice(
  plan: AnyPlan,
  { safetyBackup }: RestoreResult,
  duration?: string,
): Notice {
  const title = `Restored "${plan.cluster}" from ${plan.source}${duration ? ` in ${duration}` : ''}.`;
  const locationText = isHostedPlan(plan) ? ' on the platform' : '';
  return notice(
    'good',
    title,
    safetyBackup && `The previous state is in safety backup ${safetyBackup}${locationText}.`,
  );
}

/** Describes the checks after a restore, for a notification. */
export function restoreChecksText(plan: AnyPlan, { changes, checks }: RestoreResult): string {
  if (isHostedPlan(plan)) return 'The platform reports success.';
  const select = (isCount: boolean, isFound: boolean) =>
    checks.filter(
      (c) => c.name in plan.content.counts === isCount && (c.found !== undefined) === isFound,
    );
  const names = (title: string, list: RestoreCheck[]) =>
    list.length > 0 && `${title}: ${list.map(({ name }) => name).join(', ')}.`;
  const counts = select(true, true).map(({ name, expected }) => `${name} ${expected}`);
  const fullRestoreLines = [
    `The cluster responds${counts.length ? ` and matches the snapshot: ${counts.join(', ')}` : ''}.`,
    ...select(false, true).map(
      (c) => !!(c.expected || c.found) && `${c.name}: ${c.found} of ${c.expected}.`,
    ),
  ];
  return applicableEntries([
    ...(changes
      ? [`Of ${counted(changes.length, 'object')}: ${statusCountsText(changes)}.`]
      : fullRestoreLines),
    names('Could not be compared', select(true, false)),
    names('Not checked', select(false, false)),
  ]).join(' ');
}
