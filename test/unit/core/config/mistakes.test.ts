import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { systems } from '../../../../src/systems/registry';
import { folderProblem } from '../../../../src/core/config/folderProblem';
import { parseConfig } from '../../../../src/core/config/parse';
import { isCaseInsensitive } from '../../../support/platform';

const parse = (text: string) =>
  parseConfig(text, '/etc/backup/cluster-backup.jsonc', {
    systems,
    defaultBackupFolder: '/data/vault',
  });
const problems = (text: string) =>
  parse(text).problems.map(({ line, message }) => `${line} ${message}`);
const warnings = (text: string) =>
  (parse(text).warnings ?? []).map(({ line, message }) => `${line} ${message}`);
/** A file with one cluster, whose fields start on line 3. */
const consul = (fields: string) =>
  `{ "clusters": { "a": {\n"system": "consul"${fields === '' ? '' : ','}\n${fields}\n} } }`;

describe('mistakes in a configuration', () => {
  describe('are reported in plain words, at their line, for', () => {
    const reference = /is a reference, never .*\{"env": "NAME"\}/;

    for (const [what, text, expected] of [
      ['a token by value', '"token": "s3cr3t"', reference],
      ['a number as a token', '"token": 12345', reference],
      [
        'a passphrase by value',
        '"encryption": { "passphrase": "s3cr3t" }',
        /"encryption\.passphrase": A secret is a reference/,
      ],
      [
        'one key instead of a list',
        '"encryption": { "publicKeys": "alice.asc" }',
        /"encryption\.publicKeys": Write a list: \["…"\]/,
      ],
      ['an unknown encryption', '"encryption": "aes"', /Write "none", \{"passphrase"/],
      ['a list instead of one value', '"caFile": ["ca.pem"]', /"caFile": Write a single value/],
      ['a mistyped field', '"adress": "x"', /"adress": .*Did you mean "address"\?/],
      ['another letter case', '"CAFile": "x"', /Did you mean "caFile"\?/],
      [
        'a mistyped nested field',
        '"policy": { "schedule": [] }',
        /"policy\.schedule": .*Did you mean "schedules"\?/,
      ],
      ['an unknown field', '"colour": "red"', /"colour": Unknown field\./],
      ['a field of one letter', '"x": "red"', /"x": Unknown field\./],
      [
        'a text instead of a number',
        '"policy": { "manualCount": "3" }',
        /"policy\.manualCount": Write a number without quotes\./,
      ],
      [
        'both forms of a reference',
        '"token": { "env": "A", "secret": "b" }',
        /"token\.secret": .* with "env".* only one/,
      ],
      [
        'a variable name with a dollar sign',
        '"token": { "env": "$TOKEN" }',
        /"token\.env": .*only the name .*"TOKEN"/,
      ],
      [
        'an invalid secret name',
        '"token": { "secret": "my secret" }',
        /"token\.secret": .*up to 64 letters, digits, "_", "\." and "-"/,
      ],
      [
        'a passphrase and keys',
        '"encryption": { "passphrase": { "env": "P" }, "publicKeys": ["a.asc"] }',
        /"encryption\.publicKeys": .*used together with "passphrase"/,
      ],
      ['no keys', '"encryption": { "publicKeys": [] }', /is empty.* at least one/],
      ['an empty text', '"caFile": ""', /"caFile": The text is empty/],
      [
        'a schedule outside of a list',
        '"policy": { "schedules": { "interval": "1d", "count": 7 } }',
        /"policy\.schedules": Write a list: \[\{…\}\]\./,
      ],
      [
        'an interval in words',
        '"policy": { "schedules": [{ "interval": "1 day", "count": 7 }] }',
        /Use the unit h \(hours\).*\(years\)\.$/,
      ],
      ['too small a number', '"timeouts": { "connect": 0 }', /Write a number greater than 0\./],
      ['too large a number', '"policy": { "smallerBy": 200 }', /Write up to 100\./],
      [
        'an incomplete address',
        '"policy": { "notices": [{ "webhook": "example.com/x" }] }',
        /Write a full address: "https:\/\/…"\./,
      ],
      [
        'an event of another list of hooks',
        '"policy": { "after": [{ "webhook": "https://example.com", "on": ["missed"] }] }',
        /"policy\.after\.0\.on\.0": The events of this list of hooks are "done", "incomplete", "failed"\./,
      ],
      [
        'a hook without a list',
        '"policy": { "before": [{ "command": "run.sh" }] }',
        /"policy\.before\.0\.command": Write a list/,
      ],
    ] as const) {
      it(what, () => {
        const found = problems(consul(text));
        assert.equal(found.length, 1, found.join('\n'));
        assert.match(found[0] ?? '', /^3 Cluster "a": /);
        assert.match(found[0] ?? '', expected);
        assert.doesNotMatch(found[0] ?? '', /s3cr3t|12345|Invalid|expected|Too |\.\./);
      });
    }

    it('two unknown fields', () => {
      const found = problems(consul('"adress": "x",\n"tokn": { "env": "X" }'));
      assert.match(found[0] ?? '', /^3 .*"address"/);
      assert.match(found[1] ?? '', /^4 .*"token"/);
    });

    it('a misspelled cluster type', () => {
      assert.match(
        problems('{ "clusters": { "a": { "system": "Consul" } } }')[0] ?? '',
        /Did you mean "consul"\?/,
      );
    });

    it('a value that is not one of the choices', () => {
      const text = '{ "clusters": { "a": { "system": "ucp", "encryptedBy": "them" } } }';
      assert.match(problems(text)[0] ?? '', /"encryptedBy": Write "us" or "product"\./);
    });

    it('a cluster outside "clusters", or without "system"', () => {
      assert.match(
        problems('{ "prod": { "system": "consul" } }')[0] ?? '',
        /"prod": Move clusters into "clusters": \{…\}\./,
      );
      assert.match(
        problems('{ "clusters": { "a": { "System": "consul" } } }')[0] ?? '',
        /Write "system", not "System"\./,
      );
    });

    it('a cluster that is not an object', () => {
      for (const entry of ['"http://127.0.0.1:8500"', '[]', 'null']) {
        assert.match(
          problems(`{ "clusters": { "a": ${entry} } }`)[0] ?? '',
          /^1 Cluster "a": Write an object: \{"system": "…"\}\.$/,
        );
      }
    });

    it('characters from word processors, chats and other languages', () => {
      for (const [text, expected] of [
        ['{\n“backup folder”: "a" }', /^2 .*: typographic quotes; write "straight" ones\.$/],
        ["{\n'backup folder': 'a' }", /^2 .*: text needs "double" quotes\.$/],
        ['{\n```json\n"vault": "a" }', /^2 .*: a Markdown character .*\.$/],
        ['{\n# mine\n"vault": "a" }', /^2 .*: comments start with \/\/\.$/],
        ['{\n\u00a0"vault": "a" }', /^2 .*invalid space .*U\+00A0.* normal space/],
      ] as const) {
        const found = problems(text);
        assert.match(found[0] ?? '', expected);
        assert.equal(new Set(found).size, found.length, 'each is told once');
      }
    });

    it('invalid JSON', () => {
      assert.match(problems('{ "vault": "C:\\data" }')[0] ?? '', /single backslash/);
      assert.match(problems('{\n"vault": /data }')[0] ?? '', /^2 .*text needs "quotes"/);
      assert.match(problems('{\n"vault": "a"\n"clusters": {} }')[0] ?? '', /^3 .*comma is missing/);
    });
  });

  describe('in the path of the backup folder', () => {
    for (const [text, expected] of [
      ['s3://bucket/x', /folder .* not an address/],
      ['s3:https://host/bucket', /not an address/],
      ['rclone:remote:backups', /"copies"/],
      ['sftp:user@host:/srv', /not an address/],
      ['nas:/volume1/backups', /not an address/],
      ['file:///srv/backups', /write "\/srv\/backups"/],
      ['$HOME/b', /write "~\/b"/],
      ['${HOME}', /write "~"/],
      ['%USERPROFILE%\\b', /write "~\/b"/],
      ['/backups/$HOSTNAME', /\$HOSTNAME contains/],
      ['~ops/b', /home folder of "ops"/],
      [' /srv/backups', /write "\/srv\/backups"/],
      ['C:\backups', /write "C:\/backups"/],
      ['C:\new\backups', /write "C:\/new\/backups"/],
    ] as const) {
      it(`are refused with the correct spelling: ${JSON.stringify(text)}`, () => {
        assert.match(folderProblem(text, '/') ?? '', expected);
        const file = `{\n"vault": ${JSON.stringify(text)},\n"clusters": { "a": { "system": "consul" } } }`;
        assert.match(problems(file)[0] ?? '', /^2 "vault": /);
        assert.deepEqual(parse(file).clusters, []);
        assert.match(
          problems(consul(`"vault": ${JSON.stringify(text)}`))[0] ?? '',
          /^3 Cluster "a"/,
        );
      });
    }

    it('include a Windows path on another platform', () => {
      for (const text of ['D:\\backups', '\\\\server\\share']) {
        assert.match(folderProblem(text, '/') ?? '', /Windows path/);
      }
    });

    it('cause a warning if two clusters share a folder on a case-insensitive file system', () => {
      const text =
        '{ "clusters": { "prod": { "system": "consul" },\n"Prod": { "system": "consul" } } }';
      const found = warnings(text);
      assert.equal(found.length, isCaseInsensitive ? 1 : 0);
      if (isCaseInsensitive) assert.match(found[0] ?? '', /^2 "Prod" and "prod" .*same subfolder/);
    });

    it('do not include ordinary relative, home and Windows paths', () => {
      const good = [
        '/srv/b',
        'b',
        './b',
        '../b',
        '~',
        '~/b',
        'a b',
        'Büro',
        './$HOME/b',
        'a:b',
        '$x',
      ];
      for (const text of good) assert.equal(folderProblem(text, '/'), undefined, text);
      const windows = ['C:\\b', 'c:/b', '\\\\nas\\ADMIN$\\b', '~\\b'];
      for (const text of windows) assert.equal(folderProblem(text, '\\'), undefined, text);
    });
  });

  describe('in the locations of copies', () => {
    const copies = (to: string) =>
      parse(
        consul(`"copies": [${JSON.stringify(to)}, { "to": ${JSON.stringify(to)}, "keep": {} }]`),
      );

    it('are reported with the correct spelling, which is then accepted', () => {
      for (const [text, spelling, path] of [
        ['nas:consul', './nas:consul', resolve('/etc/backup/nas:consul')],
        ['/mnt/$DATA', '/./mnt/$DATA', '/./mnt/$DATA'],
      ] as const) {
        const { clusters, problems: found } = copies(text);
        assert.equal(clusters.length, 0);
        assert.match(found[0]?.message ?? '', /"copies\.0/);
        assert.ok(found[0]?.message.includes(`"${spelling}"`), found[0]?.message);
        const targets = copies(spelling).clusters[0]?.policy?.copies;
        assert.deepEqual(
          targets?.map(({ to }) => to),
          [path, path],
        );
      }
    });
  });

  describe('that contradict each other', () => {
    it('cause a warning with both line numbers, and the last value applies', () => {
      const text = `{ "clusters": {
        "a": { "system": "consul", "address": "one:8500" },
        "b": { "system": "consul" },
        "a": { "system": "consul", "address": "two:8500" }
      } }`;
      assert.deepEqual(problems(text), []);
      assert.match(warnings(text)[0] ?? '', /^4 .*2 clusters .*"a".* lines 2 and 4/);
      assert.deepEqual(
        parse(text).clusters.map(({ name, connection }) => [name, connection.address]),
        [
          ['a', 'two:8500'],
          ['b', undefined],
        ],
      );
    });

    it('are also reported in nested fields', () => {
      const text = consul('"address": "one:8500",\n"address": "two:8500"');
      assert.match(warnings(text)[0] ?? '', /^4 "clusters\.a\.address" appears 2 times/);
      assert.equal(parse(text).clusters[0]?.connection.address, 'two:8500');
    });

    it('never switch encryption off', () => {
      const passphrase = '"encryption": { "passphrase": { "env": "PW" } }';
      const off = consul(`${passphrase},\n"encryption": "none"`);
      assert.match(problems(off)[0] ?? '', /^4 .*lines 3 and 4, .*turns encryption off/);
      assert.deepEqual(parse(off).clusters, []);
      const whole = `{ ${passphrase}, "encryption": "none", "clusters": { "a": { "system": "consul" } } }`;
      assert.deepEqual(parse(whole).clusters, []);
      assert.equal(parse(whole).problems[0]?.cluster, undefined);
      const on = consul(`"encryption": "none",\n${passphrase}`);
      assert.deepEqual(problems(on), []);
      assert.equal(warnings(on).length, 1);
      assert.deepEqual(parse(on).clusters[0]?.encryption, { passphrase: { env: 'PW' } });
    });

    it('cause a warning for 1m beside days and weeks, which still means one minute', () => {
      const policy = (...intervals: string[]) =>
        consul(
          `"policy": { "schedules": [\n${intervals.map((interval) => `{ "interval": "${interval}", "count": 3 }`).join(',\n')}] }`,
        );
      const doubtful = policy('1d', '1w', '1m');
      assert.match(warnings(doubtful)[0] ?? '', /^6 .*1m is a minute.*: 1M\.$/);
      assert.equal(parse(doubtful).clusters[0]?.policy?.schedules?.[2]?.interval, '1m');
      for (const meant of [['1m', '1h'], ['15m', '1d'], ['1m'], ['1m', '1d', '1M']]) {
        assert.deepEqual(warnings(policy(...meant)), [], meant.join(' '));
      }
    });
  });

  it('are refused quickly if the text is not a configuration at all', () => {
    const deep = `{ "clusters": ${'['.repeat(100_000)}`;
    assert.match(problems(deep)[0] ?? '', /more than 50 levels deep/);
    assert.ok(problems(`{ ${'x '.repeat(100_000)} }`).length < 5);
  });
});
