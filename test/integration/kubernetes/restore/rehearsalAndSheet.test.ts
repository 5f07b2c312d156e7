import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdtemp, readdir, readFile, readlink, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Rehearsal } from '../../../../src/core/model/model';
import { listAt, valueAt } from '../../../../src/systems/shared/jsonValues';
import { removeFolder } from '../../../programs/folders';
import { type RunningKubernetes, startKubernetes } from '../../../programs/kubernetes/cluster';
import {
  ensureEtcd,
  ensureKubectl,
  ensureKubernetes,
  type KubernetesVersion,
} from '../../../programs/kubernetes/programs';
import { waitFor } from '../../../programs/wait';
import { objectOf } from '../../../support/kubernetes/archives';
import { followSheet } from '../../../support/machines/followSheet';
import { createAwkwardObjects, createDeadExtensions, untilBound } from '../support/awkwardObjects';
import { CRDS, crdOf } from '../support/customResources';
import {
  ENCRYPTED,
  KubernetesSite,
  onlyNamespaces,
  PASSPHRASE,
  type SiteBackup,
} from '../support/kubernetesSite';
import { waitForObject } from '../support/restoring';

const PATIENT = { timeoutMs: 300_000, everyMs: 50 };

const applyManifest = (cluster: RunningKubernetes) =>
  cluster.kubectl(['apply', '-f', '-'], {
    input: JSON.stringify(objectOf('ConfigMap', 'shop/applied', { data: { applied: 'yes' } })),
  });
const APPLIED = '/api/v1/namespaces/shop/configmaps/applied';

