import assert from 'node:assert/strict';
import { CsvFormulas } from '../../../../src/core/model/csvFormulas';

/** Each byte arrives alone, because a stream may be cut anywhere. */
function formulasIn(csv: string): CsvFormulas {
  const formulas = new CsvFormulas();
  for (const byte of Buffer.from(csv)) formulas.add(Uint8Array.of(byte));
  return formulas;
}

describe('The formulas in a CSV file', () => {
  it('are the values that begin like one, with or without quotes', () => {
    const plain = ['=1+1', '+1+1', '-2+3', '@SUM(A1)', '\tx', '-Infinity', '-1.5e+10+A1'];
    const quoted = ['"=1,1"', '"\r=1"', '"=A1&""x"""', '"-1""2"', `"-${'1'.repeat(500)}+A1"`];
    for (const value of [...plain, ...quoted])
      assert.equal(formulasIn(`a,${value},b\n`).count, 1, value);
  });

  it('are no numbers, and no text that has such a character further on', () => {
    const numbers = ['-5', '+5', '"-5"', '-0.25', '-.5', '-1.5E-10', `-${'9'.repeat(500)}`];
    const texts = ['', '""', '-', 'a=1', 'ü@b', '"a,=1"', '"a\n=1"', '"""=1"', '"a"",=1"'];
    for (const value of [...numbers, ...texts]) {
      const formulas = formulasIn(`${value},${value}\r\n`);
      assert.equal(formulas.count, 0, value);
      assert.equal(formulas.finding, undefined);
    }
  });

  it('are counted, with the row of the first as a spreadsheet shows it', () => {
    const { count, firstRow } = formulasIn('id,note\n1,"two\nlines"\n2,=1\n=3,=4\n');
    assert.deepEqual({ count, firstRow }, { count: 3, firstRow: 3 });
  });
});
