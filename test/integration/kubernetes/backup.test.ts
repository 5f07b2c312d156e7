import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { openEncryptedTempFile } from '../../../src/host/state/encryptedTempFile';
import type { ItemisedAdapter } from '../../../src/core/ports';
import { createKubernetesAdapter } from '../../../src/systems/kubernetes/adapter';
import { KubernetesChecker } from '../../../src/systems/kubernetes/archive/checker';
import { kubernetes } from '../../../src/systems/kubernetes/definition';
import { textAt } from '../../../src/systems/shared/jsonValues';
import { adapterContract } from '../../contract/adapter';
import { type RunningKubernetes, sharedKubernetes } from '../../programs/kubernetes/cluster';
import { freePort } from '../../programs/ports';
import { run } from '../../programs/processes';
import { waitFor } from '../../programs/wait';
import { expectError } from '../../support/expectError';
import { objectOf } from '../../support/kubernetes/archives';
import { kubeconfigText } from '../../support/kubernetes/kubeconfigText';
import { startApiRelay } from './support/apiRelay';
import { crdOf } from './support/customResources';
import { ENCRYPTED, KubernetesSite, onlyNamespaces } from './support/kubernetesSite';
import { assertStoresServerBytes, textsBelow, unpack } from './support/serverBytes';

const VALUE = 'made-up-value-of-a-secret';
const BASE64 = Buffer.from(VALUE).toString('base64');
const GROUP = 'stored.example.com';
const RBAC = 'rbac.authorization.k8s.io/v1';
const patiently = { timeoutMs: 180_000, everyMs: 10 };

