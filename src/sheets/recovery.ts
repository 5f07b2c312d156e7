import { errorNotice, type Notice, type Question, type Sheet } from '../core/model/sheet';
import type { Recovery, RecoveryQuestion, RecoveryStep } from '../core/ports';

/** The editor's state of a recovery. It contains no secret. */
export interface RecoveryState {
  cluster: string;
  /** The recovery as it was last read. */
  recovery?: Recovery;
  /** When the recovery was read, as an ISO time. */
  at?: string;
  busy?: { kind: 'reading' } | { kind: 'asked' | 'running'; step: string };
  problem?: Parameters<typeof errorNotice>[0];
  /** Title of the step that has just run. */
  taken?: string;
  /** By the key of the question. */
  answers?: Record<string, string>;
  /** Part of each answer's key, because an answer for one engine must not be reused for the next. */
  stepsRun?: number;
}

export const RECOVERY_VERDICTS: Record<Recovery['state'], Notice> = {
  healthy: { tone: 'good', badge: 'Healthy', title: 'Healthy' },
  degraded: { tone: 'warning', badge: 'Degraded', title: 'Working, but not fully recovered' },
  sealed: { tone: 'bad', badge: 'Sealed', title: 'The cluster is sealed' },
  lost: { tone: 'bad', badge: 'Quorum lost', title: 'The quorum is lost' },
};

const STEP_STATES: Record<RecoveryStep['state'], Omit<Notice, 'title'>> = {
  done: { tone: 'good', badge: 'Done' },
  next: { tone: 'warning', icon: 'arrow-circle-right', badge: 'Next' },
  waiting: { tone: 'info', icon: 'circle-large-outline', badge: 'Later' },
  optional: { tone: 'info', icon: 'circle-large-outline', badge: 'Optional' },
  blocked: { tone: 'bad', badge: 'Blocked' },
};

const HANDOVER_ACTIONS = {
  backup: { title: 'Back Up…', icon: 'save' },
  restore: { title: 'Restore from a Backup…', icon: 'history' },
};

/** Returns the command-line option that answers a question. */
export function answerFlag({ field, value, options, secret }: RecoveryQuestion): string {
  if (secret) return `--answer-env ${field}=VARIABLE`;
  return `--answer ${field}=${value || (options?.map((one) => one.value).join('|') ?? 'VALUE')}`;
}

/** Returns the questions of a step, with their current answers. */
export function stepQuestions(step: RecoveryStep, page?: RecoveryState) {
  return (step.questions ?? []).map((question) => {
    const key = `${page?.stepsRun ?? 0}.${step.id}.${question.field}`;
    const savedAnswer = page?.answers?.[key];
    const isOffered = question.options?.some(({ value }) => value === savedAnswer) ?? true;
    const value = (isOffered ? savedAnswer : undefined) ?? question.value ?? '';
    const disabled = page?.busy !== undefined;
    return { ...question, key, value, disabled, flag: answerFlag(question) } satisfies Question;
  });
}

/**
 * Builds a notice for each step. A page shows questions only for steps that can run now, and never for a secret. A
 * terminal lists all questions.
 */
export function recoveryStepNotices(recovery: Recovery, page?: RecoveryState): Notice[] {
  const current = recovery.steps.find(({ state }) => state === 'next');
  return recovery.steps.map((step, at) => {
    const { id, state, automatic, destructive, handover, commands } = step;
    const isOffered = state === 'next' || state === 'optional';
    const canRun = isOffered && automatic;
    const isByHand = !automatic && state !== 'done';
    const questions = stepQuestions(step, page);
    const button = { on: id, busy: page?.busy !== undefined };
    const warning = { title: 'Destructive', lines: [step.consequence ?? 'This cannot be undone.'] };
    return {
      ...STEP_STATES[state],
      title: `${at + 1}. ${step.title}`,
      code: page ? undefined : id,
      text: isByHand ? `${step.detail} Do this by hand.` : step.detail,
      // The step with the state of the engines stays expanded until the cluster is healthy.
      collapsed: state !== 'next' && (id !== 'look' || recovery.state === 'healthy'),
      current: step === current,
      groups: [destructive && state !== 'done' && warning],
      facts: [['Reason', step.reason], ...(step.facts ?? [])],
      questions: questions.filter(({ secret }) => page === undefined || (canRun && !secret)),
      commands: [!isByHand && commands.length > 0 && '# To do this by hand:', ...commands],
      actions: [
        canRun && {
          ...button,
          id: 'take',
          title: destructive || questions.some(({ secret }) => secret) ? 'Run Step…' : 'Run Step',
          icon: 'play',
          primary: step === current,
          hint: destructive ? 'Asks you to confirm before anything is changed' : step.title,
          command: `--step ${id}`,
        },
        isOffered && handover && { ...button, id: 'handover', ...HANDOVER_ACTIONS[handover] },
      ],
    };
  });
}

/** What is happening now, or has just happened. */
function activityNotice({ busy, problem, taken }: RecoveryState): Notice | undefined {
  if (busy?.kind === 'reading') {
    const text = 'Without a leader, a cluster can take up to 25 seconds to respond.';
    return { tone: 'info', icon: 'sync', title: 'Checking the cluster', text };
  }
  if (busy?.kind === 'asked') {
    const text = 'Nothing has been changed. Answer the dialog to continue.';
    return { tone: 'info', icon: 'question', title: `“${busy.step}” waits for your answer`, text };
  }
  if (busy) {
    const text = 'You can also follow or cancel it in the notification.';
    return { tone: 'info', icon: 'sync', title: `“${busy.step}” is running`, text };
  }
  if (problem) return errorNotice(problem);
  const text = 'The current state is shown below.';
  return taken ? { tone: 'good', title: `Done: ${taken}`, text } : undefined;
}

/** Builds the sheet for recovering a lost quorum. `focus` is the title of the step to run now. */
export function quorumRecoverySheet(page: RecoveryState): Sheet & { focus: string | undefined } {
  const { cluster, recovery, at, busy } = page;
  const state = recovery && { ...RECOVERY_VERDICTS[recovery.state], text: recovery.summary };
  const activity = activityNotice(page);
  return {
    title: `Recover cluster: ${cluster}`,
    subtitle: 'You can close this page and open it again at any time. It shows the current state.',
    verdict: activity ?? state,
    notices: [activity && state],
    focus: recovery?.steps.find((step) => step.state === 'next')?.title,
    sections: [
      { id: 'steps', title: 'Steps', notices: recovery && recoveryStepNotices(recovery, page) },
      { id: 'checked', title: 'Details', facts: [['Checked', at, { as: 'time' }]] },
    ],
    actions: [
      busy === undefined || busy.kind === 'asked'
        ? { id: 'refresh', title: 'Refresh', icon: 'refresh', busy: busy !== undefined }
        : { id: 'cancel', title: 'Cancel', icon: 'circle-slash' },
    ],
  };
}
