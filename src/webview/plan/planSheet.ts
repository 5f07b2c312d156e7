import type { PlanOutcome, ShownPlan } from '../../runtime/messages/planMessages';
import { isLiveLoad } from '../../core/model/changeGuards';
import { type AnyPlan, isHostedPlan, isUndoPlan, type PlanLine } from '../../core/model/plan';
import { chosenWith, countActions, destructiveLines } from '../../core/model/restoreChoices';
import {
  applicableEntries,
  errorNotice,
  type Fact,
  type Notice,
  type Question,
  type Section,
} from '../../core/model/sheet';
import { tableLoadTexts } from '../../sheets/databaseChanges';
import { lostNodeConflicts } from '../../sheets/lostNodeConflicts';
import { answerFacts } from '../../sheets/planAnswer';
import { isFollowUp, isNodeMapping, isUnchecked } from '../../sheets/planLineRoles';
import { planNotices } from '../../sheets/planLines';
import { bringBackText, wordsOf } from '../../sheets/planWords';
import * as restore from '../../sheets/restore';
import {
  acceptNotices,
  canChooseConflictPolicy,
  conflictPolicyChoice,
} from '../../sheets/restoreChanges';
import {
  attentionText,
  exceptionText,
  problemNotice,
  unplannedShortfalls,
} from '../../sheets/restoreOutcome';
import { stoppedUndoText, undoneNotice } from '../../sheets/undo';
import { wayButtons } from '../../sheets/unfinished';
import { pageText } from '../../text/escape';
import { capitalised, counted, truncatedListText } from '../../text/figures';
import { planCost } from './planCost';
import { offeredPlans, type PlanState } from './planState';

const UPDATES_PLAN = 'Updates the plan. Nothing is changed until you confirm';

const outcomeNotices = ({ name, done }: ReturnType<typeof wordsOf>) =>
  ({
    asked: { tone: 'info', title: 'Waiting for your confirmation' },
    running: { tone: 'info', title: `Being ${done}` },
    done: { tone: 'good', title: 'Restored' },
    failed: { tone: 'bad', title: `The ${name} failed` },
    cancelled: { tone: 'warning', icon: 'circle-slash', title: 'Cancelled' },
  }) as const;

export function planVerdict({ plan, outcome, error, reverts }: ShownPlan): Notice {
  if (outcome) return outcomeVerdict(plan, outcome);
  if (error)
    return { ...errorNotice(error), title: 'The plan could not be updated', text: error.message };
  const items = applicableEntries([...plan.items, reverts?.stays]).filter(({ step }) => !step);
  // The warnings and blockers follow, so the banner repeats none.
  const withoutWarnings = plan.possible ? [] : items;
  const isBlocked = items.some(({ severity }) => severity === 'blocker');
  const sentence = {
    ...restore.verdictSentences({ ...plan, items: withoutWarnings }),
    ...(isBlocked && { text: undefined }),
  };
  const answer = { ...sentence, facts: answerFacts({ ...plan, items }, pageText) };
  // A complete restore has a section for what it replaces.
  const verdict = plan.changes ? answer : { ...answer, facts: [] };
  const lost = lostNodeConflicts(plan.changes, plan.choices);
  const actions = [
    canReplaceAll(plan) && {
      id: 'replaceAll',
      title: `Replace What Differs${lost ? ` on ${pageText(lost.nodes)}` : ''}`,
      icon: 'replace-all',
      primary: !plan.possible,
      hint: UPDATES_PLAN,
    },
  ];
  // The title says that already.
  const isConflictOnly = verdict.tone === 'info' && canReplaceAll(plan);
  if (!plan.possible) return { ...verdict, ...(isConflictOnly && { facts: [] }), actions };
  const loads = tableLoadTexts(plan);
  const sentences = applicableEntries([
    ...(loads.length === 1 ? loads.map(pageText) : restore.restoreEffects(plan)),
    loads.length > 0 && 'No program is stopped.',
    restore.safetyBackupText(plan),
    bringBackText(plan),
  ]);
  const cost = planCost(plan);
  const { length: warnings } = restore.dangersOf(items);
  const withWarnings = warnings > 0 ? `, with ${counted(warnings, 'warning')}` : '';
  return {
    ...verdict,
    ...((cost !== undefined || warnings > 0) && { tone: 'warning' }),
    title: cost?.title ?? verdict.title + withWarnings,
    text: applicableEntries([cost?.line?.detail, sentences.join(' ')]).join('\n'),
    actions,
  };
}

