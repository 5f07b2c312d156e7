import assert from 'node:assert/strict';
import { percentText } from '../../../../src/webview/components/format';
import { pageText } from '../../../../src/text/escape';
import { counted } from '../../../../src/text/figures';

describe('Figures on a page', () => {
  it('show exact byte counts', () => {
    assert.equal(counted(24_900, 'byte'), '24,900 bytes');
    assert.equal(counted(1, 'byte'), '1 byte');
  });

  it('never round a share above zero down to 0%', () => {
    assert.equal(percentText(0, 100, 'en'), '0%');
    assert.equal(percentText(1, 0, 'en'), '0%');
    assert.equal(percentText(1, 1_000_000, 'en'), '< 0.1%');
    assert.equal(percentText(1, 3, 'en'), '33.3%');
    assert.equal(percentText(3, 3, 'en'), '100%');
  });
});

describe('Names of keys on a page', () => {
  it('are unchanged if they are readable', () => {
    assert.equal(pageText('app/käse 日本 🙂'), 'app/käse 日本 🙂');
  });

  it('have invisible and direction-changing characters escaped', () => {
    assert.equal(pageText('a\0b\nc\x7f'), 'a\\x00b\\x0ac\\x7f');
    assert.equal(pageText('a\u202eb\u200b'), 'a\\u{202e}b\\u{200b}');
  });
});
