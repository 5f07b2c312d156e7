import assert from 'node:assert/strict';
import type { Recovery } from '../../../../../src/core/ports';
import type { UnfinishedRestore } from '../../../../../src/core/model/restoreRecord';
import { backup, cluster, ID, paramsOfCall, run, type CliScenario } from '../../mocks';

const healthy = { health: 'healthy' as const, servers: [], warnings: [] };

/** A cluster with a restore that is unfinished until its files are kept. */
function halfRestored(more: CliScenario = {}): CliScenario {
  let unfinished: UnfinishedRestore[] = [
    {
      since: '2026-11-20T12:00:00.000Z',
      halfRestored: ['volume/node1/data'],
      stopped: ['service db'],
      mayBeRunning: false,
      finish: [{ backup: ID, choices: {} }],
      back: [],
    },
  ];
  return {
    backups: [backup()],
    operations: {
      status: () => Promise.resolve({ ...healthy, ...(unfinished.length > 0 && { unfinished }) }),
      unfinished: () => Promise.resolve(unfinished),
      resume: ({ keepsFiles }) => {
        if (keepsFiles) unfinished = [];
        return Promise.resolve([]);
      },
    },
    ...more,
  };
}

describe('repair', () => {
  it('shows a problem with its commands, and changes nothing without a terminal', async () => {
    const outcome = await run(['repair'], halfRestored());
    assert.match(
      outcome.out,
      /^prod: A restore is unfinished[^]*"cluster-backup repair prod --finish"/,
    );
    assert.deepEqual([outcome.code, paramsOfCall(outcome, 'resume')], [4, undefined]);
  });

  it('runs the selected step after its own confirmation, and looks again', async () => {
    const { code, out, err } = await run(['repair'], halfRestored({ typed: '2\nprod' }));
    assert.match(
      err,
      /1\. Finish the restore[^]*2\. Keep what is half restored[^]*Type the cluster's name/,
    );
    assert.match(out, /kept as they are\.\n\nNothing to repair in prod\.\n$/);
    assert.equal(code, 0);
  });

  it('ends with the exit code of a step that is not confirmed', async () => {
    const { code, err } = await run(['repair'], halfRestored({ typed: '2\nno' }));
    assert.deepEqual([code, err.match(/cli\.notConfirmed/g)?.length], [130, 1]);
  });

  it('changes nothing on Enter, and asks again after a number that is no step', async () => {
    for (const [typed, code] of [
      ['', 4],
      ['7\n', 4],
    ] as const) {
      const outcome = await run(['repair'], halfRestored({ typed }));
      assert.deepEqual([outcome.code, paramsOfCall(outcome, 'resume')], [code, undefined]);
      assert.equal(outcome.err.includes('Enter a number from 1 to 2.'), typed !== '');
    }
  });

  it('cleans up without a terminal', async () => {
    const outcome = await run(['repair', 'prod', '--clean-up'], halfRestored());
    assert.equal(outcome.code, 0, outcome.err);
    assert.notEqual(paramsOfCall(outcome, 'resume'), undefined);
  });

  it('shows the steps of a recovery, and runs one', async () => {
    const step = { id: 'force', title: 'Force a new cluster', detail: '', commands: [] };
    const recovery: Recovery = {
      summary: 'One of three managers responds.',
      state: 'lost',
      steps: [{ ...step, state: 'next', destructive: true, automatic: true }],
    };
    const world: CliScenario = {
      config: { clusters: [cluster({ system: 'parted' })] },
      backups: [backup()],
      operations: {
        status: () => Promise.resolve({ ...healthy, health: 'noLeader' }),
        recovery: () => Promise.resolve(recovery),
        recover: () => Promise.resolve({ ...recovery, state: 'healthy' }),
      },
    };
    assert.match((await run(['repair'], world)).out, /^prod: One of three[^]*--step force/);
    const outcome = await run(['repair', '--step', 'force', '--yes'], world);
    assert.equal((paramsOfCall(outcome, 'recover') as { step: string }).step, 'force');
  });

  it('refuses an option that the step would ignore', async () => {
    for (const flags of [
      '--acknowledge --dry-run',
      '--step a --dry-run',
      '--finish --refill',
      '--yes',
      '--from /mnt',
    ]) {
      const { code, calls } = await run(['repair', 'prod', ...flags.split(' ')], halfRestored());
      assert.deepEqual([code, calls], [2, []], flags);
    }
  });

  it('needs a name for a step if there are several clusters', async () => {
    const config = { clusters: [cluster(), cluster({ name: 'test' })] };
    const { code, err } = await run(['repair', '--keep', '--yes'], halfRestored({ config }));
    assert.equal(code, 2);
    assert.match(err, /needs the name of a cluster/);
  });
});
