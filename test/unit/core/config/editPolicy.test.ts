import assert from 'node:assert/strict';
import { editConfig } from '../../../../src/core/config/edit';
import { editPolicy, fieldOffset, readPolicy } from '../../../../src/core/config/editPolicy';

const TEXT = `{
  // For all.
  "vault": "./vault",
  "policy": {
    "maxBackups": 30, // the disk is small
    "timeZone": "Europe/Berlin"
  },
  "clusters": {
    "prod": {
      "system": "consul",
      "encryption": { "passphrase": { "env": "PASS" } },
      "policy": {
        // Often.
        "schedules": [
          { "interval": "1h", "count": 24 }, // a day
          { "interval": "1d", "count": 7 }, // a week
          { "interval": "1M", "count": 12 } // a year
        ],
        "verify": { "every": "30d", "rate": 20 },
        "manualCount": 3 // by hand
      }
    },
    "test": { "system": "consul" }
  }
}
`;
const SCHEDULES = [
  { interval: '1h', count: 24 },
  { interval: '1d', count: 7 },
  { interval: '1M', count: 12 },
];
const OWN = { schedules: SCHEDULES, verify: { every: '30d', rate: 20 }, manualCount: 3 };

/** Lines that are not in the other text. */
const linesNotIn = (text: string, other: string) =>
  text.split('\n').filter((line) => !other.split('\n').includes(line));

describe('A policy in the configuration text', () => {
  it('is read together with the source of each setting', () => {
    assert.deepEqual(readPolicy(TEXT, 'prod'), {
      own: OWN,
      inherited: { maxBackups: 30, timeZone: 'Europe/Berlin' },
      encryption: 'cluster',
      backupFolder: 'file',
    });
    const { own, encryption } = readPolicy(TEXT, 'test');
    assert.equal(own, undefined);
    assert.equal(encryption, 'nobody');
  });

  it('is refused if the cluster does not exist or the policy is invalid', () => {
    assert.throws(() => readPolicy(TEXT, 'gone'), { code: 'config.invalid' });
    const wrong = editConfig(TEXT, ['clusters', 'prod', 'policy', 'manualCount'], -1);
    assert.throws(() => readPolicy(wrong, 'prod'), {
      code: 'config.invalid',
      message: /manualCount/,
    });
    assert.throws(() => readPolicy('{', 'prod'), { code: 'config.invalid' });
  });

  it('leaves the text exactly as it is if nothing is changed', () => {
    assert.equal(editPolicy(TEXT, 'prod', OWN), TEXT);
    assert.equal(editPolicy(TEXT, 'test', {}), TEXT);
  });

  it('changes only the number that was edited', () => {
    const schedules = SCHEDULES.map((row) => (row.interval === '1d' ? { ...row, count: 14 } : row));
    const text = editPolicy(TEXT, 'prod', { ...OWN, schedules });
    assert.deepEqual(linesNotIn(text, TEXT), [
      '          { "interval": "1d", "count": 14 }, // a week',
    ]);
    assert.equal(text.split('\n').length, TEXT.split('\n').length);
  });

  it('removes only the line of a deleted schedule', () => {
    const text = editPolicy(TEXT, 'prod', {
      ...OWN,
      schedules: SCHEDULES.filter((row) => row.interval !== '1d'),
    });
    assert.deepEqual(readPolicy(text, 'prod').own?.schedules, [SCHEDULES[0], SCHEDULES[2]]);
    assert.deepEqual(linesNotIn(text, TEXT), []);
    assert.deepEqual(linesNotIn(TEXT, text), [
      '          { "interval": "1d", "count": 7 }, // a week',
    ]);
    const shorter = editPolicy(TEXT, 'prod', {
      verify: OWN.verify,
      schedules: SCHEDULES.slice(0, 2),
    });
    assert.match(shorter, /"count": 24 }, \/\/ a day\n.*"count": 7 } \/\/ a week\n {8}\],/);
    assert.match(shorter, /"rate": 20 }\n {6}}/);
    assert.doesNotMatch(shorter, /a year|by hand/);
  });

  it('adds a schedule or a field after the comment of the previous line', () => {
    const schedules = [...SCHEDULES, { interval: '1y', count: 2 }];
    const text = editPolicy(TEXT, 'prod', { ...OWN, schedules, maxBackups: 50 });
    assert.match(text, /"1M", "count": 12 }, \/\/ a year\n\s+\{\s+"interval": "1y",/);
    assert.match(text, /"manualCount": 3, \/\/ by hand\n {8}"maxBackups": 50\n/);
    assert.equal(readPolicy(text, 'prod').own?.maxBackups, 50);
    assert.deepEqual(readPolicy(text, 'prod').own?.schedules, schedules);
  });

  it('is created if there was none, and is removed with its last field', () => {
    const text = editPolicy(TEXT, 'test', { schedules: [{ interval: '1d', count: 7 }] });
    assert.deepEqual(readPolicy(text, 'test').own, { schedules: [{ interval: '1d', count: 7 }] });
    assert.deepEqual(readPolicy(editPolicy(text, 'test', {}), 'test').own, undefined);
  });

  it('leaves hooks and notifications as they are', () => {
    const hooked = editConfig(TEXT, ['clusters', 'test', 'policy'], {
      before: [{ command: ['sync'] }],
      retries: 2,
    });
    const text = editPolicy(hooked, 'test', {});
    assert.deepEqual(readPolicy(text, 'test').own, { before: [{ command: ['sync'] }] });
  });

  it('keeps the layout of the line that it changes, and of the line before a new field', () => {
    const schedules = SCHEDULES.with(1, { interval: '1d', count: 8 });
    const changed = editPolicy(TEXT, 'prod', { ...OWN, schedules });
    assert.equal(changed, TEXT.replace('"count": 7', '"count": 8'));
    const line = '      "encryption": { "passphrase": { "env": "PASS" } }';
    const text = `{\n  "clusters": {\n    "a": {\n${line}\n    }\n  }\n}\n`;
    const policy = '      "policy": {\n        "retries": 1\n      }';
    assert.equal(editPolicy(text, 'a', { retries: 1 }), text.replace(line, `${line},\n${policy}`));
  });

  it('keeps a trailing comma and the line endings', () => {
    const text =
      '{\r\n\t"clusters": {\r\n\t\t"a": {\r\n\t\t\t"system": "consul", // here\r\n\t\t},\r\n\t},\r\n}\r\n';
    const edited = editPolicy(text, 'a', { retries: 1 });
    assert.deepEqual(readPolicy(edited, 'a').own, { retries: 1 });
    assert.match(
      edited,
      /"consul", \/\/ here\r\n\t\t\t"policy": \{\r\n\t\t\t\t"retries": 1\r\n\t\t\t\},\r\n/,
    );
    assert.doesNotMatch(edited, /[^\r]\n/);
  });

  it('is located in the text by field, or by the closest existing parent', () => {
    const at = (field: string, cluster = 'prod') =>
      TEXT.slice(fieldOffset(TEXT, cluster, field)).split('\n')[0];
    assert.match(at('policy') ?? '', /^"policy": \{/);
    assert.match(at('encryption') ?? '', /^"encryption"/);
    assert.equal(at('vault'), '"vault": "./vault",');
    assert.match(at('policy.after', 'test') ?? '', /^"test": /);
    assert.equal(fieldOffset('', 'x', 'policy'), 0);
  });
});
