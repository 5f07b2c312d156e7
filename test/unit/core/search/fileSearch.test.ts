import assert from 'node:assert/strict';
import { FileSearch, skipReasonOf } from '../../../../src/core/search/fileSearch';
import { MAX_FILE_BYTES } from '../../../../src/core/contents/storedFile';
import { containsText } from '../../../../src/core/contents/textSearch';

const KEY = '-----BEGIN EC PRIVATE KEY-----\nMC4C\n-----END EC PRIVATE KEY-----\n';

/** Returns the result, which must be the same for blocks of any size. */
function outcomeOf(content: string, text: string, secrets = false) {
  const bytes = Buffer.from(content);
  const outcomes = [1, 2, 7, 31, 101, bytes.length].map((size) => {
    const search = new FileSearch(Buffer.from(text), secrets);
    for (let at = 0; at < bytes.length; at += size) search.push(bytes.subarray(at, at + size));
    return search.finish();
  });
  assert.equal(new Set(outcomes).size, 1, outcomes.join());
  return outcomes[0];
}

describe('Searching a streamed file', () => {
  it('finds a text that spans blocks', () => {
    const long = 'ab'.repeat(150);
    assert.equal(outcomeOf(`one ${long} two`, `${long} t`), 'match');
    assert.equal(outcomeOf(`one ${long} two`, 'three'), 'noMatch');
  });

  it('ignores case in any script, also in JSON’s escapes', () => {
    assert.equal(outcomeOf('image: shop/web:4.1', 'Shop/Web:4.1'), 'match');
    assert.equal(outcomeOf('in MÜNCHEN und Köln', 'münchen UND KÖLN'), 'match');
    assert.equal(outcomeOf('"M\\u00dcNCHEN"', 'münchen'), 'match');
    // The Kelvin sign has three bytes, and its lower case has one.
    assert.equal(outcomeOf('at \u212a\u212a\u212a\u212a.', 'kkkk'), 'match');
    // In lower case, a sigma at the end of a word is another letter.
    assert.equal(outcomeOf('ΟΔΟΣΑ', 'ΟΔΟΣ'), 'match');
    assert.equal(outcomeOf('München', 'Munchen'), 'noMatch');
    assert.ok(containsText(Buffer.from('\xff\xc3SHOP', 'latin1'), Buffer.from('shop')));
  });

  it('finds a text in all escapes of JSON, also in nested JSON', () => {
    const text = 'a&<"\\/ü\n😀z';
    const escaped = (characters: RegExp, hex = (digits: string) => digits) =>
      JSON.stringify(text).replace(
        characters,
        (one) => `\\u${hex(one.charCodeAt(0).toString(16).padStart(4, '0'))}`,
      );
    const forms = [
      JSON.stringify(text),
      escaped(/[&<]/g),
      escaped(/[^ -~]/g),
      escaped(/[^ -~]/g).replace('/', '\\/'),
      escaped(/[&<az]|[^ -~]/g, (digits) => digits.toUpperCase()).replace('\\"', '\\u0022'),
    ];
    for (let form of forms) {
      assert.equal(JSON.parse(form), text);
      for (let level = 1; level <= 4; level++, form = JSON.stringify({ inner: form })) {
        assert.equal(outcomeOf(`\\ ${form}`, text), 'match', form);
        assert.equal(outcomeOf(form, text.replace('\\', '\\\\\\')), 'noMatch', form);
        assert.ok(containsText(Buffer.from(form), Buffer.from(text)), form);
      }
    }
  });

  it('searches private keys only on request, and the text around them always', () => {
    const content = `before ${KEY} between ${KEY} after`;
    assert.equal(outcomeOf(content, 'MC4C'), 'masked');
    assert.equal(outcomeOf(content, 'MC4C', true), 'match');
    assert.equal(outcomeOf(content, 'nowhere', true), 'noMatch');
    for (const text of ['before', 'BEGIN EC', 'END EC', 'between', 'after']) {
      assert.equal(outcomeOf(content, text), 'match', text);
    }
    assert.equal(outcomeOf('-----BEGIN PRIVATE KEY-----\nMC4C', 'MC4C'), 'masked');
  });

  it('does not find a password, also far into a file', () => {
    assert.equal(outcomeOf('MODE=fast\nDB_PASSWORD=hunter2\n', 'hunter2'), 'masked');
    const search = new FileSearch(Buffer.from('hunter2'), false);
    search.push(Buffer.from(`${'line\n'.repeat(500_000)}DB_PASSWORD=hunter2\n`));
    assert.equal(search.finish(), 'masked');
  });

  it('skips a binary file, even if the text comes before its first zero byte', () => {
    assert.equal(outcomeOf(`text${' '.repeat(7995)}\0`, 'text'), 'binary');
    assert.equal(outcomeOf(`${' '.repeat(8000)}\0text`, 'text'), 'match');
  });

  it('skips large and sparse files without reading them', () => {
    assert.equal(skipReasonOf({ path: 'a', size: MAX_FILE_BYTES + 1 }, false), 'large');
    assert.equal(skipReasonOf({ path: 'a', size: 1, isSparse: true }, false), 'binary');
    assert.equal(skipReasonOf({ path: 'a', size: MAX_FILE_BYTES }, false), undefined);
  });
});
