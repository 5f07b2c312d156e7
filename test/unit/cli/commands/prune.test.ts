import assert from 'node:assert/strict';
import type { Operations } from '../../../../src/runtime/operations';
import type { PrunePlan } from '../../../../src/core/operations/prune/prune';
import { toPolicyBackup } from '../../../../src/core/backups/policyBackup';
import { backup, type CliScenario, cluster, ID, OTHER_ID, paramsOfCall, run } from '../mocks';

const POLICY = { schedules: [{ interval: '1d', count: 7 }] };
const item = (id: string, keep: boolean, why: string, holds: string[] = keep ? ['1d'] : []) => ({
  id,
  file: `${id}.snap`,
  created: '2026-11-20T12:00:00.000Z',
  bytes: 2_000_000,
  keep,
  holds,
  why,
});

function plan(changes: Partial<PrunePlan> = {}): PrunePlan {
  const items = [
    item(ID, true, 'newest of its day'),
    item(OTHER_ID, false, 'the policy keeps only 7 daily backups'),
  ];
  return {
    cluster: 'prod',
    at: '2026-11-21T12:00:00.000Z',
    policy: POLICY,
    items,
    frees: 2_000_000,
    ...changes,
  };
}

const STOPPED = plan({
  items: [
    item(ID, true, 'the newest', ['1d']),
    item(
      OTHER_ID,
      true,
      'kept for now; would be deleted because: the policy keeps only 1 daily backup',
      ['guard'],
    ),
  ],
  frees: 0,
  stopped: { code: 'newestUnverified', text: 'The newest is unverified.', next: 'Verify it.' },
});

function world(planned = plan(), more: CliScenario = {}): CliScenario {
  const operations: Partial<Operations> = {
    planPrune: () => Promise.resolve(planned),
    prune: () => Promise.resolve({ removed: planned.items.slice(1), frees: planned.frees }),
  };
  return { config: { clusters: [cluster({ policy: POLICY })] }, operations, ...more };
}

describe('pruning after a manual backup', () => {
  it('ends the backup with 4 if it fails', async () => {
    const operations: Partial<Operations> = {
      backup: () => Promise.resolve({ backup: backup() }),
      planPrune: () => Promise.reject(new Error('no access')),
    };
    const config = { clusters: [cluster({ policy: { keepManual: 1 } })] };
    const { code, err } = await run(['backup', 'prod'], { config, operations });
    assert.match(err, /pruning did not finish/);
    assert.equal(code, 4);
  });
});

