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

  it('leave the ID of a platform’s backup as it is', () => {
    const text = 'The backup f354k5u6hnf354k5u6hnf354k5 has changed.';
    assert.equal(withLocalTimes(text, NOW), text);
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
