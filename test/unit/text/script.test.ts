import assert from 'node:assert/strict';
import { shellScript, withoutComments } from '../../../src/text/script';

describe('shellScript', () => {
  it('sets quoted variables before the files, also those without a value', () => {
    const script = shellScript(['one\n', 'two\n'], { name: "it's $x", count: 0, none: undefined });
    assert.equal(script, "name='it'\\''s $x'\ncount=0\nnone=''\none\ntwo");
  });

  it('leaves out the comments of files, but no line of a value', () => {
    const script = shellScript(['#!/bin/sh\n# Why.\nrun\n  # How.\nend'], { text: 'a\n# b' });
    assert.equal(script, "text='a\n# b'\nrun\nend");
  });
});

describe('withoutComments', () => {
  it('keeps a mark that does not begin its line', () => {
    assert.equal(withoutComments('echo $# "${a#b}"\n', '#'), 'echo $# "${a#b}"');
    assert.equal(withoutComments("-- Why.\nSELECT '--';\n", '--'), "SELECT '--';");
  });
});
