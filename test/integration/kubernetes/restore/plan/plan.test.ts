import assert from 'node:assert/strict';
import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type RunningKubernetes, sharedKubernetes } from '../../../../programs/kubernetes/cluster';
import { objectOf } from '../../../../support/kubernetes/archives';
import { textAt, valueAt } from '../../../../../src/systems/shared/jsonValues';
import { actionsOf, changeOf, deleteAndWait, planRestore, restore } from '../../support/restoring';
import { CLAIM_SPEC, foreignBackup, idleSpec, lineOf, namespaceOf, useSites } from './planSite';

describe('The plan of a Kubernetes restore @repeatable', () => {
  let cluster: RunningKubernetes;
  const siteOf = useSites();
  before(async () => {
    cluster = await sharedKubernetes();
  });

  it('lists each creation, change and skip without changing a version, and puts a ConfigMap back exactly', async () => {
    const site = await siteOf(cluster, 'plan-dry');
    const maps = '/api/v1/namespaces/plan-dry/configmaps';
    const metadata = { labels: { 'argocd.argoproj.io/instance': 'shop' } };
    await cluster.create(
      namespaceOf('plan-dry'),
      ...['same', 'edited', 'gone'].map((name) =>
        objectOf('ConfigMap', `plan-dry/${name}`, { metadata, data: { a: '1' } }),
      ),
    );
    const backup = await site.backUp();
    await cluster.request('PATCH', `${maps}/edited`, { data: { a: '2', b: '3' } });
    await deleteAndWait(cluster, `${maps}/gone`);
    const { items } = await cluster.get(maps);

    const plan = await planRestore(site, backup, { conflict: 'replace' });

    assert.deepEqual(
      ['/same', '/edited', '/gone'].map((end) => changeOf(plan, end).action),
      ['leave', 'update', 'create'],
    );
    assert.deepEqual(changeOf(plan, '/edited').differences, [
      'data.a: "2" now, "1" in the backup',
      'data.b: "3" now, not set in the backup',
    ]);
    assert.match(lineOf(plan, 'gitOps'), /change 2 objects back/);
    assert.equal(changeOf(await planRestore(site, backup), '/edited').action, 'conflict');
    assert.deepEqual((await cluster.get(maps))['items'], items);
    await restore(site, backup, { conflict: 'replace' });
    assert.deepEqual((await cluster.get(`${maps}/edited`))['data'], { a: '1' });
  });

  it('replaces an immutable ConfigMap, selector and claim template only if the user accepts it', async () => {
    const site = await siteOf(cluster, 'plan-fixed');
    const objectsWith = (value: string) => [
      objectOf('ConfigMap', 'plan-fixed/map', { immutable: true, data: { value } }),
      objectOf('apps/v1/Deployment', 'plan-fixed/web', { spec: idleSpec(value) }),
      objectOf('apps/v1/StatefulSet', 'plan-fixed/db', {
        spec: {
          ...idleSpec('db'),
          volumeClaimTemplates: [{ metadata: { name: value }, spec: CLAIM_SPEC }],
        },
      }),
    ];
    const read = (path: string) =>
      cluster.kubectl([
        'get',
        '-n',
        'plan-fixed',
        'cm/map',
        'deploy/web',
        'sts/db',
        `-ojsonpath={range .items[*]}${path} {end}`,
      ]);
    await cluster.create(namespaceOf('plan-fixed'), ...objectsWith('new'));
    const backup = await foreignBackup(site, objectsWith('old'));
    const uids = await read('{.metadata.uid}');
    const accepted = { conflict: 'replace' as const, accept: ['immutable'] };

    const { changes = [] } = await planRestore(site, backup, { conflict: 'replace' });
    await planRestore(site, backup, accepted);

    assert.deepEqual(
      changes.map(({ action, code }) => [action, code]),
      Array(3).fill(['cannot', 'immutable']),
    );
    assert.equal(await read('{.metadata.uid}'), uids);
    await restore(site, backup, accepted);
    assert.match(
      await read(
        '{.data.value}{.spec.selector.matchLabels.app}{.spec.volumeClaimTemplates[*].metadata.name}',
      ),
      /^old old dbold/,
    );
  });

  it('is blocked by a terminating namespace', async () => {
    const site = await siteOf(cluster, 'plan-ending');
    const path = '/api/v1/namespaces/plan-ending';
    const objects = [
      namespaceOf('plan-ending'),
      objectOf('ConfigMap', 'plan-ending/held', { metadata: { finalizers: ['example.com/hold'] } }),
    ];
    await cluster.create(...objects);
    await cluster.request('DELETE', `${path}/configmaps/held`);
    await cluster.request('DELETE', path);

    const plan = await planRestore(site, await foreignBackup(site, objects));

    await cluster.request('PATCH', `${path}/configmaps/held`, { metadata: { finalizers: null } });
    assert.match(
      lineOf(plan, 'terminating'),
      /^blocker: The namespace plan-ending is being deleted/,
    );
  });

  it('refuses unknown fields and an API version that is no longer served, and takes new defaults for no conflict', async () => {
    const site = await siteOf(cluster, 'plan-versions');
    const template = { spec: { ...idleSpec('job').template.spec, restartPolicy: 'Never' } };
    const withoutDefaults = [
      namespaceOf('plan-versions'),
      objectOf('apps/v1/Deployment', 'plan-versions/web', { spec: idleSpec('web') }),
      objectOf('batch/v1/CronJob', 'plan-versions/yearly', {
        spec: { schedule: '@yearly', suspend: false, jobTemplate: { spec: { template } } },
      }),
    ];
    await cluster.create(...withoutDefaults);
    const backup = await foreignBackup(site, [
      ...withoutDefaults,
      objectOf('ConfigMap', 'plan-versions/newer', { colour: 'red' }),
      objectOf('policy/v1beta1/PodDisruptionBudget', 'plan-versions/older'),
    ]);

    const plan = await planRestore(site, backup);

    assert.deepEqual(Object.values(actionsOf(plan)), ['cannot', 'cannot']);
    assert.match(changeOf(plan, '/newer').reason ?? '', /unknown field "colour"/);
    assert.match(
      changeOf(plan, '/older').reason ?? '',
      /policy\/v1beta1.*convert it to policy\/v1,/,
    );
    assert.match(lineOf(plan, 'apiNotServed'), /older/);
  });

  it('warns only if the nodes have another processor than those of the backup', async () => {
    const site = await siteOf(cluster, 'plan-arch');
    const nodeWith = (arch: string) =>
      objectOf('Node', 'plan-arch', { metadata: { labels: { 'kubernetes.io/arch': arch } } });
    const web = objectOf('apps/v1/Deployment', 'plan-arch/web', { spec: idleSpec('web') });
    const planFrom = async (arch: string) =>
      planRestore(site, await foreignBackup(site, [namespaceOf('plan-arch'), nodeWith(arch), web]));
    await cluster.create(nodeWith('amd64'));
    try {
      assert.match(
        lineOf(await planFrom('arm64'), 'otherProcessor'),
        /from arm64.*are amd64.*Images/,
      );
      assert.ok(
        (await planFrom('amd64')).items.every(({ code }) => code !== 'kubernetes.otherProcessor'),
      );
    } finally {
      await deleteAndWait(cluster, '/api/v1/nodes/plan-arch');
    }
  });

  it('names another cluster, shared disks, gaps, a missing storage class and what is not checked', async () => {
    const site = await siteOf(cluster, 'plan-other');
    const spec = {
      accessModes: ['ReadWriteOnce'],
      capacity: { storage: '1Mi' },
      csi: { driver: 'example.com', volumeHandle: 'disk' },
    };
    const backup = await foreignBackup(
      site,
      [
        namespaceOf('plan-other'),
        objectOf('PersistentVolume', 'plan-disk', { spec }),
        objectOf('PersistentVolumeClaim', 'plan-other/data', {
          spec: { ...CLAIM_SPEC, storageClassName: 'plan-fast' },
        }),
      ],
      {
        cluster: { server: 'https://other.invalid', uid: 'other' },
        gaps: [{ reason: 'unencrypted', resource: 'secrets' }],
      },
    );

    const plan = await planRestore(site, backup);

    assert.match(changeOf(plan, '/data').reason ?? '', /plan-fast does not exist/);
    assert.match(lineOf(plan, 'storageClass'), /^warning.*data/);
    assert.match(lineOf(plan, 'otherCluster'), /is from another cluster.*other\.invalid/);
    assert.match(lineOf(plan, 'outside'), /plan-disk/);
    assert.match(lineOf(plan, 'gap'), /Secrets are left out/);
  });

  it("refuses a workload that would write to the other cluster's disk, but not one that reads it", async () => {
    const site = await siteOf(cluster, 'plan-nfs');
    const workloadOf = (name: string, readOnly: boolean) => {
      const spec = idleSpec(name);
      Object.assign(spec.template.spec, {
        containers: [
          { name, image: 'none', volumeMounts: [{ name, mountPath: '/data', readOnly }] },
        ],
        volumes: [{ name, nfs: { server: 'filer.invalid', path: '/' } }],
      });
      return objectOf('apps/v1/Deployment', `plan-nfs/${name}`, { spec });
    };
    const backup = await foreignBackup(
      site,
      [namespaceOf('plan-nfs'), workloadOf('reader', true), workloadOf('writer', false)],
      { cluster: { server: 'https://other.invalid', uid: 'other' } },
    );

    const line = lineOf(await planRestore(site, backup), 'sharedDisks');

    assert.match(line, /^blocker.*writer/);
    assert.doesNotMatch(line, /reader/);
  });

  it("refuses another cluster's backup if the current context of several decides where it goes", async () => {
    const site = await siteOf(cluster, 'plan-context');
    const kubeconfig = join(site.folder, 'two-clusters');
    await copyFile(cluster.kubeconfig, kubeconfig);
    const config = (...args: string[]) =>
      cluster.kubectl(['config', '--kubeconfig', kubeconfig, ...args]);
    await config('set-cluster', 'other', '--server', 'https://other.invalid');
    const context = (await config('current-context')).trim();
    const planWith = async (fields: object) => {
      const own = await siteOf({ kubeconfig }, 'plan-context', fields);
      const header = { cluster: { server: 'https://other.invalid', uid: 'other' } };
      return planRestore(own, await foreignBackup(own, [namespaceOf('plan-context')], header));
    };

    assert.match(lineOf(await planWith({}), 'noContext'), /^blocker.*Set "context"/);
    assert.equal((await planWith({ context })).possible, true);
  });

  it('works for a user with rights in one namespace', async () => {
    const service = '/api/v1/namespaces/plan-team/services/web';
    const [, original] = await cluster.create(
      namespaceOf('plan-team'),
      objectOf('Service', 'plan-team/web', { spec: { ports: [{ port: 80 }] } }),
      objectOf('rbac.authorization.k8s.io/v1/RoleBinding', 'plan-team/ann', {
        roleRef: { kind: 'ClusterRole', name: 'admin' },
        subjects: [{ kind: 'User', name: 'plan-ann' }],
      }),
    );
    const site = await siteOf({ kubeconfig: await cluster.kubeconfigFor('plan-ann') }, 'plan-team');
    const backup = await site.backUp();
    await deleteAndWait(cluster, service);

    const { plan } = await restore(site, backup);

    assert.deepEqual(actionsOf(plan), { 'namespace/plan-team/services/web': 'create' });
    assert.match(changeOf(plan, '/web').reason ?? '', /^If its address \S+ is taken/);
    assert.ok(plan.items.every(({ code }) => code !== 'kubernetes.otherCluster'));
    assert.deepEqual((await cluster.get(service))['spec'], original?.['spec']);
  });

  it('plans nothing and warns of nothing for an unchanged NodePort Service', async () => {
    const site = await siteOf(cluster, 'plan-same');
    const spec = { type: 'NodePort', selector: { app: 'web' }, ports: [{ port: 80 }] };
    await cluster.create(namespaceOf('plan-same'), objectOf('Service', 'plan-same/web', { spec }));

    const plan = await planRestore(site, await site.backUp(), { conflict: 'replace' }, true);

    assert.deepEqual(actionsOf(plan), {});
    assert.deepEqual(
      plan.items.filter(({ severity }) => severity !== 'info'),
      [],
    );
  });

  it('keeps a free clusterIP and nodePort, and names those that are taken or out of range', async () => {
    const site = await siteOf(cluster, 'plan-ports');
    // The server hands out the lowest addresses and ports last.
    const service = (where: string, ip: string, nodePort: number) =>
      objectOf('Service', where, {
        spec: {
          type: 'LoadBalancer',
          externalTrafficPolicy: 'Local',
          clusterIP: ip,
          clusterIPs: [ip],
          ports: [{ port: 80, nodePort }],
          healthCheckNodePort: nodePort + 1,
        },
      });
    await cluster.create(
      namespaceOf('plan-taker'),
      service('plan-taker/web', '10.96.0.71', 30_071),
    );
    const backup = await foreignBackup(site, [
      namespaceOf('plan-ports'),
      service('plan-ports/taken', '10.96.0.71', 30_071),
      service('plan-ports/free', '10.96.0.73', 30_073),
      service('plan-ports/outside', '10.43.0.9', 20_000),
      objectOf('Service', 'plan-ports/headless', {
        spec: { clusterIP: 'None', clusterIPs: ['None'] },
      }),
    ]);

    const { plan } = await restore(site, backup);

    assert.match(lineOf(plan, 'address'), /^warning: 2 Services/);
    assert.match(
      changeOf(plan, '/taken').reason ?? '',
      /0\.71 is taken by plan-taker\/web.*30071 is taken.*30072 is taken/,
    );
    assert.match(
      changeOf(plan, '/outside').reason ?? '',
      /Its address 10\.43\.0\.9 is outside.*If its node port 20000 is outside/,
    );
    const specOf = async (name: string) =>
      valueAt(await cluster.get(`/api/v1/namespaces/plan-ports/services/${name}`), 'spec');
    assert.match(JSON.stringify(await specOf('free')), /30073.*"10\.96\.0\.73".*30074/);
    assert.equal(textAt(await specOf('headless'), 'clusterIP'), 'None');
    for (const name of ['taken', 'outside'])
      assert.match(textAt(await specOf(name), 'clusterIP') ?? '', /^10\.96\./);
  });
});
