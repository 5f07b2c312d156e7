import assert from 'node:assert/strict';
import type { RetentionPlan } from '../../../src/core/ports';
import { SAFETY_VARIABLE } from '../../../src/systems/upsun/hosted/backupMarks';
import { recordFailedRestore } from '../../mocks/upsun/failedRestore';
import { storeVariable } from '../../mocks/upsun/variables';
import { UpsunFixture } from './fixture';

describe('Upsun: pins', function () {
  this.timeout(120_000);
  let site: UpsunFixture;
  beforeEach(async () => (site = await UpsunFixture.start()));
  afterEach(() => site.finish());

  const ids = () => site.mockServer.project().backups.map(({ id }) => id);
  const backUp = async (answers: Record<string, string> = {}) =>
    site.operations.backup({ cluster: await site.cluster(), answers }, site.context());

  function limitManualBackups(count: number): void {
    site.mockServer.project().settings.data_retention = {
      production: { max_backups: 50, default_config: { manual_count: count, schedule: [] } },
    };
  }

  function failVariables(status: number): void {
    const fault = { kind: 'answer', status, body: '{"status":"error","message":"No"}' } as const;
    site.mockServer.faults.answers(fault, { line: /^GET .*\/variables/ });
  }

  it('keeps the changes of machines that pin and unpin at the same time', async () => {
    const cluster = await site.cluster();
    const list = async () =>
      (await site.operations.listHosted({ cluster }, site.context())).backups;
    const [first = '', second = '', third = ''] = (await list()).map(({ id }) => id);
    const setPin = (id: string, pin: boolean) => {
      const machine = { ...cluster, backupFolder: `${cluster.backupFolder}-${id}` };
      return site.operations.pinOnPlatform({ cluster: machine, id, pin }, site.context());
    };
    await setPin(first, true);
    await Promise.all([setPin(first, false), setPin(second, true), setPin(third, true)]);
    assert.deepEqual(
      (await list()).filter(({ pinned }) => pinned).map(({ id }) => id),
      [second, third],
    );
  });

  it('backs up only below the limit while they can’t be read', async () => {
    failVariables(500);
    limitManualBackups(20);
    await backUp();
    limitManualBackups(1);
    const before = ids();
    await site.refused(backUp(), 'core.backupBlocked');
    assert.deepEqual(ids(), before);
  });

  it('prunes nothing with a role that may not read them', async () => {
    limitManualBackups(20);
    for (let count = 0; count < 3; count++) await backUp();
    const countPruned = async () => {
      const cluster = await site.cluster();
      const plan = await site.operations.planPrune(
        { cluster, policy: { keepManual: 1 } },
        site.context(),
      );
      return plan.items.filter(({ keep }) => !keep).length;
    };
    assert.ok((await countPruned()) > 0);
    failVariables(403);
    assert.equal(await countPruned(), 0);
  });

  describe('and a change of the platform’s limits', () => {
    let older: string;
    let newer: string;

    const setPin = async (id: string, pin: boolean) =>
      site.operations.pinOnPlatform({ cluster: await site.cluster(), id, pin }, site.context());
    const planLimit = async (manualCount: number) => {
      const change = { kind: 'production', policy: { schedules: [], manualCount } };
      const cluster = await site.cluster();
      return site.operations.planRetention({ cluster, change }, site.context());
    };
    const write = async (plan: RetentionPlan) =>
      site.operations.writeRetention({ cluster: await site.cluster(), plan }, site.context());
    const blockers = ({ items }: RetentionPlan) =>
      items.filter(({ severity }) => severity === 'blocker').map(({ code }) => code);

    beforeEach(async () => {
      site.mockServer.project().backups.length = 0;
      limitManualBackups(2);
      older = (await backUp()).hosted?.id ?? '';
      newer = (await backUp()).hosted?.id ?? '';
    });

    it('refuses to delete a pinned backup until it is unpinned', async () => {
      await setPin(older, true);
      await setPin(newer, true);
      const plan = await planLimit(1);
      assert.deepEqual(blockers(plan), ['upsun.retentionPinned']);
      const { next } = await site.refused(write(plan), 'core.badRetention');
      assert.ok(next.includes(`"cluster-backup manage unpin ${older}"`), next);
      assert.deepEqual(site.sent(/^PATCH .*settings/), []);
      await setPin(older, false);
      await write(await planLimit(1));
      assert.equal(site.sent(/^PATCH .*settings/).length, 1);
    });

    it('notices a pin that was set after the plan', async () => {
      const plan = await planLimit(1);
      await setPin(older, true);
      await site.refused(write(plan), 'core.planChanged');
      assert.deepEqual(site.sent(/^PATCH .*settings/), []);
    });

    it('allows only changes that delete nothing while the pins can’t be read', async () => {
      failVariables(403);
      assert.deepEqual(blockers(await planLimit(1)), ['upsun.retentionPinsUnknown']);
      assert.deepEqual(blockers(await planLimit(3)), []);
    });

    it('refuses while a backup is pinned and the backups can’t be read', async () => {
      await setPin(older, true);
      const fault = { kind: 'answer', status: 403, body: '{"message":"No"}' } as const;
      site.mockServer.faults.answers(fault, { line: /^GET .*\/main\/backups/ });
      assert.deepEqual(blockers(await planLimit(1)), ['upsun.retentionPinsUnknown']);
    });

    describe('with a safety backup', () => {
      const project = () => site.mockServer.project();
      const failRestore = () => recordFailedRestore(project(), Date.now() + 600_000);

      beforeEach(() => {
        const value = JSON.stringify([older]);
        storeVariable(project(), undefined, { name: SAFETY_VARIABLE, value });
      });

      it('refuses to delete it only while a restore is unfinished', async () => {
        assert.deepEqual(blockers(await planLimit(1)), []);
        failRestore();
        assert.deepEqual(blockers(await planLimit(3)), []);
        const plan = await planLimit(1);
        assert.deepEqual(blockers(plan), ['upsun.retentionNeeded']);
        const { next } = await site.refused(write(plan), 'core.badRetention');
        assert.ok(
          next.includes(`"cluster-backup repair ${(await site.cluster()).connected.name}"`),
          next,
        );
        assert.deepEqual(site.sent(/^PATCH .*settings/), []);
      });

      it('refuses while a restore is unfinished and the backups can’t be read', async () => {
        failRestore();
        const fault = { kind: 'answer', status: 403, body: '{"message":"No"}' } as const;
        site.mockServer.faults.answers(fault, { line: /^GET .*\/main\/backups/ });
        assert.deepEqual(blockers(await planLimit(1)), ['upsun.retentionNeededUnknown']);
      });

      it('refuses to delete it while the record of a restore is damaged', async () => {
        storeVariable(project(), undefined, { name: 'cluster-backup:restore-1', value: '{' });
        assert.deepEqual(blockers(await planLimit(1)), ['upsun.retentionNeededUnknown']);
        assert.deepEqual(blockers(await planLimit(3)), []);
      });
    });
  });

  describe('at the limit, with a role that may not read them', () => {
    let pinned: string;
    let newest: string;

    const scheduledBackup = async (day: number) => {
      const now = new Date(Date.now() + day * 86_400_000);
      const run = { schedule: '1d', since: now.toISOString(), mayReplaceOthers: true };
      const context = { ...site.context(), clock: { now: () => now } };
      return site.operations.scheduledBackup({ ...run, cluster: await site.cluster() }, context);
    };

    beforeEach(async () => {
      site.mockServer.project().backups.length = 0;
      limitManualBackups(2);
      pinned = (await backUp()).hosted?.id ?? '';
      newest = (await backUp()).hosted?.id ?? '';
      const pin = { cluster: await site.cluster(), id: pinned, pin: true };
      await site.operations.pinOnPlatform(pin, site.context());
      failVariables(403);
    });

    it('replaces a backup only after an answer that names it', async () => {
      const cluster = await site.cluster();
      const { items } = await site.operations.planBackup({ cluster }, site.context());
      const line = items.find(({ code }) => code === 'upsun.pinsUnknown');
      assert.equal(line?.severity, 'blocker');
      assert.equal(line.questions?.[0]?.options?.[0]?.value, `replace:${pinned}`);
      await site.refused(backUp(), 'core.backupBlocked');
      await site.refused(backUp({ platformBackup: `replace:${newest}` }), 'core.backupBlocked');
      assert.deepEqual(ids().sort(), [pinned, newest].sort());
      await backUp({ platformBackup: `replace:${pinned}` });
      assert.ok(!ids().includes(pinned));
    });

    it('fails a scheduled backup', async () => {
      await site.refused(scheduledBackup(1), 'core.backupBlocked');
      assert.ok(ids().includes(pinned));
    });

    it('blocks a restore, because its safety backup might replace one', async () => {
      const source = { kind: 'hosted', id: newest, group: 'main' } as const;
      const request = { source, cluster: await site.cluster(), choices: {}, safetyBackup: true };
      const plan = await site.operations.planRestore(request, site.context());
      assert.equal(plan.safetyBackup, false);
      assert.notEqual(plan.noSafetyBackup, undefined);
      assert.equal(plan.possible, false);
    });
  });
});
