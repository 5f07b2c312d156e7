import assert from 'node:assert/strict';
import { type RunningKubernetes, sharedKubernetes } from '../../../../programs/kubernetes/cluster';
import { objectOf } from '../../../../support/kubernetes/archives';
import { startApiRelay } from '../../support/apiRelay';
import { crdOf } from '../../support/customResources';
import { actionsOf, only, planRestore, restore, waitForObject } from '../../support/restoring';
import { CLAIM_SPEC, foreignBackup, idleSpec, lineOf, namespaceOf, useSites } from './planSite';

const RBAC = 'rbac.authorization.k8s.io';

describe('A restore among platforms and operators @repeatable', () => {
  let cluster: RunningKubernetes;
  const siteOf = useSites();
  before(async () => {
    cluster = await sharedKubernetes();
  });

  it("lets no copy take over the original's resources without an answer", async () => {
    const type = 'outside.example.com/v1/Database';
    const annotations = { 'crossplane.io/external-name': 'production' };
    await cluster.create(
      crdOf('Database', 'outside.example.com'),
      namespaceOf('outside'),
      objectOf(type, 'outside/orders', { metadata: { annotations } }),
      objectOf(type, 'outside/other', { metadata: { finalizers: ['example.com/drop'] } }),
      objectOf(type, 'outside/saved', { spec: { backup: { bucket: 'production' } } }),
    );
    const site = await siteOf(cluster, 'outside');
    const backup = await site.backUp();
    const copy = { rename: { 'namespace/outside': 'outside-copy' } };
    const path = '/apis/outside.example.com/v1/namespaces/outside-copy/databases/orders';

    const plan = await planRestore(site, backup, copy);
    assert.deepEqual([plan.possible, plan.items[0]?.code], [false, 'kubernetes.outside']);
    assert.match(lineOf(plan, 'outside'), /^blocker: 1 object would take over.*Crossplane.*orders/);
    assert.match(lineOf(plan, 'mayReachOutside'), /^warning.*\/other.*\/saved\./);

    await restore(site, backup, { ...copy, answers: { outside: 'skip' } });
    assert.equal((await cluster.request('GET', path)).status, 404);
    await restore(site, backup, { ...copy, answers: { outside: 'takeOver' } });
    await cluster.get(path);

    await cluster.request('DELETE', path.replace('-copy', ''));
    await restore(site, backup);
    await cluster.get(path.replace('-copy', ''));
  });

  it("gives a claim in another cluster a new volume instead of the original's disk", async () => {
    const site = await siteOf(cluster, 'outside-disk');
    const claimRef = { namespace: 'outside-disk', name: 'data' };
    const csi = { driver: 'example.com', volumeHandle: 'disk' };
    const spec = { accessModes: ['ReadWriteOnce'], capacity: { storage: '1Mi' }, csi, claimRef };
    const backup = await foreignBackup(site, [
      namespaceOf('outside-disk'),
      objectOf('PersistentVolume', 'outside-disk', { spec }),
      objectOf('PersistentVolumeClaim', 'outside-disk/data', {
        spec: { ...CLAIM_SPEC, volumeName: 'outside-disk' },
      }),
    ]);

    assert.match(lineOf(await planRestore(site, backup), 'outside'), /^blocker.*shared disks/);
    const plan = await planRestore(site, backup, { answers: { outside: 'skip' } });
    assert.ok(plan.possible);
    assert.match(lineOf(plan, 'newVolume'), /1 claim will be empty/);
    assert.equal(actionsOf(plan)['cluster/persistentvolumes/outside-disk'], undefined);
  });

  it("brings the claims and Secrets that an operator's resource loses when it is deleted", async () => {
    await cluster.create(crdOf('Database', 'parts.example.com'), namespaceOf('parts'));
    const owned = (kind: string, apiVersion: string) => ({
      ownerReferences: [{ apiVersion, kind, name: 'db', uid: kind }],
    });
    const ofDatabase = owned('Database', 'parts.example.com/v1');
    const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: CLAIM_SPEC }];
    const site = await siteOf(cluster, 'parts');
    const backup = await foreignBackup(site, [
      objectOf('parts.example.com/v1/Database', 'parts/db', { metadata: { uid: 'Database' } }),
      objectOf('Secret', 'parts/password', { metadata: ofDatabase }),
      objectOf('apps/v1/StatefulSet', 'parts/db', {
        metadata: ofDatabase,
        spec: { ...idleSpec('db'), volumeClaimTemplates },
      }),
      ...['data-db-0', 'other'].map((name) =>
        objectOf('PersistentVolumeClaim', `parts/${name}`, { spec: CLAIM_SPEC }),
      ),
    ]);

    const plan = await planRestore(
      site,
      backup,
      only('namespace/parts/databases.parts.example.com/db'),
    );

    assert.deepEqual(
      Object.keys(actionsOf(plan)).map((id) => id.replace(/.*\//, '')),
      ['password', 'data-db-0', 'db', 'db'],
    );
  });

  it('leaves out what belongs to the old machines, and names a missing priority class', async () => {
    const site = await siteOf(cluster, 'machines');
    const ownerReferences = [{ apiVersion: 'v1', kind: 'Node', name: 'old', uid: 'old' }];
    const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: ['old'] }];
    const local = { nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } } };
    const spec = idleSpec('web');
    Object.assign(spec.template.spec, { priorityClassName: 'machines-none' });
    const backup = await foreignBackup(site, [
      namespaceOf('machines'),
      objectOf('PersistentVolume', 'machines', { spec: local }),
      objectOf('Secret', 'kube-system/old.node-password.k3s'),
      objectOf('ConfigMap', 'machines/of-node', { metadata: { ownerReferences } }),
      objectOf('longhorn.io/v1beta2/Replica', 'machines/one'),
      objectOf('apps/v1/Deployment', 'machines/web', { spec }),
    ]);

    const plan = await planRestore(site, backup);

    assert.deepEqual(Object.keys(actionsOf(plan)), [
      'cluster/namespaces/machines',
      'namespace/machines/deployments.apps/web',
    ]);
    assert.match(
      lineOf(plan, 'omitted'),
      /4 objects.*ConfigMap, PersistentVolume, Replica, Secret/,
    );
    assert.match(lineOf(plan, 'priorityClass'), /^warning.*\/web\./);
  });

  it("keeps what a stand-in for OpenShift adds to a new project, and the user's changes to it", async () => {
    const name = 'project';
    const root = `/api/v1/namespaces/${name}`;
    const subject = (account: string) => ({
      kind: 'ServiceAccount',
      name: account,
      namespace: name,
    });
    // As openshift-controller-manager does since 4.16.
    const projectOf = (ending: string, own: object[] = []) => {
      const secret = `builder-dockercfg-${ending}`;
      return [
        objectOf('ServiceAccount', `${name}/builder`, {
          metadata: { annotations: { 'openshift.io/internal-registry-pull-secret-ref': secret } },
          imagePullSecrets: [{ name: secret }, ...own],
        }),
        objectOf('Secret', `${name}/${secret}`, {
          metadata: {
            annotations: { 'openshift.io/internal-registry-auth-token.service-account': 'builder' },
          },
          type: 'kubernetes.io/dockercfg',
          data: { '.dockercfg': btoa('{}') },
        }),
        objectOf('ConfigMap', `${name}/openshift-service-ca.crt`, { data: { ca: ending } }),
        objectOf(`${RBAC}/v1/RoleBinding`, `${name}/system:image-builders`, {
          roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: 'system:image-builder' },
          subjects: ['builder', ...own.map(() => 'mine')].map(subject),
        }),
      ];
    };
    const relay = await startApiRelay(cluster);
    try {
      const site = await siteOf(relay, name);
      const backup = await foreignBackup(site, [
        namespaceOf(name),
        ...projectOf('old12', [{ name: 'mine' }]),
      ]);
      relay.before = async ({ pathname, searchParams }, { req }) => {
        if (req.method !== 'POST' || searchParams.has('dryRun') || !pathname.startsWith(root))
          return;
        relay.before = undefined;
        await waitForObject(cluster, root);
        await cluster.create(...projectOf('new34'));
      };

      const { changes = [] } = await restore(site, backup);

      assert.deepEqual(
        changes.filter(({ warning }) => warning),
        [],
      );
      const get = (what: string, field: string) =>
        cluster.kubectl(['get', '-n', name, what, '-o', `jsonpath={..${field}}`]);
      assert.equal(
        await get('sa/builder', 'imagePullSecrets[*].name'),
        'mine builder-dockercfg-new34',
      );
      assert.equal(await get('secrets', 'metadata.name'), 'builder-dockercfg-new34');
      assert.equal(await get('rolebindings', 'subjects[*].name'), 'builder mine');
      assert.deepEqual(actionsOf(await planRestore(site, backup, only(`namespace/${name}`))), {});
    } finally {
      relay.close();
    }
  });
});
