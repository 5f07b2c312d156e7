import assert from 'node:assert/strict';
import { formatValue } from '../../../../src/core/contents/formatValue';

describe('a value formatted for display', () => {
  it('is indented if it is JSON, without losing digits', () => {
    assert.deepEqual(formatValue(Buffer.from('{"a":12345678901234567890,"a":[1.0]}')), {
      form: 'json',
      text: '{\n  "a": 12345678901234567890,\n  "a": [\n    1.0\n  ]\n}',
    });
  });

  it('is unchanged if it is text', () => {
    for (const text of ['', '3', '"a"', '{half', 'Größe\t1\r\n']) {
      assert.deepEqual(formatValue(Buffer.from(text)), { form: 'text', text });
    }
  });

  it('is a hex dump if it is binary', () => {
    const bytes = Buffer.concat([Buffer.from('sixteen bytes… '), Buffer.of(0xff, 0)]);
    assert.deepEqual(formatValue(bytes), {
      form: 'binary',
      text:
        '00000000  73 69 78 74 65 65 6e 20 62 79 74 65 73 e2 80 a6  sixteen bytes...\n' +
        '00000010  20 ff 00                                          ..\n',
    });
    assert.equal(formatValue(Buffer.from('a\x1b[31mb')).form, 'binary');
  });
});
