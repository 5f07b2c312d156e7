import assert from 'node:assert/strict';
import { paramsOfCall, run } from '../../mocks';

describe('completion', () => {
  // The words as shells pass them. Bash splits "--config=FILE".
  for (const words of [
    ['--config', '~/my\\ clusters.jsonc'],
    ['--config=~/my\\ clusters.jsonc'],
    ['--config', '=', '~/my\\ clusters.jsonc'],
  ]) {
    it(`offers the clusters of the file that the command line names: ${words.join(' ')}`, async () => {
      const env = { HOME: '/home/me' };
      const outcome = await run(['complete', '--', ...words, 'backup', 'p'], { env });
      assert.equal(outcome.out, 'prod\n');
      assert.match(
        String(paramsOfCall(outcome, 'readConfig')),
        /^(C:)?[\\/]home[\\/]me[\\/]my clusters\.jsonc$/,
      );
    });
  }

  it('otherwise offers the clusters of the default file', async () => {
    const outcome = await run(['complete', '--', 'backup', '']);
    assert.equal(outcome.out, 'prod\n');
    assert.equal(paramsOfCall(outcome, 'readConfig'), '/home/me/cluster-backup.jsonc');
  });
});
