import assert from 'node:assert/strict';
import type { ListedRestore } from '../../../../src/core/model/recordedRestore';
import { recordedOutcome, resultOutcome } from '../../../../src/vscode/restore/restoreOutcomes';
import { systemById } from '../../../../src/systems/registry';
import { change, itemisedPlan } from '../../../support/pages/samplePlans';

const plan = itemisedPlan([change('kv/a', { action: 'update' })]);
const restore = { plan, definition: systemById('consul') ?? assert.fail() };
const revert = { by: 'restore' as const, safetyBackup: 'FIRST', stays: [] };

const killedAt = (state: ListedRestore['state']): ListedRestore => ({
  id: 'ID',
  started: '2026-01-01T00:00:00Z',
  state,
  isRunning: false,
  backup: 'BACKUP',
  canFinish: true,
  canGoBack: true,
});

describe('The outcome on the page of a restore', () => {
  it('says that nothing was changed by a restore that was killed during its safety backup', () => {
    const outcome = recordedOutcome(restore, { record: killedAt('saving') }, []);
    assert.equal(outcome.message, 'Nothing was changed.');
    assert.deepEqual(outcome.changes, [{ id: 'kv/a', result: 'notReached' }]);
  });

  it('offers a revert if a killed restore has no ways out', () => {
    const outcome = recordedOutcome(restore, { record: killedAt('writing'), revert }, []);
    assert.match(outcome.message ?? '', /may have been changed/);
    assert.equal(outcome.revert, revert);
  });

  it('never names the safety backup of a later try', () => {
    const finishing = { ...restore, way: 'finish' as const };
    const result = { checks: [], safetyBackup: 'SECOND' };
    const outcome = resultOutcome(finishing, { ...result, revert });
    assert.deepEqual([outcome.safetyBackup, outcome.revert], ['FIRST', revert]);
    assert.equal(resultOutcome(finishing, result).revert, undefined);
  });
});
