import assert from 'node:assert/strict';
import type { HostedBackup } from '../../../src/core/model/model';
import { utcMinuteText } from '../../../src/systems/upsun/timeText';
import { temporaryFolder } from '../../programs/folders';
import {
  type MockCluster,
  startDcosMockCluster,
  startUpsunMockCluster,
} from '../../sandbox/mockClusters';
import { CliWorkspace } from '../cli/support/cliWorkspace';

interface Listed {
  hosted: HostedBackup[];
  warnings: unknown[];
}

describe('The mocks that the sandbox offers', function () {
  this.timeout(120_000);
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let clusters: MockCluster[];
  let at: CliWorkspace;

  before(async () => {
    folder = await temporaryFolder('sandbox-mocks');
    clusters = [await startDcosMockCluster(), await startUpsunMockCluster(100)];
    const env = Object.assign({}, ...clusters.map((cluster) => cluster.env)) as MockCluster['env'];
    at = new CliWorkspace(folder.path, env);
    await at.configure(Object.fromEntries(clusters.map(({ name, entry }) => [name, entry])));
  });
  after(async () => {
    await Promise.all(clusters.map(({ stop }) => stop()));
    await folder.remove();
    const [, upsun] = clusters;
    assert.deepEqual(upsun?.violations, []);
  });

  const listed = async (name: string): Promise<Listed> =>
    (await at.json(['list', name, '--platform'])) as Listed;

  it('are named as what they are, and no secret of theirs is in the configuration', () => {
    for (const { name, entry, env } of clusters) {
      assert.match(name, /mock$/);
      for (const [variable, secret] of Object.entries(env)) {
        assert.ok(!JSON.stringify(entry).includes(secret));
        assert.ok(JSON.stringify(entry).includes(variable));
      }
    }
  });

  it('show backups of different kinds without anything typed: DC/OS', async () => {
    const { hosted, warnings } = await listed('dcos-mock');
    assert.deepEqual(warnings, []);
    assert.deepEqual(new Set(hosted.map(({ state }) => state)), new Set(['ready', 'failed']));
  });

  it('show backups of different kinds without anything typed: Upsun', async () => {
    const { hosted, warnings } = await listed('upsun-mock');
    assert.deepEqual(warnings, []);
    assert.deepEqual([...new Set(hosted.map(({ group }) => group))].sort(), [
      'feature/checkout',
      'feature/old-idea',
      'main',
      'main-eu',
      'staging',
    ]);
    assert.ok(hosted.some(({ restore }) => restore === true));
    assert.ok(hosted.some(({ restore }) => typeof restore === 'string'));
    const retention = await at.run(['manage', 'retention', 'show', 'upsun-mock']);
    assert.equal(retention.code, 0, retention.err);
    assert.match(retention.out, /production/i);
  });

  it('make a backup, and let the oldest go of which the plan told', async () => {
    const before = (await listed('upsun-mock')).hosted.filter(({ group }) => group === 'main');
    const plan = await at.run(['backup', 'upsun-mock', '--on', 'main', '--dry-run']);
    assert.equal(plan.code, 0, plan.err);
    // This backup would delete another one, and nobody can confirm that.
    const unasked = await at.run(['backup', 'upsun-mock', '--on', 'main']);
    assert.notEqual(unasked.code, 0);
    assert.match(unasked.err, /cli\.confirmationNeeded/);
    assert.deepEqual(
      (await listed('upsun-mock')).hosted.filter(({ group }) => group === 'main'),
      before,
    );
    const made = await at.run(['backup', 'upsun-mock', '--on', 'main', '--yes']);
    assert.equal(made.code, 0, made.err);
    const after = (await listed('upsun-mock')).hosted.filter(({ group }) => group === 'main');
    assert.equal(after.length, before.length);
    const gone = before.filter(({ id }) => !after.some((one) => one.id === id));
    assert.equal(gone.length, 1);
    assert.ok(plan.out.includes(utcMinuteText(gone[0]?.created ?? '?')), plan.out);
  });
});
