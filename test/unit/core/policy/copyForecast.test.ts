import assert from 'node:assert/strict';
import { forecastCopies } from '../../../../src/core/policy/copyForecast';
import { backupsOf } from '../../../../src/core/backups/backup';
import type { CopyTarget } from '../../../../src/core/config/policy';
import { expiringCopies } from '../../../../src/core/operations/copy/expiringCopies';
import { expiringCopiesTexts } from '../../../../src/sheets/prune';
import { made, NOW } from '../backups/files';
import { copiesText } from '../../../../src/text/figures';
import { backupsEvery, POLICY_READ_AT } from '../../../support/pages/samplePolicy';

const from = new Date(POLICY_READ_AT);
const until = new Date('2027-05-03T10:00:00Z');
const time = { from, until, key: 'k' };
const PLACE = 's3://box';

describe('the copies that go with a prune', () => {
  const backups = backupsOf([1, 2, 3, 4].map((age) => made(age))).map((backup) => ({
    ...backup,
    copies: [PLACE],
  }));
  const texts = (copy: Partial<CopyTarget>, deleted = backups.slice(2)) =>
    expiringCopiesTexts(
      expiringCopies(
        { keepManual: 2, copies: [{ to: PLACE, ...copy }] },
        backups,
        deleted.map(({ id }) => id),
        { trusted: NOW.getTime(), misdated: [] },
      ),
    );

  it('are those of the deleted backups', () => {
    assert.deepEqual(texts({}), ['2 copies at s3://box are deleted too']);
    assert.deepEqual(texts({}, backups.slice(3)), ['1 copy at s3://box is deleted too']);
  });

  it('are none where the location keeps them, is read-only, or has none', () => {
    for (const copy of [{ keep: { manualCount: 9 } }, { readOnly: true }, { to: '/usb' }])
      assert.deepEqual(texts(copy), []);
  });
});

describe('the forecast of copies', () => {
  const policy = { schedules: [{ interval: '1d', count: 3 }] };
  const backups = backupsEvery(24, 3).map((one) => ({ ...one, bytes: 1_000_000 }));

  it('uses the location’s own retention, or else the policy', () => {
    const keep = { schedules: [{ interval: '1M', count: 12 }] };
    const [same, own] = forecastCopies(
      [{ to: PLACE }, { to: '/usb', keep }],
      policy,
      backups,
      time,
    );
    assert.deepEqual(same, { to: PLACE, own: false, count: 3, bytes: 3e6, most: 3e6 });
    // Only the newest backup of each month is kept, although backups are made daily.
    assert.deepEqual([own?.count, own?.own], [1, true]);
    assert.equal(own?.most, 12e6);
  });

  it('counts existing copies of damaged or missing backups, but expects no new ones', () => {
    const [first, second, third] = backups;
    assert.ok(first && second && third);
    const harmed = [
      first,
      { ...second, check: 'damaged' as const, copies: [PLACE] },
      { ...third, missing: true },
    ];
    assert.equal(forecastCopies([{ to: PLACE }], policy, harmed, time)[0]?.count, 2);
  });

  it('is described in one or two sentences', () => {
    const figures = { place: PLACE, own: false, count: 1, bytes: 3.4e9, most: 5.1e9 };
    assert.equal(
      copiesText(figures, 'year'),
      's3://box: 1 copy expected now, 3.40 GB; up to 5.10 GB within the year. Copies are kept as long as the backups in the backup folder.',
    );
    assert.match(copiesText({ ...figures, own: true }, 'year'), /its own “keep”/);
  });
});