describe('cluster-backup prune', () => {
  it('shows all backups with reasons, and stops there with --dry-run', async () => {
    const outcome = await run(['prune', 'prod', '--dry-run'], world());
    assert.equal(outcome.code, 0, outcome.err);
    assert.match(outcome.out, new RegExp(`${ID} .* keep +1d +newest of its day`));
    assert.match(
      outcome.out,
      new RegExp(`${OTHER_ID} .* DELETE +- +the policy keeps only 7 daily backups`),
    );
    assert.match(
      outcome.out,
      /Pruning "prod" deletes 1 of 2 backups \(2\.00 MB\): .* It keeps 1 backup\./,
    );
    assert.equal(paramsOfCall(outcome, 'prune'), undefined);
    assert.deepEqual(paramsOfCall(outcome, 'planPrune'), {
      backupFolder: '/vault',
      cluster: 'prod',
      policy: POLICY,
    });
  });

  it('shows how many copies each location is expected to have', async () => {
    const policy = { ...POLICY, copies: [{ to: 's3://box/a?region=eu' }] };
    const { operations, ...rest } = world();
    const policyBackups = () => Promise.resolve([toPolicyBackup(backup())]);
    const outcome = await run(['prune', 'prod', '--dry-run'], {
      ...rest,
      config: { clusters: [cluster({ policy })] },
      operations: { ...operations, policyBackups },
    });
    assert.match(outcome.out, /^s3:\/\/box\/a: 1 copy expected now, .* within the year\./m);
  });

  it('names the newest restorable backup that is kept', async () => {
    const good = plan({ lastGood: '2026-11-20T12:00:00.000Z' });
    const { out } = await run(['prune', 'prod', '--dry-run'], world(good));
    assert.match(out, /keeps 1 backup\b.* newest .*can be restored.* 2026-11-20 12:00:00Z/);
  });

  it('deletes only what was shown, once the number is typed', async () => {
    const outcome = await run(['prune', 'prod'], world(plan(), { typed: '1' }));
    assert.equal(outcome.code, 0, outcome.err);
    assert.deepEqual((paramsOfCall(outcome, 'prune') as { plan: unknown }).plan, plan());
    assert.match(outcome.out, /Deleted 1 backup .*"prod".*\b2\.00 MB/);
  });

  it('deletes nothing if the wrong text is typed or there is no terminal', async () => {
    const other = await run(['prune', 'prod'], world(plan(), { typed: 'yes' }));
    assert.equal(other.code, 130);
    const nobody = await run(['prune', 'prod'], world());
    assert.equal(nobody.code, 2);
    assert.match(nobody.err, /cli\.confirmationNeeded/);
    for (const one of [other, nobody]) assert.equal(paramsOfCall(one, 'prune'), undefined);
  });

  it('asks nothing if there is nothing to delete', async () => {
    const nothing = plan({ items: [item(ID, true, 'newest')], frees: 0 });
    const outcome = await run(['prune', 'prod', '--yes'], world(nothing));
    assert.equal(outcome.code, 0);
    assert.match(outcome.out, /Nothing to prune.*"prod" keeps .*\b1 backup\b/);
    assert.equal(paramsOfCall(outcome, 'prune'), undefined);
  });

  it('exits with 3 and a next step if a guard stops the deletion', async () => {
    for (const args of [['--dry-run'], ['--yes']]) {
      const outcome = await run(['prune', 'prod', ...args], world(STOPPED));
      assert.equal(outcome.code, 3);
      assert.match(outcome.out, / keep +guard +kept for now/);
      assert.match(
        outcome.err,
        /The newest is unverified\. \[core\.pruneStopped\]\nNext: Verify it\./,
      );
      assert.equal(paramsOfCall(outcome, 'prune'), undefined);
    }
  });

  it('exits with 0 if a guard applies but nothing would be deleted', async () => {
    const stopped = { code: 'noPolicy', text: 'No numbers.', next: 'Add some.' } as const;
    const silent = plan({ items: [item(ID, true, 'manual')], frees: 0, stopped });
    const outcome = await run(['prune', 'prod', '--dry-run'], world(silent));
    assert.equal(outcome.code, 0);
    assert.match(outcome.out, /No numbers\. Add some\./);
  });

  it('accepts other policy numbers only for a dry run', async () => {
    const tried = ['--schedule', '30s=5', '--manual-count', '2', '--max-backups', '9'];
    const outcome = await run(['prune', 'prod', '--dry-run', ...tried], world());
    assert.equal(outcome.code, 0, outcome.err);
    assert.deepEqual((paramsOfCall(outcome, 'planPrune') as { policy: unknown }).policy, {
      schedules: [{ interval: '30s', count: 5 }],
      manualCount: 2,
      maxBackups: 9,
    });
    const real = await run(['prune', 'prod', '--yes', ...tried], world());
    assert.equal(real.code, 2);
    assert.match(real.err, /only .*dry run/);
    assert.equal(paramsOfCall(real, 'planPrune'), undefined);
  });

  it('prunes exactly the clusters that have a policy with --all', async () => {
    const clusters = [
      cluster({ name: 'one', policy: POLICY }),
      cluster({ name: 'two' }),
      cluster({ name: 'three', policy: POLICY }),
    ];
    const outcome = await run(['prune', '--all', '--yes', '--json'], {
      ...world(),
      config: { clusters },
    });
    assert.equal(outcome.code, 0, outcome.err);
    const names = outcome.calls.flatMap(({ name, p }) =>
      name === 'prune' ? [(p as { cluster: string }).cluster] : [],
    );
    assert.deepEqual(names, ['one', 'three']);
    const { prunes } = JSON.parse(outcome.out) as { prunes: { removed: unknown[] }[] };
    assert.deepEqual(
      prunes.map(({ removed }) => removed.length),
      [1, 1],
    );
  });

  it('reports a missing cluster name, a missing policy and an invalid policy', async () => {
    const of = (args: string[], config: CliScenario['config']) =>
      run(['prune', '--dry-run', ...args], { ...world(), config: config ?? {} });
    assert.match((await of([], {})).err, /No cluster was named/);
    assert.match((await of(['prod', '--all'], {})).err, /not both/);
    assert.match((await of(['prod'], { clusters: [cluster()] })).err, /"prod" has no policy/);
    const problems = [{ cluster: 'prod', message: 'It is bad.', offset: 0, line: 3 }];
    const bad = await of(['prod'], { clusters: [cluster()], problems });
    assert.match(bad.err, /:3: It is bad\. \[config\.invalid\]/);
  });

  it('prunes on the platform if the policy’s mode stores backups there', async () => {
    const policy = { ...POLICY, mode: 'kept' };
    const config = { clusters: [cluster({ system: 'keeping', policy })] };
    const outcome = await run(['prune', 'prod', '--dry-run'], { ...world(), config });
    assert.equal(outcome.code, 0, outcome.err);
    const p = paramsOfCall(outcome, 'planPrune') as {
      mode: string;
      cluster: { backupFolder: string };
    };
    assert.deepEqual([p.mode, p.cluster.backupFolder], ['kept', '/vault']);
  });
});

