// A plan for a terminal, which can't fold anything.
import { isDumpId } from '../core/model/dumpId';
import type { RestoreChoices } from '../core/model/model';
import {
  type AnyPlan,
  type AnyRestorePlan,
  isHostedPlan,
  isUndoPlan,
  type PlanLine,
  type UndoSide,
} from '../core/model/plan';
import { manualLine } from '../core/model/planLines';
import { chosenWith, isActiveChange } from '../core/model/restoreChoices';
import type { Fact, Notice, Sheet, SheetForms } from '../core/model/sheet';
import { answerFacts } from './planAnswer';
import { isRoutine } from './planLineRoles';
import { counted } from '../text/figures';
import { databasesOf, databasesSection, tableFacts, tableLoadTexts } from './databaseChanges';
import { planNotices } from './planLines';
import { wordsOf } from './planWords';
import {
  comparisonFacts,
  replacedContentsSheet,
  restoreFacts,
  restoreNotice,
  restoreVerdict,
  safetyBackupNotice,
  verdictSentences,
} from './restore';
import {
  type Change,
  changeNotice,
  changeSections,
  changeStatusOf,
  mergedNotices,
} from './restoreChanges';
import { undoFacts, undoSections } from './undo';

/** The user has not named the objects of an undo, so a small one lists them. */
const MAX_LISTED_UNDOS = 10;

/** The summary says all about replacing these. */
const PLACE_KINDS = ['volume', 'folder', 'mount'];

/** Returns the command line for a plan that a line offers instead. */
type OtherPlan = (instead: RestoreChoices) => string[];

/**
 * @param types the IDs of all cluster types. Some share their released codes, and a code that starts with the name of
 * another type would confuse. So only a blocker and the complete form show it.
 */
export function planForms(
  plan: AnyPlan,
  types: readonly string[] = [],
  otherPlan?: OtherPlan,
): SheetForms {
  const isSmallUndo =
    isUndoPlan(plan) && plan.changes.filter(({ chosen }) => chosen).length <= MAX_LISTED_UNDOS;
  return {
    complete: () => completePlan(plan, otherPlan),
    short: () =>
      isSmallUndo || manualLine(plan.items)
        ? { ...completePlan(plan), facts: sourceFacts(plan) }
        : shortPlan(plan, types, otherPlan),
  };
}

const titleOf = (plan: AnyPlan) => `${wordsOf(plan).title} plan: ${plan.cluster}`;

function lineNotice(plan: AnyPlan, line: PlanLine, otherPlan: OtherPlan | undefined): Notice {
  const notice = restoreNotice(plan, line, plan.choices ?? {});
  if (line.instead === undefined || otherPlan === undefined) return notice;
  const actions = line.instead.map(({ action, choices }) => ({
    id: 'instead',
    title: action,
    args: otherPlan(choices),
  }));
  return { ...notice, actions };
}

function completePlan(plan: AnyPlan, otherPlan?: OtherPlan): Partial<Sheet> {
  const { changes = [], choices = {}, items } = plan;
  return {
    title: titleOf(plan),
    verdict: restoreVerdict(plan),
    startsWithVerdict: true,
    facts: restoreFacts(plan),
    notices: [
      plan.possible && safetyBackupNotice(plan),
      ...planNotices(items, (line) => lineNotice(plan, line, otherPlan)),
    ],
    sections: isUndoPlan(plan)
      ? undoSections(plan)
      : [
          'databases' in plan && databasesSection(plan.databases, false, Infinity),
          ...changeSections(changes, choices),
        ],
    ...replacedContentsSheet(plan),
  };
}

/** The summary, and then what needs attention. The most urgent comes last, where a terminal shows it. */
function shortPlan(plan: AnyPlan, types: readonly string[], otherPlan?: OtherPlan): Partial<Sheet> {
  const { changes = [], choices = {}, items, possible } = plan;
  const verdict = verdictSentences(plan);
  const facts = answerFacts(plan, String, 'newer data is lost');
  const safety = safetyBackupNotice(plan);
  const isSaved = safety.tone !== 'warning';
  const noticesOf = (severity: PlanLine['severity']) =>
    items.flatMap((line) =>
      line.severity === severity ? shortNotices(plan, line, types, otherPlan) : [],
    );
  const blockers = noticesOf('blocker');
  const kept = changes.filter((change) => changeStatusOf(change) === 'leave').length;
  const rest = kept > 0 ? `${counted(kept, 'object stays', 'objects stay')} unchanged; ` : '';
  const undecided = databasesOf(plan, chosenWith(plan, 'conflict')).filter(
    ({ state }) => state === 'changed',
  );
  // Their ways follow as commands, and replacing is only one of them.
  const asksAboutTables = chosenWith(plan, 'conflict').some(({ rows }) => rows);
  return {
    startsWithVerdict: true,
    verdict: {
      tone: verdict.tone,
      title: titleOf(plan),
      facts: [
        ...sourceFacts(plan),
        ...facts,
        tableFacts(databasesOf(plan, changes.filter(isActiveChange))).restored,
        ...(isUndoPlan(plan) || facts.length === 0 ? [] : countFacts(plan)),
        [
          'Keeps',
          possible && plan.safetyBackup && isSaved && 'the present state, in a safety backup',
        ],
        ['Details', `${rest}add --verbose to see all`],
      ],
    },
    notices: [
      ...(possible ? tableLoadTexts(plan) : []).map((title): Notice => ({ tone: 'info', title })),
      ...noticesOf('info'),
      ...(databasesSection(undecided, false)?.notices ?? []),
      ...noticesOf('warning'),
      possible && !isSaved && safety,
      ...dangerNotices(changes, choices),
      ...blockers,
      !possible && blockers.length === 0 && !asksAboutTables && verdict,
    ],
  };
}

