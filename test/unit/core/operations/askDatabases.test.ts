import assert from 'node:assert/strict';
import { judgeReplication } from '../../../../src/core/operations/restore/askDatabases';
import type { ServerAnswer, ServerTables } from '../../../../src/core/ports';

describe('Replication after a restore', () => {
  const stateOf = (
    answer: Omit<ServerAnswer, 'text'>,
    replication?: ServerTables['replication'],
    other: ServerAnswer['state'] = 'yes',
  ) =>
    judgeReplication(
      { db: { ...answer, text: '' }, other: { state: other, text: '' } },
      { db: { place: '', tables: [], replication } },
    )['db']?.state;
  const alone = { state: 'yes', role: 'primary', replicas: 0, archives: false } as const;

  it('is at fault if it worked in the backup', () => {
    assert.equal(stateOf({ state: 'detached', role: 'replica' }, { follows: true }), 'no');
    assert.equal(stateOf(alone, { replicas: 1 }), 'no');
    assert.equal(stateOf(alone, { archives: true }), 'no');
    assert.equal(stateOf({ ...alone, subscribers: 0 }, { subscribers: 1 }), 'no');
  });

  it('is not at fault if it was broken in the backup, or while a server starts', () => {
    assert.equal(stateOf({ state: 'no', role: 'replica' }, { follows: false }), 'unknown');
    assert.equal(stateOf(alone), 'yes');
    assert.equal(stateOf(alone, { replicas: 1 }, 'starting'), 'unknown');
  });
});
