import {
  canChooseServer,
  firstOpenQuestion,
  needsBackupPlan,
  type OpenQuestion,
} from '../../core/backups/backupQuestions';
import type { BackupChoices } from '../../core/model/model';
import type { PlanLine } from '../../core/model/plan';
import { destructiveLines } from '../../core/model/restoreChoices';
import type { BackupPlan, Capabilities } from '../../core/ports';
import { defined } from '../../core/util/defined';

/** The operations on one cluster. */
export interface BackupPlanner {
  capabilities: Capabilities;
  plan(method: 'planBackup' | 'planUndecidedFolders', choices: BackupChoices): Promise<BackupPlan>;
}

export interface PlannedBackup {
  choices: BackupChoices;
  plan: BackupPlan;
}

export type PlanWith = (choices: BackupChoices) => Promise<PlannedBackup>;

/** A question throws if the user cancels. `Consent` is the way in which the user has agreed. */
export interface BackupPlanDialog<Consent> {
  readonly canAsk: boolean;
  /** Gets the first plan, and may change its choices. */
  review(first: PlannedBackup, planWith: PlanWith): Promise<PlannedBackup>;
  /** Without an answer, the plan stays as it would be in a script. */
  answer(open: OpenQuestion, planned: PlannedBackup): Promise<string | undefined>;
  show(planned: PlannedBackup): void;
  blockedError(planned: PlannedBackup): unknown;
  /** Also called in a script, which can only agree with --yes. */
  confirmLosses(planned: PlannedBackup, losses: readonly PlanLine[]): Promise<Consent>;
  /** Absent if the user has read them in `show`, and can stop the backup. */
  confirmWarnings?(planned: PlannedBackup): Promise<Consent>;
}

/** Plans a backup, and asks what its plan leaves open. A dry run asks nothing. */
export async function confirmBackup<Consent>(
  planner: BackupPlanner,
  dialog: BackupPlanDialog<Consent>,
  requested: BackupChoices,
  { dryRun = false, yes = false }: { dryRun?: boolean; yes?: boolean } = {},
): Promise<PlannedBackup & { consent?: Consent | undefined }> {
  const { capabilities } = planner;
  const isAsked = dialog.canAsk && !dryRun && !yes;
  const isPlanned = ({ mode }: BackupChoices) => dryRun || needsBackupPlan(capabilities, mode);
  const planWith: PlanWith = async (choices) => ({
    choices,
    plan: isPlanned(choices) ? await planner.plan('planBackup', choices) : { items: [] },
  });
  let planned = await dialog.review(await planWith(requested), planWith);
  if (isAsked) {
    planned = await answerQuestions(dialog, planned, planWith);
    const { choices } = planned;
    // Someone who is watching can still decide on them before a long backup.
    if (capabilities.folders !== undefined && !isPlanned(choices))
      planned = { choices, plan: await planner.plan('planUndecidedFolders', choices) };
  }
  dialog.show(planned);
  const { items } = planned.plan;
  if (items.some(({ severity }) => severity === 'blocker')) throw dialog.blockedError(planned);
  if (dryRun || yes) return planned;
  if (isAsked) planned = onShownServer(capabilities, planned);
  const losses = destructiveLines(items);
  if (losses.length > 0)
    return { ...planned, consent: await dialog.confirmLosses(planned, losses) };
  if (!isAsked || !hasWarnings(items)) return planned;
  return { ...planned, consent: await dialog.confirmWarnings?.(planned) };
}

export function hasWarnings(items: readonly PlanLine[]): boolean {
  return items.some(({ severity }) => severity === 'warning');
}

async function answerQuestions(
  dialog: BackupPlanDialog<unknown>,
  planned: PlannedBackup,
  planWith: PlanWith,
): Promise<PlannedBackup> {
  const { choices, plan } = planned;
  const open = firstOpenQuestion(plan.items, choices.answers ?? {});
  const answer = open && (await dialog.answer(open, planned));
  if (open === undefined || answer === undefined) return planned;
  const answers = { ...choices.answers, [open.question.answer]: answer };
  return answerQuestions(dialog, await planWith({ ...choices, answers }), planWith);
}

/** While the user reads the plan, another server can become the default. */
function onShownServer(capabilities: Capabilities, planned: PlannedBackup): PlannedBackup {
  const { choices, plan } = planned;
  const { mode = capabilities.modes[0]?.id ?? '', on = plan.on } = choices;
  const hasChoice = (plan.candidates ?? []).length > 1 && canChooseServer(capabilities, mode);
  return hasChoice ? { choices: defined({ ...choices, on }), plan } : planned;
}
