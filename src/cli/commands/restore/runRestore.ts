import type { Advice } from '../../../core/advice';
import type { ChangeResult } from '../../../core/model/changeResult';
import { defined } from '../../../core/util/defined';
import type { ResolvedCluster } from '../../../runtime/cluster/resolvedCluster';
import type { SourceRef } from '../../../runtime/storage/sourceRef';
import { toErrorInfo, type ErrorInfo } from '../../../core/errors';
import { assertNotManual, notPossibleError } from '../../../core/operations/planGuards';
import type { RestoreResult } from '../../../core/operations/restore/preparedRestore';
import type { RestoreChoices } from '../../../core/model/model';
import { isLiveLoad } from '../../../core/model/changeGuards';
import { type AnyRestorePlan, isHostedPlan } from '../../../core/model/plan';
import { manualLine } from '../../../core/model/planLines';
import type { DecryptionSecrets } from '../../../core/ports';
import { chosenWith } from '../../../core/model/restoreChoices';
import {
  confirmAndRestore,
  withoutClusterReads,
  type RestoreDialog,
} from '../../../flows/restore/confirmAndRestore';
import { applicableEntries } from '../../../core/model/sheet';
import { lostNodeConflicts } from '../../../sheets/lostNodeConflicts';
import { isAlreadyRestored, notWorkingLines } from '../../../sheets/restore';
import { hasNothingToDo } from '../../../sheets/unfinished';
import { shellWord } from '../../../text/escape';
import { counted, listText, truncatedListText } from '../../../text/figures';
import { UNFINISHED_RESTORE_CODE } from '../../../core/operations/replace/waysOut';
import { afterRunningBackup } from '../../afterRunningBackup';
import type { Cli } from '../../cli';
import { hostedRefOf, type FoundHosted } from '../../lookup/hostedBackups';
import type { SourceDocument } from '../../lookup/source';
import {
  assertChoicesMatchPlan,
  type ChoiceOptions,
  toRestoreChoices,
} from '../../options/restoreChoices';
import { absolutePathError, withPathHelp } from '../../lookup/missingPath';
import { withAcceptingCommand } from '../../terminal/blockedPlan';
import { noteHowToRun } from '../../terminal/commandLine';
import { otherPlanArguments } from './otherPlan';
import { askPlanDecisions } from '../../terminal/planDecisions';
import { planWithPaths } from './planWithPaths';
import { promptSecret } from '../../terminal/prompt';
import { assertNoneChosen, confirmPlan } from '../confirmPlan';
import { EXIT } from '../../cliErrors';
import { writtenId } from '../../../sheets/planAnswer';
import { planForms } from '../../../sheets/printedPlan';
import { resultForms } from '../../../sheets/printedResult';
import { revertOf } from '../../../core/operations/restore/revert';
import { plannedShortfalls, undecidedConflicts } from '../../../core/operations/restore/shortfalls';
import { goBackAdvice, restoredNotice } from '../../../sheets/afterRestore';

/** The options that all restores have. */
export interface RestoreOptions extends ChoiceOptions {
  goBack?: boolean;
  dryRun?: boolean;
  yes?: boolean;
  safetyBackup: boolean;
}

/** What to restore into which cluster, and how the source appears in the `--json` output. */
interface RestoreRequest {
  target: {
    source: SourceRef;
    cluster: ResolvedCluster;
    decryption?: DecryptionSecrets;
    payloads?: Record<string, string>;
  };
  document?: { source: SourceDocument };
  /** The token for the check after the restore, if the backup replaces the cluster's tokens. */
  checkToken?: string | undefined;
  /** Set for a step of `repair`, which prints one document for all steps. Its choices were stored, not typed. */
  step?: { report: (document: object) => void };
}

