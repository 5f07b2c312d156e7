import assert from 'node:assert/strict';
import { applicableEntries } from '../../../src/core/model/sheet';
import {
  quorumRecoverySheet,
  type RecoveryState,
  recoveryStepNotices,
  stepQuestions,
} from '../../../src/sheets/recovery';
import type { Recovery, RecoveryStep } from '../../../src/core/ports';

const step = (change: Partial<RecoveryStep>): RecoveryStep => ({
  id: 'x',
  title: 'X',
  detail: '',
  state: 'next',
  destructive: false,
  commands: [],
  automatic: true,
  ...change,
});

const notice = (one: RecoveryStep) =>
  recoveryStepNotices({ summary: '', state: 'lost', steps: [one] }, { cluster: 'c' })[0];
const canTake = (one: RecoveryStep) => applicableEntries(notice(one)?.actions).length > 0;
const activity = (state: RecoveryState) => quorumRecoverySheet(state).verdict;
const sheet = (recovery: Recovery) => quorumRecoverySheet({ cluster: 'c', recovery });

describe('The sheet of a recovery', () => {
  it('never asks for a secret on the page', () => {
    const questions = [{ field: 'key', title: 'Key', secret: true }];
    assert.deepEqual(notice(step({ questions }))?.questions, []);
  });

  it('drops an answer after a step has run, or if it is no longer offered', () => {
    const options = ['a', 'b'].map((value) => ({ value, label: value }));
    const asking = step({ questions: [{ field: 'engine', title: 'Engine', value: 'a', options }] });
    const value = (answer: string, stepsRun: number) =>
      stepQuestions(asking, { cluster: 'c', stepsRun, answers: { '0.x.engine': answer } })[0]
        ?.value;
    assert.deepEqual([value('b', 0), value('b', 1), value('gone', 0)], ['b', 'a', 'a']);
  });

  it('offers to run only automatic steps that are possible now', () => {
    assert.equal(canTake(step({})), true);
    assert.equal(canTake(step({ state: 'optional' })), true);
    assert.equal(canTake(step({ automatic: false })), false);
    for (const state of ['done', 'waiting', 'blocked'] as const) {
      assert.equal(canTake(step({ state })), false, state);
    }
  });

  it('asks to do a step by hand only until it is done', () => {
    const text = (state: RecoveryStep['state']) =>
      notice(step({ detail: 'Look.', automatic: false, state }))?.text;
    assert.deepEqual([text('next'), text('done')], ['Look. Do this by hand.', 'Look.']);
  });

  it('focuses the first step whose state is next', () => {
    const walk: Recovery = {
      summary: 's',
      state: 'lost',
      steps: [step({ id: 'a', state: 'done' }), step({ title: 'b' }), step({ id: 'c' })],
    };
    assert.equal(sheet(walk).focus, 'b');
    assert.equal(sheet({ ...walk, steps: [] }).focus, undefined);
    assert.deepEqual([sheet(walk).verdict?.tone, sheet(walk).verdict?.text], ['bad', 's']);
  });

  it('has a different badge for each state', () => {
    const states = ['done', 'next', 'waiting', 'optional', 'blocked'] as const;
    assert.equal(
      new Set(states.map((state) => notice(step({ state }))?.badge)).size,
      states.length,
    );
  });

  it('shows a running operation before the result of the last step', () => {
    const problem = { message: 'm', next: 'n', code: 'a.b', cancelled: false };
    assert.match(
      activity({ cluster: 'c', problem, busy: { kind: 'reading' } })?.title ?? '',
      /Checking/,
    );
    assert.deepEqual(activity({ cluster: 'c', problem }), {
      tone: 'bad',
      title: 'm',
      next: 'n',
      code: 'a.b',
    });
    assert.equal(
      activity({ cluster: 'c', problem: { ...problem, code: 'core.cancelled' } })?.tone,
      'warning',
    );
    assert.equal(activity({ cluster: 'c', taken: 'X' })?.title, 'Done: X');
    assert.equal(activity({ cluster: 'c' }), undefined);
  });
});
