import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { RestorePlan } from '../../../../src/core/model/plan';
import { listAt, textAt, valueAt } from '../../../../src/systems/shared/jsonValues';
import type { ApiObject } from '../../../programs/kubernetes/api';
import {
  type RunningKubernetes,
  sharedKubernetes,
  startKubernetes,
} from '../../../programs/kubernetes/cluster';
import { ENCRYPTED, KubernetesSite, type SiteBackup } from '../support/kubernetesSite';
import {
  actionsOf,
  changeOf,
  deleteAndWait,
  only,
  planRestore,
  restore,
  waitForObject,
} from '../support/restoring';
import {
  ENDED_JOBS,
  GROUP,
  installApplication,
  NAMESPACE,
  untilPodsRun,
  upgrade,
  url,
} from './support/application';
import { hasCondition, itemsAt, ownerUidsOf, patch } from './support/workloads';
import { MARK } from '../../../../src/systems/kubernetes/objects/marks';

const choices = only(`namespace/${NAMESPACE}`);
const PREFIX = `namespace/${NAMESPACE}/`;

interface Target {
  cluster: RunningKubernetes;
  site: KubernetesSite;
  plan: RestorePlan;
  /** Right after the restore, by their paths in the namespace. */
  created: Map<string, ApiObject>;
}