/** Plans a restore, asks for confirmation, and runs it. Returns undefined if there was only a plan. */
export async function runRestore(
  cli: Cli,
  request: RestoreRequest,
  options: RestoreOptions,
  typed = toRestoreChoices(options),
): Promise<RestoreResult | undefined> {
  const { connected, backupFolder } = request.target.cluster;
  const context = await afterRunningBackup(cli, { name: connected.name, backupFolder }, options);
  const run = () => restoreAndPrint({ ...cli, context }, request, options, typed);
  // No helper container may wait for a user's answer.
  if (!options.yes || options.dryRun) return run();
  const { keepingAdapter } = await import('../../../runtime/cluster/withAdapter');
  return keepingAdapter(request.target.cluster, run);
}

/** Restores a backup on its platform. */
export async function restoreHostedBackup(
  cli: Cli,
  { cluster, hosted }: FoundHosted,
  options: RestoreOptions,
): Promise<void> {
  const source = { kind: 'hosted' as const, ...hostedRefOf(hosted) };
  await runRestore(cli, { target: { source, cluster } }, options);
}

async function restoreAndPrint(
  cli: Cli,
  request: RestoreRequest,
  options: RestoreOptions,
  typed: RestoreChoices,
): Promise<RestoreResult | undefined> {
  const { target, checkToken, step } = request;
  const { out, context } = cli;
  const operations = await cli.operations();
  const end = await confirmAndRestore(
    (confirmed) => operations.restore({ ...target, ...confirmed }, context),
    terminalRestoreDialog(cli, request, options, typed),
    { yes: options.yes, checkToken },
  );
  if (end === undefined) return undefined;
  const { plan } = end;
  const system = await cli.services.system(plan.system);
  // The safety backup of a way out has half-restored files.
  const revertAfter = (ended: RestoreResult | ErrorInfo) =>
    step && !('revert' in ended) ? undefined : system && revertOf(plan, ended, system.capabilities);
  if ('error' in end) {
    const failure = toErrorInfo(end.error);
    const { changes, message, unfinished } = failure;
    if (changes !== undefined || unfinished !== undefined)
      report(cli, request, plan, { restored: false, changes, unfinished });
    if (changes !== undefined) {
      out.text('\n');
      out.fitted(
        resultForms(plan, { changes: changes.map((change) => withoutRepeated(change, message)) }),
      );
    }
    const revert = unfinished === undefined && revertAfter(failure);
    if (changes !== undefined && typeof revert === 'object')
      out.note(out.adviceText(goBackAdvice(plan, revert.safetyBackup)));
    throw end.error;
  }
  // A user who has confirmed the plan has seen its conflicts, and was asked about them.
  const result = options.yes ? end.result : withConflictsChosen(end.result);
  // The plan of an unattended restore has left its differences to the result.
  report(cli, request, { ...result.replaced, ...plan }, { restored: true, ...result });
  out.text('\n');
  const revert = revertAfter(result);
  const back = typeof revert === 'object' ? revert.safetyBackup : undefined;
  // The safety backup of a way out does not have the previous state.
  const shown = step ? { ...result, safetyBackup: undefined } : result;
  const verdict = restoredNotice(plan, shown, back);
  out.fitted(resultForms(plan, result, verdict, system?.countTitles));
  if (step && back === undefined && result.safetyBackup !== undefined)
    out.text(`What this step has replaced is in safety backup ${result.safetyBackup}.\n`);
  for (const { cause, text } of result.shortfalls ?? [])
    out.warn(cause === 'conflict' ? `${text} ${conflictAdvice(plan, step !== undefined)}` : text);
  const isIncomplete = result.shortfalls ?? result.changes?.some(({ problem }) => problem);
  if (isIncomplete) cli.outcome.exit = EXIT.incomplete;
  return result;
}

function withConflictsChosen({ shortfalls = [], ...result }: RestoreResult): RestoreResult {
  const others = shortfalls.filter(({ cause }) => cause !== 'conflict');
  return others.length === 0 ? result : { ...result, shortfalls: others };
}

function terminalRestoreDialog(
  cli: Cli,
  request: RestoreRequest,
  options: RestoreOptions,
  typed: RestoreChoices,
): RestoreDialog {
  let choices = typed;
  let plan: AnyRestorePlan | undefined;
  return {
    review: async () => {
      plan = await planAndPrint(cli, request, options, choices, plan);
      return plan && { plan };
    },
    askCheckSecret: ({ field, reason }) => askCheckSecret(cli, field, reason, options),
    confirm: (shown) => confirmPlan(cli, shown, options.yes),
    planAgain: ({ message }) => cli.out.alert(`${message} A new plan follows.`),
    offerSecondPlan: ({ message }, second) => {
      cli.out.alert(`${message} A second plan follows.`);
      choices = second;
    },
  };
}

