import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { upsun } from '../../../src/systems/upsun/definition';
import { UpsunConnections } from '../../../src/systems/upsun/api/connections';
import { UpsunRetention } from '../../../src/systems/upsun/retention/retention';
import { createOperations, type Operations } from '../../../src/runtime/operations';
import type { ResolvedCluster } from '../../../src/runtime/cluster/resolvedCluster';
import { utcMinuteText } from '../../../src/systems/upsun/timeText';
import { waitFor } from '../../programs/wait';
import { startUpsunMock } from '../../mocks/upsun/server';
import type { UpsunMock, UpsunMockOptions } from '../../mocks/upsun/contract';
import { makeBackup, platformTimestamp } from '../../mocks/upsun/factories';
import { context, expectError } from '../swarm/support/adapterFixture';
import type { RetentionPolicy, RetentionPlan, RetentionSettings } from '../../../src/core/ports';

const DAY = 86_400_000;
const daily = (count: number, more: Partial<RetentionPolicy> = {}): RetentionPolicy => ({
  schedules: [{ interval: '1d', count }],
  ...more,
});
const bodyOf = (request: string): unknown => JSON.parse(request.slice(request.indexOf('\n')));
const codes = ({ items }: RetentionPlan) =>
  items.map(({ severity, code }) => `${severity} ${code}`);