describe('cluster-backup manage pin', () => {
  const operations: Partial<Operations> = {
    pin: ({ id, pin }) => Promise.resolve(backup({ id, ...(pin ? { pin } : {}) })),
  };
  const two = [
    backup(),
    backup({ id: OTHER_ID, file: 'b.snap', created: '2026-11-19T12:00:00.000Z' }),
  ];

  it('pins several backups, and unpins them', async () => {
    const pinned = await run(['manage', 'pin', ID, OTHER_ID], { backups: two, operations });
    assert.equal(pinned.code, 0, pinned.err);
    assert.match(pinned.out, new RegExp(`${ID} is pinned.*\\n${OTHER_ID} is pinned`));
    const calls = pinned.calls.filter(({ name }) => name === 'pin').map(({ p }) => p);
    assert.deepEqual(calls, [
      { backupFolder: '/vault', cluster: 'prod', id: ID, pin: true },
      { backupFolder: '/vault', cluster: 'prod', id: OTHER_ID, pin: true },
    ]);
    const freed = await run(['manage', 'unpin', ID], { backups: two, operations });
    assert.equal((paramsOfCall(freed, 'pin') as { pin: boolean }).pin, false);
  });

  it('pins nothing if one of the backups does not exist', async () => {
    const outcome = await run(['manage', 'pin', ID, '01AAAAAAAAAAAAAAAAAAAAAAAA'], {
      backups: two,
      operations,
    });
    assert.equal(outcome.code, 2);
    assert.equal(paramsOfCall(outcome, 'pin'), undefined);
  });
});

describe('the policy status of a backup', () => {
  const policy = { maxBackups: 1, verify: { every: '1h' } };
  const backups = [
    backup(),
    backup({ id: OTHER_ID, file: 'b.snap', created: '2026-11-19T12:00:00.000Z', pin: true }),
    backup({
      id: `${OTHER_ID.slice(0, -1)}X`,
      file: 'c.snap',
      created: '2026-11-18T12:00:00.000Z',
    }),
  ];
  const held: CliScenario = { backups, config: { clusters: [cluster({ policy })] } };

  it('is shown in the list', async () => {
    const { out } = await run(['list'], held);
    assert.match(out, /VERIFIED +KEPT BY/);
    assert.match(out, new RegExp(`${ID}.* ok, overdue +manual`));
    assert.match(out, new RegExp(`${OTHER_ID}.* pin`));
    assert.match(out, /YYX.* nothing/);
  });

  it('is shown in the list without a policy only if a backup is pinned', async () => {
    const pinned = await run(['list'], { backups });
    assert.match(pinned.out, new RegExp(`${OTHER_ID}.* ok +pin`));
    const plain = await run(['list'], { backups: [backup()] });
    assert.doesNotMatch(plain.out, /KEPT BY|overdue/);
  });

  it('is shown by "show", as text and as JSON', async () => {
    const { out } = await run(['show', 'b.snap'], held);
    assert.match(out, /Verification +OVERDUE/);
    assert.match(out, /Kept +.*pinned/);
    const document = await run(['show', 'c.snap', '--json'], held);
    const { backup: shown } = JSON.parse(document.out) as {
      backup: { policy: { keep: boolean; checkOverdue: boolean } };
    };
    assert.deepEqual([shown.policy.keep, shown.policy.checkOverdue], [false, true]);
  });
});