/** Returns undefined for a dry run, and if there is nothing to restore. */
async function planAndPrint(
  cli: Cli,
  request: RestoreRequest,
  { dryRun, yes, safetyBackup, goBack }: RestoreOptions,
  typed: RestoreChoices,
  previous: AnyRestorePlan | undefined,
): Promise<AnyRestorePlan | undefined> {
  const { target, step } = request;
  const { out, context, services } = cli;
  const operations = await cli.operations();
  let known = previous && withoutClusterReads(previous);
  // A second plan has to show what the restore has found.
  const isUnattended = (yes && !dryRun && previous === undefined) || undefined;
  const planWith = async (all: RestoreChoices) => {
    const choiceParams = Object.keys(all).length === 0 ? {} : { choices: all };
    known = await operations.planRestore(
      { ...target, ...choiceParams, ...defined({ known, isUnattended }), safetyBackup },
      context,
    );
    return known;
  };
  const absolute = typed.only?.find(({ kind }) => kind === '');
  if (absolute !== undefined) throw await absolutePathError(cli, target, `/${absolute.name}`);
  const { plan: initialPlan, choices } = step
    ? { plan: await planWith(typed), choices: typed }
    : await planWithPaths(typed, planWith, (path, error) => withPathHelp(cli, target, path, error));
  const secretIds = Object.keys(target.payloads ?? {}).map(
    (id) => initialPlan.changes?.find(({ cloneOf }) => cloneOf?.id === id)?.id ?? id,
  );
  if (!step) assertChoicesMatchPlan(choices, secretIds, initialPlan);
  // The restore that a step continues has decided its conflicts.
  const decided: RestoreChoices = step ? { conflict: 'skip', ...choices } : choices;
  const plan =
    dryRun || yes
      ? initialPlan
      : await askPlanDecisions(cli, initialPlan, decided, ({ conflict, ...more }) =>
          planWith({ ...choices, ...more, ...(!step && conflict && { conflict }) }),
        );
  const systems = await services.systems();
  const types = systems.map(({ id }) => id);
  const argv = cli.argvWithIds ?? cli.argv;
  const isDecided = step !== undefined || (plan.possible && (goBack === true || (yes && !dryRun)));
  const otherPlan = (instead: RestoreChoices) =>
    otherPlanArguments(argv, plan.choices ?? {}, instead);
  out.fitted(planForms(plan, types, isDecided ? undefined : otherPlan), services.clock.now());
  if (!dryRun && plan.possible) return plan;
  report(cli, request, plan, { restored: false });
  if (dryRun && manualLine(plan.items)) return undefined;
  assertNotManual(plan);
  // A second run must not look better than the first.
  const isLacking = plannedShortfalls(plan).some(({ cause }) => cause === 'lacking');
  if (!dryRun && (isLacking || notWorkingLines(plan).length > 0))
    cli.outcome.exit = EXIT.incomplete;
  if (step && hasNothingToDo(plan)) return undefined;
  withAcceptingCommand(argv, plan, decided, () => {
    if (!isAlreadyRestored(plan) && !keepsAllByChoice(plan)) assertRestorePossible(plan);
    assertNoneChosen(plan, ['cannot'], waysOutIn(plan.items) ?? EXCEPT_ADVICE);
  });
  const hasOffers = plan.items.some(({ instead }) => instead);
  if (plan.possible) noteHowToRun(cli, hasOffers ? 'restore all of this plan' : 'restore');
  return undefined;
}

function report(cli: Cli, { document, step }: RestoreRequest, plan: AnyRestorePlan, end: object) {
  const whole = { ...document, plan: planDocument(plan), ...end };
  if (step) step.report(whole);
  else cli.out.document(whole);
}

