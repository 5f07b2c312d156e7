import assert from 'node:assert/strict';
import { mkdtemp, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readConfigFile, readConfigText } from '../../../../src/runtime/setup/configFiles';
import { type ByteOrderMark, encodeText } from '../../../../src/core/util/textEncoding';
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

  for (const [what, bytes, mark] of [
    ['UTF-8', Buffer.from(text), null],
    ['UTF-8 with a byte-order mark', Buffer.from(`\ufeff${text}`), 'utf-8'],
    ['UTF-16 as Windows writes it', Buffer.from(`\ufeff${text}`, 'utf16le'), 'utf-16le'],
    ['UTF-16, big end first', Buffer.from(`\ufeff${text}`, 'utf16le').swap16(), 'utf-16be'],
  ] as [string, Buffer, ByteOrderMark][]) {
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
      assert.deepEqual(decoded, { text, mark });
      assert.deepEqual(encodeText({ text, mark }), bytes);
    });
  }

  it('is refused in a code page, or in UTF-16 without a mark, with the line', async () => {
    for (const [bytes, line] of [
      [Buffer.from(`\n${text}`, 'latin1'), 2],
      [Buffer.from('{}', 'utf16le'), 1],
    ] as const) {
      await writeFile(file, bytes);
      const { code, message, next } = await read().then(() => assert.fail(), toErrorInfo);
      assert.equal(code, 'config.unreadable');
      assert.match(message, RegExp(`neither UTF-8 nor UTF-16 .* line ${line}\\.$`));
      assert.match(next, /Save it as UTF-8/);
    }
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
