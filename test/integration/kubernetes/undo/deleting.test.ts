import assert from 'node:assert/strict';
import type { UndoPlan } from '../../../../src/core/model/plan';
import { textAt } from '../../../../src/systems/shared/jsonValues';
import type { ApiObject } from '../../../programs/kubernetes/api';
import { type RunningKubernetes, sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { objectOf } from '../../../support/kubernetes/archives';
import { type ApiRelay, startApiRelay } from '../support/apiRelay';
import { crdOf, CRDS } from '../support/customResources';
import { KubernetesSite } from '../support/kubernetesSite';
import { waitForObject } from '../support/restoring';
import { backUp, beforeWriting, codesOf, planUndo, undo, undoActions } from '../support/undoing';

const CONTENTS = 'kubernetes.deleteContents';
const accept = [CONTENTS];
const FINALIZERS = { accept: ['kubernetes.controllerDeletes'] };

describe('An undo that deletes Kubernetes objects', () => {
  let cluster: RunningKubernetes;
  let relay: ApiRelay;
  let site: KubernetesSite;
  let namespace: string;
  let from: string;
  let count = 0;

  before(async () => {
    cluster = await sharedKubernetes();
    relay = await startApiRelay(cluster);
  });
  after(() => relay.close());
  afterEach(() => site.remove());

  async function begin(...resources: string[]): Promise<void> {
    namespace = `undo-deleting-${++count}`;
    relay.before = undefined;
    await cluster.create(objectOf('Namespace', namespace), map('old'));
    site = await KubernetesSite.make(relay, {
      namespaces: { include: [`${namespace}*`] },
      resources: { include: ['cm', ...resources] },
    });
    from = await backUp(site);
  }

  const map = (name: string, metadata = {}) =>
    objectOf('ConfigMap', `${namespace}/${name}`, { metadata });
  const mapUrl = (name: string) => `/api/v1/namespaces/${namespace}/configmaps/${name}`;
  const ownedBy = (owner: ApiObject | undefined) => {
    const { name, uid } = owner?.metadata ?? {};
    return {
      ownerReferences: [{ apiVersion: 'v1', kind: 'ConfigMap', name, uid, controller: true }],
    };
  };
  const deletesOf = ({ changes }: UndoPlan) => changes.flatMap(({ deletes = [] }) => deletes);
  async function stateOf(url: string) {
    const { status, body } = await cluster.request('GET', url);
    if (status === 404) return 'gone';
    return textAt(body, 'metadata', 'deletionTimestamp') ? 'going' : 'kept';
  }

  it('deletes a namespace on the command line only with its own confirmation, and brings it back', async () => {
    await begin('ns', 'sa');
    namespace += '-new';
    await cluster.create(objectOf('Namespace', namespace), map('first'));
    const to = await backUp(site);
    await cluster.create(map('later'), objectOf('Secret', `${namespace}/excluded`));
    const command = ['undo', from, to, '--yes'];

    const { code, out } = await site.cli.run([...command, '--verbose']);
    assert.notEqual(code, 0);
    assert.match(out, /Also deletes\W+\S+configmaps\/later\W+\S+secrets\/excluded/);
    assert.match(out, /A safety backup will lack 1 Secret/);
    assert.equal(await stateOf(mapUrl('first')), 'kept');

    const { revert } = (await site.cli.json([...command, '--accept', CONTENTS])) as {
      revert: { from: string; to: string; only: string[] };
    };
    assert.equal(await stateOf(`/api/v1/namespaces/${namespace}`), 'gone');

    const { outcomes } = await undo(site, await planUndo(site, [revert.from, revert.to], revert));
    assert.deepEqual(
      outcomes.map(({ result }) => result),
      ['done', 'done', 'done', 'done'],
    );
    assert.equal(await stateOf(mapUrl('later')), 'kept');
  });

  it('reports each object as it is after the connection is lost', async () => {
    await begin();
    await cluster.create(...Array.from({ length: 40 }, (_, at) => map(`added-${at}`)));
    let deletions = 0;
    const failLater = () => {
      relay.before = (_url, response) => {
        if (deletions >= 10) throw new Error('The connection is lost.');
        if (response.req.method === 'DELETE') deletions++;
      };
      return Promise.resolve();
    };
    const { outcomes } = await undo(
      site,
      await planUndo(site, [from]),
      beforeWriting(site, relay, failLater),
    );
    assert.equal(outcomes.filter(({ result }) => result === 'done').length, 10);
    assert.ok(outcomes.some(({ isUnknown }) => isUnknown));
    for (const { path, result } of outcomes)
      assert.equal(
        await stateOf(mapUrl(path.replace(/.*\//, ''))),
        result === 'done' ? 'gone' : 'kept',
      );
  });

  it('is refused if a controller may delete more', async () => {
    await begin();
    await cluster.create(map('app', { finalizers: ['example.com/prune'] }));
    assert.deepEqual(codesOf(await planUndo(site, [from]), 'blocker'), [
      'kubernetes.controllerDeletes',
    ]);
  });

  it('warns before it deletes its own access, and deletes that last', async () => {
    await begin('clusterrolebindings');
    await cluster.kubectl([
      'create',
      'clusterrolebinding',
      namespace,
      '--clusterrole=cluster-admin',
      `--user=${namespace}`,
    ]);
    await cluster.create(...Array.from({ length: 40 }, (_, at) => map(`added-${at}`)));
    await site.configure({ kubeconfig: await cluster.kubeconfigFor(namespace) });
    const only = [
      `namespace/${namespace}/`,
      `cluster/clusterrolebindings.rbac.authorization.k8s.io/${namespace}`,
    ];
    const plan = await planUndo(site, [from], { only, accept: ['kubernetes.otherCluster'] });
    assert.ok(codesOf(plan, 'warning').includes('kubernetes.ownAccess'));
    const { outcomes } = await undo(site, plan);
    assert.equal(outcomes.filter(({ result }) => result === 'done').length, 41);
  });

  it('deletes nothing if a CRD has more objects than the plan shows', async () => {
    await begin('crd');
    const group = 'undo.example.com';
    const note = (name: string) =>
      cluster.create(objectOf(`${group}/v1/Note`, `${namespace}/${name}`));
    await cluster.create(crdOf('Note', group), map('added'));
    await note('first');
    const only = [
      `namespace/${namespace}/`,
      `cluster/customresourcedefinitions.apiextensions.k8s.io/notes.${group}`,
    ];
    const planned = () => planUndo(site, [from], { only, accept });
    const states = () => Promise.all([`${CRDS}/notes.${group}`, mapUrl('added')].map(stateOf));

    const plan = await planned();
    assert.ok(codesOf(plan, 'warning').includes(CONTENTS));
    assert.deepEqual(deletesOf(plan), [`namespace/${namespace}/notes.${group}/first`]);
    await note('second');
    await assert.rejects(undo(site, plan), /more than its plan shows: \S+second/);
    const { error } = await undo(
      site,
      await planned(),
      beforeWriting(site, relay, () => note('third')),
    );
    assert.match(error?.message ?? '', /more than its plan shows: \S+third/);
    assert.deepEqual(await states(), ['kept', 'kept']);

    await undo(site, await planned());
    assert.deepEqual(await states(), ['gone', 'gone']);
  });

  it('names the data that goes with a claim or its owner, and keeps a volume that is in use', async () => {
    await begin('pv', 'pvc');
    const [owner] = await cluster.create(map('owner'));
    const common = { accessModes: ['ReadWriteOnce'], storageClassName: namespace };
    const size = { storage: '1Mi' };
    const csi = { driver: 'none.example.com', volumeHandle: namespace };
    await cluster.create(
      objectOf('PersistentVolume', namespace, { spec: { ...common, capacity: size, csi } }),
      objectOf('PersistentVolumeClaim', `${namespace}/data`, {
        metadata: ownedBy(owner),
        spec: { ...common, resources: { requests: size } },
      }),
    );
    const volume = `cluster/persistentvolumes/${namespace}`;
    const url = `/api/v1/persistentvolumes/${namespace}`;
    const claimUrl = `/api/v1/namespaces/${namespace}/persistentvolumeclaims/data`;
    await waitForObject(cluster, claimUrl, (one) => textAt(one, 'status', 'phase') === 'Bound');
    const only = [`namespace/${namespace}/`];

    assert.equal(
      undoActions(await planUndo(site, [from], { only: [volume] }))[namespace],
      'cannot',
    );
    const retained = await planUndo(site, [from], { only, accept });
    assert.ok(codesOf(retained, 'warning').includes(CONTENTS));
    assert.deepEqual(deletesOf(retained), []);
    assert.match(
      retained.items.find(({ code }) => code === CONTENTS)?.detail ?? '',
      /stay on their volumes, which are released\.$/,
    );

    await cluster.request('PATCH', url, { spec: { persistentVolumeReclaimPolicy: 'Delete' } });
    await assert.rejects(undo(site, retained), /the data of cluster/);
    const both = [...only, volume];
    const unsaved = await planUndo(site, [from], { only: both, accept });
    assert.deepEqual(codesOf(unsaved, 'blocker'), ['kubernetes.deleteData']);
    await assert.rejects(undo(site, unsaved), /no safety backup contains it/);
    const plan = await planUndo(site, [from], {
      only: both,
      accept: [...accept, 'kubernetes.deleteData'],
    });
    assert.equal((await undo(site, plan)).error, undefined);
    assert.deepEqual([await stateOf(claimUrl), await stateOf(url)], ['gone', 'gone']);
  });

  it('frees an adopted object before its owner is deleted, and asks if that is not chosen', async () => {
    await begin();
    const [owner] = await cluster.create(
      map('owner'),
      map('made', ownedBy(await cluster.get(mapUrl('old')))),
    );
    await cluster.request('PATCH', mapUrl('old'), { metadata: ownedBy(owner) });
    const old = `namespace/${namespace}/configmaps/old`;

    const partial = await planUndo(site, [from], { except: [old] });
    assert.deepEqual([codesOf(partial, 'blocker'), deletesOf(partial)], [[CONTENTS], [old]]);

    const plan = await planUndo(site, [from]);
    assert.deepEqual(undoActions(plan), { old: 'update', owner: 'delete', made: 'cannot' });
    await undo(site, plan);
    assert.equal(await stateOf(mapUrl('owner')), 'gone');
    assert.equal((await cluster.get(mapUrl('old'))).metadata['ownerReferences'], undefined);
  });

  it('deletes a custom resource before its operator, and warns of what it may not list', async () => {
    const group = 'undo-order.example.com';
    await cluster.create(crdOf('Shop', group));
    await begin(`shops.${group}`, 'podtemplates');
    const metadata = { finalizers: ['example.com/operator'] };
    await cluster.create(
      objectOf(`${group}/v1/Shop`, `${namespace}/one`, { metadata }),
      map('operator'),
    );
    const shop = `/apis/${group}/v1/namespaces/${namespace}/shops/one`;
    let operatorThen = '';
    relay.before = async ({ pathname }, response) => {
      if (pathname.endsWith('/podtemplates')) response.writeHead(403).end();
      if (pathname !== shop || (await stateOf(shop)) !== 'going') return;
      operatorThen = await stateOf(mapUrl('operator'));
      await cluster.request('PATCH', shop, { metadata: { finalizers: null } });
    };

    const plan = await planUndo(site, [from], FINALIZERS);
    assert.deepEqual(codesOf(plan, 'warning'), [
      'kubernetes.controllerDeletes',
      'kubernetes.contentsUnknown',
    ]);
    assert.equal((await undo(site, plan)).error, undefined);
    assert.deepEqual([operatorThen, await stateOf(mapUrl('operator'))], ['kept', 'gone']);
  });

  it('reports an object that waits for a finalizer, and keeps one that changes at the last moment', async () => {
    await begin();
    await cluster.create(map('stuck', { finalizers: ['example.com/hold'] }), map('raced'));
    const change = () => cluster.request('PATCH', mapUrl('raced'), { data: { a: 'b' } });
    let aheadMs = 0;

    const { outcomes } = await undo(site, await planUndo(site, [from], FINALIZERS), {
      clock: { now: () => new Date(Date.now() + aheadMs) },
      progress({ phase }) {
        if (phase.startsWith('Waiting for the cluster')) aheadMs += 100_000;
        if (/safety backup/i.test(phase))
          relay.before = (_url, { req }) => req.method === 'DELETE' && change();
      },
    });

    assert.deepEqual(
      outcomes.map(({ result }) => result),
      ['conflict', 'failed'],
    );
    assert.match(outcomes[1]?.message ?? '', /waits for the finalizer example.com\/hold/);
    assert.deepEqual(
      [await stateOf(mapUrl('raced')), await stateOf(mapUrl('stuck'))],
      ['kept', 'going'],
    );
  });
});
