import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { textAt } from '../../../../src/systems/shared/jsonValues';
import { type RunningKubernetes, sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { ensureHelm } from '../../../programs/kubernetes/programs';
import { run } from '../../../programs/processes';
import { objectOf } from '../../../support/kubernetes/archives';
import {
  ENCRYPTED,
  KubernetesSite,
  onlyNamespaces,
  type SiteBackup,
} from '../support/kubernetesSite';
import { actionsOf, only, planRestore, restore, waitForObject } from '../support/restoring';

describe('Restoring a Helm release that has changed since the backup', function () {
  this.timeout(300_000);
  let cluster: RunningKubernetes;
  let site: KubernetesSite;
  let backup: SiteBackup;
  let namespace = '';
  let chart = '';
  let count = 0;

  const helm = (...args: string[]) => cluster.helm([...args, '-n', namespace]);
  const upgrade = (value: string, ...rest: string[]) =>
    helm('upgrade', '--install', 'app', chart, '--set', `value=${value}`, ...rest);
  const deployed = async () => (await helm('history', 'app')).match(/^\d+(?=\s.*deployed)/gm);
  const whole = () => ({ ...only(`release/${namespace}/app`), conflict: 'replace' as const });

  beforeEach(async () => {
    cluster = await sharedKubernetes();
    namespace = `helm-history-${++count}`;
    await cluster.create(objectOf('Namespace', namespace));
    const resources = { include: ['cm', 'secrets'] };
    site = await KubernetesSite.make(cluster, {
      ...ENCRYPTED,
      ...onlyNamespaces(namespace),
      resources,
    });
    chart = join(site.folder, 'chart');
    await mkdir(join(chart, 'templates'), { recursive: true });
    await writeFile(join(chart, 'Chart.yaml'), 'apiVersion: v2\nname: app\nversion: 1.0.0\n');
    await writeFile(
      join(chart, 'templates/app.yaml'),
      'apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: app\ndata:\n  value: {{ .Values.value }}\n',
    );
    await upgrade('first');
    await upgrade('good');
    backup = await site.backUp();
  });
  afterEach(() => site.remove());

  async function assertUpgradeKeepsValue(): Promise<void> {
    await helm('upgrade', 'app', chart, '--reuse-values');
    const object = await cluster.get(`/api/v1/namespaces/${namespace}/configmaps/app`);
    assert.equal(textAt(object, 'data', 'value'), 'good');
  }

  async function restoreAndRollBack(choices = whole()): Promise<void> {
    const { plan, changes } = await restore(site, backup, choices);
    assert.deepEqual(await deployed(), ['3']);
    assert.deepEqual(actionsOf(await planRestore(site, backup, choices)), {});
    const advice = /still records revision 3.*?`(helm rollback app 2 .*?--kube-context .*?)`/;
    assert.match(JSON.stringify(plan.items), advice);
    const command = advice.exec(JSON.stringify(changes))?.[1] ?? assert.fail('no command');
    const env = { PATH: dirname(await ensureHelm()), HOME: site.folder };
    await run('/bin/sh', ['-c', command], { env });
    await assertUpgradeKeepsValue();
  }

  it('leaves one deployed revision, and prints the rollback', async () => {
    await upgrade('bad');
    await restoreAndRollBack();
  });

  it('says that a release comes back locked, and prints the rollback that unlocks it', async () => {
    const hook = join(chart, 'templates/hook.yaml');
    const metadata = { name: 'migrate', annotations: { 'helm.sh/hook': 'pre-upgrade' } };
    const pod = { restartPolicy: 'Never', containers: [{ name: 'main', image: cluster.image }] };
    await writeFile(
      hook,
      JSON.stringify({
        apiVersion: 'batch/v1',
        kind: 'Job',
        metadata,
        spec: { suspend: true, template: { spec: pod } },
      }),
    );
    const upgrading = upgrade('bad').catch(() => undefined);
    const job = `/apis/batch/v1/namespaces/${namespace}/jobs/migrate`;
    await waitForObject(cluster, job, () => true);
    backup = await site.backUp();
    await cluster.request('PATCH', job, { spec: { suspend: false, activeDeadlineSeconds: 1 } });
    await upgrading;
    await writeFile(hook, '');
    await helm('uninstall', 'app');

    const { plan } = await restore(site, backup, whole());
    await assert.rejects(upgrade('good'), /in progress/);
    const command =
      /comes back locked.*?`(.*?)`/.exec(JSON.stringify(plan.items))?.[1] ??
      assert.fail('no command');
    await run('/bin/sh', ['-c', command], {
      env: { PATH: dirname(await ensureHelm()), HOME: site.folder },
    });
    await assertUpgradeKeepsValue();
  });

  it('prints it for a single object too', async () => {
    await upgrade('bad');
    await restoreAndRollBack({ ...whole(), ...only(`namespace/${namespace}/configmaps/app`) });
  });

  it("never advises a rollback to another installation's revision", async () => {
    await helm('uninstall', 'app');
    for (const value of ['bad', 'worse', 'worst']) await upgrade(value);
    await cluster.request('DELETE', `/api/v1/namespaces/${namespace}/configmaps/app`);
    const { items } = await planRestore(site, backup, { ...whole(), conflict: 'skip' });
    assert.match(JSON.stringify(items), /revision 3.*restore the whole release/);
    await restoreAndRollBack();
  });

  it('adds no second deployed revision to a new installation', async () => {
    await helm('uninstall', 'app');
    await upgrade('bad');
    const { items, changes } = await planRestore(site, backup, { ...whole(), conflict: 'skip' });
    assert.match(JSON.stringify(items), /still records revision 1/);
    assert.deepEqual(
      changes?.filter(({ action }) => action === 'create'),
      [],
    );
    const { plan } = await restore(site, backup, whole());
    assert.doesNotMatch(JSON.stringify(plan.items), /helmRevision/);
    assert.deepEqual(await deployed(), ['2']);
    await assertUpgradeKeepsValue();
  });

  it('needs no rollback after an undo', async () => {
    await upgrade('bad');
    const { code, out, err } = await site.cli.run(['undo', backup.manifest.id, 'now', '--yes']);
    assert.equal(code, 0, out + err);
    assert.deepEqual(await deployed(), ['2']);
    await assertUpgradeKeepsValue();
  });
});
