import assert from 'node:assert/strict';
import type { UnknownPart } from '../../../../src/core/backups/backupList';
import type { PolicyBackup } from '../../../../src/core/backups/policyBackup';
import { toErrorInfo } from '../../../../src/core/errors';
import { verdictOf } from '../../../../src/core/verdict/verdict';

const NOW = new Date('2026-05-04T12:00:00Z');
const file = (hours: number): PolicyBackup => ({
  id: `${hours}h`,
  created: NOW.getTime() - hours * 3_600_000,
  scheduled: true,
  pinned: false,
  check: 'ok',
  missing: false,
  bytes: 1,
  alike: '',
});
const hosted = (hours: number): PolicyBackup => ({ ...file(hours), hosted: true });

function judge(backups: PolicyBackup[], unknown: UnknownPart[] = []) {
  const policy = { schedules: [{ interval: '1d', count: 7 }] };
  return verdictOf(
    { backups, vanished: [], unknown, platformSchedule: '1d' },
    { name: 'shop', key: 'shop', policy, storage: 'backupFolder' },
    NOW,
  );
}
const codes = (...args: Parameters<typeof judge>) => judge(...args).reasons.map(({ code }) => code);

describe('The verdict of backups on a platform and in the backup folder', () => {
  it('allows the platform half an interval more', () => {
    assert.deepEqual(codes([file(1), hosted(35)]), []);
    assert.deepEqual(codes([file(1), hosted(37)]), ['platformOverdue']);
    assert.deepEqual(codes([file(1)]), ['platformOverdue']);
  });

  it('reports overdue and damaged files despite a newer backup on the platform', () => {
    assert.deepEqual(codes([hosted(1), file(72)]), ['overdue']);
    assert.deepEqual(codes([hosted(1)]), ['overdue']);
    assert.deepEqual(codes([hosted(1), { ...file(2), check: 'damaged' }, file(3)]), ['damaged']);
  });

  it('does not call a platform overdue that was not listed', () => {
    const unknown: UnknownPart[] = [
      { what: 'platform', where: 'shop', error: toErrorInfo(new Error('No reply.')) },
    ];
    assert.deepEqual(codes([file(1)], unknown), ['unreadable']);
    assert.equal(judge([], unknown).state, 'unknown');
  });

  describe('with a dump that no rehearsal has proved', () => {
    const inventory = { stored: {}, lacking: [{ id: 'dump/db/main', cause: 'dumpOnly' }] };
    const exported = { ...file(2), inventory };
    const judgeFor = (storage: 'platform' | 'backupFolder', backups: PolicyBackup[]) =>
      verdictOf(
        { backups, vanished: [], unknown: [] },
        { name: 'shop', key: 'shop', storage },
        NOW,
      );

    it('rests on the platform if the export is an extra', () => {
      const { state, backup, protection = [] } = judgeFor('platform', [exported, hosted(3)]);
      assert.deepEqual([state, backup?.id], ['restorable', '3h']);
      assert.equal(protection.at(-1)?.exportFlaw, 'dump not rehearsed');
    });

    it('is at risk if the policy makes exports, or the platform has no backup', () => {
      assert.equal(judgeFor('backupFolder', [hosted(1), exported]).state, 'atRisk');
      assert.equal(judgeFor('platform', [exported]).state, 'atRisk');
    });
  });

  it('says if no intact file is outside the platform', () => {
    assert.equal(judge([hosted(1), { ...file(2), missing: true }]).onlyOnPlatform, true);
    assert.equal(judge([hosted(1), file(2)]).onlyOnPlatform, undefined);
  });
});
