import assert from 'node:assert/strict';
import { basename } from 'node:path';
import type { RestorePlan } from '../../../../src/core/model/plan';
import { textAt, valueAt } from '../../../../src/systems/shared/jsonValues';
import type { ApiObject } from '../../../programs/kubernetes/api';
import { sharedKubernetes, type RunningKubernetes } from '../../../programs/kubernetes/cluster';
import { waitFor } from '../../../programs/wait';
import { objectOf } from '../../../support/kubernetes/archives';
import { startApiRelay } from '../support/apiRelay';
import { addBoundClaim } from '../support/boundClaim';
import { only, planRestore, restore, waitForObject } from '../support/restoring';
import { namespaceOf, useSites } from './plan/planSite';
import { patch, podSpec, urlsIn, workloadSpec } from './support/workloads';

const PATIENT = { timeoutMs: 180_000, everyMs: 300 };

const followUpsOf = ({ items }: RestorePlan) =>
  items.flatMap(({ code, title, detail = '' }) =>
    code === 'core.afterRestore' ? `${title}. ${detail}` : [],
  );
const fromKey = (source: string, name: string, key: string) => ({
  env: [{ name: key, valueFrom: { [source]: { name, key } } }],
});
const deploymentOf = (path: string, spec: object) =>
  objectOf('apps/v1/Deployment', path, { spec: workloadSpec(basename(path), spec) });