describe('A backup of the newest Kubernetes', function () {
  this.timeout(600_000);
  let cluster: RunningKubernetes;
  let site: KubernetesSite;
  let nowhere: string;

  before(async () => {
    cluster = await sharedKubernetes();
    const stringData = { password: VALUE };
    const annotations = {
      'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify({ stringData }),
    };
    await cluster.create(crdOf('Tally', GROUP));
    for (const name of ['stored-a', 'stored-b']) {
      await cluster.create(
        objectOf('Namespace', name),
        objectOf('ConfigMap', `${name}/one`),
        objectOf('Secret', `${name}/one`, { metadata: { annotations }, stringData }),
        objectOf(`${GROUP}/v1/Tally`, `${name}/one`),
      );
    }
    nowhere = join(cluster.folder, 'nowhere.json');
    await writeFile(nowhere, kubeconfigText(`http://127.0.0.1:${await freePort()}`));
  });
  beforeEach(async () => {
    const resources = { include: ['configmaps', 'secrets', `*.${GROUP}`] };
    site = await KubernetesSite.make(cluster, { ...onlyNamespaces('stored-a'), resources });
  });
  afterEach(() => site.remove());

  async function backUpWith(fields: object) {
    await site.configure({ ...ENCRYPTED, ...fields });
    const { objects, gaps, header } = await site.read(await site.backUp());
    const paths = [...objects.keys()].filter((path) => !path.endsWith('/kube-root-ca.crt')).sort();
    return { objects, paths, gaps, apart: header.moment?.except };
  }

  it("stores the server's bytes", () => assertStoresServerBytes(cluster, site));

  it("has a Secret's value only inside an encrypted backup", async () => {
    await unpack(site, (await site.backUp()).path);
    await site.configure(ENCRYPTED);
    const { path, ref } = await site.backUp();
    await site.operations.verify({ source: ref, decryption: site.decryption }, site.context());
    const found = async () => {
      const all = [...(await textsBelow(site.folder)), ...site.log.all].join();
      return [VALUE, BASE64].filter((one) => all.includes(one));
    };
    assert.deepEqual(await found(), []);
    await unpack(site, path);
    assert.deepEqual(await found(), [VALUE, BASE64]);
  });

  it('fails verification after one byte is flipped', async () => {
    for (const fields of [{}, ENCRYPTED]) {
      await site.configure(fields);
      const { path, ref: source } = await site.backUp();
      const bytes = await readFile(path);
      bytes.writeUInt8(bytes.readUInt8(500) ^ 0xff, 500);
      await writeFile(path, bytes);
      const { error } = await site.operations.verify(
        { source, decryption: site.decryption },
        site.context(),
      );
      assert.match(error?.code ?? '', /^(snapshot|verify)\.|^openpgp\.damaged/);
    }
  });

  it('shows only states that existed, which plain lists do not', async () => {
    const lists = ['configmaps', 'secrets'].map((name) => `/api/v1/namespaces/stored-a/${name}`);
    lists.push(`/apis/${GROUP}/v1/namespaces/stored-a/tallys`);
    const stop = new AbortController();
    let count = 0;
    let isPlain = false;
    const write = async () => {
      for (; !stop.signal.aborted; count++) {
        const metadata = { labels: { count: String(count) } };
        for (const list of lists) await cluster.request('PATCH', `${list}/one`, { metadata });
      }
    };
    const untilCount = (wanted: number) =>
      waitFor('the writer', () => Promise.resolve(count >= wanted || undefined), patiently);
    const relay = await startApiRelay(cluster);
    let previous: Promise<unknown> = Promise.resolve();
    relay.before = async (url, response) => {
      if (!lists.includes(url.pathname) || url.searchParams.get('limit') === '1') return;
      if (isPlain) url.search = '';
      // The writer gets two rounds between any two lists.
      const turn = previous;
      previous = new Promise((resolve) => response.once('close', resolve));
      await turn;
      await untilCount(count + 3);
    };
    const existed = async () => {
      const { objects, paths } = await backUpWith({ kubeconfig: relay.kubeconfig });
      const [a = NaN, b = NaN, c = NaN] = paths.map((path) =>
        Number(textAt(objects.get(path)?.object, 'metadata', 'labels', 'count')),
      );
      return a >= b && b >= c && c >= a - 1;
    };
    const writing = write();
    try {
      await untilCount(1);
      const rounds = process.env['CLUSTER_BACKUP_TEST_CRASHES'] === 'all' ? 20 : 2;
      for (let round = 0; round < rounds; round++) assert.ok(await existed());
      isPlain = true;
      assert.equal(await existed(), false);
    } finally {
      stop.abort();
      relay.close();
      await writing;
    }
  });

  it('selects by short names, kinds and patterns, and names what matches nothing', async () => {
    const { paths, gaps } = await backUpWith({
      namespaces: { include: ['stored-*'], exclude: ['*-a'] },
      resources: { include: ['ns', 'cm', 'secr*', `Tally.${GROUP}`, 'typo'], exclude: ['Secret'] },
    });
    assert.deepEqual(paths, [
      'cluster/namespaces/stored-b',
      'namespace/stored-b/configmaps/one',
      `namespace/stored-b/tallys.${GROUP}/one`,
    ]);
    assert.deepEqual(gaps, [{ reason: 'notFound', resource: 'typo' }]);
  });

  it('gives a user with rights in one namespace all of it, and a gap for whatever else is selected', async () => {
    await cluster.create(
      objectOf(`${RBAC}/RoleBinding`, 'stored-a/owner', {
        roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
        subjects: [{ kind: 'User', name: 'stored-owner' }],
      }),
    );
    const kubeconfig = await cluster.kubeconfigFor('stored-owner');
    await waitFor(
      'the binding',
      () => cluster.kubectl(['get', '--raw=/api/v1/namespaces/stored-a'], { kubeconfig }),
      patiently,
    );
    const own = await backUpWith({ kubeconfig, resources: undefined });
    assert.deepEqual([own.gaps, own.apart], [[], []]);
    assert.deepEqual(own.paths, (await backUpWith({ resources: undefined })).paths);

    const gapsWith = async (fields: object) => {
      const { paths, gaps } = await backUpWith({
        kubeconfig,
        resources: { include: ['cm', 'nodes'] },
        ...fields,
      });
      assert.deepEqual(paths, ['namespace/stored-a/configmaps/one']);
      return gaps;
    };
    const reason = 'forbidden';
    assert.deepEqual(await gapsWith({ clusterObjects: true }), [
      { reason, resource: 'nodes', clusterWide: true },
    ]);
    assert.deepEqual(await gapsWith(onlyNamespaces('stored-a', 'stored-b')), [
      { reason, resource: 'configmaps', namespace: 'stored-b' },
    ]);
    assert.deepEqual(await gapsWith(onlyNamespaces('stored-a', '*-b')), [
      { reason, resource: '*', except: ['stored-a'] },
    ]);
  });

  it('fails without a file if the temporary disk is full', async () => {
    await cluster.create(objectOf('Namespace', 'full-disk'));
    const binaryData = { bytes: randomBytes(1_000_000).toString('base64') };
    // More than the temporary file queues in memory.
    for (let at = 0; at < 5; at++)
      await cluster.create(objectOf('ConfigMap', `full-disk/m${at}`, { binaryData }));
    const scratch = join(site.state, 'scratch');
    await mkdir(scratch, { recursive: true });
    await run('mount', ['-t', 'tmpfs', '-o', 'size=4k', 'tmpfs', scratch]);
    try {
      const { message } = await expectError(
        backUpWith(onlyNamespaces('full-disk')),
        'contents.noScratch',
      );
      assert.match(message, /no space left/);
      assert.deepEqual(await site.cli.backupFolderFiles(), []);
    } finally {
      await run('umount', ['--lazy', scratch]);
      await cluster.request('DELETE', '/api/v1/namespaces/full-disk/configmaps');
    }
  });

  function adapterFor(kubeconfig: string) {
    const {
      cluster: { connected },
      state,
    } = site;
    const connection = { ...(connected.connection as object), kubeconfig };
    const openTempFile = () => openEncryptedTempFile(join(state, 'scratch'));
    return createKubernetesAdapter(
      { ...connected, connection },
      {},
      { state, openTempFile },
    ) as ItemisedAdapter;
  }

  adapterContract(
    kubernetes,
    () => ({
      adapter: () => adapterFor(cluster.kubeconfig),
      unreachable: () => adapterFor(nowhere),
      secrets: [VALUE, BASE64],
      async check(bytes) {
        const checker = new KubernetesChecker();
        await checker.push(bytes);
        return checker.finish();
      },
    }),
    { hasCounts: false },
  );
});
