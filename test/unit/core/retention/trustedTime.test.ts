import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import type { PolicyBackup } from '../../../../src/core/backups/policyBackup';
import type { FolderRetention } from '../../../../src/core/config/policy';
import type { RunTimes } from '../../../../src/core/ports/folderRecords';
import { decideRetention } from '../../../../src/core/retention/decide';
import { decideDeletions } from '../../../../src/core/retention/decideDeletions';
import { runTimesFromBackups, trustedTime } from '../../../../src/core/retention/trustedTime';
import { policies } from './policies';
import { decideInStorages, prunedStorages } from '../../../../src/core/policy/prunedStorages';

const START = Date.parse('2026-05-04T02:00:00Z');
const HOUR = 3_600_000;
const DAY = 24 * HOUR;
const NIGHTLY = { schedules: [{ interval: '1d', count: 3 }], keepManual: '2w' };

/** A backup folder in memory. Days are counted from `START`, by the clock of the run. */
class Folder {
  backups: PolicyBackup[] = [];
  times: RunTimes | undefined;

  constructor(readonly policy: FolderRetention) {}

  backUp(day: number, id: string, scheduled = true): void {
    this.record(day, id);
    const facts = { pinned: false, missing: false, check: 'ok', bytes: 1, alike: '' } as const;
    this.backups.push({ ...facts, id, scheduled, created: timeOf(day) });
  }

  prune(day: number) {
    const decided = decideDeletions(this.policy, this.backups, this.record(day));
    const deleted = decided.decisions.filter(({ keep }) => !keep).map(({ id }) => id);
    this.backups = this.backups.filter(({ id }) => !deleted.includes(id));
    return { decided, deleted, stop: decided.stopped?.code };
  }

  /** Makes a backup, prunes, and returns what was deleted, or why nothing was. */
  run(day: number, id = String(day), scheduled = true): string {
    this.backUp(day, id, scheduled);
    const { stop, deleted } = this.prune(day);
    return stop ?? deleted.join();
  }

  private record(day: number, backupId?: string): RunTimes {
    const run = {
      now: timeOf(day),
      schedules: this.policy.schedules,
      ...(backupId && { backupId }),
    };
    this.times = trustedTime(this.times ?? runTimesFromBackups(this.backups, run.now), run);
    return this.times;
  }
}

const timeOf = (day: number) => START + Math.round(day * DAY);

function afterThreeNights(): Folder {
  const folder = new Folder(NIGHTLY);
  folder.backUp(0, 'manual', false);
  for (const day of [0, 1, 2]) folder.run(day);
  return folder;
}

