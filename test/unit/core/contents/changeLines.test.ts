import assert from 'node:assert/strict';
import { versionLines } from '../../../../src/core/contents/changeLines';
import type { ShownVersion } from '../../../../src/core/contents/changeTexts';

const version = (value: string): ShownVersion => ({
  kind: 'key',
  size: value.length,
  content: { bytes: Buffer.from(value), facts: {} },
});
const SIGNS = { same: ' ', added: '+', removed: '-', gap: '…' };

/** The changed part of a line is in brackets. */
function differenceOf(before: string | undefined, after: string | undefined) {
  const [was, is] = [before, after].map((one) => (one === undefined ? one : version(one)));
  return versionLines(is, { before: was }).difference?.lines.map(({ kind, text, changed }) => {
    const marked =
      changed && `${text.slice(0, changed[0])}[${text.slice(...changed)}]${text.slice(changed[1])}`;
    return SIGNS[kind] + (marked ?? text);
  });
}

const numbered = (count: number, prefix = '') =>
  Array.from({ length: count }, (_, at) => `${prefix}${at}`).join('\n');

describe('the lines of a version', () => {
  it('mark the words that changed', () => {
    assert.deepEqual(differenceOf('host db1:5432', 'host db2:5432'), [
      '-host [db1]:5432',
      '+host [db2]:5432',
    ]);
  });

  it('leave out unchanged lines that are far from a change', () => {
    const lines = differenceOf(numbered(30), numbered(30).replace('20', 'x'));
    assert.deepEqual(lines, ['…', ' 18', ' 19', '-20', '+x', ' 21', ' 22']);
  });

  it('show all of an added and of a deleted value', () => {
    assert.deepEqual(differenceOf(undefined, 'a\nb'), ['+a', '+b']);
    assert.deepEqual(differenceOf('a\nb', undefined), ['-a', '-b']);
  });

  it('cut a long line around its change', () => {
    const [, added = ''] =
      differenceOf(
        `${'a '.repeat(5000)}old${' z'.repeat(5000)}`,
        `${'a '.repeat(5000)}new${' z'.repeat(5000)}`,
      ) ?? [];
    assert.match(added, /^\+…(a ){20}\[new\]( z){1,200} ?…$/);
  });

  it('count the lines over the limit', () => {
    const { value } = versionLines(version(numbered(1000)));
    assert.deepEqual([value.lines.length, value.more], [200, 800]);
  });

  it('have no difference if nearly all lines of a long value changed', () => {
    assert.equal(differenceOf(numbered(3000, 'a'), numbered(3000, 'b')), undefined);
  });

  it('describe a binary value instead of showing it', () => {
    const { value, isBinary } = versionLines(version('\0\x01\x02'));
    assert.deepEqual([isBinary, value.lines[0]?.text], [true, '(3 bytes, not shown)']);
  });

  it('make characters visible that would reorder the text', () => {
    assert.deepEqual(differenceOf(undefined, 'a\u202eb'), ['+a\\u{202e}b']);
  });
});
