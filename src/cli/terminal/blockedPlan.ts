// What the user can decide about a blocked plan, and the command that says it.
import { adviceOf } from '../../core/advice';
import { hasCode, rewordError } from '../../core/errors';
import type { ConflictPolicy, RestoreChoices } from '../../core/model/model';
import { askedValueOf } from '../../core/model/changeGuards';
import type { PlanLine, PlannedChange, PlanQuestion } from '../../core/model/plan';
import { secretName } from '../../core/model/restoreChoices';
import { lostNodeConflicts } from '../../sheets/lostNodeConflicts';
import { commandLine } from './commandLine';
import { tableWays } from './tableConflicts';

/** A question with more answers gets a placeholder instead of one command for each. */
const MAX_COMMANDS = 4;

/** What the plans of a restore, an undo and a backup have in common. */
export interface DecidablePlan {
  items: readonly PlanLine[];
  changes?: readonly PlannedChange[] | undefined;
  conflictPolicies?: readonly ConflictPolicy[] | undefined;
}

export type Decisions = Pick<RestoreChoices, 'accept' | 'answers' | 'conflict' | 'conflicts'>;

/** Returns the chosen objects with a problem that the user may still accept. */
export function acceptableChanges({ changes = [] }: DecidablePlan, { accept = [] }: Decisions) {
  return changes.flatMap(({ id, chosen, action, acceptable, code, reason }) =>
    chosen && acceptable && code && !accept.includes(code) && /^(cannot|conflict)$/.test(action)
      ? { id, code, reason }
      : [],
  );
}

/** Returns the IDs of the conflicts that the user has not decided, if they can be replaced. */
export function openConflicts(plan: DecidablePlan, { conflict, conflicts = {} }: Decisions) {
  if (conflict !== undefined || plan.conflictPolicies?.includes('replace') === false) return [];
  const lost = lostNodeConflicts(plan.changes, { conflicts });
  if (lost) return lost.ids;
  return (plan.changes ?? []).flatMap(({ id, chosen, action }) =>
    chosen && action === 'conflict' && !Object.hasOwn(conflicts, id) ? id : [],
  );
}

/** Returns the questions whose proposed option applies only if the user confirms it. */
export function proposalsOf({ severity, questions = [] }: PlanLine): PlanQuestion[] {
  if (severity !== 'warning') return questions.filter(({ isDefault }) => isDefault);
  return questions.filter(({ value, options, action }) => value && options && action);
}

/** Runs the checks of a plan. Their refusal gets the command that continues, if options are enough for that. */
export function withAcceptingCommand(
  argv: readonly string[],
  plan: DecidablePlan,
  decided: Decisions,
  check: () => void,
): void {
  try {
    check();
  } catch (error) {
    throw withAcceptingAdvice(error, argv, plan, decided);
  }
}

/** Like `withAcceptingCommand`, for the error of a check. */
export function withAcceptingAdvice(
  error: unknown,
  argv: readonly string[],
  plan: DecidablePlan,
  decided: Decisions,
): unknown {
  const isRefusal = hasCode(error, /^(core\.notRestorable|cli\.backupBlocked)$/);
  const text = isRefusal ? acceptingCommands(argv, plan, decided) : undefined;
  if (text === undefined) return error;
  return rewordError(error, (info) => ({ next: [...adviceOf(info), { text: `\n${text}` }] }));
}

function acceptingCommands(
  argv: readonly string[],
  plan: DecidablePlan,
  decided: Decisions,
): string | undefined {
  const proposals = plan.items
    .flatMap(proposalsOf)
    .filter(({ answer }) => !decided.answers?.[answer]);
  // The answers may solve the problems of objects, so those are not accepted yet.
  const problems = proposals.length > 0 ? [] : acceptableChanges(plan, decided);
  const codes = new Set(problems.map(({ code }) => code));
  const questions = new Map<string, PlanQuestion>();
  const secrets = (plan.changes ?? []).flatMap((change) =>
    change.chosen && change.action === 'cannot' && askedValueOf(change)?.given === false
      ? change.id
      : [],
  );
  for (const line of plan.items.filter(({ severity }) => severity === 'blocker')) {
    const open = (line.questions ?? []).filter(({ answer }) => !decided.answers?.[answer]);
    if (open.length > 0 && open.every((question) => proposals.includes(question))) continue;
    if (line.asks?.given === false) secrets.push(line.asks.id);
    else if (line.acceptable) codes.add(line.code);
    else if (open.length === 0) return undefined;
    else for (const question of open) questions.set(question.answer, question);
  }
  const replaces = openConflicts(plan, decided).length > 0;
  if (replaces && plan.conflictPolicies?.includes('add') && codes.size + questions.size === 0) {
    return tableWays(plan.changes ?? [])
      .map(({ policy, label }) => `To ${label}, run:\n${commandLine(argv, ['--conflict', policy])}`)
      .join('\n');
  }
  const policies = lostNodeConflicts(plan.changes, decided)?.ids.map((id) => `${id}=replace`);
  const common = [
    ...proposals.flatMap(({ answer, value = '' }) => ['--answer', `${answer}=${value}`]),
    ...[...codes].flatMap((code) => ['--accept', code]),
    ...secrets.flatMap((id) => ['--secret', `${secretName(id)}=FILE`]),
    ...(replaces ? (policies ?? ['replace']).flatMap((policy) => ['--conflict', policy]) : []),
  ];
  if (common.length + questions.size === 0) return undefined;
  const { variants, legend } = answerVariants([...questions.values()]);
  const purpose =
    codes.size > 0 ? 'continue anyway' : replaces ? 'replace what differs' : 'continue';
  return [
    `To ${purpose}, run${variants.length > 1 ? ' one of these' : ''}:`,
    ...variants.map((answers) => commandLine(argv, [...common, ...answers])),
    ...legend,
    ...(secrets.length > 0 ? ['FILE: a file with the value of the secret'] : []),
  ].join('\n');
}

/** Returns the options of each command, and what their placeholders stand for. */
function answerVariants(questions: readonly PlanQuestion[]) {
  let variants: string[][] = [[]];
  const legend: string[] = [];
  for (const { answer, title, value, options = [] } of questions) {
    let values = options.length > 0 ? options.map((one) => one.value) : value ? [value] : [];
    if (values.length === 0 || values.length * variants.length > MAX_COMMANDS) {
      const placeholder = `VALUE${legend.length === 0 ? '' : legend.length + 1}`;
      legend.push(`${placeholder}: ${title}${values.length > 0 ? ` (${values.join(', ')})` : ''}`);
      values = [placeholder];
    }
    variants = variants.flatMap((words) =>
      values.map((one) => [...words, '--answer', `${answer}=${one}`]),
    );
  }
  return { variants, legend };
}