describe('Retention: the time that deleting trusts', () => {
  for (const [direction, wrongDay] of [
    ['ahead', 368],
    ['behind', -362],
  ] as const) {
    it(`deletes nothing with a clock a year ${direction}, and later prunes its backup by its real age`, () => {
      const folder = afterThreeNights();
      assert.equal(folder.run(wrongDay, 'wrong'), 'clockJumped');
      for (const hours of [0, 1, 23])
        assert.deepEqual(folder.prune(wrongDay + hours / 24).deleted, []);
      assert.deepEqual(
        [4, 5, 6, 7].map((day) => folder.run(day)),
        ['0', '1', '2,wrong', '4'],
      );
    });

    it(`keeps a manual backup for its two weeks if the clock was a year ${direction}`, () => {
      const folder = afterThreeNights();
      folder.backUp(wrongDay, 'wrong', false);
      const days = Array.from({ length: 20 }, (_, index) => index + 4);
      assert.equal(
        days.find((day) => folder.run(day).includes('wrong')),
        18,
      );
    });
  }

  it('goes on in the second night after a machine was off for a month', () => {
    const folder = afterThreeNights();
    assert.deepEqual(
      [32, 33, 34, 35].map((day) => folder.run(day)),
      ['clockJumped', 'clockJumped', 'manual,0,1,2', '32'],
    );
  });

  it('forecasts the pause that a prune makes after a jump', () => {
    const folder = afterThreeNights();
    const storages = prunedStorages([], NIGHTLY);
    const forecast = decideInStorages(storages, folder.backups, new Date(timeOf(60)), folder.times);
    assert.equal(forecast.stopped?.code, 'clockJumped');
    assert.deepEqual(forecast, folder.prune(60).decided);
  });

  it('does not let two different wrong clocks confirm each other', () => {
    const folder = afterThreeNights();
    assert.deepEqual([folder.run(368), folder.run(733)], ['clockJumped', 'clockJumped']);
  });

  for (const [interval, days] of [
    ['1w', [0, 7, 14, 28, 35]],
    ['1M', [0, 31, 61, 123, 153]],
  ] as const)
    it(`sees no jump in the runs of ${interval}, even if one is missed`, () => {
      const folder = new Folder({ schedules: [{ interval, count: 1 }] });
      assert.deepEqual(
        days.map((day) => folder.run(day)),
        ['', ...days.slice(0, -1).map(String)],
      );
    });

  it('waits only once for somebody who backs up every three weeks', () => {
    const folder = new Folder({ keepManual: '2w' });
    assert.deepEqual(
      [0, 21, 42, 63, 84].map((day) => folder.run(day, String(day), false)),
      ['', 'clockJumped', '0,21', '42', '63'],
    );
  });

  it('does not delay a limit by number after a long pause', () => {
    const folder = new Folder({ keepManual: 1 });
    assert.deepEqual(
      [0, 200, 400].map((day) => folder.run(day, String(day), false)),
      ['', '0', '200'],
    );
  });

  it('never trusts the wrong one of two machines that take turns', () => {
    const folder = afterThreeNights();
    for (let day = 3; day < 12; day++) {
      assert.equal(folder.run(day + 364.5), 'clockJumped');
      assert.notEqual(folder.run(day), 'clockJumped');
    }
    assert.deepEqual(
      folder.backups.filter(({ created }) => created < timeOf(300)).map(({ id }) => id),
      ['manual', '9', '10', '11'],
    );
  });

  const anyPolicy = fc
    .tuple(policies, fc.constantFrom(undefined, 'all', 2, '1h', '3d', '2w'))
    .map(([policy, keepManual]): FolderRetention => ({ ...policy, keepManual }));
  const runs = fc.array(
    fc.record({
      hours: fc.integer({ min: 0, max: 7 * 24 }),
      makes: fc.constantFrom('scheduled', 'manual', 'nothing'),
    }),
    { minLength: 1, maxLength: 30, size: 'max' },
  );

  it('decides exactly as the clock alone does, as long as the time does not jump', async () => {
    let deletions = 0;
    const property = fc.property(anyPolicy, runs, (policy, steps) => {
      const folder = new Folder(policy);
      let day = 0;
      for (const [index, { hours, makes }] of steps.entries()) {
        day += hours / 24;
        if (makes !== 'nothing') folder.backUp(day, `b${index}`, makes === 'scheduled');
        const expected = decideRetention(policy, folder.backups, new Date(timeOf(day)));
        const { decided, deleted } = folder.prune(day);
        assert.deepEqual(decided, expected);
        deletions += deleted.length;
      }
    });
    await fc.assert(property, { numRuns: 200 });
    assert.ok(deletions > 200);
  });

  it('deletes nothing by age in a run whose clock is years off, whatever the policy', async () => {
    const years = fc.constantFrom(-30, -1, 20, 50);
    const property = fc.property(anyPolicy, runs, years, (given, steps, offset) => {
      const folder = new Folder({ ...given, keepManual: '2w' });
      let day = 0;
      for (const [index, { hours, makes }] of steps.entries()) {
        day += hours / 24;
        folder.run(day, `b${index}`, makes === 'scheduled');
      }
      folder.backUp(day + offset * 365, 'wrong');
      assert.deepEqual(folder.prune(day + offset * 365).deleted, []);
    });
    await fc.assert(property, { numRuns: 200 });
  });
});
