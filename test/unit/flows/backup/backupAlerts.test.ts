import assert from 'node:assert/strict';
import { type ErrorCategory, fromErrorInfo } from '../../../../src/core/errors';
import { withBackupAlerts } from '../../../../src/flows/backup/backupAlerts';
import { cluster } from '../../cli/mocks';
import { coreContext } from '../../core/mocks';

describe('a manual backup that fails', () => {
  async function isReported(code: string, category: ErrorCategory = 'usage'): Promise<boolean> {
    const sent: unknown[] = [];
    const sender = {
      stored: () => Promise.resolve(undefined),
      log: coreContext().log,
      send: (params: unknown) => Promise.resolve(void sent.push(params)),
    };
    const config = cluster({ policy: { notices: [{ webhook: 'https://example.com/hook' }] } });
    const error = fromErrorInfo({ code, category, message: 'It failed.', next: 'Try again.' });
    const work = () => Promise.reject(error);
    await assert.rejects(withBackupAlerts(config, sender, work, Boolean), error);
    return sent.length > 0;
  }

  it('is reported if a file of the configuration is missing or unusable', async () => {
    for (const code of ['config.unreadable', 'openpgp.badKey', 'http.badCaFile'])
      assert.equal(await isReported(code), true, code);
  });

  it('is not reported if the command was cancelled or mistyped', async () => {
    assert.equal(await isReported('core.cancelled', 'cancelled'), false);
    for (const code of ['cli.usage', 'core.badLabel', 'swarm.unknownItem'])
      assert.equal(await isReported(code), false, code);
  });
});
