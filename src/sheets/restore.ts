import { indexTitle, unpackedFact } from '../core/model/backupFacts';
import type { RestoreChoices } from '../core/model/model';
import type { RestoreResult } from '../core/operations/restore/preparedRestore';
import {
  type AnyPlan,
  type AnyRestorePlan,
  isHostedPlan,
  isUndoPlan,
  type PlanLine,
  type RestoreComparison,
  type RestorePlan,
} from '../core/model/plan';
import type { RestoreCheck } from '../core/ports';
import { countActions, destructiveChanges, destructiveLines } from '../core/model/restoreChoices';
import { findPart } from '../core/model/tablePaths';
import {
  applicableEntries,
  type Fact,
  factsWithValues,
  type Notice,
  type Section,
  type Sheet,
  type Table,
  type Tone,
} from '../core/model/sheet';
import { THIS_MACHINE, withServer } from '../runtime/cluster/clusterEntry';
import {
  ageText,
  bytesText,
  counted,
  countText,
  listText,
  truncatedListText,
} from '../text/figures';
import { contentsSummaryText } from '../text/terminal';
import { databasesOf, tableFacts, tableLoadTexts } from './databaseChanges';
import { wordsOf } from './planWords';
import { statusCountsText } from './restoreChanges';
import { hostedFacts } from './hosted';
import { planNotice } from './planLines';
import { remainderTexts, undoFacts } from './undo';
import { manualLine, NOT_WORKING_CODE } from '../core/model/planLines';
import { isFollowUp } from './planLineRoles';
import { answerFacts, effectsOf, isPlacementOnly, overwrittenName } from './planAnswer';

const notice = (tone: Tone, title: string, text?: string): Notice => ({ tone, title, text });

/** @param backupName the name that the editor has shown for the backup. Default: that of its file. */
export function restoreFacts(plan: AnyPlan, backupName?: string): Fact[] {
  if (isUndoPlan(plan)) return undoFacts(plan);
  if (isHostedPlan(plan))
    return [
      ['Backup', `${backupName ?? plan.source}, on the platform`],
      ...hostedFacts(plan.backup),
    ];
  const { identity, stats = [], counts, totalSize, contentBytes } = plan.content;
  return [
    ['Backup', backupName ?? plan.source],
    ['ID', plan.backupId, { as: 'code' }],
    plan.contentTime ? ['Made', plan.contentTime, { as: 'time' }] : ['Made', 'unknown'],
    ['Size', bytesText(contentBytes || totalSize)],
    unpackedFact(plan.content.incremental ? totalSize : identity.size),
    // A format without records has counts of its own.
    ['Content', stats.length === 0 && contentsSummaryText(counts)],
    [indexTitle(identity), identity.index],
    [`${indexTitle(identity)} now`, plan.current.index],
    ['Objects', plan.changes && statusCountsText(plan.changes)],
  ];
}

/** Converts a line of the plan to a notice, with its questions and any follow-up restore. */
export function restoreNotice(plan: AnyPlan, line: PlanLine, choices: RestoreChoices): Notice {
  const answers = { ...choices.answers };
  // A proposed answer applies until another one is given, unless a button or a blocker waits for it.
  for (const { answer, value, action, options } of line.questions ?? []) {
    const isDefault = isHostedPlan(plan) || (options !== undefined && line.severity !== 'blocker');
    if (isDefault && value && !action) answers[answer] ??= value;
  }
  return {
    ...planNotice(line, { ...choices, answers }),
    actions: [followUpRestoreAction(plan, line)],
  };
}

function followUpRestoreAction(plan: AnyPlan, line: PlanLine) {
  if (line.afterwards === undefined || isHostedPlan(plan) || isUndoPlan(plan)) return undefined;
  const { only, action: title } = line.afterwards;
  const flags = only.flatMap(({ kind, name }) => ['--only', `${kind}/${name}`]);
  // This restore creates the table, so the next one has to replace it.
  if (only.some(({ kind, name }) => findPart(plan.content, `${kind}/${name}`)?.table))
    flags.push('--conflict', 'replace');
  const args = ['restore', plan.backupId ?? 'FILE', '--to', plan.cluster, ...flags];
  return { id: 'afterwards', on: String(plan.items.indexOf(line)), title, args };
}

export function notWorkingLines({ items }: AnyPlan): PlanLine[] {
  return items.filter(({ code }) => code === NOT_WORKING_CODE);
}

