// Describes a plan for a terminal. A terminal can't fold details away, so a plan has a short and a complete form.
import { askedValueOf, isLiveLoad, isUndoChange } from '../core/model/changeGuards';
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

/**
 * The user has not named the objects of an undo. So with up to this many changes, even the short form lists them all.
 */
const MAX_LISTED_UNDOS = 10;

/** The summary already says that data of these kinds is replaced, so such a change needs no notice of its own. */
const PLACE_KINDS = ['volume', 'folder', 'mount'];

/** Returns the arguments of the command that makes the plan that an entry of `PlanLine.instead` offers. */
type CommandForChoices = (instead: RestoreChoices) => string[];

/**
 * @param clusterTypes the IDs of all cluster types, with which the short form recognizes the code of another type
 * @param commandFor without it, the other plans that a line offers get no command
 */
export function planForms(
  plan: AnyPlan,
  clusterTypes: readonly string[] = [],
  commandFor?: CommandForChoices,
): SheetForms {
  const isSmallUndo =
    isUndoPlan(plan) && plan.changes.filter(({ chosen }) => chosen).length <= MAX_LISTED_UNDOS;
  return {
    complete: () => completePlan(plan, commandFor),
    short: () => {
      // A user who restores by hand needs every step.
      const isManual = manualLine(plan.items) !== undefined;
      if (isSmallUndo || isManual) return { ...completePlan(plan), facts: sourceFacts(plan) };
      return shortPlan(plan, clusterTypes, commandFor);
    },
  };
}

const titleOf = (plan: AnyPlan) => `${wordsOf(plan).title} plan: ${plan.cluster}`;

function lineNotice(
  plan: AnyPlan,
  line: PlanLine,
  commandFor: CommandForChoices | undefined,
): Notice {
  const notice = restoreNotice(plan, line, plan.choices ?? {});
  if (line.instead === undefined || commandFor === undefined) return notice;
  const actions = line.instead.map(({ action, choices }) => ({
    id: 'instead',
    title: action,
    args: commandFor(choices),
  }));
  return { ...notice, actions };
}

