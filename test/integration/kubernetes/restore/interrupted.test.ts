import assert from 'node:assert/strict';
import { mkdtemp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { RestoreChoices } from '../../../../src/core/model/model';
import { listAt, textAt, valueAt } from '../../../../src/systems/shared/jsonValues';
import { removeFolder } from '../../../programs/folders';
import type { ApiObject } from '../../../programs/kubernetes/api';
import { type RunningKubernetes, sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { everyNthStep } from '../../../support/crash/points';
import { objectOf } from '../../../support/kubernetes/archives';
import { type ApiRelay, startApiRelay } from '../support/apiRelay';
import { KubernetesSite, type SiteBackup } from '../support/kubernetesSite';
import {
  actionsOf,
  deleteAndWait,
  only,
  planRestore,
  restore,
  waitForObject,
} from '../support/restoring';
import {
  claimSpec,
  crdWithStatus,
  cronJobOf,
  hasCondition,
  inPhase,
  itemsAt,
  jobSpec,
  ownedBy,
  ownerUidsOf,
  patch,
  POLICY,
  urlsIn,
  volumeOf,
  workloadSpec,
} from './support/workloads';
import { MARK } from '../../../../src/systems/kubernetes/objects/marks';

const NAME = 'interrupted';
const GROUP = 'interrupted.test';
const url = urlsIn(NAME);
const VOLUME = `/api/v1/persistentvolumes/${NAME}`;
const CLAIM = url('persistentvolumeclaims/data');
const QUEUE = url(`queues.${GROUP}/mail`);
const OWNED = url('configmaps/generated');
const JOB = url('jobs.batch/migrate');
const CRON_JOB = url('cronjobs.batch/daily');
const WEB = url('deployments.apps/web');
const ALL = [VOLUME, CLAIM, QUEUE, OWNED, JOB, CRON_JOB, WEB, url('serviceaccounts/default')];
const chosen = only(`namespace/${NAME}`);

describe('A Kubernetes restore that is killed', function () {
  this.timeout(1_800_000);
  let cluster: RunningKubernetes;
  let relay: ApiRelay;
  let site: KubernetesSite;
  let backup: SiteBackup;
  let folder: string;

  before(async () => {
    cluster = await sharedKubernetes();
    relay = await startApiRelay(cluster);
    site = await KubernetesSite.make(relay, { namespaces: { include: [NAME] } });
    // Kubernetes deletes the folder of a hostPath volume only below /tmp.
    folder = await mkdtemp('/tmp/cluster-backup-volume-');
    await writeFile(join(folder, 'orders'), 'all orders');
    await cluster.create(
      objectOf('Namespace', NAME),
      objectOf('batch/v1/Job', `${NAME}/migrate`, { spec: jobSpec('true') }),
      volumeOf(NAME, folder, 'Delete'),
      crdWithStatus('Queue', GROUP),
      objectOf(`${GROUP}/v1/Queue`, `${NAME}/mail`),
      objectOf('apps/v1/Deployment', `${NAME}/web`, {
        spec: { ...workloadSpec('web'), replicas: 0 },
      }),
      cronJobOf(`${NAME}/daily`),
    );
    const metadata = ownedBy(await cluster.get(QUEUE));
    await cluster.create(
      objectOf('ConfigMap', `${NAME}/generated`, { metadata }),
      objectOf('PersistentVolumeClaim', `${NAME}/data`, { metadata, spec: claimSpec(NAME) }),
    );
    await patch(cluster, `${QUEUE}/status`, { status: { id: 'old' } });
    await patch(cluster, url('serviceaccounts/default'), {
      imagePullSecrets: [{ name: 'registry' }],
    });
    await inPhase(cluster, CLAIM, 'Bound');
    await waitForObject(cluster, JOB, hasCondition('Complete'));
    await cluster.request('DELETE', url('pods?labelSelector=job-name&gracePeriodSeconds=0'));
    await waitForObject(
      cluster,
      url('pods?labelSelector=job-name'),
      (list) => listAt(list, 'items').length === 0,
    );
    backup = await site.backUp();
  });
  after(async () => {
    relay.close();
    await Promise.all([site.remove(), removeFolder(folder)]);
  });

  /** Lets only so many writes reach the cluster. Returns whether there would have been more. */
  async function restoreUntil(writes: number, choices: RestoreChoices): Promise<boolean> {
    let seen = 0;
    relay.before = ({ searchParams }, { req }) => {
      if (req.method !== 'GET' && !searchParams.has('dryRun') && ++seen > writes)
        throw new Error('cut off');
    };
    await restore(site, backup, choices).catch((error: unknown) => {
      if (seen <= writes) throw error;
    });
    relay.before = undefined;
    return seen > writes;
  }

  /** Asserts that the cluster has no reason to delete or run anything, however long it is left alone. */
  async function readSafeState(): Promise<Map<string, ApiObject>> {
    const found = new Map<string, ApiObject>();
    for (const path of ALL) {
      const { status, body } = await cluster.request('GET', path);
      if (status === 200) found.set(path, body as ApiObject);
    }
    for (const uid of [...found.values()].flatMap(ownerUidsOf))
      assert.equal(uid, found.get(QUEUE)?.metadata.uid);
    const job = found.get(JOB);
    const volume = found.get(VOLUME);
    assert.ok(!job || valueAt(job, 'spec', 'suspend') === true || hasCondition('Complete')(job));
    if (textAt(volume, 'spec', POLICY) === 'Delete')
      assert.equal(
        textAt(volume, 'spec', 'claimRef', 'uid'),
        found.get(CLAIM)?.metadata.uid ?? 'a claim',
      );
    assert.deepEqual(await itemsAt(cluster, url('pods?labelSelector=job-name')), []);
    assert.equal(await readFile(join(folder, 'orders'), 'utf8'), 'all orders');
    return found;
  }

  interface Trial {
    /** About as many as a whole run has. A sample cuts off after one of them. */
    writes: number;
    damage: () => Promise<void>;
    choices?: RestoreChoices;
    expected: { policy: string; statusId: string };
  }

  async function tryCuts({ writes, damage, choices = chosen, expected }: Trial): Promise<void> {
    const { first, stride } = everyNthStep(writes);
    for (let cut = first; cut === first || stride === 1; cut++) {
      await damage();
      const isCut = await restoreUntil(cut, choices);
      const left = await readSafeState();
      const when = `after ${cut} writes`;
      if (isCut) {
        const { plan } = await restore(site, backup, choices);
        assert.ok(
          Object.values(actionsOf(plan)).every((action) => /create|update/.test(action)),
          when,
        );
      }
      await inPhase(cluster, CLAIM, 'Bound');
      const now = await readSafeState();
      for (const [path, { metadata }] of left)
        assert.equal(now.get(path)?.metadata.uid, metadata.uid, when);
      assert.ok(!JSON.stringify([...now]).includes(MARK), when);
      assert.deepEqual(actionsOf(await planRestore(site, backup, chosen)), {}, when);
      const policy = textAt(now.get(VOLUME), 'spec', POLICY);
      assert.deepEqual(
        { policy, statusId: textAt(now.get(QUEUE), 'status', 'id') },
        expected,
        when,
      );
      if (!isCut) return;
    }
  }

  const setPolicy = (policy: string) => patch(cluster, VOLUME, { spec: { [POLICY]: policy } });
  const setStatus = (id: string) => patch(cluster, `${QUEUE}/status`, { status: { id } });

  it('while it replaces objects is completed by the next, which keeps the newer status', () =>
    tryCuts({
      writes: 19,
      choices: {
        ...only(`namespace/${NAME}`, `cluster/persistentvolumes/${NAME}`),
        conflict: 'replace',
      },
      async damage() {
        await setStatus('newer');
        for (const path of ALL)
          await patch(cluster, path, { metadata: { labels: { changed: 'yes' } } });
      },
      expected: { policy: 'Delete', statusId: 'newer' },
    }));

  it('is completed by the next, which replaces only what was edited meanwhile', async () => {
    const all = only(`namespace/${NAME}`, `cluster/persistentvolumes/${NAME}`);
    const choices: RestoreChoices = { ...all, conflict: 'replace' };
    const edit = { metadata: { labels: { changed: 'yes' } } };
    const countReplaced = async () =>
      (await planRestore(site, backup, choices)).changes?.filter(({ destructive }) => destructive)
        .length;
    for (const path of ALL) await patch(cluster, path, edit);
    // Only the writes that finish an object are patches.
    relay.before = ({ searchParams }, { req }) => {
      if (req.method === 'PATCH' && !searchParams.has('dryRun')) throw new Error('cut off');
    };
    await assert.rejects(restore(site, backup, choices));
    relay.before = undefined;
    assert.equal(await countReplaced(), 0);

    const edits = {
      [CRON_JOB]: { spec: { schedule: '1 2 3 4 *' } },
      [JOB]: { spec: { backoffLimit: 17 } },
      [VOLUME]: { spec: { accessModes: ['ReadWriteMany'] } },
      [CLAIM]: edit,
    };
    for (const [path, change] of Object.entries(edits)) {
      assert.ok(JSON.stringify(await cluster.get(path)).includes(MARK), path);
      await patch(cluster, path, change);
    }
    const { changes = [] } = await planRestore(site, backup, all);
    assert.equal(changes.filter(({ reason }) => reason?.includes('is not replaced')).length, 4);
    assert.equal(await countReplaced(), 4);
    await restore(site, backup, choices);
    assert.ok(!JSON.stringify([...(await readSafeState())]).includes(MARK));
    assert.deepEqual(actionsOf(await planRestore(site, backup, all)), {});
  });

  it('while it binds a released volume is completed by the next, which keeps the policy Retain', () =>
    tryCuts({
      writes: 3,
      async damage() {
        await setStatus('newer');
        await setPolicy('Retain');
        await deleteAndWait(cluster, CLAIM);
        await inPhase(cluster, VOLUME, 'Released');
      },
      expected: { policy: 'Retain', statusId: 'newer' },
    }));

  it('while it creates a namespace leaves nothing to delete or run, and is completed by the next', () =>
    tryCuts({
      writes: 31,
      async damage() {
        await setPolicy('Retain');
        // A namespace that still has claims takes much longer to delete.
        for (const path of [CLAIM, VOLUME, `/api/v1/namespaces/${NAME}`])
          await deleteAndWait(cluster, path);
      },
      expected: { policy: 'Delete', statusId: 'old' },
    }));
});
