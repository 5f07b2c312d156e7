import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { escapeFormulas } from '../../../../src/core/model/csvFormulas';

/** A stream may be cut anywhere, so the result must be the same for each size of its chunks. */
async function assertEscaped(csv: string, expected: string, sizes = [1, 3, 1 << 16]) {
  const bytes = Buffer.from(csv);
  for (const size of sizes) {
    const chunks = Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) =>
      bytes.subarray(at * size, (at + 1) * size),
    );
    const escaped = await text(escapeFormulas(Readable.from(chunks)));
    assert.ok(escaped === expected, escaped.slice(0, 100));
  }
}

describe('An exported CSV', () => {
  it('has an apostrophe before each value that begins like a formula, also in its header', async () => {
    for (const value of [
      '=1+1',
      '+1+1',
      '-2+3',
      '@SUM(A1)',
      '\tx',
      '-Infinity',
      '-1e+10+A1',
      '-E5',
    ])
      await assertEscaped(`${value},b\na,${value}`, `'${value},b\na,'${value}`);
    for (const value of ['=1,1', '\r=1', '=A1&""x""', '-1""2', `-${'1'.repeat(500)}+A1`])
      await assertEscaped(`a,"${value}",b\r\n`, `a,"'${value}",b\r\n`);
  });

  it('keeps numbers, and text that has such a character further on', async () => {
    const numbers = ['-5', '+5', '"-5"', '-0.25', '-.5', '-1.5E-10', '"-$1,200.50"'];
    const texts = ['', '""', '-', 'a=1', 'ü@b', '"a,=1"', '"a\n=1"', '"""=1"', '"a"",=1"'];
    for (const value of [...numbers, `-${'9'.repeat(500)}`, ...texts]) {
      const csv = `${value},${value}\r\n`;
      await assertEscaped(csv, csv);
    }
  });

  it('is escaped once in a value that is too long to wait for', async () => {
    const long = `-${'1'.repeat(200_000)}${'='.repeat(200_000)}`;
    await assertEscaped(`${long},=1\n`, `'${long},'=1\n`, [4096, 1 << 20]);
  });
});