/** The conflicts of an undo are decided one by one. */
export function canReplaceAll(plan: AnyPlan): boolean {
  const { options, value } = conflictPolicyChoice(plan, plan.choices ?? {});
  return (
    !isUndoPlan(plan) &&
    value === 'skip' &&
    options.some((option) => option.value === 'replace') &&
    countActions(plan.changes ?? []).conflict > 0 &&
    lostNodeConflicts(plan.changes, plan.choices)?.ids.length !== 0
  );
}

function outcomeVerdict(plan: AnyPlan, outcome: PlanOutcome): Notice {
  const { kind, message, next, code, revert, unfinished = [] } = outcome;
  const hasStopped = kind === 'failed' || kind === 'cancelled';
  const attention =
    kind === 'done' ? pageText(exceptionText(plan)) || attentionText(outcome.changes) : '';
  const deleted = deletedText(plan, outcome);
  const report = deleted ? applicableEntries([deleted, message]).join('\n') : message;
  const verdict: Notice = {
    text: kind === 'running' ? (message ?? 'Follow or cancel it in the notification.') : report,
    next: applicableEntries([
      next,
      typeof revert === 'string' && revert,
      typeof revert === 'object' && deleted && bringBackText(plan),
    ]).join('\n'),
    code,
    actions: [
      typeof revert === 'object' && { id: 'revert', title: wordsOf(plan).revert, icon: 'discard' },
      ...wayButtons(unfinished).map(({ way, title }, at) => ({
        id: way,
        title,
        primary: at === 0,
      })),
    ],
    ...outcomeNotices(wordsOf(plan))[kind],
    ...(hasStopped &&
      isUndoPlan(plan) &&
      outcome.changes && { title: stoppedUndoText(plan, outcome.changes, kind === 'cancelled') }),
    ...(unfinished.some(({ record }) => !record) && { title: 'The restore is unfinished' }),
    ...(outcome.isInterrupted && {
      tone: unfinished.length > 0 ? 'bad' : 'warning',
      title: `The ${wordsOf(plan).name} was interrupted`,
    }),
    ...(attention !== '' && { tone: 'warning', title: `Restored${attention}` }),
    ...shortfallNotice(outcome),
    ...(kind === 'done' && problemNotice(plan, outcome.changes, pageText)),
    ...(kind === 'done' && isUndoPlan(plan) && undoneNotice(plan, outcome.changes)),
  };
  return verdict.text === `${verdict.title}.` ? { ...verdict, text: undefined } : verdict;
}

/** An undo has its own summary. */
function deletedText(plan: AnyPlan, { changes = [] }: PlanOutcome): string | undefined {
  const done = new Set(changes.flatMap(({ id, result }) => (result === 'done' ? id : [])));
  const ids = chosenWith(plan, 'delete').flatMap(({ id }) => (done.has(id) ? id : []));
  if (isUndoPlan(plan) || ids.length === 0) return undefined;
  return `Deleted: ${pageText(truncatedListText(ids, 5))}.`;
}

function shortfallNotice({ shortfalls = [], message }: PlanOutcome): Partial<Notice> | undefined {
  if (unplannedShortfalls(shortfalls).length === 0) return undefined;
  const isAllWritten = shortfalls.every(({ cause }) => cause === 'notCompared');
  return {
    tone: 'warning',
    title: isAllWritten ? 'Restored, without a complete check' : 'Not restored completely',
    text: applicableEntries([...shortfalls.map(({ text }) => pageText(text)), message]).join('\n'),
  };
}

