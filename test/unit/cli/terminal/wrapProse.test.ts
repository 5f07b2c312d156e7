import assert from 'node:assert/strict';
import { processTerminal } from '../../../../src/cli/terminal/terminal';
import { wrapProse } from '../../../../src/cli/terminal/wrapProse';

function wrap(text: string, stderr = true): string[] {
  const isTerminal = { stdin: false, stdout: false, stderr };
  const terminal = { ...processTerminal(), isTerminal, hasWidth: true, columns: () => 24 };
  return wrapProse(text, terminal).split('\n');
}

describe('Wrapping messages', () => {
  const command = 'cluster-backup repair prod --refill';

  it('breaks at words, and keeps the space after a prompt', () => {
    const prompt = 'Type the name of the cluster to confirm: ';
    assert.deepEqual(wrap(prompt), ['Type the name of the', '  cluster to confirm: ']);
    assert.deepEqual(wrap(prompt, false), [prompt]);
  });

  it('puts a long command on a line of its own', () => {
    assert.deepEqual(wrap(`Run "${command}" now.`), ['Run', `  "${command}"`, '  now.']);
    assert.deepEqual(wrap(`1. Download: ${command}`), ['1. Download:', `  ${command}`]);
    assert.deepEqual(wrap(`Run:\n  ${command}`), ['Run:', `  ${command}`]);
  });
});
