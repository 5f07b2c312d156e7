import assert from 'node:assert/strict';
import type { PlannedChange } from '../../../../src/core/model/plan';
import type { Revert } from '../../../../src/core/operations/restore/revert';
import type { PlanRequest, ShownPlan } from '../../../../src/runtime/messages/planMessages';
import { canReplaceAll, planSections, planVerdict } from '../../../../src/webview/plan/planSheet';
import { PlanState } from '../../../../src/webview/plan/planState';
import { change, itemisedPlan } from '../../../support/pages/samplePlans';

const CHANGES = [change('service/a'), change('service/b')];

function shown(changes: Partial<ShownPlan> = {}): ShownPlan {
  const plan = itemisedPlan(CHANGES);
  const first = { series: 1, edit: 0, choices: {}, safetyBackup: true, state: 'planned' } as const;
  return {
    plan,
    backupName: 'nightly',
    system: 'Docker Swarm',
    dryRun: false,
    ...first,
    ...changes,
  };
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
  it('names a blocker once', () => {
    const items = [{ severity: 'blocker', code: 'x.noLeader', title: 'No leader' }] as const;
    const { state } = page(
      shown({ plan: itemisedPlan(CHANGES, { items: [...items], possible: false }) }),
    );
    assert.equal(planVerdict(state.shown).title, 'This restore is not possible');
    assert.doesNotMatch(JSON.stringify(planVerdict(state.shown)), /No leader/);
    assert.match(JSON.stringify(planSections(state, false).attention), /No leader/);
  });

  it('begins with what a restore deletes', () => {
    const added = change('service/new', { action: 'delete', destructive: true });
    const replaced = change('service/web', { action: 'update', destructive: true });
    const verdictOf = (...changes: PlannedChange[]) =>
      planVerdict(shown({ plan: itemisedPlan(changes, { possible: true }) }));
    assert.match(verdictOf(added).title, /^Deletes 1 service: changes since .* are lost$/);
    const { title, text = '' } = verdictOf(replaced, added);
    assert.match(title, /^Replaces 1 object and deletes 1 service: changes since/);
    assert.match(text, /change 1 object and delete 1 object\..* brings back what is deleted\.$/);
  });

  it('names what a restore has deleted, and nothing that it has failed to delete', () => {
    const plan = itemisedPlan([change('service/new', { action: 'delete' })]);
    const revert: Revert = { by: 'restore', safetyBackup: '1', stays: [] };
    const verdictAfter = (result: 'done' | 'failed') => {
      const changes = [{ id: 'service/new', result }];
      const { text, next } = planVerdict(
        shown({ plan, outcome: { kind: result, changes, revert } }),
      );
      return `${text ?? ''} ${next ?? ''}`;
    };
    assert.equal(
      verdictAfter('done'),
      'Deleted: service/new. "Revert Restore…" brings back what is deleted.',
    );
    assert.doesNotMatch(verdictAfter('failed'), /deleted/i);
  });

  it('drops the note on what could not be checked once the restore is done', () => {
    const items = ['kubernetes.newNamespace', 'x.other'].map(
      (code) => ({ severity: 'info', code, title: code }) as const,
    );
    const plan = itemisedPlan(CHANGES, { items });
    const notesAfter = (kind: 'done' | 'failed') =>
      planSections(page(shown({ plan, outcome: { kind } })).state, true).notes.title;
    assert.deepEqual([notesAfter('failed'), notesAfter('done')], ['2 notes', '1 note']);
  });

  it('does not fold away that another machine replaces that of the backup', () => {
    const items = [{ severity: 'info', code: 'swarm.nodeMapped', title: 'b replaces a' } as const];
    const { state } = page(shown({ plan: itemisedPlan(CHANGES, { items }) }));
    assert.match(JSON.stringify(planSections(state, false).attention), /b replaces a/);
  });

  it('offers to replace only the data of a lost node', () => {
    const conflict = (id: string) => change(id, { action: 'conflict' });
    const others = [change('node/m1'), ...['volume/m1/logs', 'service/web'].map(conflict)];
    const missing = change('volume/w1/db', { action: 'cannot', code: 'nodeMissing' });
    assert.equal(canReplaceAll(itemisedPlan(others)), true);
    assert.equal(canReplaceAll(itemisedPlan([...others, missing])), false);

    const lost = ['volume/w1/db', 'folder/w1/srv/files', 'volume/w1/logs'].map(conflict);
    const plan = itemisedPlan([...others, change('node/w1', { target: 'm1' }), ...lost]);
    const { state } = page(shown({ plan }));
    assert.match(JSON.stringify(planVerdict(state.shown).actions), /Replace What Differs on m1/);
    state.handleAction({ id: 'replaceAll' });
    assert.deepEqual(state.choices, {
      conflicts: { 'volume/w1/db': 'replace', 'folder/w1/srv/files': 'replace' },
    });
  });

  it('offers to restore only the plan that it currently shows', () => {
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

  it('shows a checkbox as clicked until the new plan arrives', () => {
    const { state } = page();
    state.choose([A], false);
    assert.equal(state.isChosen(A), false);
    // Another object needs it, and the adapter's decision wins.
    state.receive(shown({ edit: 1 }));
    assert.equal(state.isChosen(A), true);
  });

  it('does not offer the restore while a name is invalid', () => {
    const { state, sent } = page();
    state.problems.set(A.id, 'no');
    state.handleAction({ id: 'restore' });
    assert.deepEqual(sent, []);
    assert.match(state.disabledReason ?? '', /not valid/);
  });

  it('continues from the editor’s edit counter, for example after a secret was entered', () => {
    const { state, sent } = page();
    state.receive(shown({ edit: 4 }));
    state.choose([A], false);
    assert.equal((sent[0] as { edit: number }).edit, 5);
  });

  it('offers nothing after the confirmation, and ignores updates of another plan', () => {
    const { state } = page(shown({ outcome: { kind: 'asked' } }));
    assert.deepEqual([state.isEditable, !state.disabledReason], [false, false]);
    assert.equal(state.receive(shown({ series: 2 })), false);
    const impossible: PlannedChange[] = [change('service/a', { action: 'leave' })];
    assert.ok(page(shown({ plan: itemisedPlan(impossible) })).state.disabledReason);
  });
});