/** Whether every chosen object already exists and matches the backup. */
export function isAlreadyRestored({ changes = [], items }: AnyPlan): boolean {
  const chosen = changes.filter((change) => change.chosen);
  if (chosen.length === 0 || items.some(({ severity }) => severity === 'blocker')) return false;
  return chosen.every(({ action }) => action === 'leave');
}

export function restoreVerdict(plan: AnyPlan): Notice {
  return { ...verdictSentences(plan), facts: answerFacts(plan) };
}

/** Returns the titles of the warnings. Those about data that is lost come first. */
export function dangersOf(items: readonly PlanLine[]): string[] {
  const warnings = items.filter(({ severity }) => severity === 'warning');
  return [...new Set([...destructiveLines(items), ...warnings].map(({ title }) => title))];
}

export function verdictSentences(plan: AnyPlan): Notice {
  const { changes = [], items } = plan;
  const { conflict, cannot } = countActions(changes);
  const { name, done } = wordsOf(plan);
  const seeList = 'The list shows the reason and your options for each object.';
  if (manualLine(items))
    return notice(
      'info',
      'Restore with the steps below',
      'The backup is intact. Run the steps yourself.',
    );
  if (!plan.possible) {
    const blockers = items.flatMap(({ severity, title }) =>
      severity === 'blocker' ? `${title}.` : [],
    );
    // Not every conflict is a known difference: the files of a volume may not have been compared.
    const conflicts = `${counted(conflict, 'object has', 'objects have')} a conflict`;
    if (blockers.length > 0 || !plan.changes)
      return notice('bad', `This ${name} is not possible`, blockers[0]);
    const { length } = notWorkingLines(plan);
    if (length > 0 && isAlreadyRestored(plan)) {
      const title = `${counted(length, 'object is', 'objects are')} not working`;
      return notice(
        'bad',
        title,
        'This restore has nothing to write. The warnings name the cause.',
      );
    }
    if (conflict > 0)
      return notice('info', conflicts, 'Choose what to replace. Then you can restore.');
    if (cannot > 0) return notice('bad', `None of the chosen objects can be ${done}`, seeList);
    if (isUndoPlan(plan) && changes.length === 0) {
      const period = plan.to.live ? 'since the backup' : 'between the backups';
      return notice('good', 'Nothing to do', `Nothing changed ${period}.`);
    }
    if (!isAlreadyRestored(plan))
      return notice('info', 'Nothing is chosen', `Choose what to ${name}.`);
    return items.some(({ code }) => code === 'core.afterRestore')
      ? notice(
          'warning',
          'Nothing to write',
          'Values in use may differ from the backup. See the warnings.',
        )
      : notice('good', 'Nothing to do', 'Everything you chose already matches the backup.');
  }
  const unresolvedCount = conflict + cannot;
  const [danger] = dangersOf(items);
  if (danger !== undefined) return notice('warning', `Ready to ${name}, with a warning: ${danger}`);
  if (unresolvedCount > 0)
    return notice('warning', `Ready to ${name}, except for ${counted(unresolvedCount, 'object')}`);
  if (isUndoPlan(plan)) return notice('good', 'Ready to undo', 'There are no blockers.');
  const ready = isHostedPlan(plan)
    ? 'The platform can restore this backup.'
    : plan.content.incremental === undefined
      ? 'The backup is intact.'
      : 'The backup’s file is intact, and its data is verified during the restore.';
  return notice('good', 'Ready to restore', `${ready} There are no blockers.`);
}

/** Returns sentences about the objects that a possible restore of single objects writes, and leaves out. */
export function restoreEffects(plan: AnyPlan): string[] {
  if (plan.changes === undefined) return [];
  return [restoreEffectText(plan), ...(isUndoPlan(plan) ? remainderTexts(plan) : [])];
}

export function restoreEffectText(plan: AnyPlan): string {
  return `This ${wordsOf(plan).name} will ${listText(restoreEffectParts(plan))}.`;
}

/** `['create 2 objects', 'change 1 object']`. Empty if that is not known. */
export function restoreEffectParts(plan: AnyPlan): string[] {
  if (isHostedPlan(plan)) return [];
  const counts = countActions(plan.changes ?? []);
  const part = (verb: string, count: number) => count > 0 && `${verb} ${counted(count, 'object')}`;
  return applicableEntries([
    ...wordsOf(plan).verbs.map(([action, verb]) => part(verb, counts[action])),
    // A comparison with another backup does not show what happens to the cluster.
    ...(isUndoPlan(plan) || plan.comparedWith ? [] : effectsOf(plan)).map(({ verb, total }) =>
      part(verb, total),
    ),
  ]);
}

