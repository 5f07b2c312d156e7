import assert from 'node:assert/strict';
import type { BackupPlan } from '../../../../../src/core/ports';
import { backup, type CliScenario, cluster, paramsOfCall, run } from '../../mocks';

const plan: BackupPlan = {
  on: 'two',
  candidates: [
    { name: 'two', description: 'not the leader, healthy' },
    { name: 'one', description: 'leader, healthy' },
  ],
  items: [
    { severity: 'info', code: 'sys.notIncluded', title: 'Not in it: the rest' },
    { severity: 'warning', code: 'sys.stops', title: 'It stops', detail: 'For a while.' },
  ],
};
const blocked: BackupPlan = {
  ...plan,
  items: [
    ...plan.items,
    { severity: 'blocker', code: 'sys.busy', title: 'Another one runs', detail: 'Wait for it' },
  ],
};
const world = (planned: BackupPlan): CliScenario => ({
  config: { clusters: [cluster({ name: 'prod', system: 'announcing' })] },
  operations: {
    planBackup: () => Promise.resolve(planned),
    backup: () => Promise.resolve({ backup: backup() }),
  },
});

describe('backup with a backup plan', () => {
  it('prints the plan first, and backs up on the node that --on names', async () => {
    const outcome = await run(['backup', 'prod', '--on', 'two'], world(plan));
    assert.equal(outcome.code, 0, outcome.err);
    assert.match(
      outcome.err,
      /WARNING: It stops \[sys\.stops\]\n {2}For a while\.\nnote: Not in it/,
    );
    assert.doesNotMatch(outcome.out, /It stops/);
    assert.equal((paramsOfCall(outcome, 'backup') as { on?: string }).on, 'two');
    assert.equal((paramsOfCall(outcome, 'planBackup') as { on?: string }).on, 'two');
  });

  it('prints the command that answers a blocker, for this cluster alone', async () => {
    const questions = [{ answer: 'pause', title: 'Longest pause', value: '60' }];
    const items = [
      { severity: 'blocker', code: 'sys.pause', title: 'Too long', questions },
    ] as const;
    const { err } = await run(['backup', '--all'], world({ items: [...items] }));
    assert.match(err, /^ {2}cluster-backup backup prod --answer pause=60$/m);
  });

  it('prints no plan with --quiet, and only JSON on stdout with --json', async () => {
    const quiet = await run(['backup', 'prod', '--quiet'], world(plan));
    assert.equal(quiet.err, '');
    const json = await run(['backup', 'prod', '--json'], world(plan));
    assert.equal(json.code, 0, json.err);
    assert.ok('backup' in (JSON.parse(json.out) as object));
  });

  it('stops after the plan with --dry-run', async () => {
    const outcome = await run(['backup', 'prod', '--dry-run'], world(plan));
    assert.equal(outcome.code, 0, outcome.err);
    assert.match(outcome.out, /Plan: back up cluster "prod" on two\n[^]*\nWARNING: It stops/);
    assert.match(outcome.out, /--on NAME\):\none {2}leader, healthy/);
    assert.ok(!outcome.calls.some(({ name }) => name === 'backup'));
    const json = await run(['backup', 'prod', '--dry-run', '--json'], world(plan));
    assert.deepEqual(JSON.parse(json.out), { plan });
  });

  it('starts no backup if there is a blocker', async () => {
    for (const flags of [[], ['--dry-run']]) {
      const outcome = await run(['backup', 'prod', ...flags], world(blocked));
      assert.equal(outcome.code, 3, outcome.err);
      assert.match(outcome.err, /Another one runs \[sys\.busy\].*Wait for it\./s);
      assert.ok(!outcome.calls.some(({ name }) => name === 'backup'));
    }
  });

  it('treats --on as a usage error if the cluster type offers no choice', async () => {
    const outcome = await run(['backup', 'prod', '--on', 'x'], {
      operations: { backup: () => Promise.resolve({ backup: backup() }) },
    });
    assert.equal(outcome.code, 2);
  });
});
