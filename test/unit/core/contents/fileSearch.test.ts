import assert from 'node:assert/strict';
import { FileSearch, skipReasonOf } from '../../../../src/core/contents/fileSearch';
import { MAX_FILE_BYTES } from '../../../../src/core/contents/storedFile';

const KEY = '-----BEGIN EC PRIVATE KEY-----\nMC4C\n-----END EC PRIVATE KEY-----\n';

/** Returns the result, which must be the same for blocks of any size. */
function outcomeOf(content: string, text: string, secrets = false) {
  const bytes = Buffer.from(content);
  const outcomes = [1, 2, 7, 31, 101, bytes.length].map((size) => {
    const search = new FileSearch([Buffer.from(text)], secrets);
    for (let at = 0; at < bytes.length; at += size) search.push(bytes.subarray(at, at + size));
    return search.outcome;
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

  it('skips a binary file, even if the text comes before its first zero byte', () => {
    assert.equal(outcomeOf(`text${' '.repeat(7995)}\0`, 'text'), 'binary');
    assert.equal(outcomeOf(`${' '.repeat(8000)}\0text`, 'text'), 'match');
  });

  it('skips large and sparse files without reading them', () => {
    assert.equal(skipReasonOf({ size: MAX_FILE_BYTES + 1 }), 'large');
    assert.equal(skipReasonOf({ size: 1, isSparse: true }), 'binary');
    assert.equal(skipReasonOf({ size: MAX_FILE_BYTES }), undefined);
  });
});
