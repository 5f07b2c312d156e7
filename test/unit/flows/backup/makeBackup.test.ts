import assert from 'node:assert/strict';
import { configErrors } from '../../../../src/core/config/configErrors';
import { coreErrors, toErrorInfo } from '../../../../src/core/errors';
import { makeBackup, type ConfirmedChanges } from '../../../../src/flows/backup/makeBackup';
import type { ConfirmQuestion } from '../../../../src/flows/dialog';
import { backup, run } from '../../cli/mocks';

const OTHER_CLUSTER = coreErrors.otherCluster({ message: 'It is another cluster.' });
const OTHER_PASSPHRASE = configErrors.otherPassphrase({ message: 'It is another passphrase.' });

/** @param errors those of the first backups; the next one succeeds */
async function stepsOf(errors: Error[], { answer = true, canAsk = true, yes = false } = {}) {
  const steps: string[] = [];
  const backUp = async (confirmed: ConfirmedChanges) => {
    steps.push(['back up', ...Object.keys(confirmed)].join(' '));
    const error = errors.shift();
    if (error) throw error;
    return { backup: backup() };
  };
  const confirm = async ({ id }: ConfirmQuestion) => {
    steps.push(`${id}?`);
    return answer;
  };
  await makeBackup(backUp, { canAsk, confirm, confirmByName: confirm }, 'prod', { yes }).catch(
    (error: unknown) => steps.push(toErrorInfo(error).code),
  );
  return steps.join(', ');
}

describe('A backup after a change of the cluster or the passphrase', () => {
  it('is made after each change was confirmed', async () => {
    assert.equal(
      await stepsOf([OTHER_CLUSTER, OTHER_PASSPHRASE]),
      'back up, newCluster?, back up newCluster, newPassphrase?, back up newCluster newPassphrase',
    );
  });

  it('ends with the refusal if the user declines, or if confirming has not helped', async () => {
    assert.equal(
      await stepsOf([OTHER_PASSPHRASE], { answer: false }),
      'back up, newPassphrase?, config.otherPassphrase',
    );
    assert.equal(
      await stepsOf([OTHER_CLUSTER, OTHER_CLUSTER]),
      'back up, newCluster?, back up newCluster, core.otherCluster',
    );
  });

  it('is refused without a question in a script, and with --yes', async () => {
    for (const script of [{ canAsk: false }, { yes: true }])
      assert.equal(await stepsOf([OTHER_CLUSTER], script), 'back up, core.otherCluster');
  });

  for (const [error, typed, confirmed] of [
    [OTHER_CLUSTER, 'prod', 'newCluster'],
    [OTHER_PASSPHRASE, 'yes', 'knownPassphrase'],
  ] as const) {
    it(`is confirmed in a terminal with "${typed}", and not with Enter`, async () => {
      const operations = {
        backup: async (params: { [key in typeof confirmed]?: boolean | undefined }) =>
          params[confirmed] ? { backup: backup() } : Promise.reject(error),
      };
      const made = await run(['backup', 'prod'], { operations, typed });
      assert.equal(made.code, 0, made.err);
      assert.ok(made.err.includes(error.message), made.err);
      assert.notEqual((await run(['backup', 'prod'], { operations, typed: '' })).code, 0);
    });
  }
});
