import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { listAt, textAt } from '../../../../../src/systems/shared/jsonValues';
import { type RunningKubernetes, sharedKubernetes } from '../../../../programs/kubernetes/cluster';
import { objectOf } from '../../../../support/kubernetes/archives';
import { actionsOf, only, planRestore, restore, waitForObject } from '../../support/restoring';
import { CLAIM_SPEC, lineOf, namespaceOf, useSites } from './planSite';

const RBAC = 'rbac.authorization.k8s.io/v1';
const HOME = '{{ .Release.Namespace }}';
const annotations = { 'helm.sh/hook': 'pre-install,pre-delete' };
const TEMPLATES = [
  objectOf('ConfigMap', `${HOME}/settings`, { data: { db: `db.${HOME}.svc` } }),
  objectOf('ConfigMap', `${HOME}/hook`, { metadata: { annotations } }),
  objectOf(`${RBAC}/ClusterRole`, 'rename-reader'),
  objectOf(`${RBAC}/RoleBinding`, `${HOME}/reader`, {
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'rename-reader' },
    subjects: [
      { kind: 'ServiceAccount', name: 'default', namespace: HOME },
      { kind: 'User', name: `system:serviceaccount:${HOME}:web` },
      { kind: 'Group', name: `system:serviceaccounts:${HOME}` },
    ],
  }),
  objectOf('networking.k8s.io/v1/Ingress', 'web', {
    spec: { rules: [{ host: 'shop.example.com' }] },
  }),
];

describe('Restoring a Kubernetes namespace under another name @repeatable', () => {
  let cluster: RunningKubernetes;
  const siteOf = useSites();
  before(async () => {
    cluster = await sharedKubernetes();
  });

  it("adapts subjects and Helm's records, and leaves the original its volume and objects", async () => {
    const site = await siteOf(cluster, 'rename-old', {
      clusterObjects: true,
      resources: { include: ['ns', 'pv', 'pvc', 'cm', 'secrets', 'rolebindings', 'ingresses'] },
    });
    const chart = join(site.folder, 'chart');
    await mkdir(join(chart, 'templates'), { recursive: true });
    await writeFile(join(chart, 'Chart.yaml'), 'apiVersion: v2\nname: shop\nversion: 1.0.0\n');
    for (const [at, object] of TEMPLATES.entries())
      await writeFile(join(chart, 'templates', `${at}.yaml`), JSON.stringify(object));
    const storageClassName = 'rename';
    await cluster.create(
      namespaceOf('rename-old'),
      objectOf('PersistentVolume', 'rename', {
        spec: {
          storageClassName,
          accessModes: ['ReadWriteOnce'],
          capacity: { storage: '1Mi' },
          hostPath: { path: chart },
        },
      }),
    );
    await cluster.helm(['install', 'shop', chart, '-n', 'rename-old']);
    await cluster.create(
      objectOf('PersistentVolumeClaim', 'rename-old/data', {
        spec: { ...CLAIM_SPEC, storageClassName },
      }),
    );
    const claim = '/api/v1/namespaces/rename-old/persistentvolumeclaims/data';
    await waitForObject(cluster, claim, (one) => textAt(one, 'status', 'phase') === 'Bound');
    const names = [
      'cm/settings',
      'cm/hook',
      'clusterrole/rename-reader',
      'rolebinding/reader',
      'ingress/web',
      'pv/rename',
      'pvc/data',
    ];
    const readOriginal = () => cluster.kubectl(['get', '-n', 'rename-old', '-ojson', ...names]);
    const backup = await site.backUp();
    const original = await readOriginal();
    const choices = {
      ...only('namespace/rename-old'),
      rename: { 'namespace/rename-old': 'rename-new' },
      accept: ['kubernetes.sharedHosts', 'kubernetes.oldNamespace'],
    };
    const { items } = await planRestore(site, backup, { ...choices, accept: [] });
    assert.deepEqual(
      items.flatMap(({ severity, code }) => (severity === 'blocker' ? code : [])),
      choices.accept,
    );

    const { plan } = await restore(site, backup, choices);

    assert.match(lineOf(plan, 'sharedHosts'), /shop\.example\.com/);
    assert.match(lineOf(plan, 'sharedObjects'), /ClusterRole rename-reader/);
    assert.match(lineOf(plan, 'oldNamespace'), /namespace\. \S+\/settings\. /);
    const binding = `/apis/${RBAC}/namespaces/rename-new/rolebindings/reader`;
    assert.deepEqual(
      listAt(await cluster.get(binding), 'subjects').map(
        (one) => textAt(one, 'namespace') ?? textAt(one, 'name'),
      ),
      ['rename-new', 'system:serviceaccount:rename-new:web', 'system:serviceaccounts:rename-new'],
    );
    assert.equal(
      textAt(await cluster.get(claim.replace('old', 'new')), 'spec', 'volumeName'),
      undefined,
    );
    assert.deepEqual(actionsOf(await planRestore(site, backup, choices)), {});

    await cluster.helm(['uninstall', 'shop', '-n', 'rename-new']);
    assert.equal((await cluster.request('GET', binding)).status, 404);
    assert.equal(await readOriginal(), original);
  });
});