function completePlan(plan: AnyPlan, commandFor?: CommandForChoices): Partial<Sheet> {
  const { changes = [], choices = {}, items } = plan;
  return {
    title: titleOf(plan),
    verdict: restoreVerdict(plan),
    startsWithVerdict: true,
    facts: restoreFacts(plan),
    notices: [
      plan.possible && safetyBackupNotice(plan),
      ...planNotices(items, (line) => lineNotice(plan, line, commandFor)),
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

/** A summary, and then the notices that need attention. The most urgent come last, because a terminal shows the end. */
function shortPlan(
  plan: AnyPlan,
  clusterTypes: readonly string[],
  commandFor?: CommandForChoices,
): Partial<Sheet> {
  const { changes = [], choices = {}, items, possible } = plan;
  const verdict = verdictSentences(plan);
  const safety = safetyBackupNotice(plan);
  const noticesOf = (severity: PlanLine['severity']) =>
    items.flatMap((line) =>
      line.severity === severity ? shortNotices(plan, line, clusterTypes, commandFor) : [],
    );
  const blockers = noticesOf('blocker');
  const conflicts = chosenWith(plan, 'conflict');
  const differingDatabases = databasesOf(plan, conflicts).filter(
    ({ state }) => state === 'changed',
  );
  // For a table in conflict, the command line offers to add missing rows, to make a copy, or to replace the table.
  // `verdict` would suggest only replacing, which loses data, so it is left out then.
  const hasTableConflict = conflicts.some(isLiveLoad);
  const needsVerdict = !possible && blockers.length === 0 && !hasTableConflict;
  const loadTexts = possible ? tableLoadTexts(plan) : [];
  return {
    startsWithVerdict: true,
    verdict: {
      tone: verdict.tone,
      title: titleOf(plan),
      facts: summaryFacts(plan, safety),
    },
    notices: [
      ...loadTexts.map((title): Notice => ({ tone: 'info', title })),
      ...noticesOf('info'),
      ...(databasesSection(differingDatabases, false)?.notices ?? []),
      ...noticesOf('warning'),
      possible && safety.tone === 'warning' && safety,
      ...changeNotices(changes, choices),
      ...blockers,
      needsVerdict && verdict,
    ],
  };
}

/** @param safety from `safetyBackupNotice`, which is a warning if no safety backup can be made */
function summaryFacts(plan: AnyPlan, safety: Notice): Fact[] {
  const { changes = [] } = plan;
  const effects = answerFacts(plan, String, 'newer data is lost');
  const writtenDatabases = databasesOf(plan, changes.filter(isActiveChange));
  // `effects` is empty if the user can't resolve a blocker, or if a platform restores. Counts are left out then too.
  const counts = isUndoPlan(plan) || effects.length === 0 ? [] : countFacts(plan);
  const makesSafetyBackup = plan.possible && plan.safetyBackup && safety.tone !== 'warning';
  return [
    ...sourceFacts(plan),
    ...effects,
    tableFacts(writtenDatabases).restored,
    ...counts,
    ['Keeps', makesSafetyBackup && 'the present state, in a safety backup'],
    ['Details', detailsText(changes)],
  ];
}

function detailsText(changes: readonly Change[]): string {
  const hint = 'add --verbose to see all';
  const unchanged = changes.filter((change) => changeStatusOf(change) === 'leave');
  if (unchanged.length === 0) return hint;
  return `${counted(unchanged.length, 'object stays', 'objects stay')} unchanged; ${hint}`;
}

/** Names the backup by its ID, as other commands do. Only the complete form has the name of its file. */
function sourceFacts(plan: AnyPlan): Fact[] {
  if (isUndoPlan(plan)) {
    const namedById = (side: UndoSide) => ({ ...side, name: side.backupId ?? side.name });
    return undoFacts({ ...plan, from: namedById(plan.from), to: namedById(plan.to) });
  }
  const name = isHostedPlan(plan)
    ? `${plan.source}, on the platform`
    : (plan.backupId ?? plan.source);
  const time = isHostedPlan(plan) ? plan.backup.created : plan.contentTime;
  return [time ? ['Backup', time, { as: 'time', detail: name }] : ['Backup', name]];
}

/**
 * For a restore of a whole cluster. If its objects were not compared with the live cluster, only the counts can show a
 * loss. So the kinds of which fewer objects remain are named.
 */
function countFacts(plan: AnyRestorePlan): Fact[] {
  if (isHostedPlan(plan) || plan.changes) return [];
  if (plan.differences && !plan.comparedWith) return comparisonFacts(plan);
  const fewer = plan.comparison
    .filter(({ now = 0, after }) => after < now)
    .map(({ name, title = name, now = 0, after }) => `${title} (${now} now, ${after} after)`);
  return [...comparisonFacts(plan), ['Leaves fewer', fewer.join(', ')]];
}

/** Returns what the short form shows of a line: all of it, only its title, or nothing. */
function shortNotices(
  plan: AnyPlan,
  line: PlanLine,
  clusterTypes: readonly string[],
  commandFor?: CommandForChoices,
): Notice[] {
  const { severity, title } = line;
  if (severity === 'info' && line.instead) {
    // Such a line only offers another plan, which is of no use without its command.
    if (commandFor === undefined) return [];
    return [{ ...lineNotice(plan, line, commandFor), code: undefined }];
  }
  // The summary already names the programs in `line.stops`, so a line that says no more is left out.
  const namesStops = line.stops !== undefined;
  if (severity === 'warning' && namesStops && line.detail === undefined) return [];
  if (severity === 'info' && !needsDetails(line)) {
    if (namesStops || isRoutine(line)) return [];
    return [{ tone: 'info', badge: 'Note', title }];
  }
  const notice = lineNotice(plan, line, commandFor);
  // Some cluster types share their codes, so a plan for Compose can have a code such as `swarm.rest`. That would
  // confuse, so such a code is shown only for a blocker.
  const [codePrefix = ''] = line.code.split('.');
  const namesOtherType = codePrefix !== plan.system && clusterTypes.includes(codePrefix);
  if (namesOtherType && severity !== 'blocker') return [{ ...notice, code: undefined }];
  return [notice];
}

/** Whether the title of a line is not enough, because the user has something to do or loses data. */
function needsDetails({
  commands,
  checkCommands,
  asks,
  afterwards,
  destructive,
}: PlanLine): boolean {
  const hasCommands = commands !== undefined || checkCommands !== undefined;
  return hasCommands || asks !== undefined || afterwards !== undefined || destructive === true;
}

/** Whether the user must know more about a change than the summary says. */
function needsNotice(change: Change): boolean {
  const status = changeStatusOf(change);
  if (status === 'notChosen' || status === 'leave') return false;
  const isWritten = status === 'create' || status === 'update' || status === 'delete';
  if (!isWritten) return true;
  // A change that is written has a `code` only in a special case, such as a risk that the user has accepted.
  if (change.code !== undefined) return true;
  if (askedValueOf(change) !== undefined) return true;
  const overwritesLaterChange = isUndoChange(change) && change.conflict !== undefined;
  if (overwritesLaterChange) return true;
  // `tableLoadTexts` already says which rows come and go.
  if (isLiveLoad(change)) return false;
  if (PLACE_KINDS.includes(change.kind)) return false;
  return change.destructive === true && change.reason !== undefined;
}

/** Whether a change loads a dump over existing data, and has no special case in `code`. */
function isPlainDumpLoad({ id, action, code }: Change): boolean {
  return isDumpId(id) && action === 'update' && code === undefined;
}

/** Many changes with the same cause share one notice. */
function causeOf(change: Change): string {
  // A change that asks for a value shows its own `--secret` option. So its ID is part of its cause, and it shares no
  // notice.
  const askingId = askedValueOf(change) === undefined ? '' : change.id;
  return [changeStatusOf(change), change.code, askingId].join();
}

function changeNotices(changes: readonly Change[], choices: RestoreChoices): Notice[] {
  const shown = changes.filter(needsNotice);
  // The summary names only the dump. The `reason` says what its load replaces.
  const dumpNotices = shown
    .filter(isPlainDumpLoad)
    .map(({ reason = '' }): Notice => ({ tone: 'info', badge: 'Dump', title: reason }));
  const others = shown.filter((change) => !isPlainDumpLoad(change));
  const otherNotices = mergedNotices(others, causeOf, (change) => {
    const notice = changeNotice(change, choices);
    // `groups` lists the differences, which the user needs only to decide a conflict.
    return change.action === 'conflict' ? notice : { ...notice, groups: [] };
  });
  return [...dumpNotices, ...otherNotices];
}
