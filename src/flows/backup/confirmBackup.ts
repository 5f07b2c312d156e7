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

/** Makes the backup plans of one cluster, on the machine that backs it up. */
export interface BackupPlanner {
  capabilities: Capabilities;
  plan(method: 'planBackup' | 'planUndecidedFolders', choices: BackupChoices): Promise<BackupPlan>;
}

export interface PlannedBackup {
  choices: BackupChoices;
  plan: BackupPlan;
}

export type PlanWith = (choices: BackupChoices) => Promise<PlannedBackup>;

/**
 * How the editor or a terminal shows a backup's plan, and asks about it. A question throws if the user cancels.
 * `Consent` is what the caller's own confirmation returns. It is passed back unchanged.
 */
export interface BackupPlanDialog<Consent> {
  /** False in a script. */
  readonly canAsk: boolean;
  /** Gets the first plan, and may change its choices. */
  review(first: PlannedBackup, planWith: PlanWith): Promise<PlannedBackup>;
  /** Asks one of the plan's questions. Undefined keeps the default, as in a script, and ends the questions. */
  answer(open: OpenQuestion, planned: PlannedBackup): Promise<string | undefined>;
  show(planned: PlannedBackup): void;
  blockedError(planned: PlannedBackup): unknown;
  /** Confirms what the backup stops or deletes. In a script it throws, because only --yes can agree to that. */
  confirmLosses(planned: PlannedBackup, losses: readonly PlanLine[]): Promise<Consent>;
  /** A terminal has none: `show` has printed the warnings, and the user can still stop the backup. */
  confirmWarnings?(planned: PlannedBackup): Promise<Consent>;
}

/** Plans a backup, and asks what its plan leaves open. A dry run ends when the plan is shown. */
export async function confirmBackup<Consent>(
  planner: BackupPlanner,
  dialog: BackupPlanDialog<Consent>,
  requested: BackupChoices,
  { dryRun = false, yes = false }: { dryRun?: boolean; yes?: boolean } = {},
): Promise<PlannedBackup & { consent?: Consent | undefined }> {
  const { capabilities } = planner;
  const isInteractive = dialog.canAsk && !dryRun && !yes;
  const needsPlan = ({ mode }: BackupChoices) => dryRun || needsBackupPlan(capabilities, mode);
  const planWith: PlanWith = async (choices) => ({
    choices,
    plan: needsPlan(choices) ? await planner.plan('planBackup', choices) : { items: [] },
  });

  const first = await planWith(requested);
  let planned = await dialog.review(first, planWith);
  if (isInteractive) {
    planned = await answerQuestions(dialog, planned, planWith);
    const { choices } = planned;
    // Even without a full plan, new mounted folders are named, so that the user can include them before a long backup.
    if (capabilities.folders !== undefined && !needsPlan(choices))
      planned = { choices, plan: await planner.plan('planUndecidedFolders', choices) };
  }
  dialog.show(planned);

  const { items } = planned.plan;
  if (items.some(({ severity }) => severity === 'blocker')) throw dialog.blockedError(planned);
  if (dryRun || yes) return planned;
  if (isInteractive) planned = withShownServer(capabilities, planned);
  const losses = destructiveLines(items);
  if (losses.length > 0)
    return { ...planned, consent: await dialog.confirmLosses(planned, losses) };
  if (!isInteractive || !hasWarnings(items)) return planned;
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
  if (open === undefined) return planned;
  const answer = await dialog.answer(open, planned);
  if (answer === undefined) return planned;
  // An answer changes the plan, which may then have another question.
  const answers = { ...choices.answers, [open.question.answer]: answer };
  const next = await planWith({ ...choices, answers });
  return answerQuestions(dialog, next, planWith);
}

/** Selects the server that the plan has shown, because another one can become the default while the user reads. */
function withShownServer(capabilities: Capabilities, planned: PlannedBackup): PlannedBackup {
  const { choices, plan } = planned;
  const mode = choices.mode ?? capabilities.modes[0]?.id ?? '';
  const hasChoice = (plan.candidates ?? []).length > 1 && canChooseServer(capabilities, mode);
  if (!hasChoice) return planned;
  return { choices: defined({ ...choices, on: choices.on ?? plan.on }), plan };
}
