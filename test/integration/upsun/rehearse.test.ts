import assert from 'node:assert/strict';
import { makeEnvironment } from '../../mocks/upsun/factories';
import { temporaryFolder } from '../../programs/folders';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { onTerminal } from '../cli/support/onTerminal';
import { exportWorkspace } from './exportWorkspace';
import { UpsunFixture } from './fixture';

describe('Upsun: a rehearsal', function () {
  this.timeout(120_000);
  let site: UpsunFixture;
  beforeEach(async () => (site = await UpsunFixture.start()));
  afterEach(() => site.finish());

  const environments = () => site.mockServer.project().environments.map(({ id }) => id);
  const changes = () =>
    site
      .sent(/^(POST|DELETE|PATCH) \/projects/)
      .map(({ line }) => line.replace(/^(\S+).*\//, '$1 '));

  it('restores into a temporary environment, warns about its costs, and deletes it', async () => {
    const before = environments();
    const cluster = await site.cluster();
    const { operations } = site;
    const plan = await operations.planHostedRehearsal({ cluster }, site.context());
    const place = plan.rehearsedIn;
    assert.equal(plan.possible, true);
    assert.equal(plan.backup.group, 'main');
    const costs = plan.items.find(({ code }) => code === 'upsun.costs');
    assert.ok(costs?.title.includes(place) && costs.title.includes('cost money'));
    assert.ok(!plan.items.some(({ destructive }) => destructive));
    assert.deepEqual(changes(), []);

    const source = { kind: 'hosted' as const, id: plan.backup.id };
    const { hosted } = await operations.restore({ source, cluster, plan }, site.context());
    assert.equal(hosted?.id, plan.backup.id);
    assert.deepEqual(environments(), [...before, place]);
    assert.equal(site.mockServer.environment(place).status, 'active');
    await operations.removeRehearsal({ cluster, place }, site.context());
    assert.deepEqual(environments(), before);
    assert.deepEqual(changes(), ['POST restore', 'POST deactivate', `DELETE ${place}`]);
  });

  it('runs as one command that reports the result', async () => {
    const before = environments();
    const folder = await temporaryFolder('upsun-rehearse');
    try {
      const at = new CliWorkspace(folder.path, { UPSUN_CLI_TOKEN: site.mockServer.apiToken });
      const { apiAddress, authAddress } = site.mockServer;
      const project = site.mockServer.project().project.id;
      const token = { env: 'UPSUN_CLI_TOKEN' };
      await at.configure({ shop: { system: 'upsun', token, project, apiAddress, authAddress } });
      const asked = await at.run(['verify', 'shop', '--restore']);
      assert.match(asked.err, /\[cli\.confirmationNeeded\]/);
      const { code, out, err } = await at.run(['verify', 'shop', '--restore', '--yes']);
      assert.equal(code, 0, err);
      assert.match(out, /may cost money[^]*^OK .*: restored into rehearsal-\S+ in [\d.]+ s\.$/m);
      assert.deepEqual(environments(), before);
      const { activities } = JSON.parse((await at.run(['manage', 'activities', '--json'])).out) as {
        activities: { kind: string }[];
      };
      assert.deepEqual(
        activities.map(({ kind }) => kind),
        ['delete', 'rehearse'],
      );

      const fault = { kind: 'fails', reason: 'shell', log: 'E: the deploy hook failed' } as const;
      site.mockServer.faults.activities(fault, { type: 'environment.restore' });
      const failed = await at.run(['verify', 'shop', '--restore', '--yes']);
      assert.equal(failed.code, 1, failed.err);
      assert.match(failed.out, /^FAILED /m);
      assert.match(failed.err, /the deploy hook failed/);
      assert.deepEqual(environments(), before);
    } finally {
      await folder.remove();
    }
  });

  it('uses the branch for rehearsals with a Git integration, without mail, unless that is production', async () => {
    const { operations, mockServer } = site;
    const cluster = await site.cluster();
    const place = 'cluster-backup-rehearsal';
    const main = mockServer.environment('main');
    main.has_remote = true;
    const branch = makeEnvironment({
      id: place,
      project: main.project,
      parent: 'main',
      status: 'inactive',
      type: 'production',
      is_main: false,
      has_remote: true,
      enable_smtp: true,
    });
    mockServer.project().environments.push(branch);
    await site.refused(
      operations.planHostedRehearsal({ cluster }, site.context()),
      'upsun.refused',
    );
    await site.refused(
      operations.removeRehearsal({ cluster, place }, site.context()),
      'upsun.refused',
    );

    branch.type = 'development';
    const plan = await operations.planHostedRehearsal({ cluster }, site.context());
    const source = { kind: 'hosted' as const, id: plan.backup.id };
    await operations.restore({ source, cluster, plan }, site.context());
    await operations.removeRehearsal({ cluster, place: plan.rehearsedIn }, site.context());
    assert.deepEqual(changes(), [
      `PATCH ${place}`,
      'POST activate',
      'POST restore',
      'POST deactivate',
    ]);
    assert.equal(branch.enable_smtp, false);
  });

  it('is refused if cron jobs or workers would run, until the user accepts that', async () => {
    const { mockServer } = site;
    const app = { name: 'app', type: 'php:8.4', mounts: {}, relationships: {} };
    mockServer.project().deployments.set('main', {
      webapps: { app: { ...app, crons: { invoices: { spec: '*/5 * * * *' } } } },
      workers: { 'app--queue': { ...app, name: 'app--queue' } },
      services: {},
    });
    const platform = { mock: mockServer, main: mockServer.environment('main'), env: {} };
    const shop = await exportWorkspace(platform, { fields: { policy: {} } });
    try {
      const refusal = await shop.run('verify shop --restore --yes', 3);
      assert.match(refusal, /run in the rehearsal: app\/invoices(,| and) app--queue/);
      assert.deepEqual(changes(), []);
      const line = 'cluster-backup verify shop --restore';
      const declined = await onTerminal(shop.cli, line, [[/Rehearse anyway/, '']]);
      assert.match(declined.text, /app\/invoices/);
      assert.deepEqual(changes(), []);
      const agreed = await onTerminal(shop.cli, line, [
        [/Rehearse anyway/, 'y'],
        [/name to confirm/, 'shop'],
        [/Remove it/, 'y'],
      ]);
      assert.equal(agreed.code, 0, agreed.text);
      assert.match(agreed.text, /restored into rehearsal-/);
      assert.match(refusal, /--answer target=NAME/);
      await shop.run('restore shop --yes --answer target=spare');
      assert.equal(mockServer.environment('spare').status, 'active');
    } finally {
      await shop.remove();
    }
  });

  it('never removes an environment that no rehearsal made', async () => {
    const cluster = await site.cluster();
    for (const place of ['main', 'staging', 'rehearsal-of-mine']) {
      const removing = site.operations.removeRehearsal({ cluster, place }, site.context());
      await site.refused(removing, 'upsun.refused');
    }
    assert.deepEqual(changes(), []);
  });
});
