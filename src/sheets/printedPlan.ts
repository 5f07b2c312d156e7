// Plans and results for a terminal, which can't fold anything. Each comes in three lengths.
import type { ChangeResult, RestoreChoices } from '../core/model';
import type { RestoreResult } from '../core/operations/restore/itemisedRestore';
import { isHostedPlan, isUndoPlan } from '../core/plan';
import type { AnyPlan, PlanLine, UndoSide } from '../core/plan';
import { applicableEntries } from '../core/sheet';
import type { Fact, Notice, Section, Sheet, SheetForms } from '../core/sheet';
import { counted, truncatedListText } from '../text/figures';
import { databasesSection } from './databaseChanges';
import { replacedFacts, writtenId } from './planAnswer';
import { wordsOf } from './planWords';
import { planNotices } from './planLines';
import {
  checksTable,
  reportedSection,
  comparisonFacts,
  contentsTable,
  followUpNotices,
  replacedContentsSheet,
  restoreFacts,
  restoreNotice,
  restoreVerdict,
  safetyBackupNotice,
} from './restore';
import {
  CHANGE_STATUSES,
  changeNotice,
  changeReasonText,
  changeSections,
  changeStatusOf,
  groupChanges,
  groupKindOf,
  resultsSection,
  statusCountsText,
  withPlannedActions,
} from './restoreChanges';
import type { Change } from './restoreChanges';
import { undoSections } from './undo';

const MAIN_FACTS = ['Backup', 'Made', 'Before the change', 'After the change', 'Not chosen'];
const MAX_GROUPS = 6;
const MAX_NOTES = 4;
/** More objects with the same status and cause share one notice. */
const MAX_ALIKE = 3;

/**
 * @param types the IDs of all cluster types. Some share their released codes, and a code that starts with the name of
 * another type would confuse. So only a blocker and the complete form show it.
 */
export function planForms(plan: AnyPlan, types: readonly string[] = []): SheetForms {
  const isMisleading = ({ code, severity }: PlanLine) =>
    severity !== 'blocker' && types.some((id) => id !== plan.system && code.startsWith(`${id}.`));
  const { changes, choices = {}, items } = plan;
  const isWhole = !isHostedPlan(plan) && !isUndoPlan(plan) && !changes;
  const mainFacts = [
    ...restoreFacts(namedByIds(plan)).filter(
      ([name]) => isHostedPlan(plan) || MAIN_FACTS.includes(name),
    ),
    ...(isWhole ? comparisonFacts(plan) : []),
  ];
  const noticesOf = (lines: readonly PlanLine[], isComplete = false) => [
    plan.possible && safetyBackupNotice(plan),
    ...planNotices(lines, (line) => ({
      ...restoreNotice(plan, line, choices),
      ...(!isComplete && isMisleading(line) && { code: undefined }),
    })),
  ];
  const head = {
    title: `${wordsOf(plan).title} plan: ${plan.cluster}`,
    verdict: restoreVerdict(plan),
    startsWithVerdict: true,
  };
  const databases = (limit?: number) =>
    'databases' in plan && databasesSection(plan.databases, false, limit);
  const listing = (isComplete: boolean): Partial<Sheet> => {
    if (isUndoPlan(plan)) return { sections: undoSections(plan) };
    if (changes)
      return {
        sections: [
          databases(isComplete ? Infinity : undefined),
          ...changeSections(changes, choices, isComplete),
        ],
      };
    if (isComplete) return replacedContentsSheet(plan);
    // Without a comparison of the objects, only the counts show that much would be lost.
    return { tables: ['differences' in plan ? undefined : contentsTable(plan)] };
  };
  const { lines, hidden } = shortLines(items);
  const rest = applicableEntries([
    changes ? `all ${counted(changes.length, 'object')}` : 'the details',
    hidden > 0 && counted(hidden, 'more note'),
  ]);
  const footnote = `Add --verbose to see ${rest.join(' and ')}.`;
  return {
    complete: () => ({
      ...head,
      facts: restoreFacts(plan),
      notices: noticesOf(items, true),
      ...listing(true),
    }),
    usual: () => ({
      ...head,
      facts: mainFacts,
      notices: noticesOf(items),
      ...listing(false),
      footnote: isWhole ? 'Add --verbose to see the details.' : undefined,
    }),
    short: () => ({
      ...head,
      facts: mainFacts,
      notices: [...noticesOf(lines), ...dangerNotices(changes ?? [], choices)],
      sections: [databases(MAX_ALIKE), changes && countsSection(changes)],
      footnote,
    }),
  };
}

/** Other output names a backup by its ID, so only the complete form has the name of its file. */
function namedByIds(plan: AnyPlan): AnyPlan {
  if (isHostedPlan(plan)) return plan;
  if (!isUndoPlan(plan)) return { ...plan, source: plan.backupId ?? plan.source };
  const named = (side: UndoSide) => ({ ...side, name: side.backupId ?? side.name });
  return { ...plan, from: named(plan.from), to: named(plan.to) };
}

