import assert from 'node:assert/strict';
import { expectError } from '../../support/expectError';
import { CREATE, DELETE, DcosFixture, LIST, POLL, RESTORE } from './fixture';

describe('DC/OS: backups of the backup service', function () {
  this.timeout(120_000);
  let site: DcosFixture;

  beforeEach(async () => {
    site = await DcosFixture.make();
  });
  afterEach(async () => {
    assert.deepEqual(site.server.schemaViolations, []);
    await site.remove();
  });

  it('are created with a label, followed until they finish, and listed with all details', async () => {
    const made = await site.create('nightly');
    assert.equal(made.name, 'nightly');
    assert.match(made.id, /^nightly-[0-9a-f-]{36}$/);
    assert.equal(made.state, 'ready');
    assert.equal(made.stateText, 'STATUS_READY');
    assert.deepEqual(made.parts, [{ name: 'marathon', state: 'ready', stateText: 'STATUS_READY' }]);
    assert.equal(made.restore, true);
    assert.deepEqual(
      made.facts.map(([name]) => name),
      ['DC/OS version', 'Timestamp'],
    );
    const [sent, ...again] = site.requestsMatching(CREATE);
    assert.deepEqual(again, []);
    assert.equal(sent?.body, '{"label":"nightly"}');
    assert.equal(sent.auth, 'token');
    assert.equal(sent.headers['accept'], 'application/json');
    assert.ok(site.requestsMatching(POLL).length >= 3);
    assert.ok(site.reported.some((line) => line.includes('DC/OS is backing up')));
    assert.deepEqual(await site.list(), { backups: [made], warnings: [] });
  });

  it('get a label from the time if none is given', async () => {
    const made = await site.create();
    assert.match(made.name, /^cb-\d{8}T\d{6}Z$/);
    await expectError(site.create('.ab'), 'core.badLabel');
    assert.equal(site.requestsMatching(CREATE).length, 1);
  });

  it('are listed newest first, to the nanosecond, including failed ones', async () => {
    const at = (fraction: string) => ({ timestamp: `2020-01-01T00:00:00.${fraction}Z` });
    const { server } = site;
    server.addBackup('second', at('000000002'));
    server.addBackup('third', at('000000003'));
    server.addBackup('first', at('000000001'));
    server.injectBackupFault({ kind: 'fails', reason: 'no space left on device' });
    const error = await expectError(site.create('broken'), 'dcos.backupFailed');
    assert.match(error.message, /marathon: no space left on device/);
    const { backups } = await site.list();
    assert.deepEqual(
      backups.map(({ name }) => name),
      ['broken', 'third', 'second', 'first'],
    );
    assert.equal(backups[0]?.state, 'failed');
    assert.equal(backups[0].error, 'marathon: no space left on device');
    assert.equal(backups[0].parts?.[0]?.error, 'no space left on device');
    assert.match(String(backups[0].restore), /failed/);
  });

  it('are not confused if one label is a prefix of another', async () => {
    const { server } = site;
    const other = server.addBackup('night-long');
    const made = await site.create('night');
    assert.equal(made.name, 'night');
    await site.delete(made.id);
    assert.deepEqual(
      server.backups.map(({ id }) => id),
      [other],
    );
    const [sent, ...again] = site.requestsMatching(DELETE);
    assert.deepEqual(again, []);
    assert.equal(sent?.body, JSON.stringify({ id: made.id }));
    assert.equal(sent.headers['content-length'], String(sent.body.length));
  });

  it('cause a warning if another master does not list them, but not after they were deleted', async () => {
    await site.remove();
    site = await DcosFixture.make({ masters: 2 });
    const kept = await site.create('kept');
    const gone = await site.create('gone');
    assert.equal((await site.list()).backups.length, 2);
    await site.delete(gone.id);
    assert.deepEqual((await site.list()).warnings, []);
    site.server.settings.master = 1;
    const { backups, warnings } = await site.list();
    assert.deepEqual(backups, []);
    assert.equal(warnings.length, 1);
    assert.match(warnings[0] ?? '', new RegExp(`${kept.id}.*another master`));
    site.server.settings.master = 0;
    assert.deepEqual((await site.list()).warnings, []);
  });

  it('are restored after a plan and a safety backup', async () => {
    const { server } = site;
    const before = structuredClone(server.groups);
    const { id } = await site.create('good-day');
    server.groups = { id: '/', apps: [{ id: '/late' }] };
    const plan = await site.plan(id, true);
    assert.equal(plan.possible, true);
    assert.equal(plan.safetyBackup, true);
    const line = (code: string) => plan.items.find((item) => item.code === code);
    assert.equal(line('dcos.marathonRestarts')?.severity, 'warning');
    assert.match(line('dcos.marathonRestarts')?.detail ?? '', /The restart itself stops no task/);
    assert.equal(line('dcos.tasksKilled')?.destructive, true);
    assert.equal(line('dcos.noHistory')?.severity, 'info');
    assert.match(line('dcos.covers')?.title ?? '', /only the state of the root Marathon/);
    assert.equal(line('dcos.version'), undefined);
    assert.equal(site.requestsMatching(RESTORE).length, 0);
    const { hosted: backup, safetyBackup } = await site.restorePlanned(plan);
    assert.equal(backup.state, 'ready');
    assert.equal(backup.restores?.[0]?.state, 'ready');
    assert.match(safetyBackup ?? '', /^before-restore-/);
    assert.deepEqual(server.groups, before);
    assert.equal(site.requestsMatching(RESTORE).length, 1);
    assert.deepEqual(
      (await site.list()).backups.map(({ name }) => name),
      ['before-restore', 'good-day'],
    );
  });

  for (const restores of ['object', 'array', 'none'] as const) {
    for (const ownStatus of ['staysReady', 'tells'] as const) {
      if (restores === 'none' && ownStatus === 'staysReady') continue;
      it(`are followed during a restore: restores as ${restores}, own status ${ownStatus}`, async () => {
        Object.assign(site.server.settings, { restores, ownStatus });
        const { id } = await site.create('good-day');
        const before = structuredClone(site.server.groups);
        for (const round of [1, 2]) {
          site.server.groups = { id: '/', apps: [{ id: `/late${round}` }] };
          const { hosted: backup } = await site.restore(id);
          assert.equal(backup.state, 'ready');
          // The restore has finished, not just started.
          assert.deepEqual(site.server.groups, before);
          assert.equal(site.requestsMatching(RESTORE).length, round);
        }
        site.server.injectRestoreFault({ kind: 'fails', reason: 'the archive is damaged' });
        const error = await expectError(site.restore(id), 'dcos.restoreFailed');
        assert.match(error.message, /the archive is damaged/);
      });
    }
  }

  it('report a restore as unconfirmed if the service shows no status for it', async () => {
    Object.assign(site.server.settings, { restores: 'none', ownStatus: 'staysReady' });
    const id = site.server.addBackup('good-day');
    const error = await expectError(
      site.restore(id, await site.withTimeouts({ silence: 1 })),
      'dcos.restoreUnconfirmed',
    );
    assert.match(error.message, /has not reported it/);
    assert.equal(site.requestsMatching(RESTORE).length, 1);
  });

  it('are not restored if they are not ready or unknown, or the service is busy', async () => {
    const { server } = site;
    const failed = server.addBackup('broken', { status: 'STATUS_ERROR' });
    const plan = await site.plan(failed);
    assert.equal(plan.possible, false);
    assert.deepEqual(
      plan.items.filter(({ severity }) => severity === 'blocker').map(({ code }) => code),
      ['dcos.notReady'],
    );
    await expectError(site.restorePlanned(plan), 'core.notRestorable');
    await expectError(site.plan('no-such-backup'), 'dcos.unknownBackup');
    const good = server.addBackup('good-day');
    const fine = await site.plan(good);
    assert.equal(fine.possible, true);
    const busy = server.addBackup('running', { status: 'STATUS_BACKING_UP' });
    const blocked = await site.plan(good);
    assert.match(
      blocked.items.find(({ code }) => code === 'dcos.busy')?.title ?? '',
      new RegExp(busy),
    );
    // The plan was made before the other operation started, and is checked again.
    await expectError(site.restorePlanned(fine), 'core.planChanged');
    assert.equal(site.requestsMatching(RESTORE).length, 0);
  });

  it('are not created while another backup runs, which the plan and the error name', async () => {
    const busy = site.server.addBackup('running', { status: 'STATUS_BACKING_UP' });
    const error = await expectError(site.create('one-more'), 'dcos.busy');
    assert.match(error.message, new RegExp(busy));
    const cluster = await site.cluster();
    const { items } = await site.operations.planBackup(
      { cluster, mode: 'service' },
      site.context(),
    );
    assert.equal(items.find(({ code }) => code === 'dcos.busy')?.severity, 'blocker');
    assert.equal(site.requestsMatching(CREATE).length, 0);
  });

  it('are not created twice at the same time from this machine', async () => {
    site.server.injectBackupFault({ kind: 'stuck' });
    const abort = new AbortController();
    const running = site.create('first', undefined, site.context(abort.signal));
    running.catch(() => undefined);
    await site.until('it to be followed', () => site.requestsMatching(POLL).length > 0);
    await expectError(site.create('second'), 'vault.locked');
    abort.abort();
    await expectError(running, 'core.cancelled');
  });

  it('warn that Marathon restarts, which an export does not', async () => {
    const cluster = await site.cluster();
    const announced = async (mode: string) =>
      (await site.operations.planBackup({ cluster, mode }, site.context())).items;
    const codes = (items: { severity: string; code: string }[]) =>
      items.map(({ severity, code }) => `${severity} ${code}`);
    assert.deepEqual(codes(await announced('service')), [
      'warning dcos.marathonRestarts',
      'info dcos.covers',
      'info dcos.staysThere',
    ]);
    assert.deepEqual(codes(await announced('export')), ['info dcos.exportOnly']);
    site.server.settings.deployments = [
      { id: 'd1', affectedApps: ['/web'], affectedPods: [] },
      { id: 'd2', affectedApps: [], affectedPods: ['/pod'] },
    ];
    const deploying = (await announced('service')).find(({ code }) => code === 'dcos.deploying');
    assert.equal(deploying?.severity, 'warning');
    assert.match(deploying.detail ?? '', /2 deployments: \/web, \/pod/);
    assert.deepEqual(site.requestsMatching(/^(POST \/system|DELETE)/), []);
  });

  it('need consent for another DC/OS version, and warn before the last restorable one is deleted', async () => {
    const { server } = site;
    const old = server.addBackup('old-one', { dcos_version: '1.13' });
    const { items, possible } = await site.plan(old);
    assert.equal(possible, false);
    assert.match(items.find(({ code }) => code === 'dcos.version')?.title ?? '', /1\.13.*2\.1\.0/);
    const cluster = await site.cluster();
    const source = { kind: 'hosted' as const, id: old };
    const accepting = {
      source,
      cluster,
      choices: { accept: ['dcos.version'] },
      safetyBackup: true,
    };
    assert.equal((await site.operations.planRestore(accepting, site.context())).possible, true);
    const removal = async (id: string) => {
      const plan = await site.operations.planHostedRemove({ cluster, ref: { id } }, site.context());
      return plan.items.map(({ severity, code }) => `${severity} ${code}`);
    };
    assert.deepEqual(await removal(old), ['warning dcos.lastBackup']);
    const failed = server.addBackup('broken', { status: 'STATUS_ERROR' });
    assert.deepEqual(await removal(failed), []);
    const running = server.addBackup('running', { status: 'STATUS_BACKING_UP' });
    assert.deepEqual(await removal(running), ['blocker dcos.notFinished']);
    await expectError(site.delete(running), 'core.notRemovable');
    await expectError(site.delete('no-such-backup'), 'dcos.unknownBackup');
    assert.equal(site.requestsMatching(DELETE).length, 0);
    server.addBackup('another');
    assert.deepEqual(await removal(old), []);
  });

  it('come with a cluster status that is degraded if Marathon does not respond', async () => {
    const cluster = await site.cluster();
    const status = () => site.operations.status({ cluster }, site.context());
    assert.deepEqual(await status(), {
      version: '2.1.0',
      leader: '10.0.0.1:8080',
      health: 'healthy',
      servers: [],
      origin: { clusterId: site.server.settings.frameworkId },
      warnings: [],
    });
    site.server.injectFault({ kind: 'html', status: 503 }, { line: /marathon/ });
    const degraded = await status();
    assert.equal(degraded.health, 'degraded');
    assert.match(degraded.reason ?? '', /Marathon does not respond.*status 503: a page of HTML/);
    site.server.injectFault(undefined);
    const { operator } = site.server;
    const less = await site.cluster(
      { user: operator.user, password: { secret: 'password' } },
      { password: operator.password },
    );
    const seen = await site.operations.status({ cluster: less }, site.context());
    assert.equal(seen.health, 'healthy');
    assert.match(seen.warnings[0] ?? '', /The status of Marathon is unknown/);
    const { viewer } = site.server;
    const denied = await site.cluster(
      { user: viewer.user, password: { secret: 'password' } },
      { password: viewer.password },
    );
    await assert.rejects(
      site.operations.status({ cluster: denied, testAccess: true }, site.context()),
      { code: 'dcos.denied' },
    );
    // This user can make backups, but can't read Marathon.
    await site.operations.status({ cluster: less, testAccess: true }, site.context());
    assert.equal((await site.create('by-operator', less)).state, 'ready');
    assert.equal(site.requestsMatching(LIST).length > 0, true);
  });
});
