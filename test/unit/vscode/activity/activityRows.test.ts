import assert from 'node:assert/strict';
import { foldActivities, type MachineActivity } from '../../../../src/vscode/activity/activityRows';

/** An activity that starts at this second, and takes one second. */
function at(
  second: number,
  kind: MachineActivity['kind'],
  changes: Partial<MachineActivity> = {},
): MachineActivity {
  const [started = '', finished = ''] = [second, second + 1].map((s) =>
    new Date(s * 1000).toISOString(),
  );
  const id = `${kind}${second}`;
  return {
    id,
    kind,
    server: undefined,
    cluster: 'prod',
    by: 'test',
    state: 'done',
    started,
    finished,
    ...changes,
  };
}

const rowsOf = (...oldestFirst: MachineActivity[]) =>
  foldActivities(oldestFirst.reverse()).map(({ activity, folded }) =>
    [activity?.id ?? 'background', ...folded.map(({ id }) => id)].join(' '),
  );

describe('The rows of the Activity view', () => {
  const scheduled = true;

  it('fold a copy into the row of the backup before it', () => {
    assert.deepEqual(rowsOf(at(0, 'backup'), at(2, 'copy'), at(10, 'backup'), at(12, 'copy')), [
      'backup10 copy12',
      'backup0 copy2',
    ]);
  });

  it('fold other background work into one row', () => {
    const rows = rowsOf(
      at(0, 'backup', { scheduled }),
      at(2, 'backup'),
      at(4, 'copy', { cluster: 'other' }),
      at(6, 'prune', { scheduled }),
      at(500, 'copy'),
      at(600, 'verify'),
    );
    assert.deepEqual(rows, ['verify600', 'background copy500 prune6 copy4 backup0', 'backup2']);
  });

  it('never fold what runs or did not succeed', () => {
    for (const state of ['running', 'failed', 'refused', 'cancelled', 'interrupted'] as const) {
      const rows = rowsOf(
        at(0, 'backup'),
        at(2, 'copy', { state }),
        at(4, 'prune', { state, scheduled }),
      );
      assert.deepEqual(rows, ['prune4', 'copy2', 'backup0']);
    }
  });

  it('fold the copy of a safety backup into the row of its restore or undo', () => {
    assert.deepEqual(rowsOf(at(0, 'restore'), at(2, 'copy'), at(100, 'undo'), at(102, 'copy')), [
      'undo100 copy102',
      'restore0 copy2',
    ]);
  });
});
