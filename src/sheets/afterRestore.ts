import { type Advice, type AdvicePart, advise, nextStep } from '../core/advice';
import type { RestoreResult } from '../core/operations/restore/preparedRestore';
import { type AnyRestorePlan, isHostedPlan } from '../core/model/plan';
import { type Notice } from '../core/model/sheet';
import { shellWord } from '../text/escape';
import {
  attentionText,
  exceptionText,
  problemNotice,
  shortfallTitle,
  sourceAndTargetText,
  targetEnvironmentOf,
} from './restoreOutcome';

const command = (...words: string[]): AdvicePart => ({
  text: ['cluster-backup', ...words].map(shellWord).join(' '),
  editorText: '',
  isCommand: true,
  needs: 'config',
});

/** After a "no", a second run would ask nothing, or replace newer rows. */
function correctionText({
  programs = [],
  databases = [],
}: Pick<RestoreResult, 'programs' | 'databases'>): string {
  const answers = [...programs, ...databases.map(({ answer }) => answer)];
  return answers.some((answer) => answer?.works === 'no')
    ? 'Correct these causes, and check that your applications work. A second restore does not test that.'
    : 'Correct these causes, then run the same command again.';
}

export function goBackAdvice(plan: AnyRestorePlan, safetyBackup: string): Advice {
  // A platform's ID does not say which cluster to ask.
  const target = isHostedPlan(plan) ? ['--to', plan.cluster] : [];
  return advise`To go back, run ${command('restore', safetyBackup, ...target, '--go-back')}.`;
}

/** Without `--on`, the backup would be of the default environment, which pauses it and can replace its backups. */
function backupCommand(plan: AnyRestorePlan): AdvicePart {
  const environment = targetEnvironmentOf(plan);
  const target = environment === undefined ? [] : ['--on', environment];
  return command('backup', plan.cluster, ...target);
}

/**
 * The verdict on a restore in a terminal, with the next step.
 *
 * @param back the safety backup that `--go-back` takes
 */
export function restoredNotice(
  plan: AnyRestorePlan,
  result: Omit<RestoreResult, 'safetyBackup'> & { safetyBackup?: string | undefined },
  back: string | undefined,
): Notice {
  const { cluster } = plan;
  const { safetyBackup, changes, shortfalls = [] } = result;
  const problem = problemNotice(plan, changes);
  const first = problem ? correctionText(result) : 'Check that your applications work.';
  const saved = safetyBackup ? ` The previous state is in safety backup ${safetyBackup}.` : '';
  const step = nextStep(
    back === undefined
      ? advise`${first} Then run ${backupCommand(plan)}.${saved}`
      : advise`${first} ${goBackAdvice(plan, back)}`,
  );
  if (problem) return { ...problem, title: `${problem.title}.`, ...step };
  const id = isHostedPlan(plan) ? undefined : plan.backupId;
  const source = sourceAndTargetText(plan, id === undefined ? plan.source : `backup ${id}`);
  if (shortfalls.length > 0) {
    const title = `${shortfallTitle(`"${cluster}"`, shortfalls)} from ${source}.`;
    return { tone: 'warning', title, ...step };
  }
  const rest = attentionText(changes) || exceptionText(plan, 0);
  const title = `Restored "${cluster}" from ${source}${rest}.`;
  return { tone: rest ? 'warning' : 'good', title, ...step };
}
