import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type RunningKubernetes, sharedKubernetes } from '../../programs/kubernetes/cluster';
import { kubernetesArchive, objectOf } from '../../support/kubernetes/archives';
import { SECRET_VALUE, shopObjects } from '../../support/kubernetes/shopObjects';
import { KubernetesSite } from './support/kubernetesSite';

const RBAC = 'rbac.authorization.k8s.io';

describe('The tree of a Kubernetes cluster @repeatable', function () {
  this.timeout(300_000);
  let cluster: RunningKubernetes;
  let site: KubernetesSite;

  before(async () => {
    cluster = await sharedKubernetes();
    await cluster.create(
      ...shopObjects('tree'),
      objectOf(`${RBAC}/v1/Role`, 'tree/reader', {
        rules: [{ apiGroups: [''], resources: ['configmaps'], verbs: ['list'] }],
      }),
      objectOf(`${RBAC}/v1/RoleBinding`, 'tree/reader', {
        roleRef: { apiGroup: RBAC, kind: 'Role', name: 'reader' },
        subjects: [{ kind: 'User', name: 'tree-reader' }],
      }),
    );
    site = await KubernetesSite.make(cluster, { namespaces: { include: ['tree'] } });
  });

  afterEach(() => site.configure({}));
  after(() => site.remove());

  const top = () => site.operations.contents({ cluster: site.cluster }, site.context());
  const below = async (id: string) => {
    const [group] = await site.operations.contentsBelow(
      { cluster: site.cluster, id },
      site.context(),
    );
    assert.ok(group);
    return group;
  };

  it('has the selected namespaces, and the objects outside of them', async () => {
    const [namespaces, others] = await top();
    assert.deepEqual(
      namespaces?.items.map(({ id }) => id),
      ['namespace/tree'],
    );
    assert.ok(others?.items.some(({ id }) => id === 'cluster/nodes'));
    assert.ok((await below('cluster/nodes')).items.some(({ state }) => state === 'good'));
    await assert.rejects(below('namespace/default'), { code: 'kubernetes.nothingSelected' });
  });

  it('groups a Helm release, and contains no value of a Secret', async () => {
    const { items } = await below('namespace/tree');
    assert.deepEqual(
      items[0]?.children?.map(({ name, description }) => [name, description]),
      [
        ['settings', 'ConfigMap'],
        ['web', 'Deployment, 0 of 2 ready'],
        ['login', 'Secret'],
      ],
    );
    assert.doesNotMatch(JSON.stringify(items), new RegExp(`${SECRET_VALUE}|${btoa(SECRET_VALUE)}`));
  });

  it('inspects and imports a file, with a short summary of its many kinds', async () => {
    const widgets = Array.from({ length: 20 }, (_, at) => objectOf(`a.io/v1/Kind${at}`, 'tree/a'));
    const file = join(site.folder, 'other.k8s.tar.gz');
    await writeFile(file, await kubernetesArchive([...widgets, ...shopObjects('tree')]));
    const { out } = await site.cli.run(['show', file, '--contents']);
    assert.match(out, /store +tree +3/);
    assert.match(
      (await site.cli.run(['verify', file])).out,
      /1 namespace, 1 deployment, 1 secret, 1 ConfigMap, and 20 other objects/,
    );
    const { backupFolder } = site.cluster;
    await site.operations.importFile(
      { backupFolder, cluster: { name: 'prod', system: 'kubernetes' }, path: file },
      site.context(),
    );
    assert.match((await site.cli.run(['list', 'prod', '--json'])).out, /\.k8s\.tar\.gz/);
  });

  it('shows a user of one namespace what is allowed, and names the rest', async () => {
    await site.configure({ kubeconfig: await cluster.kubeconfigFor('tree-reader') });
    const [namespaces, others] = await top();
    assert.equal(namespaces?.items[0]?.name, 'tree');
    assert.match(others?.warning ?? '', /^This user may not list/);
    const { items, warning = '' } = await below('namespace/tree');
    assert.deepEqual(
      items.map(({ name }) => name),
      ['store', 'ConfigMap'],
    );
    assert.match(warning, /^This user may not list/);
    const status = await site.operations.status({ cluster: site.cluster }, site.context());
    assert.equal(status.health, 'healthy');
  });
});