describe('Upsun: the retention settings', function () {
  this.timeout(120_000);
  let mockServer: UpsunMock;
  let folder: string;
  let operations: Operations;
  let cluster: ResolvedCluster;

  const start = async (options: UpsunMockOptions = {}): Promise<void> => {
    mockServer = await startUpsunMock(options);
    const { apiAddress, authAddress } = mockServer;
    const project = mockServer.project().project.id;
    const connection = { project, apiAddress, authAddress, token: { secret: 'token' } };
    cluster = {
      connected: {
        name: 'shop',
        system: 'upsun',
        connection: upsun.schema.parse(connection),
        secrets: { token: mockServer.apiToken },
      },
      backupFolder: join(folder, 'vault'),
      encryption: { kind: 'none' },
      decryption: {},
    };
  };
  const restart = async (options: UpsunMockOptions): Promise<void> => {
    await mockServer.stop();
    await start(options);
  };
  const read = (): Promise<RetentionSettings> => operations.retention({ cluster }, context());
  const plan = (kind: string, policy: RetentionPolicy): Promise<RetentionPlan> =>
    operations.planRetention({ cluster, change: { kind, policy } }, context());
  const write = (of: RetentionPlan): Promise<RetentionSettings> =>
    operations.writeRetention({ cluster, plan: of }, context());
  const patches = () => mockServer.requests.filter(({ line }) => line.startsWith('PATCH '));
  const held = () => mockServer.project().settings.data_retention;
  const production = ({ kinds }: RetentionSettings) => kinds.find(({ id }) => id === 'production');
  /** Uses a short timeout for reading the settings back. */
  const withShortTimeout = async <T>(
    use: (retention: UpsunRetention) => Promise<T>,
  ): Promise<T> => {
    const connections = new UpsunConnections(cluster.connected, {});
    try {
      return await use(new UpsunRetention(connections, { limit: 40, pause: 10 }));
    } finally {
      await connections.close();
    }
  };

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cb-retention-'));
    operations = createOperations({
      activities: join(folder, 'activities'),
      by: 'test',
      env: {},
      state: join(folder, 'state'),
    });
    await start();
  });
  afterEach(async () => {
    const { violations } = mockServer;
    await mockServer.stop();
    await rm(folder, { recursive: true, force: true });
    assert.deepEqual(violations, []);
  });

  it('show an unset policy as the default, with the backups of each environment', async () => {
    const { kinds, editable } = await read();
    assert.equal(editable, true);
    assert.deepEqual(
      kinds.map(({ id, policy, isDefault }) => [id, policy, isDefault]),
      [
        ['production', daily(2), true],
        ['staging', { schedules: [] }, true],
        ['development', { schedules: [] }, true],
      ],
    );
    const [main] = kinds;
    assert.deepEqual(main?.existing?.map(({ group, automated }) => [group, automated]).sort(), [
      ['main', false],
      ['main', false],
      ['main', true],
      ['main', true],
      ['main-eu', true],
    ]);
    const times = main.existing.map(({ created }) => Date.parse(created));
    assert.deepEqual(
      times,
      [...times].sort((a, b) => b - a),
    );
    // One environment has a slash in its ID, and one is inactive.
    const branches = kinds[2]?.existing?.map(({ group }) => group);
    assert.deepEqual(branches, ['feature/checkout', 'feature/old-idea']);
    assert.equal(
      main.existing.every(({ automated, expires }) => automated === (expires !== undefined)),
      true,
    );
  });

  it('show a configured policy, and mark only the others as default', async () => {
    mockServer.project().settings.data_retention = {
      production: {
        max_backups: 30,
        default_config: {
          manual_count: 3,
          schedule: [
            { interval: '1d', count: 7 },
            { interval: '1M', count: 12 },
          ],
        },
      },
    };
    const { kinds } = await read();
    assert.deepEqual(
      kinds.map(({ isDefault }) => isDefault),
      [false, true, true],
    );
    assert.deepEqual(kinds[0]?.policy, {
      schedules: [
        { interval: '1d', count: 7 },
        { interval: '1M', count: 12 },
      ],
      manualCount: 3,
      maxBackups: 30,
    });
  });

  for (const merge of ['deep', 'types', 'whole'] as const) {
    it(`keep the other limit, and send none that was never set, if the platform merges "${merge}"`, async () => {
      await restart({ merge });
      const set = async (limit: { manualCount: number } | { maxBackups: number }) =>
        production(await write(await plan('production', { ...daily(2), ...limit })))?.policy;
      await set({ manualCount: 4 });
      assert.doesNotMatch(patches()[0]?.body ?? assert.fail(), /max_backups/);
      assert.equal((await set({ maxBackups: 30 }))?.manualCount, 4);
      assert.equal((await set({ manualCount: 6 }))?.maxBackups, 30);
    });

    it(`are sent complete, once and as shown, if the platform merges "${merge}"`, async () => {
      await restart({ merge });
      const staging = {
        max_backups: 9,
        default_config: { manual_count: 4, schedule: [{ interval: '1w', count: 2 }] },
      };
      const before = {
        max_backups: 20,
        default_config: { manual_count: 5, schedule: [{ interval: '6h', count: 4 }] },
      };
      mockServer.project().settings.data_retention = { production: before, staging };
      // Limits that are not specified are kept.
      const planned = await plan('production', daily(7));
      const written = await write(planned);
      const sent = {
        production: {
          ...before,
          default_config: { manual_count: 5, schedule: daily(7).schedules },
        },
        staging,
      };
      assert.deepEqual(held(), sent);
      assert.equal(patches().length, 1);
      const [patch] = patches();
      const project = mockServer.project().project.id;
      assert.equal(patch?.line, `PATCH /projects/${project}/settings`);
      assert.equal(planned.request.split('\n')[0], patch.line);
      assert.deepEqual(JSON.parse(patch.body), bodyOf(planned.request));
      assert.deepEqual(JSON.parse(patch.body), { data_retention: sent });
      assert.deepEqual(JSON.parse(planned.before), {
        data_retention: { production: before, staging },
      });
      assert.deepEqual(JSON.parse(planned.after), { data_retention: sent });
      assert.deepEqual(production(written)?.policy, {
        ...daily(7),
        manualCount: 5,
        maxBackups: 20,
      });
    });
  }

  it('name in the plan the backups that will be deleted earlier, by environment', async () => {
    const fromDefault = await plan('production', daily(1));
    assert.equal(codes(fromDefault)[0], 'warning upsun.retentionGoes');
    mockServer.project().settings.data_retention = {
      production: {
        max_backups: 40,
        default_config: { manual_count: 9, schedule: daily(9).schedules },
      },
    };
    const planned = await plan('production', daily(1, { manualCount: 1 }));
    const goes = planned.items.filter(({ code }) => code === 'upsun.retentionGoes');
    const [main, eu] = goes;
    assert.match(
      main?.title ?? '',
      /^\d backups? of main will be deleted earlier: the backup of .* UTC (immediately|on \d{4}-\d\d-\d\d)/,
    );
    assert.equal(
      goes.every(({ destructive, severity }) => destructive === true && severity === 'warning'),
      true,
    );
    const { existing = [] } = production(await read()) ?? {};
    const [older] = existing
      .filter(({ group, automated }) => group === 'main' && !automated)
      .slice(-1);
    const stays = existing.find(({ group, automated }) => group === 'main' && !automated);
    assert.ok(main && older && main.title.includes(utcMinuteText(older.created ?? '?')));
    assert.ok(stays && !main.title.includes(utcMinuteText(stays.created ?? '')));
    assert.match(
      main.detail ?? '',
      /UTC, which is manual, will be deleted immediately: the policy keeps only 1 .*\. Currently it is kept/,
    );
    assert.match(eu?.title ?? 'of main-eu', /of main-eu/);
    // A longer retention deletes nothing.
    assert.deepEqual(codes(await plan('production', daily(30))), [
      'info upsun.retentionExperimental',
    ]);
  });

  it('refuse an invalid policy, and one that changes nothing', async () => {
    const cases: [RetentionPolicy, string][] = [
      [daily(0), 'blocker upsun.retentionPolicy'],
      [{ schedules: [{ interval: '1m', count: 3 }] }, 'blocker upsun.retentionPolicy'],
      [daily(3, { manualCount: 9, maxBackups: 5 }), 'blocker upsun.retentionPolicy'],
      [daily(3, { manualCount: -1 }), 'blocker upsun.retentionPolicy'],
    ];
    for (const [policy, code] of cases) {
      const planned = await plan('production', policy);
      assert.deepEqual(codes(planned), [code]);
      assert.match(
        (await expectError(write(planned), 'core.badRetention')).message,
        /were not changed/,
      );
    }
    await write(await plan('production', daily(5)));
    const again = await plan('production', daily(5));
    assert.deepEqual(codes(again), ['blocker upsun.retentionSame']);
    assert.deepEqual(codes(await plan('production', { schedules: [] })).slice(0, 1), [
      'warning upsun.retentionNoSchedule',
    ]);
    assert.equal(patches().length, 1);
  });

  it('are not sent if the platform does not allow changes', async () => {
    mockServer.project().capabilities.data_retention.enabled = false;
    const settings = await read();
    assert.match(String(settings.editable), /does not allow/);
    // Such a project has the schedule of its plan.
    assert.equal(production(settings)?.isUnknown, true);
    assert.deepEqual(production(settings)?.policy, { schedules: [] });
    const planned = await plan('production', daily(7));
    assert.deepEqual(codes(planned), ['blocker upsun.retentionLocked']);
    await expectError(write(planned), 'core.badRetention');
    assert.deepEqual(patches(), []);
  });

  it('are not sent if they changed after the plan, or another backup would be deleted', async () => {
    const { backups, settings } = mockServer.project();
    settings.data_retention = {
      production: {
        max_backups: 9,
        default_config: { manual_count: 4, schedule: daily(2).schedules },
      },
    };
    const planned = await plan('production', daily(1, { manualCount: 1 }));
    backups.push(
      makeBackup({ environment: 'main', created_at: platformTimestamp(Date.now() - 60_000) }),
    );
    await expectError(write(planned), 'core.planChanged');
    const fresh = await plan('production', daily(1, { manualCount: 1 }));
    settings.data_retention = {
      staging: { max_backups: 3, default_config: { manual_count: 1, schedule: [] } },
    };
    await expectError(write(fresh), 'core.planChanged');
    // The adapter checks this too.
    await withShortTimeout((retention) =>
      expectError(retention.write(fresh, context()), 'core.planChanged'),
    );
    assert.deepEqual(patches(), []);
  });

  it('are never sent in another form than the plan showed', async () => {
    const planned = await plan('production', daily(7));
    const other = { ...planned, change: { kind: 'production', policy: daily(8) } };
    await expectError(write(other), 'core.planChanged');
    await withShortTimeout((retention) =>
      expectError(retention.write(other, context()), 'core.planChanged'),
    );
    assert.deepEqual(patches(), []);
  });

  it('are read back after a 202, and the error says what differs', async () => {
    const body = JSON.stringify({ status: 'Accepted', code: 202 });
    mockServer.faults.answers({ kind: 'answer', status: 202, body }, { line: /^PATCH / });
    const planned = await plan('production', daily(7, { maxBackups: 12 }));
    const error = await withShortTimeout((retention) =>
      expectError(retention.write(planned, context()), 'upsun.retentionDiffers'),
    );
    assert.match(
      error.message,
      /data_retention is not set instead of \{"production":\{"max_backups":12/,
    );
    assert.equal(patches().length, 1);
  });

  it('are waited for if the platform applies them slowly', async () => {
    const body = JSON.stringify({ status: 'Accepted', code: 202 });
    mockServer.faults.answers({ kind: 'answer', status: 202, body }, { line: /^PATCH / });
    const planned = await plan('production', daily(7, { manualCount: 2, maxBackups: 12 }));
    const c = context();
    const done = operations.writeRetention(
      { cluster, plan: planned },
      {
        ...c,
        progress: (update) => {
          c.progress(update);
          if (update.phase !== 'Reading the new settings') return;
          // Applies the change only after the first read.
          setTimeout(() => {
            const sent = bodyOf(planned.request) as {
              data_retention: NonNullable<ReturnType<typeof held>>;
            };
            mockServer.project().settings.data_retention = sent.data_retention;
          }, 200);
        },
      },
    );
    assert.deepEqual(production(await done)?.policy, daily(7, { manualCount: 2, maxBackups: 12 }));
    assert.equal(patches().length, 1);
  });

  it('are no longer waited for after a cancel', async () => {
    const body = JSON.stringify({ status: 'Accepted', code: 202 });
    mockServer.faults.answers({ kind: 'answer', status: 202, body }, { line: /^PATCH / });
    const planned = await plan('production', daily(7));
    const stop = new AbortController();
    const c = context(stop.signal);
    const done = operations.writeRetention(
      { cluster, plan: planned },
      {
        ...c,
        progress: ({ phase }) => {
          if (phase === 'Reading the new settings')
            setTimeout(() => {
              stop.abort();
            }, 100);
        },
      },
    );
    const error = await expectError(done, 'core.cancelled');
    assert.match(error.message, /while the backup policy was being sent/);
    assert.match(error.next, /current policy/);
    assert.equal(patches().length, 1);
  });

  it('are reported as possibly sent if the request is cancelled before the response', async () => {
    const planned = await plan('production', daily(7));
    mockServer.faults.answers({ kind: 'slow', milliseconds: 20_000 }, { line: /^PATCH / });
    const stop = new AbortController();
    const done = operations.writeRetention({ cluster, plan: planned }, context(stop.signal));
    done.catch(() => undefined);
    await waitFor('it to be sent', () => Promise.resolve(patches().length === 1 || undefined), {
      timeoutMs: 60_000,
      everyMs: 10,
    });
    stop.abort();
    assert.match(
      (await expectError(done, 'core.cancelled')).message,
      /while the backup policy was being sent/,
    );
  });

  it('are read back only after the activity in the response has ended', async () => {
    await restart({ settingsActivity: true, step: 20 });
    const c = context();
    const lines: string[] = [];
    const planned = await plan('production', daily(7));
    const written = await operations.writeRetention(
      { cluster, plan: planned },
      { ...c, log: { ...c.log, info: (line) => void lines.push(line) } },
    );
    assert.deepEqual(production(written)?.policy.schedules, daily(7).schedules);
    assert.ok(lines.includes('Changing the settings'), lines.join());
    assert.equal(patches().length, 1);
  });

  it('stay unchanged if their activity fails, which is reported', async () => {
    await restart({ settingsActivity: true });
    mockServer.faults.activities({ kind: 'fails', reason: 'error', log: 'E: not on this plan' });
    const error = await expectError(
      write(await plan('production', daily(7))),
      'upsun.activityFailed',
    );
    assert.match(error.message, /backup policy failed on the platform.*not on this plan/);
    assert.equal(held(), null);
    assert.equal(patches().length, 1);
  });

  it('have their activity stopped on the platform after a cancel', async () => {
    await restart({ settingsActivity: true });
    const planned = await plan('production', daily(7));
    mockServer.hold(true);
    const stop = new AbortController();
    const done = operations.writeRetention({ cluster, plan: planned }, context(stop.signal));
    done.catch(() => undefined);
    const looked = () =>
      mockServer.requests.some(({ line }) => /^GET \/projects\/\w+\/activities\/\w+$/.test(line));
    await waitFor('it to be followed', () => Promise.resolve(looked() || undefined), {
      timeoutMs: 60_000,
      everyMs: 10,
    });
    stop.abort();
    assert.match((await expectError(done, 'core.cancelled')).message, /request to stop the change/);
    mockServer.hold(false);
    await mockServer.idle();
    assert.equal(held(), null);
  });

  it('are sent again only after a 429 or with a new token', async () => {
    const planned = await plan('production', daily(7));
    mockServer.faults.answers({ kind: 'limited', seconds: 1 }, { line: /^PATCH /, times: 1 });
    await write(planned);
    assert.deepEqual(held()?.['production']?.default_config.schedule, daily(7).schedules);
    assert.equal(patches().length, 2);
    mockServer.faults.answers({ kind: 'tokenRunsOut' }, { line: /^PATCH /, times: 1 });
    await write(await plan('production', daily(8)));
    assert.deepEqual(held()?.['production']?.default_config.schedule, daily(8).schedules);
    const asked = patches().length;
    assert.equal(asked, 4);
    for (const fault of [
      { kind: 'cut', when: 'before' },
      { kind: 'answer', status: 500 },
      { kind: 'html', status: 502 },
    ] as const) {
      const before = patches().length;
      const next = await plan('production', daily(before + 20));
      mockServer.faults.answers(fault, { line: /^PATCH /, times: 1 });
      await assert.rejects(write(next));
      assert.equal(patches().length, before + 1, fault.kind);
    }
  });

  it('count as saved if the response was lost but the platform has them', async () => {
    const planned = await plan('production', daily(7));
    mockServer.faults.answers({ kind: 'cut', when: 'after' }, { line: /^PATCH /, times: 1 });
    assert.deepEqual(production(await write(planned))?.policy.schedules, daily(7).schedules);
    assert.equal(patches().length, 1);
  });

  it('are still shown if an environment cannot be read, with a warning in the plan', async () => {
    mockServer.faults.answers(
      { kind: 'answer', status: 403, body: '{"status":"error","message":"Forbidden"}' },
      { line: /^GET .*\/environments\/main-eu\/backups/ },
    );
    const { kinds } = await read();
    assert.equal(kinds[0]?.existing, undefined);
    assert.equal(kinds[1]?.existing?.length, 1);
    assert.deepEqual(
      codes(await plan('production', daily(1)))[0],
      'warning upsun.retentionUnknown',
    );
  });

  it('keep the expiry time that the platform set for an old scheduled backup', async () => {
    const { backups } = mockServer.project();
    const expires_at = platformTimestamp(Date.now() + 5 * DAY);
    const old = makeBackup({
      environment: 'main-eu',
      created_at: platformTimestamp(Date.now() - 2 * DAY),
      expires_at,
      automated: true,
      index: 3,
    });
    backups.push(old);
    const { existing = [] } = production(await read()) ?? {};
    const found = existing.find(({ id }) => id === old.id);
    assert.equal(Date.parse(found?.expires ?? ''), Date.parse(expires_at));
  });
});
