import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { previousValuesText } from '../../../../src/core/config/secrets';
import {
  gpgDifferenceText,
  readEnvironmentSecret,
  readPreviousSecrets,
} from '../../../../src/runtime/secrets/environmentSecret';
import { toErrorInfo } from '../../../../src/core/errors';

describe('a secret from the environment', () => {
  const secret = 'Grüße, Pförtner 7';
  let folder: string;
  let file: string;
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cluster-backup-secret-Pf'));
    file = join(folder, 'secret');
  });
  after(() => rm(folder, { recursive: true }));

  const utf16 = (text: string) => Buffer.from(text, 'utf16le');
  for (const [what, bytes] of [
    ['as it is', Buffer.from(secret)],
    ['with a newline', Buffer.from(`${secret}\n`)],
    ['with the line end of Windows', Buffer.from(`${secret}\r\n`)],
    ['with several, and blanks', Buffer.from(` ${secret} \r\n\r\n`)],
    ['with a byte-order mark', Buffer.from(`\ufeff${secret}\r\n`)],
    ['in UTF-16', utf16(`\ufeff${secret}\r\n`)],
    ['in UTF-16, big end first', utf16(`\ufeff${secret}\r\n`).swap16()],
  ] as const) {
    it(`is the same ${what} in a file, and its previous reading still opens old backups`, async () => {
      await writeFile(file, bytes);
      const env = { PW_FILE: file };
      assert.equal(await readEnvironmentSecret(env, 'PW'), secret);
      const before = bytes.toString('utf8').replace(/\r?\n$/, '');
      assert.deepEqual(await readPreviousSecrets(env, 'PW'), before === secret ? [] : [before]);
    });
  }

  it('is read from a variable without the BOM and carriage return of a Windows file', async () => {
    const env = { PW: `\ufeff ${secret} \r` };
    assert.equal(await readEnvironmentSecret(env, 'PW'), ` ${secret} `);
    assert.deepEqual(await readPreviousSecrets(env, 'PW'), [env.PW]);
  });

  it('may have several lines, like a private key', async () => {
    const key = '-----BEGIN PRIVATE KEY-----\r\nabc\r\n-----END PRIVATE KEY-----';
    assert.equal(await readEnvironmentSecret({ KEY: `${key}\r\n` }, 'KEY'), key);
  });

  it('is refused with its cause, and never shown', async () => {
    const refusal = async (env: Record<string, string>) => {
      const error = await readEnvironmentSecret(env, 'PW').then(() => undefined, toErrorInfo);
      assert.ok(!JSON.stringify(error).replaceAll(basename(folder), '').includes('Pf'));
      return `${error?.code} ${error?.message}`;
    };
    await writeFile(file, Buffer.from(secret, 'latin1'));
    assert.match(await refusal({ PW_FILE: file }), /badSecret The file .*neither UTF-8 nor UTF-16/);
    await writeFile(file, utf16('Pferde'));
    assert.match(await refusal({ PW_FILE: file }), /badSecret .*with a byte-order mark/);
    assert.match(await refusal({ PW: `Pf\u001b[A` }), /badSecret .*variable PW contains .*U\+001B/);
    await writeFile(file, '\r\n');
    assert.match(await refusal({ PW_FILE: file }), /secretMissing The file .*PW_FILE is empty/);
  });

  it('can have previous values, one per line', async () => {
    await writeFile(file, utf16('\ufeffone\r\ntwo\r\n'));
    const found = await readPreviousSecrets({ PW: 'three', PW_FORMER_FILE: file }, 'PW');
    assert.deepEqual(found.slice(0, 2), ['one', 'two']);
    assert.deepEqual(await readPreviousSecrets({ PW: 'b', PW_FORMER: 'a\nb\n' }, 'PW'), [
      'a',
      'a\nb',
      'a\nb\n',
    ]);
  });

  it('can have a previous value of several lines, alone or among others', async () => {
    for (const value of ['first\nsecond', 'first\r\nsecond', 'first\n\nthird']) {
      await writeFile(file, `${value}\n`);
      assert.ok((await readPreviousSecrets({ PW_FORMER_FILE: file }, 'PW')).includes(value));
    }
    const PW_FORMER = previousValuesText(['older', 'first\nsecond', 'newer']);
    assert.ok((await readPreviousSecrets({ PW_FORMER }, 'PW')).includes('first\nsecond'));
  });

  it('is reported if gpg would read another passphrase from its file', async () => {
    const differenceOf = async (content: string | Buffer) => {
      await writeFile(file, content);
      return (await gpgDifferenceText({ PW_FILE: file }, 'PW')) ?? '';
    };
    for (const end of ['', '\n', '\n\n']) assert.equal(await differenceOf(secret + end), '');
    for (const content of [
      `${secret}\r\n`,
      `\ufeff${secret}`,
      `${secret} \n`,
      utf16(`\ufeff${secret}`),
    ])
      assert.match(await differenceOf(content), /Save it as UTF-8 with LF/);
    assert.match(await differenceOf('first\nsecond\n'), /several lines.*PW_FORMER_FILE/);
  });
});
