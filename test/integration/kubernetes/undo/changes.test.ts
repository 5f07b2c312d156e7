import assert from 'node:assert/strict';
import { textAt } from '../../../../src/systems/shared/jsonValues';
import { type RunningKubernetes, sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { objectOf } from '../../../support/kubernetes/archives';
import { seedsOf } from '../../../support/random/rounds';
import { emptyTally, type HistoryCluster, playHistory } from '../../../support/random/undoHistory';
import { type ApiRelay, startApiRelay } from '../support/apiRelay';
import { ENCRYPTED, KubernetesSite, onlyNamespaces } from '../support/kubernetesSite';
import { backUp, beforeWriting, codesOf, planUndo, undo, undoActions } from '../support/undoing';

describe('Undoing changes in Kubernetes', () => {
  let cluster: RunningKubernetes;
  let relay: ApiRelay;
  let site: KubernetesSite;
  let namespace: string;
  let count = 0;

  before(async () => {
    cluster = await sharedKubernetes();
    relay = await startApiRelay(cluster);
  });
  after(() => relay.close());
  beforeEach(async () => {
    namespace = `undo-changes-${++count}`;
    relay.before = undefined;
    await cluster.create(objectOf('Namespace', namespace));
    const resources = { include: ['cm', 'secrets', 'sts'] };
    site = await KubernetesSite.make(relay, { ...onlyNamespaces(namespace), resources });
  });
  afterEach(() => site.remove());

  /** @param name `secret…`, `set…` for a StatefulSet, or else a ConfigMap */
  function urlOf(name: string): string {
    if (name.startsWith('set')) return `/apis/apps/v1/namespaces/${namespace}/statefulsets/${name}`;
    return `/api/v1/namespaces/${namespace}/${name.startsWith('secret') ? 'secrets' : 'configmaps'}/${name}`;
  }

  function versionOf(name: string, value: string) {
    const where = `${namespace}/${name}`;
    if (name.startsWith('secret'))
      return objectOf('Secret', where, { data: { value: btoa(value) } });
    if (!name.startsWith('set')) return objectOf('ConfigMap', where, { data: { value } });
    const containers = [{ name, image: 'none', env: [{ name: 'PASSWORD', value }] }];
    const template = { metadata: { labels: { name } }, spec: { containers } };
    const spec = { replicas: 0, selector: { matchLabels: { name } }, template };
    return objectOf('apps/v1/StatefulSet', where, { spec });
  }

  /** 0 deletes. */
  async function write(values: Record<string, number>): Promise<void> {
    for (const [name, value] of Object.entries(values)) {
      const object = versionOf(name, `value-${value}`);
      if (value === 0) await cluster.request('DELETE', urlOf(name));
      else if ((await cluster.request('PATCH', urlOf(name), object)).status !== 200)
        await cluster.create(object);
    }
  }

  async function valueOf(name: string): Promise<number> {
    const { body, text } = await cluster.request('GET', urlOf(name));
    const plain = name.startsWith('secret') ? atob(textAt(body, 'data', 'value') ?? '') : text;
    return Number(/value-(\d)/.exec(plain)?.[1] ?? 0);
  }
  const read = (...names: string[]) => Promise.all(names.map(valueOf));

  it('keeps later changes, overwrites a conflict only on request, and undoes the undo', async () => {
    await write({ changed: 1, removed: 1, again: 1, forced: 1 });
    const from = await backUp(site);
    await write({ changed: 2, removed: 0, added: 2, again: 2, forced: 2 });
    const to = await backUp(site);
    await write({ again: 3, forced: 3, later: 3 });
    const all = () => read('changed', 'removed', 'added', 'again', 'forced', 'later');

    const overwrite = [`namespace/${namespace}/configmaps/forced`];
    const plan = await planUndo(site, [from, to], { overwrite });
    assert.deepEqual(undoActions(plan), {
      changed: 'update',
      removed: 'create',
      added: 'delete',
      again: 'conflict',
      forced: 'update',
    });
    assert.deepEqual(await all(), [2, 0, 2, 3, 3, 3]);

    const { revert } = await undo(site, plan);
    assert.deepEqual(await all(), [1, 1, 0, 3, 1, 3]);
    assert.ok(revert);
    await undo(site, await planUndo(site, [revert.from, revert.to], revert));
    assert.deepEqual(await all(), [2, 0, 2, 3, 3, 3]);
  });

  it('ignores a new status, and prints no secret', async () => {
    await write({ set: 1 });
    const from = await backUp(site);
    await write({ set: 2 });
    const plan = await planUndo(site, [from]);
    const status = { collisionCount: 7 };
    assert.equal(
      (await cluster.request('PATCH', `${urlOf('set')}/status`, { status })).status,
      200,
    );

    await undo(site, plan);

    assert.equal(await valueOf('set'), 1);
    assert.doesNotMatch(JSON.stringify(plan), /value-\d/);
  });

  it('deletes nothing that the backup does not cover, and stops only at a gap that matters', async () => {
    const forbid = (resource: string) => {
      relay.before = (url, response) =>
        url.pathname.endsWith(resource) && response.writeHead(403).end();
    };
    await write({ secret: 1, set: 1, map: 1 });
    forbid('statefulsets');
    const from = await backUp(site);
    relay.before = undefined;
    await write({ map: 2 });
    const plan = await planUndo(site, [from]);
    assert.deepEqual(undoActions(plan), { map: 'update' });
    assert.ok(plan.items.some(({ title }) => title.startsWith('Not compared: 2 objects')));
    const only = [`namespace/${namespace}/`, `namespace/${namespace}/secrets/secret`];
    const named = await planUndo(site, [from], { only });
    assert.deepEqual(undoActions(named), { secret: 'cannot', map: 'update' });

    const progress = ({ phase }: { phase: string }) => {
      if (phase.startsWith('Checking with a dry run')) forbid('configmaps');
    };
    await assert.rejects(undo(site, plan, { progress }), /safety backup is incomplete/);
    assert.equal(await valueOf('map'), 2);

    forbid('statefulsets');
    assert.ok((await undo(site, plan)).revert);
    assert.deepEqual(await read('secret', 'set', 'map'), [1, 1, 1]);
  });

  it('says why it writes nothing for a suspended Job, or a Service with another address', async () => {
    await site.configure({
      ...onlyNamespaces(namespace),
      resources: { include: ['jobs', 'services'] },
    });
    const template = {
      spec: { restartPolicy: 'Never', containers: [{ name: 'a', image: 'none' }] },
    };
    const job = objectOf('batch/v1/Job', `${namespace}/job`, { spec: { template } });
    const service = (name: string, clusterIP = '') =>
      objectOf('Service', `${namespace}/${name}`, { spec: { clusterIP, ports: [{ port: 80 }] } });
    await cluster.create(job, service('web'));
    const from = await backUp(site);
    await cluster.request('PATCH', `/apis/batch/v1/namespaces/${namespace}/jobs/job`, {
      spec: { suspend: true },
    });
    const { body } = await cluster.request(
      'DELETE',
      `/api/v1/namespaces/${namespace}/services/web`,
    );
    await cluster.create(service('x', textAt(body, 'spec', 'clusterIP')));
    await cluster.create(service('web'));

    const plan = await planUndo(site, [from]);
    assert.deepEqual(undoActions(plan), { job: 'cannot', web: 'cannot', x: 'delete' });
    assert.match(plan.changes.map(({ reason }) => reason).join(), /jobs=run.*spec.clusterIP/);
    await undo(site, await planUndo(site, [from], { answers: { jobs: 'run' } }));
    assert.deepEqual(undoActions(await planUndo(site, [from])), { web: 'cannot' });
  });

  it('selects a release, and a deleted namespace by its folder, as a restore does', async () => {
    await site.configure({ ...onlyNamespaces(namespace), resources: { include: ['cm', 'ns'] } });
    await write({ ours: 1, other: 1 });
    const annotations = {
      'meta.helm.sh/release-name': 'web',
      'meta.helm.sh/release-namespace': namespace,
    };
    await cluster.request('PATCH', urlOf('ours'), { metadata: { annotations } });
    const from = await backUp(site);
    await write({ ours: 2, other: 2 });

    const undoOnly = (path: string) =>
      site.cli.json(['undo', from, 'now', '--only', path, '--yes']);
    await undoOnly(`release/${namespace}/web`);
    assert.deepEqual(await read('ours', 'other'), [1, 2]);

    await cluster.kubectl(['delete', 'namespace', namespace]);
    await undoOnly(`namespace/${namespace}/`);
    assert.deepEqual(await read('ours', 'other'), [1, 1]);
  });

  it('plans for a pending deletion on each side', async () => {
    const hold = (finalizers: string[]) =>
      Promise.all(
        ['early', 'between', 'late', 'added'].map((name) =>
          cluster.request('PATCH', urlOf(name), { metadata: { finalizers } }),
        ),
      );
    await write({ early: 1, between: 1, late: 1 });
    const free = await backUp(site);
    await hold(['example.com/hold']);
    assert.match((await planUndo(site, [free])).changes[0]?.reason ?? '', /Only its finalizers/);
    await write({ early: 0 });
    const from = await backUp(site);
    await write({ between: 0, late: 2, added: 2 });
    await hold(['example.com/hold']);
    const to = await backUp(site);
    await write({ late: 0, added: 0 });

    for (const later of [to, undefined]) {
      const plan = await planUndo(site, [from, later]);
      assert.deepEqual(undoActions(plan), { between: 'cannot', late: 'cannot', added: 'delete' });
      for (const { reason = '' } of plan.changes) assert.match(reason, /being deleted/);
    }
    await hold([]);
    assert.deepEqual(undoActions(await planUndo(site, [from, to])), {
      between: 'create',
      late: 'conflict',
    });
    assert.deepEqual(undoActions(await planUndo(site, [from])), {
      between: 'create',
      late: 'create',
    });
  });

  it('completes an interrupted undo', async () => {
    await write({ changed: 1, removed: 1 });
    const from = await backUp(site);
    await write({ changed: 2, removed: 0 });
    const to = await backUp(site);
    relay.before = (_url, response) =>
      response.req.method === 'PATCH' && response.writeHead(403).end();
    assert.equal(
      (await undo(site, await planUndo(site, [from, to]))).error?.code,
      'core.restoreIncomplete',
    );
    relay.before = undefined;

    const unfinished = { changed: 'update', removed: 'update' };
    assert.deepEqual(undoActions(await planUndo(site, [from])), unfinished);
    const plan = await planUndo(site, [from, to]);
    assert.deepEqual(undoActions(plan), unfinished);
    await undo(site, plan);
    assert.deepEqual((await planUndo(site, [from])).changes, []);
  });

  it('deletes for a backup of another cluster only after a confirmation', async () => {
    await write({ first: 1 });
    const from = await backUp(site);
    await write({ own: 1 });
    const earlier = await planUndo(site, [from]);
    // The UID of this namespace identifies a cluster.
    relay.before = (url) => (url.pathname = url.pathname.replace(/kube-system$/, 'default'));

    assert.deepEqual(codesOf(await planUndo(site, [from]), 'blocker'), ['kubernetes.otherCluster']);
    await assert.rejects(undo(site, earlier), /connects to another cluster/);
    assert.equal(await valueOf('own'), 1);
  });

  it('does not change nodes', async () => {
    await site.configure({ clusterObjects: true, resources: { include: ['ns', 'nodes'] } });
    const from = await backUp(site);
    await cluster.create(objectOf('Node', namespace, { spec: { unschedulable: true } }));
    try {
      assert.equal(undoActions(await planUndo(site, [from]))[namespace], 'cannot');
    } finally {
      await cluster.request('DELETE', `/api/v1/nodes/${namespace}`);
    }
  });

  it('matches a model in random histories with a second writer', async function () {
    await site.configure(ENCRYPTED);
    await write({ constant: 1 });
    const nameOf = (path: string) => path.replace(/.*\//, '');
    const pathOf = (at: number) =>
      `namespace/${namespace}/${at % 2 ? 'secrets/secret' : 'statefulsets.apps/set'}${at}`;
    const paths = [pathOf(0), ...Array.from({ length: 11 }, (_, at) => pathOf(at + 1))] as const;
    const history: HistoryCluster = {
      paths,
      write: (path, value) => write({ [nameOf(path)]: value }),
      read: async () =>
        Object.fromEntries(
          await Promise.all(
            paths.map(async (path) => [path, await valueOf(nameOf(path))] as const),
          ),
        ),
      backUp: () => backUp(site),
      plan: (sides, choices) => planUndo(site, sides, choices),
      undo(_sides, plan, turns) {
        const context = beforeWriting(site, relay, async () => {
          await turns.beforeWriting();
          // A backup begins with this request.
          relay.before = (url) => url.pathname === '/version' && turns.afterWriting();
        });
        return undo(site, plan, context).finally(() => (relay.before = undefined));
      },
    };
    const seeds = seedsOf(1);
    this.timeout(seeds.length * 300_000);
    const tally = emptyTally();
    for (const seed of seeds) await playHistory(history, seed, tally);
    if (process.env['CLUSTER_BACKUP_TEST_ROUNDS'] !== undefined) console.log(tally);
    if (seeds.length >= 5) assert.ok(tally.written > 0 && tally.lateConflicts > 0);
  });
});