/** After a restore has stopped, its plan must not read like a result. */
export function effectsTitle({ outcome }: ShownPlan): string {
  if (outcome?.kind === 'failed' || outcome?.kind === 'cancelled') return 'What was planned';
  return outcome?.kind === 'done' ? 'What changed' : 'What changes';
}

/** A question that only selects how to restore. The others resolve a blocker or a warning, and stay next to it. */
function isChoice({ severity, questions = [] }: PlanLine): boolean {
  if (severity === 'blocker' || questions.length === 0) return false;
  return severity === 'info' || questions.every((one) => one.options && one.value && !one.action);
}

const gravityOf = ({ prominent, destructive }: PlanLine) => (prominent ? 2 : destructive ? 1 : 0);

/** Sorts the lines of a plan by what the user has to do with them. */
export function planSections(state: PlanState, isOver: boolean) {
  const { shown, choices, isEditable } = state;
  const { plan, reverts } = shown;
  const isLocked = <T>(one: T) => ({ ...one, disabled: !isEditable });
  const toNotice = (line: PlanLine): Notice => {
    const notice = restore.restoreNotice(plan, line, choices);
    const { questions = [] } = line;
    const own = applicableEntries(notice.questions).slice(isChoice(line) ? questions.length : 0);
    const offers = (isOver || shown.way ? [] : (line.instead ?? [])).map((offer) => ({
      id: 'instead',
      on: String(offeredPlans(plan).indexOf(offer)),
      title: pageText(offer.action),
      hint: UPDATES_PLAN,
      busy: state.busy,
    }));
    const actions = [...applicableEntries(notice.actions), ...offers];
    return {
      ...notice,
      ...(line.severity === 'info' && { badge: undefined }),
      questions: isOver ? [] : own.map(isLocked),
      actions: isOver ? actions : actions.map(isLocked),
    };
  };
  // After a restore, these lines say what a platform has replaced.
  const losses = isHostedPlan(plan) && isOver ? destructiveLines(plan.items) : [];
  const isInBanner = plan.possible && !shown.outcome && !shown.error;
  const costLine = isInBanner ? planCost(plan)?.line : undefined;
  const lines = applicableEntries([...plan.items, reverts?.stays])
    .filter((line) => !losses.includes(line) && !line.step && line !== costLine)
    .sort((a, b) => gravityOf(b) - gravityOf(a));
  const needsAttention = (line: PlanLine) =>
    isFollowUp(line) ||
    (!isOver &&
      (line.severity !== 'info' ||
        (line.asks ?? line.instead) !== undefined ||
        isNodeMapping(line)));
  const others = lines.filter((line) => !needsAttention(line));
  const isDone = shown.outcome?.kind === 'done';
  const notes = others
    .filter((line) => !isEditable || !isChoice(line))
    .filter((line) => !isDone || !isUnchecked(line));
  const { asksForSecret: asks, noSafetyBackup } = plan;
  return {
    replaced: {
      id: 'replaced',
      title: effectsTitle(shown),
      text: shown.covers,
      // Their details are about the time of the restore.
      notices: losses.map((line): Notice =>
        isDone ? { tone: 'info', icon: 'check', title: line.title } : toNotice(line),
      ),
    },
    attention: {
      id: 'items',
      title: isOver ? 'What is left to do' : `Before you ${wordsOf(plan).name}`,
      notices: [
        ...planNotices(lines.filter(needsAttention), toNotice),
        ...(isEditable ? acceptNotices(plan, choices) : []),
        isEditable &&
          asks && {
            tone: 'info',
            title: `Have a ${asks.field} from the time of the backup ready`,
            text: `${asks.reason}.`,
          },
      ],
    },
    notes: {
      id: 'notes',
      title: counted(notes.length, 'note'),
      notices: planNotices(notes, toNotice),
      folded: true,
    },
    choices: choicesSection(state, plan.items.filter(isChoice)),
    facts: [
      ...restore.restoreFacts(plan, shown.backupName),
      ['Into cluster', plan.cluster, { detail: shown.system }],
      ['No safety backup', plan.possible && noSafetyBackup],
      ['Safety backup', shown.outcome?.safetyBackup, { as: 'code' }],
      ['Safety backup of the deleted data', shown.outcome?.dataBackup, { as: 'code' }],
      ['Duration', shown.outcome?.duration],
      ['Message IDs for scripts', codesOf(plan), { as: 'code' }],
    ],
  } satisfies Record<string, Section | Fact[]>;
}