describe('cluster-backup verify --due', () => {
  const policy = { verify: { every: '1d', rate: 3 } };
  const old = { at: '2026-10-01T00:00:00.000Z', by: '0', result: 'ok' } as const;
  const backups = [
    backup({ verification: { ...old, at: '2026-10-02T00:00:00.000Z' } }),
    backup({ id: OTHER_ID, file: 'b.snap', verification: old }),
    backup({
      id: `${OTHER_ID.slice(0, -1)}X`,
      file: 'c.snap',
      verification: { ...old, at: '2026-11-21T11:00:00.000Z' },
    }),
  ];
  const world = (results: Record<string, 'ok' | 'damaged' | undefined>): CliScenario => ({
    backups,
    config: { clusters: [cluster({ policy })] },
    operations: {
      scheduledCheck: ({ id }) => {
        const result = results[id];
        if (result === undefined) return Promise.resolve(undefined);
        const damage = { code: 'verify.storedHash', message: 'Bits are wrong.' };
        return Promise.resolve({
          at: '2026-11-21T12:00:00.000Z',
          by: '0',
          result,
          ...(result === 'ok' ? {} : damage),
        });
      },
    },
  });

  it('verifies the due backups, oldest verification first, at the rate of the policy', async () => {
    const outcome = await run(['verify', '--due', 'prod'], world({ [ID]: 'ok', [OTHER_ID]: 'ok' }));
    assert.equal(outcome.code, 0, outcome.err);
    assert.match(outcome.out, /^OK {2}b\.snap\nOK {2}prod-.*\n$/);
    const calls = outcome.calls.filter(({ name }) => name === 'scheduledCheck');
    assert.deepEqual(
      calls.map(({ p }) => (p as { id: string }).id),
      [OTHER_ID, ID],
    );
    assert.deepEqual(calls[0]?.p, {
      backupFolder: '/vault',
      cluster: 'prod',
      id: OTHER_ID,
      decryption: {},
      rate: 3_000_000,
      schedule: policy.verify,
    });
  });

  it('continues after a damaged backup, and exits with 3', async () => {
    const outcome = await run(
      ['verify', '--due', 'prod'],
      world({ [ID]: 'ok', [OTHER_ID]: 'damaged' }),
    );
    assert.equal(outcome.code, 3);
    assert.match(outcome.out, /^DAMAGED {2}b\.snap\nOK {2}prod-/);
    assert.match(outcome.err, /b\.snap: Bits are wrong\. \[verify\.storedHash\]/);
  });

  it('skips a backup that another process is verifying', async () => {
    const outcome = await run(['verify', '--due', '--all'], world({ [ID]: 'ok' }));
    assert.equal(outcome.code, 0, outcome.err);
    assert.match(outcome.err, /b\.snap was skipped/);
    assert.match(outcome.out, /^OK {2}prod-/);
  });

  it('reports a missing policy and wrong arguments', async () => {
    const without = { config: { clusters: [cluster({ policy: {} })] } };
    assert.match((await run(['verify', '--due', 'prod'], without)).err, /No policy/);
    assert.match((await run(['verify'])).err, /No backup was named/);
    assert.match((await run(['verify', 'x', '--all'])).err, /with --due/);
  });
});
