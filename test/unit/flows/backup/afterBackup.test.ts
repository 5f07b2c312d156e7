import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import type { PolicyConfig } from '../../../../src/core/config/policy';
import type { PrunePlan } from '../../../../src/core/operations/prune/prune';
import { copyAndPrune } from '../../../../src/flows/backup/afterBackup';
import { platform } from '../../cli/mocks';

async function stepsOf(before: PolicyConfig, after = before, { keep = false } = {}) {
  const steps: string[] = [];
  const storage = {
    plan: async () => ({ items: [{ id: 'old', keep }] }) as PrunePlan,
    async prune({ items }: PrunePlan) {
      steps.push('prune');
      return { removed: items, frees: 0 };
    },
  };
  await copyAndPrune(
    {
      async copy() {
        await setImmediate();
        steps.push('copied');
      },
      currentCluster: async (name) => ({
        config: { name, policy: after },
        definition: platform,
        open: async () => storage,
      }),
      reportingFailure: (prune) => prune(),
    },
    { note: (text) => void steps.push(text), timeText: String },
    [{ name: 'prod', policy: before }],
  );
  return steps;
}

describe('After a manual backup', () => {
  it('older backups are deleted only after the copying', async () => {
    const steps = await stepsOf({ keepManual: 1 });
    assert.deepEqual(steps, ['copied', 'prune', 'Deleted 1 backup of cluster "prod".']);
  });

  it('nothing is pruned without a limit, or if the policy keeps all backups', async () => {
    assert.deepEqual(await stepsOf({}), ['copied']);
    assert.deepEqual(await stepsOf({ keepManual: 1 }, undefined, { keep: true }), ['copied']);
  });

  it('a limit that was removed during the backup deletes nothing', async () => {
    assert.deepEqual(await stepsOf({ keepManual: 1 }, {}), ['copied']);
  });
});
