import assert from 'node:assert/strict';
import { parseActivityLines, toActivity } from '../../../../src/host/state/activityLines';

describe('An activity that a release before 2.0 has logged', () => {
  function read(kind: string, subject: string) {
    const at = '2026-11-22T12:00:00.000Z';
    const line = JSON.stringify({ event: 'start', kind, cluster: 'prod', subject, by: 'ada', at });
    const activity = toActivity('id', parseActivityLines(line), false);
    return [activity?.kind, activity?.subject];
  }

  it('is an undo or a refill if its subject says so', () => {
    assert.deepEqual(read('restore', 'undo from a.snap to now'), ['undo', 'from a.snap to now']);
    assert.deepEqual(read('adopt', 'copies'), ['refill', undefined]);
  });

  it('otherwise keeps its kind', () => {
    assert.deepEqual(read('restore', 'undo.snap'), ['restore', 'undo.snap']);
    assert.deepEqual(read('adopt', 'a.snap'), ['adopt', 'a.snap']);
  });
});
