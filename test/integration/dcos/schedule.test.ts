import assert from 'node:assert/strict';
import { expectError } from '../../support/expectError';
import { CREATE, DELETE, DcosFixture } from './fixture';

describe('DC/OS: a schedule with the backup service', function () {
  this.timeout(120_000);
  let site: DcosFixture;

  beforeEach(async () => {
    site = await DcosFixture.make();
  });
  afterEach(async () => {
    assert.deepEqual(site.server.schemaViolations, []);
    await site.remove();
  });

  const run = async (since: Date) =>
    site.operations.scheduledBackup(
      { cluster: await site.cluster(), schedule: '1d', since: since.toISOString() },
      site.context(),
    );
  const names = async () => (await site.list()).backups.map(({ name }) => name);

  it('makes one backup per scheduled time, with the schedule in its name', async () => {
    const since = new Date();
    const made = await run(since);
    assert.match(made?.id ?? '', /^auto-1d-\d{12}-/);
    assert.equal(site.requestsMatching(CREATE).length, 1);
    // The name has a resolution of one second, within which the backup seems to be in the future. Timers may fire
    // early.
    const second = 1050 - (Date.now() % 1000);
    await new Promise((done) => setTimeout(done, second));
    assert.equal(await run(since), undefined, 'the moment has its backup');
    assert.equal(site.requestsMatching(CREATE).length, 1);
  });

  it('prunes scheduled backups on the platform, and keeps manual ones', async () => {
    const { server } = site;
    const day = (n: number) => ({ timestamp: `2026-01-0${n}T02:00:00.000000001Z` });
    server.addBackup('by-hand', day(1));
    for (let n = 2; n <= 4; n++) server.addBackup(`auto-1d-26010${n}020000`, day(n));
    const cluster = await site.cluster();
    const policy = { schedules: [{ interval: '1d', count: 1 }], manualCount: 0 };
    const { removed } = await site.operations.prune({ cluster, policy }, site.context());
    assert.deepEqual(
      removed.map(({ file }) => file),
      ['auto-1d-260102020000', 'auto-1d-260103020000'],
    );
    assert.equal(site.requestsMatching(DELETE).length, 2);
    assert.deepEqual(await names(), ['auto-1d-260104020000', 'by-hand']);
  });

  it('prunes its own manual backups only with keepManual, and never those of others', async () => {
    site.server.addBackup('of-others', { timestamp: '2020-01-01T02:00:00.000000001Z' });
    const cluster = await site.cluster();
    for (const label of ['first', 'second'])
      await site.operations.backup({ cluster, label }, site.context());
    await site.operations.prune({ cluster, policy: { manualCount: 1 } }, site.context());
    assert.deepEqual(await names(), ['second', 'first', 'of-others']);
    await site.operations.prune({ cluster, policy: { keepManual: 1 } }, site.context());
    assert.deepEqual(await names(), ['second', 'of-others']);
  });

  it('fails when the service fails, and makes a new backup on the next attempt', async () => {
    const since = new Date();
    site.server.injectBackupFault({ kind: 'fails', reason: 'no space left on device' });
    await expectError(run(since), 'dcos.backupFailed');
    site.server.injectBackupFault(undefined);
    const made = await run(since);
    assert.ok(made !== undefined, 'a failed one is no backup of the moment');
  });
});
