import assert from 'node:assert/strict';
import { restoredNotice } from '../../../src/sheets/afterRestore';
import { restoredMessage } from '../../../src/sheets/restoreOutcome';
import { platformBackupsOf } from '../../../src/core/backups/platformBackups';
import { newestRestorable } from '../../../src/core/backups/restorable';
import type { HostedRestorePlan } from '../../../src/core/model/plan';
import { utcMinuteText } from '../../../src/systems/upsun/timeText';
import type { Backup } from '../../mocks/upsun/model';
import { expectHostedPlan } from '../../support/expectResult';
import { UpsunFixture } from './fixture';

describe('Upsun: a restore', function () {
  this.timeout(120_000);
  let site: UpsunFixture;
  beforeEach(async () => (site = await UpsunFixture.start()));
  afterEach(() => site.finish());

  /** Returns the newest manual backup of an environment. */
  const manual = (environment: string): Backup => {
    const found = site.mockServer
      .project()
      .backups.find((b) => b.environment === environment && !b.automated && b.restorable);
    assert.ok(found !== undefined);
    return found;
  };
  const sourceOf = ({ id, environment: group }: Backup) => ({ kind: 'hosted' as const, id, group });
  const plan = async (
    backup: Backup,
    answers: Record<string, string> = {},
    safetyBackup = false,
    accept: string[] = [],
  ): Promise<HostedRestorePlan> => {
    const cluster = await site.cluster();
    return expectHostedPlan(
      site.operations.planRestore(
        { source: sourceOf(backup), cluster, choices: { answers, accept }, safetyBackup },
        site.context(),
      ),
    );
  };
  const carryOut = async (planned: HostedRestorePlan, run = site.context()) =>
    site.operations.restore(
      {
        source: { kind: 'hosted', id: planned.backup.id },
        cluster: await site.cluster(),
        plan: planned,
      },
      run,
    );
  const codes = ({ items }: HostedRestorePlan) => items.map(({ code }) => code);
  const restores = () =>
    site.sent(/^POST .*\/restore$/).map(({ body }) => body as Record<string, unknown>);
  const limit = (type: string, count: number) => {
    site.mockServer.project().settings.data_retention = {
      [type]: { max_backups: 50, default_config: { manual_count: count, schedule: [] } },
    };
  };

  it('restores to the original environment, and plans what is replaced and that Git stays', async () => {
    const backup = manual('main');
    const planned = await plan(backup);
    assert.equal(planned.possible, true);
    const replaces = planned.items.find(({ code }) => code === 'upsun.replaces');
    assert.equal(replaces?.destructive, true);
    assert.ok(
      replaces.title.includes('main (production)') &&
        replaces.detail?.includes(utcMinuteText(backup.created_at)),
    );
    const code = planned.items.find((line) => line.code === 'upsun.code');
    assert.match(code?.title ?? '', /Git does not change/);
    const run = site.context();
    const result = await carryOut(planned, run);
    assert.equal(result.hosted?.id, backup.id);
    assert.equal(result.safetyBackup, undefined);
    assert.deepEqual(restores(), [{ environment_name: 'main' }]);
    assert.ok(run.lines.includes('Restoring data'));
    assert.ok(run.updates.some(({ unit, done }) => unit === 'percent' && done !== undefined));
    const done = site.mockServer.project().activities.at(-1);
    assert.deepEqual([done?.type, done?.result], ['environment.restore', 'success']);
  });

  it('restores to another environment, without code and with other resources', async () => {
    const answers = { target: 'staging', code: 'no', resources: 'minimum' };
    const planned = await plan(manual('main'), answers);
    const replaces = planned.items.find(({ code }) => code === 'upsun.replaces');
    assert.match(replaces?.title ?? '', /All data of staging .*by a backup of main/);
    assert.match(replaces?.detail ?? '', /^All data that staging has now is lost, however old/);
    await carryOut(planned);
    for (const text of [
      restoredNotice(planned, { checks: [] }, undefined).title,
      restoredMessage(planned, 'nightly', true).text,
    ])
      assert.match(text, /^Restored .* into the environment staging\.$/);
    assert.deepEqual(restores(), [
      { environment_name: 'staging', restore_code: false, resources: { init: 'minimum' } },
    ]);
  });

  it('restores to a new environment that is branched from a parent', async () => {
    const asked = await plan(manual('main'), { target: ':new' });
    assert.equal(asked.possible, false);
    assert.ok(codes(asked).includes('upsun.needsName'));
    const answers = { target: ':new', name: 'drill/one', branchFrom: 'staging', resources: 'no' };
    const planned = await plan(manual('main'), answers, true);
    assert.equal(planned.possible, true);
    assert.equal(planned.safetyBackup, false);
    assert.match(planned.noSafetyBackup ?? '', /new environment/);
    assert.ok(!codes(planned).includes('upsun.replaces'));
    await carryOut(planned);
    assert.deepEqual(restores(), [
      { environment_name: 'drill/one', branch_from: 'staging', restore_resources: false },
    ]);
    assert.equal(site.mockServer.environment('drill/one').parent, 'staging');
  });

  it('makes a safety backup of the target first', async () => {
    limit('staging', 5);
    const planned = await plan(manual('main'), { target: 'staging' }, true);
    assert.equal(planned.safetyBackup, true);
    assert.ok(codes(planned).includes('upsun.safetyBackup'));
    const { safetyBackup } = await carryOut(planned);
    assert.ok(safetyBackup !== undefined);
    const made = site.mockServer.backup(safetyBackup);
    assert.deepEqual([made.environment, made.safe], ['staging', true]);
    const order = site.sent(/^POST \/projects/).map(({ line }) => line.split('/').at(-1));
    assert.deepEqual(order, ['backup', 'variables', 'restore']);
  });

  const backUp = async (on: string) => {
    const made = await site.operations.backup(
      { cluster: await site.cluster(), on },
      site.context(),
    );
    return site.mockServer.backup(made.hosted?.id ?? '');
  };
  const manualIds = (environment: string) =>
    site.mockServer
      .project()
      .backups.filter((backup) => backup.environment === environment && !backup.automated)
      .map(({ id }) => id)
      .sort();

  it('leaves the restored backup as the newest good one, also for another machine', async () => {
    limit('production', 9);
    const good = await backUp('main');
    const { safetyBackup } = await carryOut(await plan(good, {}, true));
    const here = await site.cluster();
    for (const cluster of [here, { ...here, backupFolder: `${here.backupFolder}-other` }]) {
      const backups = platformBackupsOf(
        await site.operations.listHosted({ cluster }, site.context()),
      );
      assert.equal(backups.find(({ safety }) => safety)?.id, safetyBackup);
      assert.equal(newestRestorable(backups, {}, new Date())?.id, good.id);
    }
  });

  it('keeps the restored backup from being pruned', async () => {
    limit('production', 9);
    const restored = await backUp('main');
    await carryOut(await plan(restored));
    const later = [await backUp('main'), await backUp('main')];
    await site.operations.prune(
      { cluster: await site.cluster(), policy: { keepManual: 1 } },
      site.context(),
    );
    assert.deepEqual(
      [restored, ...later].map(({ id }) => manualIds('main').includes(id)),
      [true, false, true],
    );
  });

  it('makes a safety backup that is pushed out before the good one', async () => {
    limit('staging', 2);
    const good = await backUp('staging');
    await carryOut(await plan(good, {}, true, ['upsun.evicts']));
    const { safetyBackup } = await carryOut(await plan(good, {}, true));
    assert.deepEqual(manualIds('staging'), [good.id, safetyBackup].sort());
    const next = await backUp('staging');
    assert.deepEqual(manualIds('staging'), [good.id, next.id].sort());
  });

  it('can make no safety backup if it would evict the newest good or a pinned backup', async () => {
    const reason = async () =>
      (await plan(manual('main'), { target: 'staging' }, true)).noSafetyBackup ?? '';
    limit('staging', 1);
    assert.match(await reason(), /would replace the newest restorable backup/);
    limit('staging', 2);
    const here = await site.cluster();
    const otherMachine = { ...here, backupFolder: `${here.backupFolder}-other` };
    const pin = { cluster: otherMachine, id: manual('staging').id, pin: true };
    await site.operations.pinOnPlatform(pin, site.context());
    await backUp('staging');
    assert.match(await reason(), /would replace a pinned backup/);
  });

  it('lets the safety backup evict a good backup only if the user accepts that', async () => {
    limit('staging', 2);
    const oldest = manual('staging');
    await backUp('staging');
    const planned = await plan(manual('main'), { target: 'staging' }, true);
    assert.equal(planned.safetyBackup, true);
    const line = planned.items.find(({ code }) => code === 'upsun.evicts');
    assert.ok(line?.title.includes(utcMinuteText(oldest.created_at)), line?.title);
    await site.refused(carryOut(planned), 'core.notRestorable');
    assert.ok(manualIds('staging').includes(oldest.id));
    const without = await plan(manual('main'), { target: 'staging' }, false);
    assert.ok(!codes(without).includes('upsun.evicts'));
    await carryOut(await plan(manual('main'), { target: 'staging' }, true, ['upsun.evicts']));
    assert.ok(!manualIds('staging').includes(oldest.id));
  });

  it('is refused if its safety backup would evict the backup to restore, unless the user wants none', async () => {
    limit('staging', 1);
    const backup = manual('staging');
    const planned = await plan(backup, {}, true);
    assert.match(planned.noSafetyBackup ?? '', /backup that you want to restore.*Delete a manual/);
    await site.refused(carryOut(planned), 'core.notRestorable');
    await carryOut(await plan(backup, {}, false));
    assert.ok(site.mockServer.project().backups.includes(backup));
    assert.deepEqual(restores(), [{ environment_name: 'staging' }]);
    assert.equal(site.sent(/^POST .*\/backup$/).length, 0);
  });

  it('can make no safety backup if the total limit would evict the scheduled backup to restore', async () => {
    const { backups, settings } = site.mockServer.project();
    const there = backups.filter(({ environment }) => environment === 'main');
    settings.data_retention = {
      production: {
        max_backups: there.length,
        default_config: { manual_count: 9, schedule: [{ interval: '1d', count: 2 }] },
      },
    };
    const [oldest, next] = there.sort(
      (a, b) => Date.parse(a.created_at) - Date.parse(b.created_at),
    );
    assert.ok(oldest !== undefined && next !== undefined);
    oldest.automated = true;
    oldest.restorable = true;
    next.restorable = true;
    const planned = await plan(oldest, {}, true);
    assert.equal(planned.safetyBackup, false);
    assert.match(
      planned.noSafetyBackup ?? '',
      /backup that you want to restore.*manual and automatic/,
    );
    const other = await plan(next, {}, true, ['upsun.evicts']);
    assert.equal(other.safetyBackup, true);
    const line = other.items.find(({ code }) => code === 'upsun.evicts');
    assert.ok(line?.title.includes(utcMinuteText(oldest.created_at)), line?.title);
    await carryOut(other);
    assert.ok(!backups.includes(oldest) && backups.includes(next));
  });

  it('refuses a backup that is not restorable or is being deleted', async () => {
    const backup = manual('main');
    backup.restorable = false;
    const planned = await plan(backup);
    assert.equal(planned.possible, false);
    assert.ok(codes(planned).includes('upsun.notRestorable'));
    await site.refused(carryOut(planned), 'core.notRestorable');
    backup.restorable = true;
    const good = await plan(backup);
    // The backup is deleted between the plan and the restore.
    backup.status = 'DELETING';
    await site.refused(carryOut(good), 'core.planChanged');
    assert.deepEqual(restores(), []);
  });

  it('asks whether an inactive target is activated first', async () => {
    const answers = { target: 'feature/old-idea' };
    const planned = await plan(manual('main'), answers, true);
    assert.equal(planned.possible, false);
    const line = planned.items.find(({ severity }) => severity === 'blocker');
    assert.equal(line?.questions?.[0]?.answer, 'activate');
    const agreed = await plan(manual('main'), { ...answers, activate: 'yes' }, true);
    assert.equal(agreed.possible, true);
    assert.match(agreed.noSafetyBackup ?? '', /not active/);
    await carryOut(agreed);
    const order = site.sent(/^POST \/projects/).map(({ line: asked }) => asked.split('/').at(-1));
    assert.deepEqual(order, ['activate', 'restore']);
  });

  it('resumes a paused target for its safety backup', async () => {
    limit('staging', 5);
    site.mockServer.environment('staging').status = 'paused';
    const answers = { target: 'staging', resume: 'yes' };
    const { safetyBackup } = await carryOut(await plan(manual('main'), answers, true));
    assert.equal(site.mockServer.backup(safetyBackup ?? '').environment, 'staging');
    const order = site.sent(/^POST \/projects/).map(({ line }) => line.split('/').at(-1));
    assert.deepEqual(order, ['resume', 'backup', 'variables', 'restore']);
  });

  it('warns about a target without a branch if the project uses an external repository', async () => {
    site.mockServer.environment('main').has_remote = true;
    const own = await plan(manual('main'));
    assert.ok(!codes(own).includes('upsun.noBranch'));
    for (const target of ['staging', 'drill']) {
      const planned = await plan(manual('main'), { target });
      assert.ok(codes(planned).includes('upsun.noBranch'), target);
    }
  });

  it('fails with the platform’s reason and the end of its log', async () => {
    site.mockServer.faults.activities(
      { kind: 'fails', reason: 'shell', log: 'E: the deploy hook failed' },
      { type: 'environment.restore' },
    );
    const error = await site.refused(carryOut(await plan(manual('main'))), 'upsun.activityFailed');
    assert.match(error.message, /reason: shell/);
    assert.match(error.message, /the deploy hook failed/);
  });

  it('shows the backup as restoring while the restore runs', async () => {
    const backup = manual('main');
    const planned = await plan(backup);
    site.mockServer.hold(true);
    const running = carryOut(planned);
    running.catch(() => undefined);
    let state: string | undefined;
    while (state !== 'restoring') {
      state = (await site.list()).find(({ id }) => id === backup.id)?.state;
    }
    site.mockServer.hold(false);
    await running;
  });
});
