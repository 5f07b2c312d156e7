import { useLayoutEffect, useState } from 'preact/hooks';
import type { ShownPlan } from '../../app/messages/planMessages';
import { isHostedPlan } from '../../core/plan';
import { errorNotice, applicableEntries } from '../../core/sheet';
import type { Notice } from '../../core/sheet';
import {
  acceptQuestions,
  conflictPolicyChoice,
  statusCountsText,
  withResults,
} from '../../sheets/restoreChanges';
import * as restore from '../../sheets/restore';
import { pageText } from '../../text/escape';
import { announceToScreenReader, post, startPage, useMessages } from '../components/page';
import { SectionView, SheetView } from '../components/sheet';
import { TableView } from '../components/table';
import { Changes } from './changes';
import { PlanState } from './planState';
import './plan.css';

const OUTCOMES = {
  asked: {
    tone: 'info',
    title: 'Waiting for your confirmation',
    text: 'Nothing has been changed yet. Confirm the restore in the dialog.',
  },
  running: {
    tone: 'info',
    title: 'Being restored',
    text: 'You can follow or cancel the restore in the notification. The plan stays open here.',
  },
  done: { tone: 'good', title: 'Restored' },
  failed: { tone: 'bad', title: 'The restore failed' },
  cancelled: { tone: 'warning', icon: 'circle-slash', title: 'Cancelled' },
} as const;

function planVerdict({ plan, outcome, error }: ShownPlan): Notice {
  if (outcome) return { text: outcome.message, ...OUTCOMES[outcome.kind] };
  if (!error) return restore.restoreVerdict(plan, pageText);
  return { ...errorNotice(error), title: 'The plan could not be updated', text: error.message };
}

function PlanPage() {
  const [state, setState] = useState<PlanState>();
  const [, redraw] = useState({});
  useMessages(({ shown }: { shown: ShownPlan }) => {
    if (state?.receive(shown)) redraw({});
    else setState(new PlanState(shown, post, () => redraw({})));
  });
  return state && <Plan key={state.shown.series} state={state} />;
}

function Plan({ state }: { state: PlanState }) {
  const { shown, isEditable, busy, disabledReason } = state;
  const { plan, dryRun, outcome } = shown;
  const hasStopped = outcome?.kind === 'failed' || outcome?.kind === 'cancelled';
  const isOver = hasStopped || outcome?.kind === 'done';
  const changes = plan.changes && withResults(plan.changes, outcome?.changes);
  const verdict = planVerdict(shown);
  const unchanged = dryRun ? 'Dry run: nothing was changed.' : 'Nothing has been changed yet.';
  const subtitle = busy ? 'Updating the plan…' : isEditable ? unchanged : undefined;
  useLayoutEffect(() => {
    const [problem] = state.problems.values();
    const result = [
      changes && `${statusCountsText(changes)}.`,
      `${verdict.title}.`,
      verdict.text,
      verdict.next,
    ];
    announceToScreenReader(
      problem ?? applicableEntries([subtitle, ...(busy ? [] : result)]).join(' '),
    );
  });
  const actions = [
    (shown.state === 'failed' || (hasStopped && (!!changes || isHostedPlan(plan)))) && {
      id: 'replan',
      title: hasStopped ? 'Plan Again' : 'Try Again',
      icon: 'refresh',
      primary: hasStopped,
      hint: 'Checks the cluster again and updates the plan with the same choices',
    },
    isEditable && {
      id: 'restore',
      title: 'Restore…',
      icon: 'history',
      primary: !disabledReason,
      disabled: !!disabledReason,
      hint: disabledReason ?? 'Asks you to confirm before anything is changed',
    },
    isEditable &&
      shown.hasOtherTargets === true && {
        id: 'otherTarget',
        title: 'Choose Another Cluster…',
        hint: 'Plans the restore of this backup into another cluster',
      },
    { id: 'close', title: 'Close' },
  ];
  const notices = restore.restoreNotices(plan, state.choices).map((notice) => ({
    ...notice,
    questions: applicableEntries(notice.questions).map((question) => ({
      ...question,
      disabled: !isEditable,
    })),
    actions: applicableEntries(notice.actions).map((action) => ({
      ...action,
      disabled: !isEditable && !isOver,
    })),
  }));
  const plannedTense = dryRun && isEditable ? 'a restore would do' : 'will be done';
  const stepsTense = outcome?.kind === 'running' ? 'is being done' : plannedTense;
  const steps = plan.possible && !isOver ? restore.restoreSteps(plan) : [];
  const facts = restore.restoreFacts(plan);
  facts.push(['Into cluster', plan.cluster, { detail: shown.system }]);
  const replaced = restore.replacedContentsSheet(plan, {
    isDone: outcome?.kind === 'done',
    pathText: pageText,
  });
  const sheet = { title: `Restore plan: ${plan.cluster}`, subtitle, verdict, actions };
  return (
    <SheetView sheet={sheet} onAction={state.handleAction} onAnswer={state.handleAnswer}>
      {/* What is lost comes before the details, which fill a narrow screen. */}
      {applicableEntries(replaced.sections).map(SectionView)}
      <SectionView id="items" title="Before you restore" notices={notices} />
      {isEditable && <Choices state={state} />}
      {changes && <Changes {...{ state, changes, isOver }} />}
      <SectionView id="source" title="Backup and cluster" text={shown.covers} facts={facts} />
      {applicableEntries(replaced.tables).map((table) => (
        <TableView table={table} />
      ))}
      <SectionView id="steps" title={`What ${stepsTense}`} notices={steps} />
    </SheetView>
  );
}

/** The choices that apply to the whole restore. */
function Choices({ state: { shown, choices, safetyBackup } }: { state: PlanState }) {
  const { plan } = shown;
  const notices = Object.entries(choices.answers ?? {}).map((answer) => ({
    tone: 'info' as const,
    icon: 'reply',
    title: restore.answerFact(plan, answer, shown.answers).join(': '),
    actions: [{ id: 'clear', on: answer[0], title: 'Clear' }],
  }));
  const policy = conflictPolicyChoice(plan, choices);
  const questions = [
    isHostedPlan(plan) &&
      plan.possible && {
        key: 'safety',
        title: applicableEntries([
          'Make a safety backup on the platform first',
          plan.noSafetyBackup,
        ]).join('. Not possible: '),
        value: safetyBackup && !plan.noSafetyBackup,
        disabled: !!plan.noSafetyBackup,
      },
    plan.changes &&
      policy.options.length > 0 && {
        key: 'conflict',
        title: 'If an object already exists and differs',
        ...policy,
      },
    ...(plan.changes ? acceptQuestions(plan.changes, choices) : []),
  ];
  return <SectionView id="choices" title="How to restore" {...{ notices, questions }} />;
}

startPage(<PlanPage />);
