import assert from 'node:assert/strict';
import {
  interpolate,
  withEnvFiles,
} from '../../../../../../src/systems/docker/compose/files/variables';

describe('the variables of a Compose project', () => {
  it('replaces variables with their defaults and alternatives, and guesses no unknown one', () => {
    const variables = new Map(Object.entries({ A: 'a', EMPTY: '' }));
    const expected = {
      '$A/${A}.env': 'a/a.env',
      '${B:-b}${EMPTY:-e}${EMPTY-x}${A:-x}': 'bea',
      '${B:-${C:-${A}}/c}': 'a/c',
      '${A:-${B}}': 'a',
      '${A:+yes}${B:+no}${EMPTY+set}': 'yesset',
      '${A:?needed}': 'a',
      '$$A}': '$A}',
      '${B}/x': undefined,
      '${B:?needed}': undefined,
      '${A': undefined,
    };
    for (const [template, text] of Object.entries(expected)) {
      assert.equal(interpolate(template, variables), text, template);
    }
  });

  it('reads env files with quotes, comments and Windows line ends', () => {
    const text = [
      '# A=comment',
      'export A=one # why',
      'B = "${A}/two" # why',
      "C='${A}",
      "D=inside'",
      'E: colon',
      'FIXED=file',
      'F=${SHELL_ONLY}',
    ].join('\r\n');
    const variables = withEnvFiles(new Map([['FIXED', 'kept']]), [text, 'E=later']);
    assert.deepEqual(Object.fromEntries(variables), {
      FIXED: 'kept',
      A: 'one',
      B: 'one/two',
      C: '${A}\r\nD=inside',
      E: 'later',
    });
  });

  it('drops a value that doubles in each line', () => {
    assert.equal(withEnvFiles(new Map(), [`A=x\n${'A=$A$A\n'.repeat(100)}`]).size, 0);
  });
});