const NOTHING_TO_SAVE = 'Nothing is overwritten.';

/** The short sentence of a dialog and a page. */
export function safetyBackupText(plan: Pick<AnyPlan, 'safetyBackup' | 'items'>): string {
  if ('needsNoSafetyBackup' in plan) return NOTHING_TO_SAVE;
  if (!plan.safetyBackup) return "No safety backup is made, so you can't revert this.";
  return plan.items.some(({ code }) => code === 'core.safetyEncrypted')
    ? 'A safety backup is made first, and encrypted with the same passphrase or key as this backup.'
    : 'A safety backup is made first.';
}

export function safetyBackupNotice(plan: AnyPlan): Notice {
  const {
    safetyBackup,
    noSafetyBackup = `You can’t undo the ${wordsOf(plan).name}.`,
    changes,
  } = plan;
  if ('needsNoSafetyBackup' in plan) return { tone: 'info', title: NOTHING_TO_SAVE };
  if (!safetyBackup || plan.noSafetyBackup) {
    return { tone: 'warning', badge: 'Warning', title: `No safety backup: ${noSafetyBackup}` };
  }
  if (isUndoPlan(plan)) {
    const title = 'Safety backups are made before and after the undo, so that you can undo it too.';
    return { tone: 'info', icon: 'shield', title };
  }
  const title = isHostedPlan(plan)
    ? 'The platform makes a safety backup first.'
    : `A safety backup${changes ? ' of the objects to change' : ''} is made first.`;
  return { tone: 'info', icon: 'shield', title };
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

/** Compares the counts in the cluster with those in the backup, largest change first. */
export function contentsTable(plan: AnyPlan): Table | undefined {
  if (isHostedPlan(plan) || isUndoPlan(plan) || plan.comparison.length === 0) return undefined;
  const growth = ({ now = 0, after }: RestoreComparison) => after - now;
  const sorted = plan.comparison.toSorted((a, b) => Math.abs(growth(b)) - Math.abs(growth(a)));
  const rows = sorted.map((row) => {
    const { name, title, now, after } = row;
    const value = growth(row);
    const text = value
      ? `${countText(Math.abs(value))} ${value > 0 ? 'more' : 'fewer'}`
      : 'same number';
    return {
      cells: [title ?? name, now ?? 'not known', after, now === undefined ? '' : { text, value }],
    };
  });
  return countsTable('Contents', ['What', 'Now', 'After', 'Change'], rows);
}

/** Describes what the restore of a whole cluster replaces. */
export function replacedContentsSheet(plan: AnyPlan): Pick<Sheet, 'sections' | 'tables'> {
  if (isHostedPlan(plan) || isUndoPlan(plan) || plan.changes) return {};
  const table = contentsTable(plan);
  const uncounted = table || plan.differences ? '' : ' The current contents could not be counted.';
  return {
    sections: [
      {
        id: 'comparison',
        title: 'What will be replaced',
        text: `Everything in "${plan.cluster}" will be replaced with the backup, even where the numbers are the same. Anything written since the backup was made will be lost.${uncounted}`,
        facts: comparisonFacts(plan),
        notices: differenceNotices(plan),
      },
    ],
    tables: [table],
  };
}

/** Names the objects that a restore deletes, changes and creates. */
function differenceNotices(plan: RestorePlan): Notice[] {
  return effectsOf(plan).map(({ change, word, tone, icon, total, text }) => {
    const lines = [...(plan.differingPaths?.[change] ?? [])];
    if (lines.length < total) {
      lines.push(`and ${countText(total - lines.length)} more`);
    }
    return { tone, icon, title: `${word}: ${text}`, groups: [{ lines }] };
  });
}

export function comparisonFacts(plan: RestorePlan): Fact[] {
  const { differences, comparedWith } = plan;
  const same = `nothing: ${comparedWith ? 'that backup' : 'the cluster'} already matches`;
  const newest = comparedWith && `the newest backup, made ${ageText(comparedWith)}`;
  return [
    ['Compared with', newest, { detail: "the contents of the cluster can't be read" }],
    ['Changed', differences !== undefined && effectsOf(plan).length === 0 && same],
  ];
}

export function restoreQuestion(plan: AnyPlan, on = THIS_MACHINE): string {
  const cluster = withServer(`cluster "${plan.cluster}"`, on);
  if (isUndoPlan(plan)) return `Undo the changes in ${cluster}?`;
  if (isHostedPlan(plan)) return `Restore ${plan.source} on the platform of ${cluster}?`;
  return `${plan.changes ? 'Restore into' : 'Replace everything in'} ${cluster}?`;
}

/** Builds the final confirmation in a terminal. `losses` are repeated even directly below the plan. */
export function restoreConfirmation(plan: AnyPlan, on = THIS_MACHINE) {
  const { changes, items } = plan;
  const destructive = destructiveChanges(changes ?? []);
  const moved = isUndoPlan(plan) ? [] : destructive.filter(isPlacementOnly);
  const overwritten = destructive.filter((change) => !moved.includes(change)).map(overwrittenName);
  const safety = safetyBackupNotice(plan);
  const tables = tableFacts(databasesOf(plan, destructive));
  const loads = tableLoadTexts(plan);
  const dataLossText = applicableEntries([
    overwritten.length > 0 &&
      `${wordsOf(plan).overwritten} will be lost from: ${truncatedListText(overwritten, 8)}.`,
    moved.length > 0 &&
      `Only the placement changes for: ${truncatedListText(moved.map(overwrittenName), 8)}.`,
    destructive.length === 0 && 'No existing data will be lost.',
  ]).join(' ');
  return {
    question: restoreQuestion(plan, on),
    losses: applicableEntries([
      ...(loads.length > 0 ? loads : [changes && restoreEffectText(plan)]),
      ...factsWithValues(tables.losses).map(([name, value]) => `${name}: ${value}.`),
      safety.tone === 'warning' && safety.title,
      // Only these lines say what a platform replaces.
      ...destructiveLines(items).map(({ title, detail }) =>
        applicableEntries([`${title}.`, isHostedPlan(plan) && detail]).join(' '),
      ),
      // An undo deletes objects, and others with them, so it can't promise that the rest stays.
      isUndoPlan(plan)
        ? overwritten.length > 0 && dataLossText
        : changes && `${dataLossText} All other objects stay unchanged.`,
    ]),
  };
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

export function checksTable(
  checks: readonly RestoreCheck[],
  titles: Readonly<Record<string, string>> = {},
): Table {
  const rows = checks.map((one) => ({
    cells: [titles[one.name] ?? one.name, one.expected, one.found ?? 'not counted'],
  }));
  return countsTable('', ['Checked', 'Expected', 'Found'], rows);
}

export function reportedSection(facts: Fact[]): Section {
  return { id: 'reported', title: 'What came back', facts };
}

export function followUpNotices(plan: AnyPlan): Notice[] {
  return plan.items
    .filter(isFollowUp)
    .map((line) =>
      line.afterwards
        ? { tone: 'info', title: line.title, actions: [followUpRestoreAction(plan, line)] }
        : planNotice(line),
    );
}

const outcomeText = ({ found, expected }: RestoreCheck) =>
  found === 1 && expected === 1 ? 'ok' : `${found} of ${expected}`;

/** Describes the checks after a restore, for the result's page. */
export function restoreChecksText(
  plan: AnyRestorePlan,
  { changes, checks }: RestoreResult,
  titles: Readonly<Record<string, string>> = {},
): string {
  if (isHostedPlan(plan)) return 'The platform reports success.';
  const select = (isCount: boolean, isFound: boolean) =>
    checks.filter(
      (c) => c.name in plan.content.counts === isCount && (c.found !== undefined) === isFound,
    );
  const names = (title: string, list: RestoreCheck[]) =>
    list.length > 0 && `${title}: ${list.map(({ name }) => titles[name] ?? name).join(', ')}.`;
  const compared = select(true, true);
  const uncompared = select(true, false);
  const matches = compared.length > 0 && uncompared.length === 0;
  const fullRestoreLines = [
    `The cluster responds${matches ? ' and matches the snapshot' : ''}.`,
    !matches && names('As in the snapshot', compared),
    ...select(false, true).map(
      (c) => !!(c.expected || c.found) && `${titles[c.name] ?? c.name}: ${outcomeText(c)}.`,
    ),
  ];
  return applicableEntries([
    ...(changes ? [`Objects: ${statusCountsText(changes)}.`] : fullRestoreLines),
    names(
      'Written since the restore',
      uncompared.filter(({ isWrittenSince }) => isWrittenSince),
    ),
    names(
      'Could not be compared',
      uncompared.filter(({ isWrittenSince }) => !isWrittenSince),
    ),
    names('Not checked', select(false, false)),
  ]).join(' ');
}
