import assert from 'node:assert/strict';
import { textAt, valueAt } from '../../../../src/systems/shared/jsonValues';
import { objectOf } from '../../../support/kubernetes/archives';
import { relayedNamespace, type RelayedNamespace } from './support/relayedNamespace';
import type { SiteBackup } from '../support/kubernetesSite';
import { untilStatus } from '../support/customResources';
import {
  actionsOf,
  changeOf,
  deleteAndWait,
  planRestore,
  restore,
  waitForObject,
} from '../support/restoring';
import {
  claimSpec,
  inPhase,
  ownedBy,
  ownerUidsOf,
  patch,
  podSpec,
  POLICY,
  urlsIn,
  volumeOf,
  workloadSpec,
} from './support/workloads';

const NAME = 'claims';
const url = urlsIn(NAME);
const volumeUrl = (name: string) => `/api/v1/persistentvolumes/${NAME}-${name}`;
const volumePath = (name: string) => `cluster/persistentvolumes/${NAME}-${name}`;
const claimPath = (name: string) => `persistentvolumeclaims/${name}`;
const claimOf = (name: string, metadata = {}) =>
  objectOf('PersistentVolumeClaim', `${NAME}/${name}`, {
    metadata,
    spec: claimSpec(`${NAME}-${name}`),
  });
const deploymentOf = (app: string) =>
  objectOf('apps/v1/Deployment', `${NAME}/web`, { spec: workloadSpec(app) });
const setOf = (name: string, serviceName = 'old') =>
  objectOf('apps/v1/StatefulSet', `${NAME}/${name}`, {
    spec: {
      ...workloadSpec(name, podSpec()),
      serviceName,
      podManagementPolicy: 'Parallel',
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claimSpec(`${NAME}-${name}`) }],
      persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete', whenScaled: 'Delete' },
    },
  });

