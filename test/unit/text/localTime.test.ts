import assert from 'node:assert/strict';
import { ulid } from 'ulid';
import { fullTimeText, timeText, withLocalTimes } from '../../../src/text/localTime';

describe('Times in the editor', () => {
  const NOW = new Date('2026-11-20T12:00:00Z');
  const zone = process.env['TZ'];
  beforeEach(() => (process.env['TZ'] = 'Europe/Berlin'));
  after(() => {
    if (zone === undefined) delete process.env['TZ'];
    else process.env['TZ'] = zone;
  });

  it('are local, and have a year only if it is another one', () => {
    assert.equal(timeText('2026-05-03T08:00:05Z', NOW), '3 May 10:00');
    assert.equal(timeText('2025-12-31T22:59:00Z', NOW), '31 Dec 2025 23:59');
  });

  it('have the year, the second and the zone in their long form', () => {
    const texts = ['Europe/Berlin', 'America/St_Johns', 'UTC'].map((name) => {
      process.env['TZ'] = name;
      return fullTimeText('2026-05-03T08:00:05Z');
    });
    assert.deepEqual(texts, [
      '3 May 2026 10:00:05 UTC+2',
      '3 May 2026 05:30:05 UTC-2:30',
      '3 May 2026 08:00:05 UTC',
    ]);
    assert.equal(fullTimeText('not known'), 'not known');
  });

  it('replace the UTC times of a sentence', () => {
    for (const time of ['2026-05-03T08:00:05.123Z', '2026-05-03 08:00:05Z', '2026-05-03 08:00 UTC'])
      assert.equal(withLocalTimes(`Locked until ${time}.`, NOW), 'Locked until 3 May 10:00.');
  });

  it('leave a time alone that is part of a name', () => {
    const names =
      'Key "run 2026-05-03T08:00:05Z 1", logs/2026-05-03T08:00:05Z, 2026-05-03T08:00Z.snap';
    assert.equal(withLocalTimes(names, NOW), names);
  });

  it('name a backup on a platform by its time instead of its ID', () => {
    const text = 'It replaces backup f354k5u6hn (2026-05-03 10:00 UTC) in main.';
    assert.match(withLocalTimes(text, NOW), /^It replaces the backup of 3 May [\d:]+ in main\.$/);
  });

  it('name a backup of Upsun by its time in a verdict, and by no ID in a blocker', () => {
    const id = 'f354k5u6hnf354k5u6hnf354k5';
    const shown = (text: string) => withLocalTimes(text.replace('ID', id), NOW).replace(id, 'ID');
    assert.equal(
      shown('Restorable from backup ID, made 2 hours ago.'),
      'Restorable from the backup made 2 hours ago.',
    );
    assert.match(
      shown('The rehearsal of backup ID from 2026-05-03 10:00:00Z failed.'),
      /^The rehearsal of the backup from 3 May [\d:]+ failed\.$/,
    );
    assert.equal(shown("The backup ID can't be restored"), "The backup can't be restored");
    for (const text of ['It has no backup ID.', 'Run cluster-backup restore ID.'])
      assert.equal(shown(text), text);
  });
});

describe('A sentence with the ID of a backup', () => {
  const now = new Date(2026, 4, 3, 10);
  const id = ulid(now.getTime());

  it('names the backup by its time', () => {
    assert.deepEqual(
      [
        `Backup ${id} is damaged.`,
        `It is in safety backup ${id}.`,
        `Use backup ${id}, made today.`,
      ].map((text) => withLocalTimes(text, now)),
      [
        'The backup saved 3 May 10:00 is damaged.',
        'It is in the safety backup saved 3 May 10:00.',
        'Use the backup made today.',
      ],
    );
  });

  it('keeps a quoted command', () => {
    const text = `Run "cluster-backup backup ${id}".`;
    assert.equal(withLocalTimes(text, now), text);
  });
});
