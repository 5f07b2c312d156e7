import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { kubernetes as definition } from '../../../../src/systems/kubernetes/definition';
import { kubeconfigText } from '../../../support/kubernetes/kubeconfigText';
import { NAMES, type TrialSubject } from '../../../support/results/trialSite';
import { valueAt, textAt } from '../../../../src/systems/shared/jsonValues';
import { objectOf } from '../../../support/kubernetes/archives';
import { changeAfterPlanTrial, lostResponseTrial } from '../../../support/results/trials';
import { relayedNamespace, type RelayedNamespace } from './support/relayedNamespace';
import { ENCRYPTED, type SiteBackup } from '../support/kubernetesSite';
import {
  carryOut,
  changeOf,
  deleteAndWait,
  planRestore,
  restore,
  waitForObject,
} from '../support/restoring';
import {
  cronJobOf,
  hasCondition,
  itemsAt,
  jobSpec,
  ownedBy,
  ownerUidsOf,
  patch,
  tokenOf,
  urlsIn,
  workloadSpec,
} from './support/workloads';

const NAME = 'overwriting';
const url = urlsIn(NAME);
const WEB = 'deployments.apps/web';

describe('Restoring among existing Kubernetes objects', () => {
  let test: RelayedNamespace;
  let backup: SiteBackup;
  const change = (path: string, body: object) => patch(test.cluster, url(path), body);
  const specOf = async (path: string, field: string) =>
    valueAt(await test.cluster.get(url(path)), 'spec', field);
  const scale = (replicas: number) => change(WEB, { spec: { replicas } });

  before(async () => {
    test = await relayedNamespace(
      NAME,
      ['ns', 'deploy', 'jobs', 'cronjobs', 'secrets', 'cm'],
      ENCRYPTED,
    );
    const { cluster } = test;
    const [owner = assert.fail()] = await cluster.create(
      cronJobOf(`${NAME}/report`),
      cronJobOf(`${NAME}/restored`),
      cronJobOf(`${NAME}/resumed`),
      objectOf('apps/v1/Deployment', `${NAME}/web`, {
        spec: { ...workloadSpec('web'), replicas: 0 },
      }),
      objectOf('batch/v1/Job', `${NAME}/long`, { spec: jobSpec('sleep 9999') }),
      objectOf('ServiceAccount', `${NAME}/robot`),
      tokenOf(`${NAME}/robot`, 'robot'),
    );
    const [run = assert.fail()] = await cluster.create(
      objectOf('batch/v1/Job', `${NAME}/report-1`, {
        metadata: ownedBy(owner),
        spec: jobSpec('true'),
      }),
    );
    await cluster.create(objectOf('ConfigMap', `${NAME}/result`, { metadata: ownedBy(run) }));
    await waitForObject(cluster, url('jobs.batch/report-1'), hasCondition('Complete'));
    backup = await test.site.backUp();
  });
  after(() => test.close());

  it('keeps a change that was made after the plan, also right before the write', async () => {
    const { site, replacing, beforeWrite } = test;
    await scale(2);
    const plan = await planRestore(site, backup, replacing(WEB));
    await scale(3);
    await assert.rejects(carryOut(site, backup, plan), /has changed since the plan/);

    beforeWrite('PUT', () => scale(4));
    await assert.rejects(restore(site, backup, replacing(WEB)), /changed after the plan/);
    assert.equal(await specOf(WEB, 'replicas'), 4);
  });

  it('is not disturbed by a new status', async () => {
    const { site, replacing, beforeWrite } = test;
    const newStatus = (collisionCount: number) =>
      change(`${WEB}/status`, { status: { collisionCount } });
    await scale(2);
    const plan = await planRestore(site, backup, replacing(WEB));
    await newStatus(1);
    beforeWrite('PUT', () => newStatus(2));

    await carryOut(site, backup, plan);

    assert.equal(await specOf(WEB, 'replicas'), 0);
  });

  it('resumes a CronJob without the missed run that resuming it by hand starts', async () => {
    const { cluster, site, replacing } = test;
    const lastScheduleTime = new Date(Date.now() - 3 * 86_400_000).toISOString();
    const restored = 'cronjobs.batch/restored';
    const resumed = 'cronjobs.batch/resumed';
    for (const path of [restored, resumed]) {
      await change(path, { spec: { suspend: true } });
      await change(`${path}/status`, { status: { lastScheduleTime } });
    }

    await restore(site, backup, replacing(restored));
    await change(resumed, { spec: { suspend: false } });

    await waitForObject(cluster, url('jobs.batch'), (list) =>
      JSON.stringify(list).includes('"resumed-'),
    );
    assert.equal(await specOf(restored, 'suspend'), false);
    assert.ok(
      !(await itemsAt(cluster, url('jobs.batch'))).some(({ metadata }) =>
        metadata.name.startsWith('restored'),
      ),
    );
  });

  it('starts a paused Job only if the user asks', async () => {
    const { site, replacing } = test;
    const job = 'jobs.batch/long';
    await change(job, { spec: { parallelism: 0 } });

    await restore(site, backup, replacing(job));
    assert.equal(await specOf(job, 'suspend'), true);

    await restore(site, backup, { ...replacing(job), answers: { jobs: 'run' } });
    assert.equal(await specOf(job, 'suspend'), false);
  });

  it('refuses a token without its account, which the cluster would delete', async () => {
    const { cluster, site, replacing } = test;
    for (const path of ['serviceaccounts/robot', 'secrets/robot'])
      await deleteAndWait(cluster, url(path));

    const { action, reason = '' } = changeOf(
      await planRestore(site, backup, replacing('secrets/robot')),
      '/robot',
    );

    assert.equal(action, 'cannot');
    assert.match(reason, /service account robot/);
  });

  it('drops an owner that is left to the cluster', async () => {
    const { cluster, site } = test;
    for (const path of ['jobs.batch/report-1', 'configmaps/result'])
      await deleteAndWait(cluster, url(path));

    const { plan } = await restore(site, backup, { except: [`namespace/${NAME}/secrets/robot`] });

    assert.match(changeOf(plan, '/result').reason ?? '', /Its owner, Job report-1/);
    assert.deepEqual(ownerUidsOf(await cluster.get(url('configmaps/result'))), []);
  });

  describe('that change during the restore', () => {
    before(() =>
      test.cluster.create(...NAMES.map((name) => objectOf('ConfigMap', `${NAME}/${name}`))),
    );

    const configMaps: TrialSubject = {
      definition,
      address: () => test.address,
      async fields(address, folder) {
        const kubeconfig = join(folder, 'kubeconfig');
        await writeFile(kubeconfig, kubeconfigText(address));
        return {
          kubeconfig,
          namespaces: { include: [NAME] },
          resources: { include: ['ns', 'cm'] },
        };
      },
      pathOf: (name) => `namespace/${NAME}/configmaps/${name}`,
      write: (name, word) => change(`configmaps/${name}`, { data: { word } }),
      read: async (name) =>
        textAt(await test.cluster.get(url(`configmaps/${name}`)), 'data', 'word'),
    };
    changeAfterPlanTrial(configMaps);
    lostResponseTrial(configMaps);
  });
});
