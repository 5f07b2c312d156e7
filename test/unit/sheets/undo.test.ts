import assert from 'node:assert/strict';
import { coreErrors, toErrorInfo } from '../../../src/core/errors';
import {
  changeResultsOf,
  revertOfUndo,
  type UndoResult,
} from '../../../src/core/operations/undo/undoResult';
import type { UndoChange } from '../../../src/core/model/changeTypes';
import type { UndoPlan } from '../../../src/core/model/plan';
import { applicableEntries, factsWithValues } from '../../../src/core/model/sheet';
import { restoreConfirmation } from '../../../src/sheets/restore';
import { undoneMessage } from '../../../src/sheets/undo';
import { conflictsSection } from '../../../src/webview/plan/conflicts';
import { planSections, planVerdict } from '../../../src/webview/plan/planSheet';
import { PlanState } from '../../../src/webview/plan/planState';
import { planForms } from '../../../src/sheets/printedPlan';

function planOf(...changes: Partial<UndoChange>[]): UndoPlan {
  const usual = { kind: 'key', change: 'changed', action: 'update', chosen: true } as const;
  const named = (path: string) => ({ id: path, name: path, path });
  return {
    cluster: 'prod',
    system: 'consul',
    source: 'one',
    from: { name: 'one' },
    to: { name: 'two' },
    requested: {},
    choices: {},
    changes: changes.map((change, at) => ({ ...named(`kv/${at}`), ...usual, ...change })),
    items: [],
    possible: true,
    safetyBackup: true,
    fingerprint: '',
  };
}

function pageOf(plan: UndoPlan): PlanState {
  const shown = {
    plan,
    backupName: 'one',
    system: 'Consul',
    dryRun: false,
    series: 1,
    edit: 0,
    choices: {},
    safetyBackup: true,
    state: 'planned',
  } as const;
  const ignore = () => undefined;
  return new PlanState(shown, ignore, ignore);
}

describe('the plan of an undo', () => {
  it('lists what is deleted with an object, and does not promise that nothing is lost', () => {
    const plan = planOf({ action: 'delete', deletes: ['shop/orders'] });
    assert.match(JSON.stringify(planForms(plan).short()), /Also deletes.*shop\/orders/);
    const { losses } = restoreConfirmation(plan);
    assert.match(losses.join(), /This undo will delete 1 object/);
    assert.doesNotMatch(losses.join(), /No existing data|unchanged/);
  });

  it('asks once for a blocker that can be accepted', () => {
    const blocked = { action: 'cannot', code: 'imageMissing', acceptable: true } as const;
    const { attention } = planSections(pageOf(planOf(blocked, blocked)), false);
    assert.deepEqual(JSON.stringify(attention).match(/accept:\w+/g), ['accept:imageMissing']);
  });

  it('shortens long values of a conflict, and shows hidden characters', () => {
    const version = (text: string) => ({ text, size: text.length, facts: {} });
    const conflict = { to: version('x'.repeat(400)), now: version('a\u202eb\nc') };
    const [notice] = applicableEntries(conflictsSection(pageOf(planOf({ conflict })))?.notices);
    assert.deepEqual(
      factsWithValues(notice?.facts).map(([, value]) => value),
      ['(does not exist)', `${'x'.repeat(300)}…`, 'a\\u{202e}b\nc'],
    );
  });

  it('says how to reach the conflicts that it does not show', () => {
    const plan = planOf(...Array<Partial<UndoChange>>(201).fill({ conflict: {} }));
    assert.match(conflictsSection(pageOf(plan))?.text ?? '', /first 200 .* choose fewer changes/);
  });

  it('clears the checkbox of a conflict that the new plan does not overwrite', () => {
    const page = pageOf(planOf({ action: 'conflict', conflict: {} }));
    page.handleAnswer('overwrite:kv/0', true);
    assert.deepEqual(page.choices.conflicts, { 'kv/0': 'replace' });
    page.receive({ ...page.shown, edit: 1 });
    assert.deepEqual(page.choices, {});
  });

  it('offers to revert an undo, also after a failure, or says why not', () => {
    const { shown } = pageOf(planOf({}, {}));
    const verdictOf = (result: UndoResult) =>
      planVerdict({ ...shown, outcome: { kind: 'failed', revert: revertOfUndo(result) } });
    const outcomes: UndoResult['outcomes'] = [
      { path: 'kv/0', result: 'done' },
      { path: 'kv/1', result: 'failed' },
    ];
    const error = toErrorInfo(coreErrors.restoreIncomplete({ message: 'Not complete.' }));
    const failed = { outcomes, error, revert: { from: 'a', to: 'b', only: ['kv/0'], except: [] } };
    assert.equal(applicableEntries(verdictOf(failed).actions)[0]?.title, 'Revert Undo…');
    assert.match(undoneMessage(planOf({}, {}), failed).text, /failed after 1 of 2 changes/);
    assert.match(verdictOf({ outcomes }).next ?? '', /no safety backup/);
  });

  it('says in the heading how far a failed undo got', () => {
    const { shown } = pageOf(planOf({}, {}));
    const changes = changeResultsOf({
      outcomes: [
        { path: 'kv/0', result: 'done' },
        { path: 'kv/1', result: 'failed' },
      ],
    });
    assert.equal(
      planVerdict({ ...shown, outcome: { kind: 'failed', changes } }).title,
      'The undo in "prod" failed after 1 of 2 changes.',
    );
  });
});