function codesOf({ items, changes = [] }: AnyPlan): string {
  const codes = [...items.filter(isChoice), ...changes].map(({ code }) => code);
  return [...new Set(applicableEntries(codes))].join('\n');
}

/** Whether a text has only the words of a question and its present answer. */
function repeatsQuestion(text: string, { title, value, options }: Question): boolean {
  const split = (words: string): string[] => words.toLowerCase().match(/[\p{L}\d]+/gu) ?? [];
  const answer = options?.find((option) => option.value === value)?.label ?? '';
  const shown = split(`${title} ${answer}`);
  return split(text).every((word) => shown.includes(word));
}

function choicesSection(state: PlanState, lines: PlanLine[]): Section {
  const { shown, choices, safetyBackup } = state;
  const { plan } = shown;
  const asked = lines.flatMap((line): Question[] => {
    const { questions } = restore.restoreNotice(plan, line, choices);
    const own = applicableEntries(questions).slice(0, line.questions?.length);
    const last = own.at(-1);
    const title = last && !repeatsQuestion(line.title, last) && `${line.title}.`;
    const effect = applicableEntries([title, line.detail]).join(' ');
    // A warning has a row of its own.
    return own.map((question) =>
      question === last && line.severity === 'info' ? { ...question, effect } : question,
    );
  });
  const isListed = (answer: string) =>
    asked.some(({ key, options, submit }) => key === `answer:${answer}` && options && !submit);
  const answers = Object.entries(choices.answers ?? {}).filter(
    ([answer, value]) => !isListed(answer) && value !== shown.usualAnswers?.[answer],
  );
  const file = choices.patch?.file;
  const policy = conflictPolicyChoice(plan, choices);
  const chosen = policy.options.find(({ value }) => value === policy.value);
  const hasConflict = (plan.changes ?? []).some((change) =>
    canChooseConflictPolicy(change, { ...choices, conflict: policy.value }),
  );
  const hasOwnChoice = plan.changes?.length === 1 && plan.changes.every(isLiveLoad);
  return {
    id: 'choices',
    title: 'Choices',
    notices: [
      ...answers.map((answer): Notice => ({
        tone: 'info',
        icon: 'reply',
        title: restore.answerFact(plan, answer, shown.answers).join(': '),
        actions: [{ id: 'clear', on: answer[0], title: 'Clear' }],
      })),
      file !== undefined && {
        tone: 'info',
        icon: 'diff',
        title: `Patches: ${pageText(file)}`,
        actions: [
          { id: 'readPatch', title: 'Read File Again' },
          !shown.way && { id: 'clearPatch', title: 'Clear' },
        ],
      },
    ],
    actions: [
      shown.canPatch && {
        id: 'patch',
        title: 'Select Patch File…',
        hint: 'Changes hosts, images or replicas, with a kustomization or a patch',
      },
    ],
    questions: [
      ...asked,
      state.asksAboutSafety && {
        key: 'safety',
        title: `Make a safety backup${isHostedPlan(plan) ? ' on the platform' : ''} first`,
        value: safetyBackup,
      },
      policy.options.length > 0 &&
        !hasOwnChoice &&
        (hasConflict || choices.conflict !== undefined) && {
          key: 'conflict',
          title: 'If an object already exists and differs',
          value: policy.value,
          // A drop-down can't wrap, so the explanation is below it.
          options: policy.options.map(({ value, label }) => ({ value, label })),
          effect: chosen && `${capitalised(chosen.detail)}.`,
        },
    ],
  };
}
