import assert from 'node:assert/strict';
import { UpsunFixture } from './fixture';

describe('Upsun: pins', function () {
  this.timeout(120_000);
  let site: UpsunFixture;
  beforeEach(async () => (site = await UpsunFixture.start()));
  afterEach(() => site.finish());

  const ids = () => site.mockServer.project().backups.map(({ id }) => id);
  const backUp = async () =>
    site.operations.backup({ cluster: await site.cluster() }, site.context());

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
    await assert.rejects(backUp(), /may replace a pinned one/);
    assert.deepEqual(ids(), before);
  });

  it('prunes nothing with a role that may not read them, but still backs up', async () => {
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
    limitManualBackups(2);
    assert.equal((await backUp()).hosted?.state, 'ready');
  });
});