/** Other output names a backup by its ID, so only the complete form has the name of its file. */
function sourceFacts(plan: AnyPlan): Fact[] {
  if (isUndoPlan(plan)) {
    const named = (side: UndoSide) => ({ ...side, name: side.backupId ?? side.name });
    return undoFacts({ ...plan, from: named(plan.from), to: named(plan.to) });
  }
  const [name, time] = isHostedPlan(plan)
    ? [`${plan.source}, on the platform`, plan.backup.created]
    : [plan.backupId ?? plan.source, plan.contentTime];
  return [time ? ['Backup', time, { as: 'time', detail: name }] : ['Backup', name]];
}

/** Without a comparison of the objects, only the counts show that much would be lost. */
function countFacts(plan: AnyRestorePlan): Fact[] {
  if (isHostedPlan(plan) || plan.changes) return [];
  if (plan.differences && !plan.comparedWith) return comparisonFacts(plan);
  const fewer = plan.comparison
    .filter(({ now = 0, after }) => after < now)
    .map(({ name, title = name, now = 0, after }) => `${title} (${now} now, ${after} after)`);
  return [...comparisonFacts(plan), ['Leaves fewer', fewer.join(', ')]];
}

function shortNotices(
  plan: AnyPlan,
  line: PlanLine,
  types: readonly string[],
  otherPlan?: OtherPlan,
): Notice[] {
  const { severity, code, title, commands, checkCommands, asks, afterwards, destructive } = line;
  const [type = ''] = code.split('.');
  if (severity === 'info' && line.instead)
    return otherPlan ? [{ ...lineNotice(plan, line, otherPlan), code: undefined }] : [];
  // The summary names what stops.
  if (severity === 'warning' && line.stops && line.detail === undefined) return [];
  if (severity === 'info' && !(commands ?? checkCommands ?? asks ?? afterwards ?? destructive)) {
    const isLeftOut = line.stops !== undefined || isRoutine(line);
    return isLeftOut ? [] : [{ tone: 'info', badge: 'Note', title }];
  }
  const isMisleading = severity !== 'blocker' && type !== plan.system && types.includes(type);
  const notice = lineNotice(plan, line, otherPlan);
  return [isMisleading ? { ...notice, code: undefined } : notice];
}

function isDanger(change: Change): boolean {
  const { code, asks, destructive, conflict, kind, reason } = change;
  const status = changeStatusOf(change);
  if (status === 'notChosen' || status === 'leave') return false;
  if (!['create', 'update', 'delete'].includes(status) || (code ?? asks ?? conflict)) return true;
  if (change.rows) return false;
  return destructive === true && reason !== undefined && !PLACE_KINDS.includes(kind);
}

function dangerNotices(changes: readonly Change[], choices: RestoreChoices): Notice[] {
  // Each secret has an option of its own.
  const causeOf = (change: Change) =>
    [changeStatusOf(change), change.code, change.asks && change.id].join();
  const dangers = changes.filter(isDanger);
  // The summary names the dump, but not how far its load reaches.
  const loads = dangers.filter(
    ({ id, action, code }) => isDumpId(id) && action === 'update' && !code,
  );
  const notes = loads.map(({ reason = '' }): Notice => ({
    tone: 'info',
    badge: 'Dump',
    title: reason,
  }));
  const others = dangers.filter((change) => !loads.includes(change));
  const notices = mergedNotices(others, causeOf, (change) => ({
    ...changeNotice(change, choices),
    // The differences are needed only for a decision.
    ...(change.action !== 'conflict' && { groups: [] }),
  }));
  return [...notes, ...notices];
}
