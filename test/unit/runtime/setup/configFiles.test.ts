import assert from 'node:assert/strict';
import { mkdtemp, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readConfigFile, readConfigText } from '../../../../src/runtime/setup/configFiles';
import { encodeText, type TextEncoding } from '../../../../src/core/config/textFile';
import { toErrorInfo } from '../../../../src/core/errors';

describe('a configuration file', () => {
  let folder: string;
  let file: string;
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cluster-backup-config-'));
    file = join(folder, 'cluster-backup.jsonc');
  });
  afterEach(() => rm(folder, { recursive: true }));

  const text = '// Müller\r\n{ "clusters": { "a": { "system": "consul" } } }\r\n';
  const read = () => readConfigFile(file, '/vault');
  const utf16 = Buffer.from(text, 'utf16le');

  for (const [what, bytes, encoding] of [
    ['UTF-8', Buffer.from(text), 'utf8'],
    ['UTF-8 with a byte-order mark', Buffer.from(`\ufeff${text}`), 'utf8bom'],
    ['UTF-16 as Windows writes it', Buffer.from(`\ufeff${text}`, 'utf16le'), 'utf16le'],
    ['UTF-16, big end first', Buffer.from(`\ufeff${text}`, 'utf16le').swap16(), 'utf16be'],
    ['UTF-16 without a mark', utf16, 'utf16le'],
  ] as [string, Buffer, TextEncoding][]) {
    it(`is read in ${what}, and written back in the same encoding`, async () => {
      await writeFile(file, bytes);
      const parsed = await read();
      assert.deepEqual(parsed?.problems, []);
      assert.deepEqual(parsed.warnings, []);
      assert.deepEqual(
        parsed.clusters.map(({ name }) => name),
        ['a'],
      );
      const decoded = await readConfigText(file);
      assert.deepEqual(decoded, { text, encoding });
      if (bytes !== utf16) assert.deepEqual(encodeText({ text, encoding }), bytes);
    });
  }

  it('is read in a code page, with a warning to save it as UTF-8', async () => {
    await writeFile(file, Buffer.from(text, 'latin1'));
    const parsed = await read();
    assert.equal(parsed?.clusters.length, 1);
    assert.match(parsed.warnings?.[0]?.message ?? '', /save the file as UTF-8/);
  });

  it('is refused when it is far too large, before it is read', async () => {
    await writeFile(file, '');
    await truncate(file, 2 ** 40);
    await assert.rejects(read(), (error) => toErrorInfo(error).code === 'config.tooLarge');
    await assert.rejects(
      readConfigFile('/dev/zero', '/vault'),
      (error) => toErrorInfo(error).code === 'config.tooLarge',
    );
  });

  it('may have 5,000 clusters', async () => {
    const entry = { system: 'consul', address: 'https://consul.example.com:8501' };
    const clusters = Object.fromEntries(
      Array.from({ length: 5000 }, (_, index) => [`cluster-${index}`, entry]),
    );
    await writeFile(file, JSON.stringify({ clusters }, undefined, 2));
    assert.equal((await read())?.clusters.length, 5000);
  });
});
