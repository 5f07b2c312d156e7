import assert from 'node:assert/strict';
import type { PlannedChange } from '../../../../src/core/plan';
import type { PlanRequest, ShownPlan } from '../../../../src/app/messages/planMessages';
import { PlanState } from '../../../../src/webview/plan/planState';
import { change, itemisedPlan } from '../../../support/pages/samplePlans';

const CHANGES = [change('service/a'), change('service/b')];

function shown(changes: Partial<ShownPlan> = {}): ShownPlan {
  const plan = itemisedPlan(CHANGES);
  const first = { series: 1, edit: 0, choices: {}, safetyBackup: true, state: 'planned' } as const;
  return { plan, system: 'Docker Swarm', dryRun: false, ...first, ...changes };
}

function page(first = shown()) {
  const sent: PlanRequest[] = [];
  const state = new PlanState(
    first,
    (request) => sent.push(request),
    () => undefined,
  );
  return { state, sent };
}

const [A = change('service/a')] = CHANGES;

describe('The page of a plan', () => {
  it('offers to restore only what it shows now', () => {
    const { state, sent } = page();
    assert.deepEqual([state.disabledReason], [undefined]);
    state.choose([A], false);
    assert.deepEqual([!state.disabledReason, state.busy], [false, true]);
    state.handleAction({ id: 'restore' });
    assert.deepEqual(sent, [{ type: 'choose', edit: 1, choices: { except: ['service/a'] } }]);
    // This update is from before the edit.
    state.receive(shown());
    assert.deepEqual(
      [state.isChosen(A), state.disabledReason],
      [false, 'The plan is being updated'],
    );
    state.receive(shown({ edit: 1, state: 'busy', choices: state.choices }));
    assert.notEqual(state.disabledReason, undefined);
    state.receive(shown({ edit: 1 }));
    assert.deepEqual([state.disabledReason], [undefined]);
    state.handleAction({ id: 'restore' });
    assert.deepEqual(sent.at(-1), { type: 'restore', edit: 1 });
  });

  it('shows a box as it was clicked until the plan says otherwise', () => {
    const { state } = page();
    state.choose([A], false);
    assert.equal(state.isChosen(A), false);
    // Another object needs it, and the adapter's decision wins.
    state.receive(shown({ edit: 1 }));
    assert.equal(state.isChosen(A), true);
  });

  it('offers nothing while a name is not valid', () => {
    const { state, sent } = page();
    state.problems.set(A.id, 'no');
    state.handleAction({ id: 'restore' });
    assert.deepEqual(sent, []);
    assert.match(state.disabledReason ?? '', /not valid/);
  });

  it('counts on where the editor has counted, e.g. a secret that was given', () => {
    const { state, sent } = page();
    state.receive(shown({ edit: 4 }));
    state.choose([A], false);
    assert.equal((sent[0] as { edit: number }).edit, 5);
  });

  it('offers nothing once it was decided, and is not the page of another plan', () => {
    const { state } = page(shown({ outcome: { kind: 'asked' } }));
    assert.deepEqual([state.isEditable, !state.disabledReason], [false, false]);
    assert.equal(state.receive(shown({ series: 2 })), false);
    const impossible: PlannedChange[] = [change('service/a', { action: 'leave' })];
    assert.ok(page(shown({ plan: itemisedPlan(impossible) })).state.disabledReason);
  });
});
