import assert from 'node:assert/strict';
import { type RunningKubernetes, sharedKubernetes } from '../../programs/kubernetes/cluster';
import { objectOf } from '../../support/kubernetes/archives';
import { claimOf, userOf } from './support/disks';
import { ENCRYPTED, KubernetesSite } from './support/kubernetesSite';
import { deleteAndWait } from './support/restoring';
import { backUp, planUndo, undoActions } from './support/undoing';

const SPACES = ['labels-a', 'labels-b', 'labels-other'];

describe('A Kubernetes backup that selects by label', () => {
  let cluster: RunningKubernetes;
  let site: KubernetesSite;
  const output = async (...args: string[]) => {
    const { out, err } = await site.cli.run(args);
    return out + err;
  };
  const label = (...args: string[]) => cluster.kubectl(['label', '--overwrite', ...args]);
  const namespaces = (labels: string) => ({ namespaces: { include: ['labels-*'], labels } });

  before(async () => {
    cluster = await sharedKubernetes();
    for (const name of SPACES)
      await cluster.create(objectOf('Namespace', name), objectOf('ConfigMap', `${name}/settings`));
    await label('ns', 'labels-a', 'labels-b', 'team=shop');
  });
  beforeEach(async () => {
    site = await KubernetesSite.make(cluster, {
      ...ENCRYPTED,
      clusterObjects: false,
      claims: { exclude: ['*'] },
    });
  });
  afterEach(() => site.remove());
  after(() => cluster.kubectl(['delete', 'ns', ...SPACES, '--wait=false', '--ignore-not-found']));

  it('is at risk once a namespace loses its label, and neither a comparison nor an undo takes that for a deletion', async () => {
    await site.configure(namespaces('team in (shop,web)'));
    const first = await site.backUp();
    const { objects, header } = await site.read(first);
    assert.deepEqual(
      SPACES.map((name) => objects.has(`namespace/${name}/configmaps/settings`)),
      [true, true, false],
    );
    assert.deepEqual([first.manifest.version, header.version], [8, 5]);
    assert.doesNotMatch(await output('ls', 'prod', '--live'), /labels-other/);
    await label('ns', 'labels-b', 'team-');
    await label('ns', 'labels-other', 'team=web');
    assert.doesNotMatch(await output('diff', 'prod'), /labels-(b|other)/);
    assert.deepEqual(undoActions(await planUndo(site, [first.manifest.id])), {});
    await site.backUp();
    await site.backUp();
    assert.match(
      await output('status', 'prod'),
      /At risk[^]*labels have changed: namespace\/labels-b/,
    );
    await output('repair', 'prod', '--acknowledge', 'namespace/labels-b', '--yes');
    assert.match(await output('status', 'prod'), /^Restorable/m);
  });

  it('takes a changed selector for a decision, and names one that matches nothing', async () => {
    await site.configure(namespaces('!nothing'));
    await site.backUp();
    await site.configure(namespaces('team=shop'));
    await site.backUp();
    assert.match(await output('status', 'prod'), /^Restorable/m);
    await site.configure({ ...namespaces('team=typo'), clusterObjects: true });
    const { gaps } = (await site.backUp()).manifest;
    assert.match(gaps?.[0]?.text ?? '', /Not found: a namespace with the labels "team=typo"/);
    await site.configure({ resources: { labels: 'app=typo' } });
    await assert.rejects(site.backUp(), { code: 'kubernetes.nothingSelected' });
  });

  it('has what a selected workload uses, and an undo deletes nothing that it may have left out', async () => {
    const workload = userOf('labels-a', 'web');
    const [container] = workload.spec.template.spec.containers;
    Object.assign(workload.spec, { replicas: 0 });
    Object.assign(container ?? {}, { envFrom: [{ secretRef: { name: 'used' } }] });
    await cluster.create(
      workload,
      claimOf('labels-a', 'web', 'none'),
      claimOf('labels-a', 'other', 'none'),
      ...['used', 'unused'].map((name) => objectOf('Secret', `labels-a/${name}`)),
      ...['deleted', 'unlabelled'].map((name) => objectOf('ConfigMap', `labels-a/${name}`)),
    );
    await label('-n', 'labels-a', 'deploy/web', 'cm/deleted', 'cm/unlabelled', 'part=web');
    await site.configure({
      namespaces: { include: ['labels-*'] },
      resources: { labels: 'part=web' },
    });
    const first = await site.backUp();
    const { objects } = await site.read(first);
    assert.deepEqual(
      [...objects.keys()]
        .filter((path) => !path.includes('replicasets'))
        .map((path) => path.split('/').slice(-2).join('/'))
        .sort(),
      [
        'configmaps/deleted',
        'configmaps/unlabelled',
        'deployments.apps/web',
        'namespaces/labels-a',
        'persistentvolumeclaims/web',
        'secrets/used',
      ],
    );
    assert.match(await output('status', 'prod', '--verbose'), /namespace\/labels-b +left out/);
    await label('-n', 'labels-a', 'cm/settings', 'part=web');
    await label('-n', 'labels-a', 'cm/unlabelled', 'part-');
    await deleteAndWait(cluster, '/api/v1/namespaces/labels-a/configmaps/deleted');
    const { id } = first.manifest;
    assert.deepEqual(undoActions(await planUndo(site, [id])), {
      deleted: 'create',
      unlabelled: 'update',
    });
    const between = undoActions(await planUndo(site, [id, await backUp(site)]));
    assert.ok(!Object.values(between).includes('delete'), JSON.stringify(between));
  });

  it('has the claim of a selected workload without its data, if the selector rules it out', async () => {
    const workload = userOf('labels-b', 'cache');
    Object.assign(workload.spec, { replicas: 0 });
    await cluster.create(workload, claimOf('labels-b', 'cache', 'none'));
    await label('-n', 'labels-b', 'deploy/cache', 'part=cache');
    await label('-n', 'labels-b', 'pvc/cache', 'backup=no');
    await site.configure({
      namespaces: { include: ['labels-b'] },
      resources: { labels: 'part=cache,backup!=no' },
    });
    const { objects } = await site.read(await site.backUp());
    assert.ok(objects.has('namespace/labels-b/persistentvolumeclaims/cache'));
    assert.match(await output('status', 'prod', '--verbose'), /volume\/labels-b\/cache +left out/);
  });
});
