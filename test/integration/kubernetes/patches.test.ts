import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { RESTIC_IMAGE } from '../../../src/core/incremental/settings';
import { type RunningKubernetes, sharedKubernetes } from '../../programs/kubernetes/cluster';
import { IMAGE } from '../../programs/kubernetes/kubelet';
import { useQuickResticKeys } from '../../programs/storage/restic';
import { objectOf } from '../../support/kubernetes/archives';
import { workloadSpec } from './restore/support/workloads';
import { startApiRelay } from './support/apiRelay';
import { addDisk, claimOf, importRestic, inFolder, untilReady, userOf } from './support/disks';
import {
  ENCRYPTED,
  KubernetesSite,
  onlyNamespaces,
  type SiteBackup,
} from './support/kubernetesSite';
import { carryOut, only, planRestore, waitForObject } from './support/restoring';

const PASSWORD = 'swordfish-42';
const PATCHES = `
images: [{name: old.example.com/*, newName: new.example.com/*}]
replicas: [{name: web, count: 1}]
patches:
- target: {kind: Ingress, namespace: patch-shop}
  patch: '[{op: replace, path: /spec/rules/0/host, value: copy.example.com}]'
- patch: '{apiVersion: v1, kind: Secret, metadata: {name: login}, stringData: {key: ${PASSWORD}}}'
- target: {kind: Deployment}
  patch: 'spec: {template: {spec: {containers: [{name: main, ports: [{containerPort: 80}]}]}}}'
`;

