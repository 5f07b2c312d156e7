import assert from 'node:assert/strict';
import { listAt, textAt, valueAt } from '../../../../../src/systems/shared/jsonValues';
import { type RunningKubernetes, sharedKubernetes } from '../../../../programs/kubernetes/cluster';
import { objectOf } from '../../../../support/kubernetes/archives';
import {
  actionsOf,
  changeOf,
  deleteAndWait,
  only,
  planRestore,
  restore,
  waitForObject,
} from '../../support/restoring';
import { foreignBackup, idleSpec, lineOf, namespaceOf, useSites } from './planSite';

const RBAC = 'rbac.authorization.k8s.io/v1';
/** A restore does not wait for a pod with an invalid image. */
const POD = { containers: [{ name: 'main', image: 'INVALID' }], terminationGracePeriodSeconds: 0 };

describe('A Kubernetes restore under rights, quotas and defaults @repeatable', () => {
  let cluster: RunningKubernetes;
  const siteOf = useSites();
  before(async () => {
    cluster = await sharedKubernetes();
  });

  async function siteWithRole(name: string, roleRef: object, ...objects: object[]) {
    const subjects = [{ kind: 'User', name }];
    await cluster.create(
      namespaceOf(name),
      ...objects,
      objectOf(`${RBAC}/RoleBinding`, `${name}/user`, { roleRef, subjects }),
    );
    return siteOf({ kubeconfig: await cluster.kubeconfigFor(name) }, name);
  }

  it("resumes a CronJob and keeps an ended Job suspended for a namespace's admin", async () => {
    const site = await siteWithRole('plan-admin', { kind: 'ClusterRole', name: 'admin' });
    const spec = { suspend: false, template: { spec: { ...POD, restartPolicy: 'Never' } } };
    const batch = '/apis/batch/v1/namespaces/plan-admin';
    const job = await cluster.request('POST', `${batch}/jobs?dryRun=All`, {
      metadata: { name: 'once' },
      spec,
    });
    const backup = await foreignBackup(site, [
      objectOf('batch/v1/Job', 'plan-admin/once', {
        ...(job.body as object),
        status: { conditions: [{ type: 'Complete', status: 'True' }] },
      }),
      objectOf('batch/v1/CronJob', 'plan-admin/rare', {
        spec: { suspend: false, schedule: '0 0 29 2 *', jobTemplate: { spec } },
      }),
    ]);
    const isSuspended = async (path: string) =>
      valueAt(await cluster.get(`${batch}/${path}`), 'spec', 'suspend');

    const { plan } = await restore(site, backup);

    assert.match(lineOf(plan, 'statusDenied'), /1 object\..*once/);
    assert.equal(await isSuspended('jobs/once'), true);
    assert.equal(await isSuspended('cronjobs/rare'), false);
    assert.deepEqual(actionsOf(await planRestore(site, backup)), {});

    await cluster.request('PATCH', `${batch}/cronjobs/rare`, { spec: { suspend: true } });
    const unasked = await planRestore(site, backup, { conflict: 'replace' });
    assert.equal(changeOf(unasked, '/rare').action, 'cannot');
    const again = await restore(site, backup, { conflict: 'replace', accept: ['missedRun'] });
    assert.match(changeOf(again.plan, '/rare').reason ?? '', /one missed run/);
    assert.equal(await isSuspended('cronjobs/rare'), false);
  });

  it('blocks what the user may create but not patch', async () => {
    const rules = [{ apiGroups: [''], resources: ['*'], verbs: ['get', 'list', 'create'] }];
    const site = await siteWithRole(
      'plan-create',
      { kind: 'Role', name: 'create' },
      objectOf(`${RBAC}/Role`, 'plan-create/create', { rules }),
    );
    const backup = await foreignBackup(site, [objectOf('ConfigMap', 'plan-create/one')]);

    const { action, reason = '' } = changeOf(await planRestore(site, backup), '/one');

    assert.equal(action, 'cannot');
    assert.match(reason, /may not patch configmaps/);
  });

  it('holds a workload to its quota, and restores the objects that exceeded it', async () => {
    const site = await siteOf(cluster, 'plan-quota');
    // Kubernetes counts a new quota from a cache, which may lack the pod `bare`. Only a limit of 0 holds exactly.
    const hard = { pods: '0', 'count/replicasets.apps': '0' };
    const backup = await foreignBackup(site, [
      namespaceOf('plan-quota'),
      objectOf('Pod', 'plan-quota/bare', { spec: { ...POD, restartPolicy: 'Always' } }),
      objectOf('apps/v1/ReplicaSet', 'plan-quota/web', {
        spec: {
          ...idleSpec('web'),
          replicas: 5,
          template: { ...idleSpec('web').template, spec: POD },
        },
      }),
      objectOf('ResourceQuota', 'plan-quota/small', { spec: { hard } }),
      objectOf('ServiceAccount', 'plan-quota/default'),
    ]);

    const { plan } = await restore(site, backup);

    assert.match(lineOf(plan, 'newNamespace'), /4 objects/);
    assert.equal(changeOf(plan, '/web').reason, undefined);
    await waitForObject(cluster, '/apis/apps/v1/namespaces/plan-quota/replicasets/web', (set) =>
      listAt(set, 'status', 'conditions').some((one) =>
        textAt(one, 'message')?.includes('exceeded quota: small'),
      ),
    );
    const root = '/api/v1/namespaces/plan-quota';
    const pods = listAt(await cluster.get(`${root}/pods`), 'items');
    assert.deepEqual(
      pods.map((pod) => textAt(pod, 'metadata', 'name')?.slice(0, 4)),
      ['bare'],
    );
    assert.deepEqual((await cluster.get(`${root}/resourcequotas/small`))['spec'], { hard });
  });

  it('sees no conflict in what a restored pod gets from a LimitRange and its account', async () => {
    const site = await siteOf(cluster, 'plan-limits');
    const root = '/api/v1/namespaces/plan-limits';
    await cluster.create(
      namespaceOf('plan-limits'),
      objectOf('Pod', 'plan-limits/bare', { spec: POD }),
      objectOf('LimitRange', 'plan-limits/all', {
        spec: { limits: [{ type: 'Container', default: { cpu: '10m' } }] },
      }),
    );
    await cluster.request('PATCH', `${root}/serviceaccounts/default`, {
      imagePullSecrets: [{ name: 'registry' }],
    });
    const backup = await site.backUp();
    await deleteAndWait(cluster, `${root}/pods/bare`);

    const { plan } = await restore(site, backup);

    assert.match(changeOf(plan, '/bare').reason ?? '', /limit-ranger/);
    assert.deepEqual(actionsOf(await planRestore(site, backup)), {});
  });

  it('warns of an existing namespace as the new name, and says how to run an ended pod', async () => {
    const site = await siteOf(cluster, 'plan-from');
    const backup = await foreignBackup(site, [
      namespaceOf('plan-from'),
      objectOf('ConfigMap', 'plan-from/one'),
      objectOf('Pod', 'plan-from/ended', { spec: POD, status: { phase: 'Succeeded' } }),
    ]);

    const renamed = await planRestore(site, backup, {
      rename: { 'namespace/plan-from': 'default' },
    });
    const named = await planRestore(site, backup, only('namespace/plan-from/pods/ended'));

    assert.match(lineOf(renamed, 'existingNamespace'), /^warning.*default/);
    assert.match(changeOf(named, '/ended').reason ?? '', /export it/);
  });
});