describe('A restore into a Kubernetes that has changed since the backup', function () {
  this.timeout(300_000);
  let cluster: RunningKubernetes;
  const siteOf = useSites();
  before(async () => {
    cluster = await sharedKubernetes();
  });

  it('names the workloads that still have a replaced value, with the command that restarts them', async () => {
    const url = urlsIn('settings');
    await cluster.create(
      namespaceOf('settings'),
      objectOf('ConfigMap', 'settings/app', { data: { MODE: 'good', SIZE: '1' } }),
    );
    const site = await siteOf(cluster, 'settings');
    const backup = await site.backUp();
    await patch(cluster, url('configmaps/app'), { data: { MODE: 'bad' } });
    await cluster.create(
      deploymentOf('settings/web', podSpec(undefined, fromKey('configMapKeyRef', 'app', 'MODE'))),
      deploymentOf('settings/other', podSpec(undefined, fromKey('configMapKeyRef', 'app', 'SIZE'))),
    );
    const hasMode = (mode: string) => {
      const ask = () => cluster.kubectl(['exec', '-n', 'settings', 'deploy/web', '--', 'env']);
      return waitFor(
        mode,
        async () => (await ask()).includes(`MODE=${mode}`) || undefined,
        PATIENT,
      );
    };
    await hasMode('bad');
    const choices = ['--only', 'namespace/settings/configmaps/app', '--conflict', 'replace'];
    const { out } = await site.cli.run(['restore', backup.manifest.id, ...choices, '--yes']);
    const result = out.slice(out.indexOf('Restored "prod"')).replace(/\s+/g, ' ');
    const [, command = ''] = /Run "kubectl ([^"]+)"/.exec(result) ?? [];
    assert.equal(command, 'rollout restart -n settings deployment/web', out);
    await cluster.kubectl(command.split(' '));
    await hasMode('good');
  });

  it('names a restored workload whose rollout is stuck, because its old pods stay', async () => {
    const url = urlsIn('stuck');
    const web = url('deployments.apps/web');
    const spec = {
      ...podSpec(undefined, fromKey('configMapKeyRef', 'app', 'MODE')),
      schedulerName: 'none',
    };
    await cluster.create(
      namespaceOf('stuck'),
      objectOf('ConfigMap', 'stuck/app', { data: { MODE: 'good' } }),
      deploymentOf('stuck/web', spec),
    );
    const site = await siteOf(cluster, 'stuck');
    const backup = await site.backUp();
    await patch(cluster, url('configmaps/app'), { data: { MODE: 'bad' } });
    // The new pod stays pending, so the old pod is kept.
    await patch(cluster, web, { spec: { template: { spec: podSpec('sleep 1') } } });
    await waitForObject(cluster, web, (found) => valueAt(found, 'status', 'replicas') === 2);
    const [restart = ''] = followUpsOf(await planRestore(site, backup, { conflict: 'replace' }));
    assert.match(restart, /rollout restart -n stuck deployment\/web/);
  });

  it('names what a restored workload reads that is missing or differs', async () => {
    const url = urlsIn('inputs');
    const envFrom = [{ secretRef: { name: 'login' } }, { configMapRef: { name: 'app' } }];
    await cluster.create(
      namespaceOf('inputs'),
      objectOf('Secret', 'inputs/login', { stringData: { PASSWORD: 'first' } }),
      objectOf('ConfigMap', 'inputs/app'),
      deploymentOf('inputs/web', { ...podSpec(undefined, { envFrom }), schedulerName: 'none' }),
    );
    const site = await siteOf(cluster, 'inputs');
    const backup = await site.backUp();
    const web = only('namespace/inputs/deployments.apps/web');
    await cluster.request('DELETE', url('deployments.apps/web'));
    assert.deepEqual(followUpsOf(await planRestore(site, backup, web)), []);

    await patch(cluster, url('secrets/login'), { stringData: { PASSWORD: 'second' } });
    await cluster.request('DELETE', url('configmaps/app'));
    const [missing = '', differing = ''] = followUpsOf(await planRestore(site, backup, web));
    assert.match(missing, /^Missing: \S+configmaps\/app\./);
    assert.match(differing, /^Changed since the backup: \S+secrets\/login\./);
    assert.deepEqual(followUpsOf(await planRestore(site, backup, { conflict: 'replace' })), []);
  });

  it('keeps the larger size of a claim and of its volume', async () => {
    const url = urlsIn('grown')('persistentvolumeclaims/data');
    await cluster.create(namespaceOf('grown'));
    const disk = await addBoundClaim(cluster, 'grown', 'data');
    const volume = `/api/v1/persistentvolumes/${basename(disk)}`;
    const resources = { include: ['ns', 'pv', 'pvc'] };
    const site = await siteOf(cluster, 'grown', { clusterObjects: true, resources });
    const backup = await site.backUp();
    const larger = { storage: '3000Mi' };
    await patch(cluster, '/apis/storage.k8s.io/v1/storageclasses/grown', {
      allowVolumeExpansion: true,
    });
    const enlarge = async () => {
      const body = {
        metadata: { labels: { wrong: 'yes' } },
        spec: { resources: { requests: larger } },
      };
      return (await cluster.request('PATCH', url, body)).status === 200 || undefined;
    };
    await waitFor('the class to allow it', enlarge, PATIENT);
    await patch(cluster, volume, { spec: { capacity: larger } });
    const selection = only('namespace/grown', `cluster/persistentvolumes/${basename(disk)}`);
    await restore(site, backup, { ...selection, conflict: 'replace' });
    const claim = await cluster.get(url);
    assert.equal(textAt(claim, 'metadata', 'labels', 'wrong'), undefined);
    assert.deepEqual(valueAt(claim, 'spec', 'resources', 'requests'), larger);
    assert.deepEqual(valueAt(await cluster.get(volume), 'spec', 'capacity'), larger);
  });

  it('names the controller that undoes its stop', async () => {
    const url = urlsIn('healing')('deployments.apps/web');
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
    const spec = { ...podSpec(), volumes, schedulerName: 'none' };
    const isSettled = (web: ApiObject) =>
      (valueAt(web, 'status', 'replicas') ?? 0) === valueAt(web, 'spec', 'replicas') &&
      valueAt(web, 'status', 'observedGeneration') === web.metadata['generation'];
    await cluster.create(namespaceOf('healing'), deploymentOf('healing/web', spec));
    await waitForObject(cluster, url, isSettled);
    const relay = await startApiRelay(cluster);
    // A mock of Argo CD, which starts the workload again before each look at the pods.
    relay.before = async ({ pathname }) => {
      if (!pathname.endsWith('/pods')) return;
      // Otherwise the status may still count the pod that the stop deletes.
      await waitForObject(cluster, url, isSettled);
      await patch(cluster, `${url}?fieldManager=argocd-controller`, { spec: { replicas: 1 } });
      await waitForObject(cluster, url, isSettled);
    };
    const site = await siteOf(relay, 'healing');
    const id = 'namespace/healing/deployments.apps/web';
    const user = { id, name: 'Deployment healing/web', places: [], state: { data: true } };
    const holding = site.withDependencies(async ({ adapter }) =>
      adapter.site?.hold([user], site.context()),
    );
    await assert.rejects(holding, /web was stopped, but argocd-controller has started it again/);
    relay.close();
  });

  it('goes back after a restore that has partly failed', async () => {
    const url = urlsIn('partly');
    const names = ['first', 'second'];
    await cluster.create(
      namespaceOf('partly'),
      ...names.map((name) => objectOf('ConfigMap', `partly/${name}`, { data: { age: 'old' } })),
    );
    const relay = await startApiRelay(cluster);
    const site = await siteOf(relay, 'partly');
    const backup = await site.backUp();
    for (const name of names)
      await patch(cluster, url(`configmaps/${name}`), { data: { age: 'new' } });
    const ageOf = async (name: string) =>
      textAt(await cluster.get(url(`configmaps/${name}`)), 'data', 'age');
    relay.before = ({ pathname, searchParams }, response) => {
      const isWrite = response.req.method !== 'GET' && !searchParams.has('dryRun');
      if (isWrite && pathname.endsWith('/second')) response.writeHead(422).end('{}');
    };
    const replacing = ['restore', backup.manifest.id, '--conflict', 'replace', '--yes'];
    const failed = await site.cli.run(replacing);
    assert.deepEqual([failed.code, await ageOf('first')], [1, 'old'], failed.err);
    const printed = failed.err.replace(/\s+/g, ' ');
    const [, command = ''] = /To go back, run "cluster-backup ([^"]+)"/.exec(printed) ?? [];
    await site.cli.json([...command.split(' '), '--yes']);
    assert.deepEqual(await Promise.all(names.map(ageOf)), ['new', 'new']);
    relay.close();
  });
});