describe('Restoring Kubernetes with patches @repeatable', function () {
  this.timeout(900_000);
  useQuickResticKeys();
  let cluster: RunningKubernetes;
  let relay: Awaited<ReturnType<typeof startApiRelay>>;
  let site: KubernetesSite;
  let backup: SiteBackup;
  let file = '';
  const env = () => ({ PATH: process.env['PATH'] ?? '' });
  const cleanups: (() => unknown)[] = [];

  before(async () => {
    cluster = await sharedKubernetes();
    relay = await startApiRelay(cluster);
    file = join(cluster.folder, 'patches.yaml');
  });
  after(async () => {
    await relay.close();
    for (const cleanUp of cleanups) await cleanUp();
  });

  async function backUp(namespace: string, fields: object = {}): Promise<void> {
    const own = await KubernetesSite.make(relay, {
      ...ENCRYPTED,
      ...onlyNamespaces(namespace),
      ...fields,
    });
    cleanups.push(
      () => own.remove(),
      () => cluster.request('DELETE', `/api/v1/namespaces/${namespace}`),
    );
    site = own;
    backup = await site.backUp();
  }
  async function cli(...args: string[]): Promise<string> {
    const { out, err, code } = await site.cli.run([...args, '--yes', '--no-safety-backup'], env());
    assert.ok(!(out + err).includes(PASSWORD) && !(out + err).includes(btoa(PASSWORD)));
    return `${out}${err} exit ${code}`.replace(/\s+/g, ' ');
  }
  const read = (namespace: string, what: string, path: string) =>
    cluster.kubectl(['get', '-n', namespace, what, '-o', `jsonpath={${path}}`]);

  describe('under another name', () => {
    const copy = (...args: string[]) =>
      cli('restore', backup.manifest.id, '--rename', 'namespace/patch-shop=patch-copy', ...args);

    before(async () => {
      const containers = [{ name: 'main', image: 'old.example.com/web:1' }];
      const annotations = {
        'meta.helm.sh/release-name': 'store',
        'meta.helm.sh/release-namespace': 'patch-shop',
      };
      await cluster.create(
        objectOf('Namespace', 'patch-shop'),
        objectOf('apps/v1/Deployment', 'patch-shop/web', {
          metadata: { annotations },
          spec: { replicas: 2, ...workloadSpec('web', { containers, schedulerName: 'none' }) },
        }),
        objectOf('networking.k8s.io/v1/Ingress', 'patch-shop/web', {
          spec: { rules: [{ host: 'shop.example.com' }] },
        }),
        objectOf('Secret', 'patch-shop/login', { stringData: { key: 'old' } }),
      );
      await waitForObject(cluster, '/api/v1/namespaces/patch-shop/pods', (pods) =>
        JSON.stringify(pods).includes('web-'),
      );
      await backUp('patch-shop');
      cleanups.push(() => cluster.request('DELETE', '/api/v1/namespaces/patch-copy'));
    });

    it('writes nothing if a target has the new name of the namespace', async () => {
      await writeFile(file, PATCHES.replace('patch-shop', 'patch-copy'));
      assert.match(
        await copy('--kustomize', file),
        /matches patches\[0\].*names in the backup.*exit [1-9]/,
      );
      assert.equal((await cluster.request('GET', '/api/v1/namespaces/patch-copy')).status, 404);
    });

    it('writes nothing if the file has changed since the plan', async () => {
      await writeFile(file, PATCHES);
      const rename = { 'namespace/patch-shop': 'patch-copy' };
      const plan = await planRestore(site, backup, {
        ...only('namespace/patch-shop'),
        rename,
        patch: { file },
      });
      await writeFile(file, PATCHES.replace(PASSWORD, 'other'));
      await assert.rejects(carryOut(site, backup, plan), /patches in .* are not those/);
      assert.equal((await cluster.request('GET', '/api/v1/namespaces/patch-copy')).status, 404);
    });

    it('shows and writes the changes, and starts no pod with the old image', async () => {
      await writeFile(file, PATCHES);
      assert.match(
        await copy('--kustomize', file, '--dry-run', '--json'),
        /"patched": \[ "data.key is/,
      );
      const said = await copy('--kustomize', file, '--verbose');
      assert.match(said, /Restores patch-shop as patch-copy/);
      assert.match(said, /host: from "shop.example.com" to "copy.example.com"/);
      assert.match(said, /patches in patches.yaml change 3 objects/);
      assert.match(said, /Helm does not record the patches of patch-copy\/store/);
      assert.doesNotMatch(said, /Differs from the backup/);
      assert.match(said, /exit 0$/);
      assert.equal(await read('patch-copy', 'secret/login', '.data.key'), btoa(PASSWORD));
      assert.equal(await read('patch-copy', 'pods', '..image'), 'new.example.com/web:1');
      const creations = await read(
        'patch-copy',
        'events',
        '.items[?(@.reason=="SuccessfulCreate")].count',
      );
      assert.equal(creations, '1');
      assert.match(await read('patch-copy', 'rs', '..image'), /old.example.com/);
    });

    it('has nothing to do the second time, and conflicts without the patches', async () => {
      assert.match(await copy('--kustomize', file), /Nothing to do.*exit 0$/);
      assert.match(await copy('--dry-run'), /3 objects have a conflict/);
      await writeFile(file, PATCHES.replace('count: 1', 'count: 4'));
      assert.match(
        await copy('--kustomize', file, '--dry-run', '--verbose'),
        /1 now, 4 in the patched backup/,
      );
    });
  });

  it('finishes an interrupted restore only with the same patches', async () => {
    await importRestic(cluster);
    const disk = await addDisk(cluster, 'patch-held');
    await inFolder(disk, 'echo saved > orders');
    await cluster.create(
      objectOf('Namespace', 'patch-held'),
      claimOf('patch-held', 'web', 'patch-held'),
      userOf('patch-held', 'web'),
    );
    await untilReady(cluster, 'patch-held', 'deploy/web');
    await backUp('patch-held', { incremental: true });
    await inFolder(disk, 'echo wrong > orders');
    const patches = `
replicas: [{name: web, count: 2}]
patches:
- target: {kind: Deployment}
  patch: 'spec: {template: {spec: {containers: [{name: main, env: [{name: PASSWORD, value: ${PASSWORD}}]}]}}}'
images: [{name: "${IMAGE}", newName: "${RESTIC_IMAGE.replace(/[:@].*/, '')}", newTag: "${/:([^@]*)/.exec(RESTIC_IMAGE)?.[1] ?? ''}"}]`;
    await writeFile(file, patches);
    const flags = ['--conflict', 'replace', '--kustomize', file, '--yes', '--no-safety-backup'];
    const { child, result } = site.cli.start(['restore', backup.manifest.id, ...flags], {
      env: env(),
    });
    let isRecorded = false;
    relay.before = ({ pathname }, { req }) => {
      isRecorded ||= req.method === 'POST' && pathname.endsWith('/configmaps');
      if (!isRecorded || req.method !== 'PUT' || !pathname.endsWith('/deployments/web')) return;
      child.kill('SIGKILL');
      throw new Error('killed');
    };
    assert.equal((await result).code, null);
    relay.before = undefined;
    const records = await cluster.kubectl([
      'get',
      'cm',
      '-A',
      '-l',
      'cluster-backup/restore',
      '-o',
      'json',
    ]);
    assert.match(records, /fingerprint/);
    assert.ok(!records.includes(PASSWORD) && !records.includes('patches.yaml'));

    const finish = (...args: string[]) => cli('repair', 'prod', '--finish', ...args);
    assert.match(await finish(), /begun with patches.*exit [1-9]/);
    await writeFile(file, patches.replace('2', '3'));
    assert.match(await finish('--kustomize', file), /are not those.*exit [1-9]/);
    assert.equal(await read('patch-held', 'deploy/web', '.spec.replicas'), '0');
    await writeFile(file, patches);
    assert.match(await finish('--kustomize', file), /exit 0$/);
    await untilReady(cluster, 'patch-held', 'deploy/web');
    assert.equal(await read('patch-held', 'deploy/web', '.status.readyReplicas'), '2');
    assert.match(await read('patch-held', 'deploy/web', '.spec..image'), /restic/);
    assert.equal((await inFolder(disk, 'cat orders')).trim(), 'saved');
  });
});
