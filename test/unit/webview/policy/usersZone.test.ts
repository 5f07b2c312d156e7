import assert from 'node:assert/strict';
import { type PolicySubject, withUsersZone } from '../../../../src/webview/policy/draft';

const ZONE = 'America/Los_Angeles';
const NEW: PolicySubject = { id: 'cluster', storage: 'backupFolder' };
const OFF = { rows: [], lines: {} };
const DAILY = { rows: [{ every: '1', unit: 'd', kept: '7' }], lines: {} };

describe('The zone of a schedule in the policy’s form', () => {
  it('is that of the user for a new schedule, and is taken back with it', () => {
    const on = withUsersZone(OFF, DAILY, NEW, ZONE);
    assert.equal(on.lines.timeZone, ZONE);
    assert.equal(withUsersZone(on, { ...on, rows: [] }, NEW, ZONE).lines.timeZone, '');
  });

  it('stays for a saved schedule, a zone of the file, and a platform', () => {
    const subjects: PolicySubject[] = [
      { ...NEW, own: { schedules: [{ interval: '1w', count: 2 }] } },
      { ...NEW, inherited: { timeZone: 'UTC' } },
      { ...NEW, storage: 'platform' },
    ];
    for (const subject of subjects) assert.equal(withUsersZone(OFF, DAILY, subject, ZONE), DAILY);
  });

  it('stays as the user has typed it', () => {
    const typed = { ...DAILY, lines: { timeZone: 'Asia/Tokyo' } };
    assert.equal(withUsersZone(OFF, typed, NEW, ZONE), typed);
    assert.equal(withUsersZone(typed, DAILY, NEW, ZONE), DAILY);
  });
});
