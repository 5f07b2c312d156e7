import assert from 'node:assert/strict';
import { coreErrors, toErrorInfo } from '../../../../src/core/errors';
import type { UndoChoices, UndoPlan } from '../../../../src/core/model/plan';
import type { UndoResult } from '../../../../src/core/operations/undo/undoResult';
import { cancel } from '../../../../src/flows/dialog';
import { confirmAndUndo } from '../../../../src/flows/undo/confirmAndUndo';
import { planEdited } from '../../../../src/flows/undo/planEdited';

function planOf(version: string, destructive = false): UndoPlan {
  const change = { id: 'kv/a', chosen: true, version, destructive };
  const choices = { conflicts: destructive ? { 'kv/a': 'replace' } : {} };
  return { requested: {}, choices, changes: [change] } as unknown as UndoPlan;
}

const PLAN = planOf('1');

async function stepsOf(user: 'leaves' | 'declines' | 'confirms', end: Partial<UndoResult> | Error) {
  const steps: string[] = [];
  const ended = await confirmAndUndo(
    {
      async undo(plan) {
        assert.equal(plan, PLAN);
        steps.push('undo');
        if (end instanceof Error) throw end;
        return { outcomes: [], ...end };
      },
      copySafetyBackup: (id) => void steps.push(`copy ${id}`),
    },
    {
      review: async () => (user === 'leaves' ? undefined : PLAN),
      confirm: async () => (user === 'declines' ? cancel() : undefined),
      showResult: () => void steps.push('show'),
    },
  ).catch((error: unknown) => void steps.push(toErrorInfo(error).code));
  return ended && 'error' in ended ? [...steps, 'failed'] : steps;
}

describe('An undo', () => {
  it('changes nothing unless its plan is confirmed', async () => {
    assert.deepEqual(await stepsOf('leaves', {}), []);
    assert.deepEqual(await stepsOf('declines', {}), ['core.cancelled']);
  });

  it('shows its result, and then copies its newest safety backup', async () => {
    const revert = { from: 'before', to: 'after', only: [], except: [] };
    const steps = await stepsOf('confirms', { safetyBackup: 'before', revert });
    assert.deepEqual(steps, ['undo', 'show', 'copy after']);
    assert.deepEqual(await stepsOf('confirms', {}), ['undo', 'show']);
  });

  it('copies the safety backup also if it has stopped halfway', async () => {
    const error = toErrorInfo(coreErrors.cancelled({ message: 'Cancelled.' }));
    const steps = await stepsOf('confirms', { safetyBackup: 'before', error });
    assert.deepEqual(steps, ['undo', 'show', 'copy before']);
  });

  it('returns a cancellation after its start, which must not look like a declined question', async () => {
    const error = coreErrors.cancelled({ message: 'Cancelled.' });
    assert.deepEqual(await stepsOf('confirms', error), ['undo', 'failed']);
  });

  it('overwrites a conflict only in the version that the user has seen', async () => {
    const overwriting = async (version: string) => {
      const notes: string[] = [];
      const { changes } = await planEdited(
        async ({ overwrite = [] }: UndoChoices) => planOf(version, overwrite.length > 0),
        { note: (text) => void notes.push(text) },
        { known: PLAN, choices: { conflicts: { 'kv/a': 'replace' } } },
        new AbortController().signal,
      );
      return `${changes[0]?.destructive ? 'overwritten' : 'kept'} ${notes.join()}`;
    };
    assert.equal(await overwriting('1'), 'overwritten ');
    assert.match(await overwriting('2'), /^kept kv\/a was changed again/);
  });
});
