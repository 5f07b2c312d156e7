import assert from 'node:assert/strict';
import { validPolicyOrNotices } from '../../../src/runtime/setup/agentConfiguration';

describe('The policy of a cluster whose configuration has a mistake', () => {
  it('keeps its schedules if it has copies or rehearsals, so that a backup can be overdue', () => {
    const schedules = [{ interval: '1d', count: 14 }];
    const weekly = { every: '1w' };
    for (const more of [{ copies: [{ to: '/nas' }] }, { rehearse: weekly }])
      assert.deepEqual(validPolicyOrNotices({ schedules, ...more }, undefined), { schedules });
  });
});