describe('Restoring a deleted Kubernetes namespace @repeatable', function () {
  this.timeout(900_000);
  const targets: Target[] = [];
  const cleanUps: (() => Promise<unknown>)[] = [];
  let backup: SiteBackup;
  let folder: string;
  let oldToken: string | undefined;
  let chartPassword: string | undefined;

  async function siteOf(cluster: RunningKubernetes): Promise<KubernetesSite> {
    const site = await KubernetesSite.make(cluster, {
      ...ENCRYPTED,
      namespaces: { include: [NAMESPACE, 'default'] },
    });
    cleanUps.push(() => site.remove());
    return site;
  }

  async function restoreInto(cluster: RunningKubernetes, site: KubernetesSite): Promise<Target> {
    const { plan } = await restore(site, backup, choices);
    const created = new Map<string, ApiObject>();
    for (const id of Object.keys(actionsOf(plan)).filter((one) => one.startsWith(PREFIX))) {
      const path = id.slice(PREFIX.length);
      created.set(path, await cluster.get(url(path)));
    }
    return { cluster, site, plan, created };
  }

  before(async () => {
    const cluster = await sharedKubernetes();
    const site = await siteOf(cluster);
    ({ folder } = site);
    await installApplication(cluster, folder);
    oldToken = textAt(await cluster.get(url('secrets/robot')), 'data', 'token');
    chartPassword = textAt(await cluster.get(url('secrets/web')), 'data', 'password');
    backup = await site.backUp();
    await patch(cluster, url('configmaps/leaving'), { metadata: { finalizers: null } });
    const namespace = `/api/v1/namespaces/${NAMESPACE}`;
    await cluster.request('DELETE', namespace);
    const empty = await startKubernetes({ parts: 'node' });
    cleanUps.push(empty.stop, () => cluster.request('DELETE', namespace));
    await deleteAndWait(cluster, namespace);

    targets.push(await restoreInto(cluster, site), await restoreInto(empty, await siteOf(empty)));
    // The garbage collector looks for new CRDs every 30 seconds.
    await sleep(60_000);
  });
  after(() => Promise.all(cleanUps.map((cleanUp) => cleanUp())));

  for (const [at, title] of ['into the same cluster', 'into a new cluster'].entries()) {
    describe(`${title}, a minute later`, () => {
      let cluster: Target['cluster'],
        site: Target['site'],
        plan: Target['plan'],
        created: Target['created'];
      before(() => {
        ({ cluster, site, plan, created } = targets[at] ?? assert.fail());
      });
      const get = (path: string) => cluster.get(url(path));
      const createdOf = (resource: string) =>
        [...created.keys()].filter((path) => path.startsWith(resource));

      it('has lost no object, and none is marked', async () => {
        assert.ok(created.size > 20);
        for (const [path, { metadata }] of created) {
          const now = await get(path);
          assert.deepEqual(
            [now.metadata.uid, now.metadata['deletionTimestamp']],
            [metadata.uid, undefined],
            path,
          );
          assert.ok(!JSON.stringify(now).includes(MARK), path);
        }
      });

      it('runs the pods in their old revisions, with the data of their volume', async () => {
        await untilPodsRun(cluster);
        assert.equal(
          (await cluster.kubectl(['logs', '-n', NAMESPACE, 'db-0'])).trim(),
          'all orders',
        );
        assert.equal((await itemsAt(cluster, url('controllerrevisions.apps'))).length, 1);
        assert.equal((await itemsAt(cluster, url('replicasets.apps'))).length, 2);
      });

      it('has nothing to do in a second plan', async () => {
        assert.deepEqual(actionsOf(await planRestore(site, backup, choices)), {});
      });

      it("names the owner's new UID in a generated Secret, a claim and the history", async () => {
        for (const [owned, owner] of Object.entries({
          'secrets/generated': `databases.${GROUP}/orders`,
          persistentvolumeclaims: 'statefulsets.apps/db',
          controllerrevisions: 'statefulsets.apps/db',
          replicasets: 'deployments.apps/web',
          'jobs.batch/daily-1': 'cronjobs.batch/daily',
        })) {
          const [path = assert.fail(owned)] = createdOf(owned);
          assert.deepEqual(ownerUidsOf(await get(path)), [(await get(owner)).metadata.uid], path);
        }
        assert.equal(textAt(await get('secrets/generated'), 'data', 'password'), btoa('made once'));
      });

      it('has complete and failed Jobs with their status, and has run no Job', async () => {
        for (const [name, end] of Object.entries(ENDED_JOBS))
          assert.ok(hasCondition(end)(await get(`jobs.batch/${name}`)), name);
        assert.equal(valueAt(await get('jobs.batch/unfinished'), 'spec', 'suspend'), true);
        assert.equal(valueAt(await get('cronjobs.batch/daily'), 'spec', 'suspend'), false);
        assert.deepEqual(await itemsAt(cluster, url('pods?labelSelector=job-name')), []);
      });

      it('has the status of custom resources, with and without a subresource', async () => {
        assert.deepEqual((await get(`databases.${GROUP}/orders`))['status'], { id: 'database-7' });
        assert.deepEqual((await get(`buckets.${GROUP}/pictures`))['status'], { id: 'bucket-7' });
        assert.match(changeOf(plan, '/orders').reason ?? '', /status/);
      });

      it('has a new token that works, as the plan said', async () => {
        const secret = await waitForObject(cluster, url('secrets/robot'), (one) => 'data' in one);
        const token = textAt(secret, 'data', 'token') ?? '';
        const { body } = await cluster.request(
          'POST',
          '/apis/authentication.k8s.io/v1/tokenreviews',
          { spec: { token: atob(token) } },
        );
        assert.equal(valueAt(body, 'status', 'authenticated'), true);
        assert.notEqual(token, oldToken);
        assert.match(changeOf(plan, 'secrets/robot').reason ?? '', /new token/);
      });

      it('has restored only the Endpoints of the Service without a selector', async () => {
        assert.deepEqual(createdOf('endpoint'), ['endpoints/outside']);
        assert.match(JSON.stringify(await get('endpoints/outside')), /192\.0\.2\.7/);
        await waitForObject(cluster, url('endpoints/web'), (one) => 'subsets' in one);
      });

      it('lacks the object that was being deleted', async () => {
        assert.equal((await cluster.request('GET', url('configmaps/leaving'))).status, 404);
      });

      it('leaves to the cluster what it makes itself', async () => {
        assert.deepEqual(['pods', 'leases', 'events', 'configmaps'].flatMap(createdOf), [
          'pods/bare',
        ]);
        const all = Object.keys(actionsOf(await planRestore(site, backup)));
        const own =
          /^cluster\/(nodes|csinodes|ipaddresses|servicecidrs)|\/system[:-]|\/kubernetes$|kube-root-ca/;
        assert.deepEqual(
          all.filter((id) => own.test(id)),
          [],
        );
      });

      it('has the field managers of the backup', async () => {
        const managers = listAt((await get('deployments.apps/web')).metadata, 'managedFields');
        assert.deepEqual(
          managers.map((one) => textAt(one, 'manager')),
          ['helm', 'kube-controller-manager'],
        );
      });

      it('has the password that the chart had generated', async () => {
        assert.equal(
          textAt(await get('secrets/web'), 'data', 'password'),
          chartPassword ?? assert.fail(),
        );
      });

      it("has Helm's history", async () => {
        assert.match(
          await cluster.helm(['history', 'web', '-n', NAMESPACE]),
          /^1\s.*superseded.*\n2\s.*deployed/m,
        );
      });

      it('can be upgraded and rolled back by Helm', async () => {
        const spec = async () => JSON.stringify((await get('deployments.apps/web'))['spec']);
        await upgrade(cluster, folder, 9003);
        assert.match(await spec(), /sleep 9003/);
        await cluster.helm(['rollback', 'web', '1', '-n', NAMESPACE]);
        assert.match(await spec(), /sleep 9001/);
      });

      it('names the chart’s Secret, which Helm has changed, if only its reader is restored', async () => {
        const reader = only(`${PREFIX}deployments.apps/web`);
        const { items } = await planRestore(site, backup, { ...reader, conflict: 'replace' });
        assert.ok(
          items.some(({ title }) => title === `Changed since the backup: ${PREFIX}secrets/web`),
        );
      });
    });
  }
});