/** Keeps all that warns or asks. Of other notes, it keeps a few titles. */
function shortLines(items: readonly PlanLine[]): { lines: PlanLine[]; hidden: number } {
  const isNote = ({ severity, questions, commands, asks, afterwards }: PlanLine) =>
    severity === 'info' && !(questions ?? commands ?? asks ?? afterwards);
  const notes = items.filter((line) => isNote(line) && line.stops === undefined);
  const titles = notes
    .slice(0, MAX_NOTES)
    .map(({ severity, code, title }) => ({ severity, code, title }));
  return {
    lines: [...items.filter((line) => !isNote(line)), ...titles],
    hidden: notes.length - titles.length,
  };
}

const isDanger = (change: Change) =>
  change.chosen &&
  (!['create', 'update', 'delete', 'leave'].includes(changeStatusOf(change)) ||
    (change.action !== 'leave' && Boolean(change.destructive ?? change.code ?? change.asks)));

function dangerNotices(changes: readonly Change[], choices: RestoreChoices): Notice[] {
  // Each secret has an option of its own.
  const causeOf = (one: Change) => [changeStatusOf(one), one.code, one.asks && one.id].join();
  return merged(changes.filter(isDanger), causeOf, (one) => ({
    ...changeNotice(one, choices),
    // The differences are needed only for a decision.
    ...(one.action !== 'conflict' && { groups: [] }),
  }));
}

/** @param causeOf objects with the same cause can share a notice, which has the reason of the first */
function merged<T extends { id: string }>(
  all: readonly T[],
  causeOf: (one: T) => string,
  toNotice: (one: T) => Notice,
): Notice[] {
  const byCause = new Map<string, T[]>(all.map((one) => [causeOf(one), []]));
  for (const one of all) byCause.get(causeOf(one))?.push(one);
  return [...byCause.values()].flatMap((alike) => {
    const [first] = alike;
    if (first === undefined || alike.length <= MAX_ALIKE) return alike.map(toNotice);
    const notice = toNotice(first);
    const ids = alike.map(({ id }) => id);
    const text = notice.text && `The first: ${notice.text}`;
    return { ...notice, title: truncatedListText(ids, MAX_ALIKE), text, groups: [], actions: [] };
  });
}

function countsSection(changes: readonly Change[]): Section {
  const chosen = changes.filter((one) => one.chosen);
  const by = groupKindOf(chosen) === undefined ? 'kind' : 'group';
  const groups = groupChanges(chosen, { by, filter: '', statuses: [] });
  const others = groups.length > MAX_GROUPS ? groups.splice(MAX_GROUPS - 1) : [];
  const facts = groups.map(({ title, counts }): Fact => [title, counts]);
  const rest = others.flatMap((group) => group.changes);
  return {
    id: 'counts',
    title: 'Objects',
    facts: [...facts, others.length > 0 && [`${others.length} more`, statusCountsText(rest)]],
  };
}

const isPlain = (result: ChangeResult) => ['done', 'left'].includes(changeStatusOf(result));

/** @param verdict absent if an error follows */
export function resultForms(
  plan: AnyPlan,
  {
    changes,
    checks = [],
    replaced,
    reported,
    databases,
  }: Partial<Omit<RestoreResult, 'changes'>> & { changes?: ChangeResult[] | undefined },
  verdict?: Notice,
  titles?: Readonly<Record<string, string>>,
): SheetForms {
  const paths = new Map(
    plan.changes?.map((change) => [change.id, change.path ?? writtenId(change)]),
  );
  const results =
    changes &&
    withPlannedActions(plan, changes).map((one) => ({ ...one, id: paths.get(one.id) ?? one.id }));
  const sheet = (section: Section | undefined): Partial<Sheet> => ({
    tables: [checksTable(checks, titles)],
    sections: [
      section,
      databasesSection(databases, true),
      reported
        ? reportedSection(reported)
        : replaced && {
            id: 'replaced',
            title: 'What changed',
            facts: replacedFacts(replaced, String),
          },
    ],
    notices: followUpNotices(plan),
    verdict,
  });
  const short = (all: readonly ChangeResult[]): Section => ({
    ...resultsSection(all, []),
    text: all.every(isPlain) ? 'No object needs attention.' : undefined,
    notices: merged(
      all.filter((one) => !isPlain(one)),
      // The command can't be repeated to see the other reasons.
      (one) => [changeStatusOf(one), changeReasonText(one)].join(),
      (one) => ({
        ...CHANGE_STATUSES[changeStatusOf(one)],
        title: one.id,
        text: changeReasonText(one),
      }),
    ),
  });
  return {
    complete: () => sheet(results && resultsSection(results, results)),
    usual: () => sheet(results && resultsSection(results)),
    short: () => sheet(results && short(results)),
  };
}
