import assert from 'node:assert/strict';
import { printable } from '../../../src/text/escape';
import { utcTimeText } from '../../../src/text/terminal';

describe('Text formatting for the command line', () => {
  it('shows times in UTC, to the second', () => {
    assert.equal(utcTimeText('2026-11-20T12:00:00+02:00'), '2026-11-20 10:00:00Z');
  });

  it('escapes terminal control characters', () => {
    assert.equal(
      printable('a\x1b[2Jb\u202ec\r\n\td\u009b'),
      'a\\u{1b}[2Jb\\u{202e}c\\u{0d}\n\td\\u{9b}',
    );
  });
});
