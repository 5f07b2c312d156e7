import assert from 'node:assert/strict';
import { taskTrouble } from '../../../../../../src/systems/docker/swarm/restore/taskTrouble';

const NOW = new Date('2026-11-22T12:00:00Z');
const ago = (seconds: number) => new Date(NOW.getTime() - seconds * 1000).toISOString();

/** @param age in seconds */
function task(State: string, DesiredState: string, age: number, status: object = {}) {
  const Status = { State, Timestamp: ago(age), ...status };
  return { Slot: 1, NodeID: 'n1', CreatedAt: ago(age), DesiredState, Status };
}

const ended = (state: string, age = 600) => task(state, 'shutdown', age);
const wanted = (state: string, age = 1, status: object = {}) => task(state, 'running', age, status);
const asGlobal = (tasks: object[]) => tasks.map((found) => ({ ...found, Slot: undefined }));
const NEW = { Message: 'pending task scheduling' };

type Row = [title: string, tasks: object[], expected: string[], replicas?: number];

const ROWS: Row[] = [
  [
    'has no suitable node',
    [wanted('pending', 60, { ...NEW, Err: 'no suitable node' })],
    ['pending'],
  ],
  ['is rejected', [wanted('ready'), ended('rejected', 5)], ['rejection']],
  ['waits for its restart after a crash', [wanted('ready'), ended('failed', 5)], ['hasCrashed']],
  ['has just restarted after a crash', [wanted('running'), ended('failed', 6)], ['hasCrashed']],
  ['has crashed, and is not restarted', [ended('failed')], ['hasCrashed']],
  ['is global, has crashed, and is not restarted', asGlobal([ended('failed')]), ['hasCrashed'], 0],
  ['crashes after a run that completed', [ended('failed', 5), ended('complete')], ['hasCrashed']],
  [
    'has a task on a node that is down, and its successor is rejected',
    [ended('running'), ended('rejected', 5)],
    ['rejection'],
  ],
  ['has run for a while since a crash', [wanted('running', 60), ended('failed')], []],
  ['runs after a rejection', [wanted('running'), ended('rejected', 5)], []],
  ['has no task yet', [], []],
  ['waits for the scheduler', [wanted('pending', 0, NEW)], []],
  ['is starting', [wanted('starting')], []],
  [
    'is starting, and crashed long ago',
    [wanted('starting'), ended('shutdown', 60), ended('failed')],
    [],
  ],
  ['is scaled to 0 after a crash', [ended('failed')], [], 0],
  ['is scaled down after a crash', [wanted('running'), { ...ended('failed'), Slot: 2 }], []],
  [
    'is a job that completed at its second attempt',
    [task('complete', 'complete', 5), ended('failed')],
    [],
  ],
  ['has completed, and is not restarted', [ended('complete')], []],
  [
    'is global, and has lost its last node',
    asGlobal([ended('shutdown', 60), ended('rejected')]),
    [],
  ],
];

describe('The trouble with the tasks of a service', () => {
  for (const [title, tasks, expected, replicas = 1] of ROWS) {
    it(`is ${expected.join() || 'none'} if the service ${title}`, () => {
      const trouble = Object.entries(taskTrouble(tasks, replicas, NOW));
      assert.deepEqual(
        trouble.flatMap(([name, value]) => (value ? name : [])),
        expected,
      );
    });
  }
});
