import assert from 'node:assert/strict';
import { type RunningKubernetes, startKubernetes } from '../../programs/kubernetes/cluster';
import { waitFor } from '../../programs/wait';
import { expectError } from '../../support/expectError';
import { objectOf } from '../../support/kubernetes/archives';
import { type ApiRelay, startApiRelay } from './support/apiRelay';
import { crdOf, CRDS, untilStatus } from './support/customResources';
import { KubernetesSite, onlyNamespaces } from './support/kubernetesSite';
import { assertStoresServerBytes } from './support/serverBytes';

const MAPS = '/api/v1/namespaces/shop/configmaps';
const SETTINGS = 'namespace/shop/configmaps/settings';

const isAtVersion = (url: URL, resource = 'configmaps') =>
  url.pathname.endsWith(`/${resource}`) && url.searchParams.has('resourceVersion');

describe('A backup of the oldest Kubernetes, while things go wrong', function () {
  this.timeout(600_000);
  let cluster: RunningKubernetes;
  let relay: ApiRelay;
  let site: KubernetesSite;

  before(async () => {
    cluster = await startKubernetes({
      version: 'oldest',
      parts: 'api',
      secondEtcdFor: '/limitranges',
    });
    relay = await startApiRelay(cluster);
    await cluster.create(objectOf('Namespace', 'shop'), objectOf('ConfigMap', 'shop/settings'));
  });
  after(async () => {
    await cluster.stop();
    relay.close();
  });
  beforeEach(async () => {
    relay.before = undefined;
    site = await KubernetesSite.make(relay, onlyNamespaces('shop'));
  });
  afterEach(() => site.remove());

  async function backUp(...more: string[]) {
    await site.configure({
      resources: { include: ['namespaces', 'configmaps', 'serviceaccounts', ...more] },
    });
    const made = await site.backUp();
    const content = await site.read(made);
    assert.ok(content.objects.has(SETTINGS));
    const restarts = site.log.all.filter((line) => line.includes('starts again')).length;
    return {
      ...content,
      restarts,
      apart: content.header.moment?.except,
      notes: String(made.manifest.notes),
    };
  }

  function onceBefore(when: (url: URL) => boolean, act: NonNullable<ApiRelay['before']>): void {
    relay.before = (url, response) => {
      if (!when(url)) return undefined;
      relay.before = undefined;
      return act(url, response);
    };
  }

  const revision = async () => (await cluster.get(MAPS)).metadata.resourceVersion;

  async function compact(): Promise<void> {
    await cluster.request('PATCH', `${MAPS}/settings`, { data: { after: await revision() } });
    await cluster.etcdctl(['compact', await revision()]);
  }

  it('has all objects of a second etcd, whether that is behind or ahead', async () => {
    let count = 0;
    for (const more of [3, Number(await revision()) + 150]) {
      await Promise.all(
        Array.from({ length: more }, () =>
          cluster.create(objectOf('LimitRange', `shop/l${count++}`)),
        ),
      );
      const { objects, apart, notes, restarts } = await backUp('limitranges');
      assert.equal(
        [...objects.keys()].filter((path) => path.includes('/limitranges/')).length,
        count,
      );
      assert.deepEqual([apart, restarts], [['limitranges'], 0]);
      assert.match(notes, /another moment.*limitranges/);
    }
  });

  it("stores the server's bytes, and sends only GET requests", async () => {
    await assertStoresServerBytes(cluster, site);
    assert.deepEqual([...new Set(relay.requests.map((line) => line.split(' ')[0]))], ['GET']);
  });

  it('starts again after a compaction', async () => {
    onceBefore(isAtVersion, compact);
    const { objects, apart, restarts } = await backUp();
    assert.deepEqual([apart, restarts], [[], 1]);
    assert.deepEqual(objects.get(SETTINGS)?.object, await cluster.get(`${MAPS}/settings`));
  });

  it('is still made if each moment is compacted, and says so', async () => {
    relay.before = (url) => isAtVersion(url) && compact();
    const { header, gaps, notes } = await backUp();
    assert.deepEqual([header.moment, gaps], [undefined, []]);
    assert.match(notes, /could not be read at one moment/);
  });

  it('keeps the moment of the others if one resource refuses a version and one ignores it', async () => {
    relay.before = async (url, response) => {
      if (isAtVersion(url, 'serviceaccounts')) response.writeHead(400).end();
      if (!isAtVersion(url)) return;
      await cluster.request('PATCH', `${MAPS}/settings`, { data: { after: await revision() } });
      url.search = '';
    };
    const { apart, gaps, objects } = await backUp();
    assert.deepEqual([apart?.sort(), gaps], [['configmaps', 'serviceaccounts'], []]);
    assert.ok(objects.has('namespace/shop/serviceaccounts/default'));
  });

  it('notices a CRD that is created or deleted meanwhile', async () => {
    const group = 'late.example.com';
    await cluster.create(crdOf('Old', group), objectOf(`${group}/v1/Old`, 'shop/one'));
    onceBefore(
      (url) => url.pathname === MAPS,
      () => cluster.create(crdOf('New', group), objectOf(`${group}/v1/New`, 'shop/one')),
    );
    assert.ok((await backUp(`*.${group}`)).objects.has(`namespace/shop/news.${group}/one`));

    onceBefore(
      (url) => isAtVersion(url, 'news'),
      async ({ pathname }) => {
        await cluster.request('DELETE', `${CRDS}/news.${group}`);
        await untilStatus(cluster, pathname, 404);
        await untilDiscovery(group, (text) => !text.includes('"news"'));
      },
    );
    const { header, gaps, apart } = await backUp(`*.${group}`);
    assert.deepEqual([gaps, apart], [[], []]);
    assert.ok(!header.resources.some(({ kind }) => kind === 'New'));
  });

  function untilDiscovery(group: string, fits: (text: string) => boolean) {
    const probe = async () =>
      fits((await cluster.request('GET', `/apis/${group}/v1`)).text) || undefined;
    return waitFor(`the resources of ${group}`, probe, { timeoutMs: 180_000, everyMs: 25 });
  }

  it('has the objects of a CRD whose deletion waits for a finalizer', async () => {
    const group = 'stuck.example.com';
    const metadata = { finalizers: ['example.com/wait'] };
    await cluster.create(
      crdOf('Disk', group),
      objectOf(`${group}/v1/Disk`, 'shop/one', { metadata }),
    );
    await cluster.request('DELETE', `${CRDS}/disks.${group}`);
    await untilDiscovery(group, (text) => !text.includes('"create"'));
    assert.ok((await backUp(`*.${group}`)).objects.has(`namespace/shop/disks.${group}/one`));
  });

  it('names a resource whose conversion webhook is dead', async () => {
    const group = 'dead.example.com';
    await cluster.create(
      crdOf('Hook', group, ['v1', 'v2']),
      objectOf(`${group}/v1/Hook`, 'shop/one'),
    );
    const convert = (strategy: string, webhook: object | null) =>
      cluster.request('PATCH', `${CRDS}/hooks.${group}`, {
        spec: { conversion: { strategy, webhook } },
      });
    const clientConfig = { service: { namespace: 'shop', name: 'missing' } };
    await convert('Webhook', { conversionReviewVersions: ['v1'], clientConfig });
    try {
      await untilStatus(cluster, `/apis/${group}/v2/hooks?limit=1`, 500);
      const { gaps, apart } = await backUp('hooks');
      assert.deepEqual(
        gaps.map(({ reason, resource }) => [reason, resource]),
        [['unavailable', `hooks.${group}`]],
      );
      assert.match(gaps[0]?.detail ?? '', /conversion webhook/);
      assert.deepEqual(apart, []);
    } finally {
      await convert('None', null);
    }
  });

  it('names a CRD that serves no version', async () => {
    const id = 'notes.hidden.example.com';
    await cluster.create(crdOf('Note', 'hidden.example.com', ['v1']));
    const serve = (value: boolean) =>
      cluster.request(
        'PATCH',
        `${CRDS}/${id}`,
        [{ op: 'replace', path: '/spec/versions/0/served', value }],
        'application/json-patch+json',
      );
    await serve(false);
    try {
      await site.configure({ clusterObjects: true, resources: { include: ['crd', id] } });
      const { gaps } = await site.read(await site.backUp());
      assert.ok(
        gaps.some(({ resource, detail }) => resource === id && detail?.includes('no version')),
      );
    } finally {
      await serve(true);
    }
  });

  it('names a dead API only if a selected resource may be in it', async () => {
    relay.before = (url, response) =>
      url.pathname === '/apis/apps/v1' && response.writeHead(503).end();
    assert.deepEqual((await backUp('*.batch')).gaps, []);
    assert.deepEqual((await backUp('replica*')).gaps, [
      { reason: 'unavailable', resource: '*.apps' },
    ]);
  });

  it('starts again after a cut connection, and fails if each is cut', async () => {
    const cut: ApiRelay['before'] = (_, response) =>
      response.write('{"items":[{"metadata":{"name":"half","namespace":"shop"}},', () =>
        response.socket?.end(),
      );
    relay.before = (url, response) => url.pathname === MAPS && cut(url, response);
    await expectError(backUp(), 'http.cut');
    assert.deepEqual(await site.cli.backupFolderFiles(), []);
    onceBefore(isAtVersion, cut);
    const { objects, apart } = await backUp();
    assert.deepEqual([objects.has('namespace/shop/configmaps/half'), apart], [false, []]);
  });

  it('leaves nothing behind if it is cancelled in the middle of a list', async () => {
    const stop = new AbortController();
    onceBefore(isAtVersion, (_, response) => response.write('{"items":[', () => stop.abort()));
    await expectError(site.backUp({}, { signal: stop.signal }), 'core.cancelled');
    assert.deepEqual(await site.cli.backupFolderFiles(), []);
  });
});
