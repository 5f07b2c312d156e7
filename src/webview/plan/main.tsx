import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { ShownPlan } from '../../runtime/messages/planMessages';
import { isHostedPlan, isUndoPlan } from '../../core/model/plan';
import { applicableEntries } from '../../core/model/sheet';
import { databasesSection } from '../../sheets/databaseChanges';
import { planActionTitle, planPageTitle, wordsOf } from '../../sheets/planWords';
import { contentsTable } from '../../sheets/restore';
import { statusCountsText, withResults } from '../../sheets/restoreChanges';
import { Expander } from '../components/controls';
import { announceToScreenReader, post, startPage, useMessages } from '../components/page';
import { Facts, SectionView, SheetView } from '../components/sheet';
import { TableView } from '../components/table';
import { Changes } from './changes';
import { conflictsSection } from './conflicts';
import { Differences } from './differences';
import { DifferingTables } from './differingTables';
import { planSections, planVerdict, canReplaceAll } from './planSheet';
import { PlanState } from './planState';
import { Steps } from './steps';
import './plan.css';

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
  const isDone = outcome?.kind === 'done';
  const isOver = hasStopped || isDone;
  const changes = plan.changes && withResults(plan.changes, outcome?.changes);
  const verdict = planVerdict(shown);
  const unchanged = dryRun ? 'Dry run: nothing was changed.' : 'Nothing has been changed yet.';
  const status = busy ? 'Updating the plan…' : isEditable && unchanged;
  useLayoutEffect(() => {
    const [problem] = state.problems.values();
    const result = [
      changes && `${statusCountsText(changes)}.`,
      `${verdict.title}.`,
      verdict.text ?? plan.items.find(({ severity }) => severity === 'blocker')?.title,
      verdict.next,
    ];
    announceToScreenReader(
      problem ?? applicableEntries([status, ...(busy ? [] : result)]).join(' '),
    );
  });
  // The button that has led to another plan is gone with the previous one.
  useLayoutEffect(() => {
    if (state.switches > 0) document.querySelector<HTMLElement>('.banner h2')?.focus();
  }, [state.switches]);
  const canRepeat = hasStopped && !outcome.unfinished && (!!changes || isHostedPlan(plan));
  const words = wordsOf(plan);
  const isUndo = isUndoPlan(plan);
  const actions = [
    (shown.state === 'failed' || canRepeat || (isUndo && (isEditable || isOver))) && {
      id: 'replan',
      title: hasStopped || isUndo ? 'Plan Again' : 'Try Again',
      icon: 'refresh',
      primary: hasStopped && !outcome.isInterrupted,
      hint: 'Checks the cluster again and updates the plan with the same choices',
    },
    // Until then, the button that leads on is in the banner.
    isEditable &&
      (plan.possible || !canReplaceAll(plan)) && {
        id: 'restore',
        title: `${planActionTitle(plan)}…`,
        icon: words.icon,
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
    isUndo && outcome?.kind === 'running' && { id: 'cancel', title: 'Cancel' },
    { id: 'close', title: 'Close' },
  ];
  const sections = planSections(state, isOver);
  // Warnings come first. One that a choice has caused follows the list instead, so that no row moves under the pointer.
  const isAttentionFirst = useRef(
    shown.reverts?.stays !== undefined || plan.items.some(({ severity }) => severity === 'warning'),
  );
  isAttentionFirst.current ||= plan.items.some(
    ({ severity, instead }) => severity === 'blocker' || instead,
  );
  const attention = <SectionView {...sections.attention} />;
  const conflicts = !isOver && conflictsSection(state);
  // The counts of the plan may be outdated by the time of the restore.
  const counts = !isOver && contentsTable(plan);
  const restored = isOver && databasesSection(outcome.databases, true);
  const sheet = {
    title: planPageTitle(shown),
    subtitle: applicableEntries([originText(shown), status]).join(' '),
    verdict,
    actions,
  };
  return (
    <SheetView sheet={sheet} onAction={state.handleAction} onAnswer={state.handleAnswer}>
      {isAttentionFirst.current && attention}
      {!isOver && <Steps plan={plan} />}
      {restored && <SectionView {...restored} />}
      {!isOver && 'databases' in plan && <DifferingTables state={state} plan={plan} />}
      {isHostedPlan(plan) ? (
        <SectionView {...sections.replaced} />
      ) : changes ? (
        <Changes state={state} changes={changes} isOver={isOver} />
      ) : (
        !isUndoPlan(plan) && <Differences state={state} plan={plan} />
      )}
      {conflicts && <SectionView {...conflicts} />}
      {!isAttentionFirst.current && attention}
      {isEditable && <SectionView {...sections.choices} />}
      <SectionView {...sections.notes} />
      <Expander id="details" title="Details">
        <Facts facts={sections.facts} />
        {counts && <TableView table={counts} />}
      </Expander>
    </SheetView>
  );
}

function originText({ plan, way, reverts, backupName, baseName }: ShownPlan): string {
  if (baseName !== undefined) return `Changes between "${backupName}" and "${baseName}".`;
  if (isUndoPlan(plan) && !reverts) return `Changes since "${backupName}".`;
  if (way === 'finish') return `Finishes a restore, from ${backupName}.`;
  if (way === 'back') return `Goes back to the state before a restore, from ${backupName}.`;
  return reverts ? `Reverts a restore, from ${backupName}.` : `From ${backupName}.`;
}

startPage(<PlanPage />);