describe('A Kubernetes restore deletes no volume or claim', () => {
  let test: RelayedNamespace;
  let backup: SiteBackup;
  const policyOf = async (name: string) =>
    textAt(await test.cluster.get(volumeUrl(name)), 'spec', POLICY);
  const plannedFor = async (path: string, accept: string[] = []) =>
    changeOf(await planRestore(test.site, backup, { ...test.replacing(path), accept }), path);

  before(async () => {
    test = await relayedNamespace(NAME, ['ns', 'pv', 'pvc', 'sts', 'deploy']);
    const { cluster } = test;
    const names = ['released', 'leaving', 'taken', 'lost', 'renewed'];
    await cluster.create(
      ...names.map((name) => volumeOf(`${NAME}-${name}`, `${test.site.folder}/${name}`, 'Delete')),
      volumeOf(`${NAME}-recreated`, `${test.site.folder}/recreated`, 'Retain'),
      setOf('scaled'),
      setOf('recreated'),
      deploymentOf('old'),
      ...names.map((name) => claimOf(name)),
    );
    for (const name of names) await inPhase(cluster, url(claimPath(name)), 'Bound');
    backup = await test.site.backUp();
    for (const name of names)
      await patch(cluster, volumeUrl(name), {
        metadata: { labels: { saved: 'yes' } },
        spec: { [POLICY]: 'Retain' },
      });
  });
  after(() => test.close());

  async function release(name: string): Promise<void> {
    await deleteAndWait(test.cluster, url(claimPath(name)));
    await inPhase(test.cluster, volumeUrl(name), 'Released');
  }

  async function orphan(path: string): Promise<void> {
    await test.cluster.request('DELETE', url(path), { propagationPolicy: 'Orphan' });
    await untilStatus(test.cluster, url(path), 404);
  }

  it('when it replaces a released volume', async () => {
    await release('released');
    await restore(test.site, backup, test.replacing(volumePath('released')));
    assert.equal(await policyOf('released'), 'Retain');
  });

  it('when a claim is deleted while its volume is replaced', async () => {
    const { cluster, site, replacing, beforeWrite } = test;
    const claim = url(claimPath('leaving'));
    await patch(cluster, claim, { metadata: { finalizers: ['claims.test/in-use'] } });
    beforeWrite('PUT', () => cluster.request('DELETE', claim));

    await assert.rejects(
      restore(site, backup, replacing(volumePath('leaving'))),
      /keeps the policy Retain/,
    );

    assert.equal(await policyOf('leaving'), 'Retain');
  });

  it('when another claim has taken the volume', async () => {
    const { cluster, site, replacing } = test;
    await release('taken');
    await patch(cluster, volumeUrl('taken'), { spec: { claimRef: null } });
    await inPhase(cluster, volumeUrl('taken'), 'Available');
    await cluster.create({ ...claimOf('other'), spec: claimSpec(`${NAME}-taken`) });
    await inPhase(cluster, url(claimPath('other')), 'Bound');

    assert.equal((await plannedFor(claimPath('taken'))).code, 'volumeTaken');
    await restore(site, backup, replacing(volumePath('taken')));

    assert.equal(
      textAt(await cluster.get(volumeUrl('taken')), 'spec', 'claimRef', 'name'),
      'other',
    );
    assert.equal(await policyOf('taken'), 'Retain');
  });

  it('when it gives a lost claim its volume back', async () => {
    const { cluster, site, replacing } = test;
    const claim = url(claimPath('lost'));
    await cluster.request('DELETE', volumeUrl('lost'));
    await patch(cluster, volumeUrl('lost'), { metadata: { finalizers: null } });
    const { uid } = (await inPhase(cluster, claim, 'Lost')).metadata;

    await restore(site, backup, replacing(claimPath('lost')));

    // Otherwise the controller looks at the claim only every 15 seconds.
    await patch(cluster, claim, { metadata: { labels: { look: 'now' } } });
    assert.equal((await inPhase(cluster, claim, 'Bound')).metadata.uid, uid);
  });

  it('when the user asks for new volumes', async () => {
    const { cluster, site, replacing } = test;
    const choices = { ...replacing(claimPath('renewed')), answers: { volumes: 'new' } };
    await release('renewed');
    await deleteAndWait(cluster, volumeUrl('renewed'));

    await restore(site, backup, choices);

    assert.equal((await cluster.request('GET', volumeUrl('renewed'))).status, 404);
    assert.equal(
      valueAt(await cluster.get(url(claimPath('renewed'))), 'spec', 'volumeName'),
      undefined,
    );
    assert.deepEqual(actionsOf(await planRestore(site, backup, choices)), {});
  });

  it('when a StatefulSet had fewer replicas, even if only its pods are left', async () => {
    const set = 'statefulsets.apps/scaled';
    await patch(test.cluster, url(set), { spec: { replicas: 2 } });
    await waitForObject(test.cluster, url('pods/scaled-1'));
    assert.equal((await plannedFor(set)).code, 'deletesClaims');

    await orphan(set);
    assert.equal((await plannedFor(set)).code, 'deletesClaims');
  });

  it('when it creates a StatefulSet again that owns its claim', async () => {
    const { cluster, site, replacing } = test;
    const set = 'statefulsets.apps/recreated';
    const ownedClaim = async () => {
      const { uid } = (await cluster.get(url(set))).metadata;
      return (
        await waitForObject(cluster, url(claimPath('data-recreated-0')), (one) =>
          ownerUidsOf(one).includes(uid),
        )
      ).metadata;
    };
    await ownedClaim();
    await orphan(set);
    await cluster.create(setOf('recreated', 'new'));
    const { uid } = await ownedClaim();

    await restore(site, backup, { ...replacing(set), accept: ['immutable'] });

    const claim = await ownedClaim();
    assert.deepEqual([claim.uid, claim['deletionTimestamp']], [uid, undefined]);
    assert.equal(textAt(await cluster.get(url(set)), 'spec', 'serviceName'), 'old');
  });

  it('when a Deployment that would have to be deleted owns a claim', async () => {
    const { cluster } = test;
    await deleteAndWait(cluster, url('deployments.apps/web'));
    const [owner = assert.fail()] = await cluster.create(deploymentOf('new'));
    await cluster.create(claimOf('owned', ownedBy(owner)));

    assert.equal((await plannedFor('deployments.apps/web', ['immutable'])).code, 'deletesClaims');
  });
});