/** The error is printed directly below the results. */
function withoutRepeated(result: ChangeResult, error: string): ChangeResult {
  const { message, ...rest } = result;
  return message !== undefined && error.startsWith(message) ? rest : result;
}

const EXCEPT_ADVICE =
  'The plan shows the reason for each object. Resolve it, or leave the object out with --except.';

function conflictAdvice(plan: AnyRestorePlan, isStep: boolean): string {
  return isStep
    ? 'To overwrite what differs, and lose its newer data, restore it with --conflict replace.'
    : `${replaceAdvice(plan)} To keep it on purpose, add --conflict skip.`;
}

function replaceAdvice({ changes }: AnyRestorePlan): string {
  const lost = lostNodeConflicts(changes);
  if (!lost) return 'To overwrite what differs, and lose its newer data, add --conflict replace.';
  if (lost.ids.length === 0)
    return 'Nodes that were not lost keep their newer data. To overwrite one object, add --conflict PATH=replace.';
  const options = lost.ids.map((id) => `--conflict ${shellWord(`${id}=replace`)}`).join(' ');
  return `The backup's data is not yet on ${lost.nodes}. To overwrite what differs there, and lose its newer data, add ${options}.`;
}

async function askCheckSecret(cli: Cli, field: string, reason: string, { yes }: RestoreOptions) {
  if (yes) {
    cli.out.warn(
      `${reason}. The check after the restore uses the current ${field}. To use another one, add --check-token-env.`,
    );
    return undefined;
  }
  return promptSecret(
    cli,
    `${reason}. Enter the ${field} to check the restore with (empty: the current ${field}): `,
  );
}

function waysOutIn(items: AnyRestorePlan['items']): Advice | undefined {
  return items.find(({ code }) => code === UNFINISHED_RESTORE_CODE)?.advice;
}

/** Whether all that differs is what the user has chosen to keep. */
function keepsAllByChoice(plan: AnyRestorePlan): boolean {
  const hasConflicts = chosenWith(plan, 'conflict').length > 0;
  return hasConflicts && hasNothingToDo(plan) && undecidedConflicts(plan).length === 0;
}

export function assertRestorePossible(plan: AnyRestorePlan): void {
  if (plan.possible) return;
  const [first, ...more] = plan.items.filter((i) => i.severity === 'blocker');
  const conflicts = chosenWith(plan, 'conflict');
  if (first === undefined && conflicts.some(isLiveLoad)) {
    const names = truncatedListText(conflicts.map(writtenId));
    throw notPossibleError(
      plan,
      `the server has another version of ${names}`,
      'Choose what to do with --conflict.',
    );
  }
  const reason = first?.title ?? whyNothingIsWritten(plan);
  const seePlan = 'For the reason and your options for each object, see the plan.';
  const advice = conflicts.length > 0 ? `${replaceAdvice(plan)} ${seePlan}` : seePlan;
  const offer = first?.instead?.length
    ? 'The plan shows the reason, and what you can restore instead.'
    : undefined;
  const next = first ? (offer ?? first.advice ?? first.detail) : (waysOutIn(plan.items) ?? advice);
  const rest = more.length === 0 ? '' : ` (and ${more.length} more)`;
  throw notPossibleError(plan, reason + rest, next);
}

function whyNothingIsWritten(plan: AnyRestorePlan): string {
  const part = (action: 'leave' | 'conflict' | 'cannot', singular: string, plural = singular) => {
    const { length } = chosenWith(plan, action);
    return length > 0 && counted(length, singular, plural);
  };
  const reasons = applicableEntries([
    part('leave', 'needs no change', 'need no change'),
    part('conflict', 'would overwrite existing data'),
    part('cannot', 'is blocked', 'are blocked'),
  ]);
  return reasons.length === 0
    ? 'no object is chosen'
    : `none of the chosen objects is restored, because ${listText(reasons)}`;
}

/** Returns a plan without what only its restore needs. */
function planDocument(plan: AnyRestorePlan): object {
  if (isHostedPlan(plan)) return plan;
  const { caches: _caches, sourceVersion: _version, ...shown } = plan;
  return shown;
}