describe('Being ready to restore a whole Kubernetes cluster @repeatable', function () {
  this.timeout(600_000);
  let site: KubernetesSite;
  let backups: Record<'whole' | 'narrow' | 'invalid', SiteBackup>;
  let kubeconfig: string;
  let temp = '';
  let volume = '';

  before(async () => {
    temp = await mkdtemp('/tmp/cluster-backup-temp-');
    // Kubernetes deletes the folder of a hostPath volume only below /tmp.
    volume = await mkdtemp('/tmp/cluster-backup-volume-');
    const cluster = await startKubernetes({
      apiServerArgs: ['--service-cluster-ip-range=172.20.0.0/16'],
    });
    try {
      ({ kubeconfig } = cluster);
      site = await KubernetesSite.make(cluster, { ...ENCRYPTED, context: 'test' });
      const invalid = await backUpInvalidObject(cluster);
      await createAwkwardObjects(cluster, volume);
      await applyManifest(cluster);
      await cluster.request('PATCH', APPLIED, { data: { byHand: 'yes' } });
      await cluster.create(
        objectOf('ResourceQuota', 'default/few', { spec: { hard: { pods: '9' } } }),
      );
      await site.configure({
        ...onlyNamespaces('shop'),
        resources: { exclude: ['namespaces', 'serviceaccounts'] },
      });
      const narrow = await site.backUp();
      await createDeadExtensions(cluster);
      await site.configure({});
      backups = { invalid, narrow, whole: await site.backUp() };
    } finally {
      await cluster.stop();
    }
  });
  after(() => Promise.all([site.remove(), removeFolder(temp), removeFolder(volume)]));

  /** Its CRD got a required field later, so no server would create it again. */
  async function backUpInvalidObject(cluster: RunningKubernetes): Promise<SiteBackup> {
    await cluster.create(
      crdOf('Relic', 'example.net'),
      objectOf('example.net/v1/Relic', 'default/old'),
    );
    const patch = [
      { op: 'add', path: '/spec/versions/0/schema/openAPIV3Schema/required', value: ['spec'] },
    ];
    await cluster.request(
      'PATCH',
      `${CRDS}/relics.example.net`,
      patch,
      'application/json-patch+json',
    );
    await site.configure({ resources: { include: ['crd', 'relics.example.net'] } });
    const backup = await site.backUp();
    await cluster.request('DELETE', '/apis/example.net/v1/namespaces/default/relics/old');
    return backup;
  }

  async function start({ manifest }: SiteBackup, version?: KubernetesVersion) {
    const PATH = [
      await ensureKubernetes(version),
      dirname(await ensureEtcd()),
      process.env['PATH'],
    ].join(':');
    return site.cli.start(['verify', manifest.id, '--restore', '--json'], {
      env: { PATH, TMPDIR: temp },
    });
  }

  async function rehearse(backup: SiteBackup, version?: KubernetesVersion) {
    const { code, out, err } = await (await start(backup, version)).result;
    assert.deepEqual(await leftovers(), []);
    const { rehearsal } = JSON.parse(out || '{}') as { rehearsal?: Rehearsal };
    return { ...rehearsal, code, text: out + err };
  }

  /** The processes that work in the folder of a rehearsal. */
  async function processes(): Promise<string[]> {
    const all = (await readdir('/proc')).filter((name) => /^\d+$/.test(name));
    const folders = await Promise.all(
      all.map((pid) => readlink(`/proc/${pid}/cwd`).catch(() => '')),
    );
    return all.filter((_, at) => folders[at]?.startsWith(temp));
  }

  async function bothServers(): Promise<string[] | undefined> {
    const all = await processes();
    const names = await Promise.all(
      all.map((pid) => readFile(`/proc/${pid}/comm`, 'utf8').catch(() => '')),
    );
    const servers = all.filter((_, at) => /^(etcd|kube-apiserver)$/m.test(names[at] ?? ''));
    return servers.length === 2 ? servers : undefined;
  }

  const folders = async () => (await readdir(temp)).filter((name) => name.includes('rehearsal'));
  const leftovers = async () => [...(await processes()), ...(await folders())];

  it('rehearses a cluster with dead webhooks and gaps, and says what was not proved', async () => {
    const { result, restored = {}, text } = await rehearse(backups.whole);
    assert.equal(result, 'ok', text);
    for (const kind of [
      'Database',
      'PersistentVolume',
      'Pod',
      'Job',
      'ResourceQuota',
      'APIService',
      'ValidatingWebhookConfiguration',
    ])
      assert.equal(restored[kind], 1, kind);
    assert.match(text, /Not proved: that pods run, volumes bind/);
    assert.match(text, /conversion webhook must run first: caches\.example\.org/);
    assert.match(text, /Not in the backup: .*claim\/shop\/data/);
    assert.doesNotMatch(text, /services\/web/, 'the Service keeps its address');
  });

  it('rehearses a backup without CRDs, classes, namespaces and accounts', async () => {
    const { result, restored = {}, text } = await rehearse(backups.narrow);
    assert.equal(result, 'ok', text);
    assert.deepEqual([restored['Pod'], restored['Secret']], [1, 3]);
    assert.match(text, /1 object not rehearsed, because the CRD or API is missing: databases/);
  });

  it('fails if an object does not come back, but blames the backup only on its own version', async () => {
    const other = await rehearse(backups.invalid, 'oldest');
    assert.equal(other.result, undefined, other.text);
    assert.match(other.text, /kubernetes\.inconclusive/);
    const { result, code, text } = await rehearse(backups.invalid);
    assert.equal(result, 'damaged', text);
    assert.notEqual(code, 0);
    assert.match(text, /1 object did not come back: namespace\/default\/relics\.example\.net\/old/);
  });

  for (const signal of ['SIGKILL', 'SIGINT'] as const) {
    it(`isolates a rehearsal, and leaves nothing behind when it is killed with ${signal} @once`, async () => {
      const { child, result } = await start(backups.whole);
      try {
        const folder = await waitFor(
          'the socket',
          async () =>
            (await folders())
              .map((name) => join(temp, name))
              .find((path) => existsSync(join(path, 'api.sock'))),
          PATIENT,
        );
        const running = await waitFor('both servers', bothServers, PATIENT);
        assert.equal((await processes()).length, 4, 'the servers, their parent and the relay');
        for (const pid of running) {
          assert.notEqual(
            await readlink(`/proc/${pid}/ns/net`),
            await readlink('/proc/self/ns/net'),
          );
          assert.match(await readFile(`/proc/${pid}/mounts`, 'utf8'), /\/memory tmpfs/);
          assert.deepEqual(await readdir(`/proc/${pid}/root/run`), []);
        }
        assert.equal((await stat(folder)).mode & 0o777, 0o700);
      } finally {
        child.kill(signal);
      }
      assert.notEqual((await result).code, 0);
      await waitFor(
        'the clean-up',
        async () => (await leftovers()).length === 0 || undefined,
        PATIENT,
      );
    });
  }

  it('says how to get the programs, also in doctor', async () => {
    for (const args of [
      ['verify', backups.whole.manifest.id, '--restore'],
      ['status', '--deep'],
    ]) {
      const { out, err } = await site.cli.run(args, { PATH: temp });
      assert.match(out + err, /A rehearsal needs kube-apiserver.*kubernetes\.io\/releases/s);
    }
  });

  it('restores one namespace, and then all, with the commands of the recovery sheet', async () => {
    const { out: sheet } = await site.cli.run(['manage', 'sheet']);
    const { backupFolder } = site.cli;
    const target = await startKubernetes();
    const follow = async (namespace: string) => {
      const files = [backupFolder, target.caFile, target.certFile, target.keyFile];
      const { out, home } = await followSheet(sheet, {
        folder: site.folder,
        passphrase: PASSPHRASE,
        from: backupFolder,
        answers: [namespace],
        programs: [await ensureKubectl(), 'gzip', 'rm'],
        ports: [Number(new URL(target.address).port)],
        mounts: {
          ...Object.fromEntries(files.map((file) => [file, file])),
          [kubeconfig]: target.kubeconfig,
        },
      });
      const left = (await readdir(home, { recursive: true })).join('\n');
      assert.match(left, /backup\.gpg/);
      assert.doesNotMatch(left, /backup\.plain|unpacked/);
      return out;
    };
    const shop = '/api/v1/namespaces/shop';
    const field = async (path: string, ...keys: string[]) =>
      valueAt(await target.get(path), ...keys);
    const statusOf = async (path: string) => (await target.request('GET', path)).status;
    try {
      assert.match(
        await follow('shop'),
        /database\S+\/orders created.*deployment\S+\/web created/s,
      );
      await untilBound(target);
      await applyManifest(target);
      assert.deepEqual(await field(APPLIED, 'data'), { applied: 'yes', byHand: 'yes' });
      await waitForObject(target, `${shop}/secrets/token`, (secret) => 'data' in secret);
      assert.equal(await statusOf('/api/v1/namespaces/other'), 404);

      assert.match(
        await follow('*'),
        /deployment\S+\/web created.*webhookconfiguration\S+\/dead created/s,
      );
      assert.equal(await statusOf('/api/v1/namespaces/other/secrets/login'), 200);
      assert.equal(
        await field('/api/v1/persistentvolumes/disk', 'spec', 'persistentVolumeReclaimPolicy'),
        'Retain',
      );
      assert.ok(existsSync(volume));
      assert.equal(await field(`${shop}/secrets/owned`, 'data', 'key'), btoa('generated'));
      assert.equal(await field(`${shop}/secrets/owned`, 'metadata', 'ownerReferences'), undefined);
      assert.deepEqual(listAt(await target.get('/apis/batch/v1/jobs'), 'items'), []);
      assert.equal(
        await field('/apis/batch/v1/namespaces/shop/cronjobs/report', 'spec', 'suspend'),
        true,
      );
      assert.equal(await field(`${shop}/services/headless`, 'spec', 'clusterIP'), 'None');
      assert.equal(await statusOf(`${shop}/services/web`), 200);
      assert.equal(await statusOf(`${shop}/configmaps/deleted`), 404);
    } finally {
      await target.stop();
    }
  });
});
