import assert from 'node:assert/strict';
import type { ResolvedCluster } from '../../../src/runtime/cluster/resolvedCluster';
import { SHOP } from '../../mocks/upsun/sample';
import { UpsunFixture } from './fixture';
import { expectHosted } from '../../support/expectResult';

describe('Upsun: the adapter for a project', function () {
  this.timeout(180_000);
  let site: UpsunFixture;
  beforeEach(async () => (site = await UpsunFixture.start()));
  afterEach(() => site.finish());

  /** The cluster halfway through *Add Cluster*, without the fields that are asked for later. */
  const halfway = async (fields: Record<string, unknown> = {}): Promise<ResolvedCluster> => {
    const cluster = await site.cluster();
    const { apiAddress, authAddress } = site.mockServer;
    const connection = { apiAddress, authAddress, ...fields };
    return { ...cluster, connected: { ...cluster.connected, connection } };
  };
  const options = async (field: string, fields: Record<string, unknown> = {}) =>
    site.operations.setupOptions({ cluster: await halfway(fields), field }, site.context());

  it('reports the status of the project', async () => {
    const cluster = await site.cluster({ environments: ['main', 'gone'] });
    const status = await site.operations.status({ cluster }, site.context());
    assert.equal(status.health, 'healthy');
    assert.equal(status.title, 'Shop');
    assert.deepEqual(status.site, { kind: 'region', name: 'eu-2.platform.sh' });
    assert.equal(status.site?.name, 'eu-2.platform.sh');
    assert.equal(status.warnings.length, 1);
    assert.match(status.warnings.join(), /"gone".* does not exist/);
    site.mockServer.project().project.subscription.suspended = true;
    const suspended = await site.operations.status({ cluster }, site.context());
    assert.equal(suspended.health, 'degraded');
    assert.match(suspended.reason ?? '', /suspended/);
  });

  it('lists the environments, each with the age of its newest restorable backup', async () => {
    const cluster = await site.cluster();
    const [group] = await site.operations.contents({ cluster }, site.context());
    assert.equal(group?.id, 'environments');
    assert.equal(group.warning, undefined);
    const item = (name: string) => group.items.find((one) => one.name === name);
    assert.equal(group.items.length, site.mockServer.project().environments.length);
    assert.equal(item('main')?.state, 'good');
    assert.match(item('main')?.description ?? '', /production, active · newest backup 2 hours ago/);
    assert.match(item('staging')?.description ?? '', /3 days ago$/);
    assert.equal(item('qa')?.state, 'idle');
    assert.match(
      item('qa')?.description ?? '',
      /no restorable backup · not in the cluster’s status/,
    );
    assert.equal(item('feature/old-idea')?.state, 'idle');
    assert.ok(item('feature/old-idea')?.facts.some(([, value]) => /First activate it/.test(value)));
    site.mockServer.faults.answers(
      { kind: 'answer', status: 500, body: 'x' },
      { line: /environments\/qa\/backups$/ },
    );
    const [partly] = await site.operations.contents({ cluster }, site.context());
    assert.match(partly?.warning ?? '', /qa/);
    assert.equal(partly?.items.find(({ name }) => name === 'qa')?.state, 'unknown');
  });

  it('warns of the environment that the verdict is about if it has no backup', async () => {
    const cluster = await site.cluster({ environments: ['qa'] });
    const [group] = await site.operations.contents({ cluster }, site.context());
    assert.deepEqual(
      group?.items.map(({ state, description }) => [state, description]),
      [['warning', 'staging, active · no restorable backup']],
    );
  });

  it('offers organisations, and the projects of one', async () => {
    const offered = await options('organization');
    assert.deepEqual(
      offered.map(({ label }) => label),
      site.mockServer.organizations
        .map(({ label }) => label)
        .sort((a, b) => a.localeCompare(b, 'en')),
    );
    const acme = site.mockServer.organizations.find(({ name }) => name === 'acme');
    const projects = await options('project', { organization: acme?.id });
    assert.deepEqual(
      projects.map(({ label }) => label),
      ['Blog', 'Handbook', 'Shop'],
    );
    assert.equal(projects.find(({ label }) => label === 'Shop')?.value, SHOP);
  });

  it('offers all visible projects from all pages if no organisation is selected', async () => {
    const projects = await options('project');
    assert.deepEqual(
      projects.map(({ label }) => label),
      ['Blog', 'Handbook', 'Shop', 'Weekend'],
    );
    assert.ok(site.sent(/extended-access.*page/).length > 0, 'it has more than one page');
  });

  it('offers the environments of a project, and fails without a project', async () => {
    const offered = await options('environments', { project: SHOP });
    assert.ok(offered.some(({ value }) => value === 'feature/checkout'));
    assert.match(
      offered.find(({ value }) => value === 'feature/old-idea')?.description ?? '',
      /inactive/,
    );
    await site.refused(options('environments'), 'upsun.badConnection');
  });

  for (const links of ['own', 'relative', 'region'] as const) {
    it(`follows ${links} links at the configured address`, async () => {
      const other = await UpsunFixture.start({ links });
      try {
        const made = await expectHosted(
          other.operations.backup(
            { cluster: await other.cluster(), mode: 'live', on: 'feature/checkout' },
            other.context(),
          ),
        );
        assert.equal(made.state, 'ready');
      } finally {
        await other.finish();
      }
    });
  }
});
