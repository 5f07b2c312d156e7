import assert from 'node:assert/strict';
import { mkdir, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { backupsOf } from '../../../src/core/backups/backup';
import { covers } from '../../../src/core/backups/covers';
import { verdictOf } from '../../../src/core/verdict/verdict';
import { type RunningKubernetes, sharedKubernetes } from '../../programs/kubernetes/cluster';
import { waitFor } from '../../programs/wait';
import { ENCRYPTED, KubernetesSite, onlyNamespaces } from './support/kubernetesSite';

describe('Gaps and the identity of a Kubernetes cluster @repeatable', function () {
  this.timeout(600_000);
  const patiently = { timeoutMs: 180_000 };
  const own = onlyNamespaces('gaps');
  const noClaims = { claims: { exclude: ['*'] } };
  let cluster: RunningKubernetes;
  let site: KubernetesSite;
  const kubectl = (line: string, input = '') =>
    cluster.kubectl(['-n', 'gaps', ...line.split(' ')], { input });
  const list = () => site.withDependencies(({ backupFolder }) => backupFolder.list('prod'));

  async function judge(fields: object) {
    await site.configure(fields);
    await site.backUp();
    const backups = backupsOf(await list());
    return verdictOf({ backups, vanished: [], unknown: [] }, { name: 'prod', key: '' }, new Date());
  }

  async function assertRemedied(fields: object, expected: RegExp) {
    const { state, reasons } = await judge(fields);
    assert.equal(state, 'atRisk');
    assert.match(reasons.map(({ text }) => text).join(), expected);
    const pasted = reasons.map(({ next }) => next.split('again: ')[1]).join();
    assert.deepEqual(
      (await judge({ ...fields, ...(JSON.parse(`{${pasted}}`) as object) })).reasons,
      [],
    );
  }

  async function userWith(kind: 'Role' | 'ClusterRole') {
    const page = await readFile(join(__dirname, '../../../../docs/kubernetes.md'), 'utf8');
    const role = kind.toLowerCase();
    await kubectl(
      'apply -f -',
      page.split(/```(?:yaml)?/).find((block) => block.includes(`\nkind: ${kind}\n`)),
    );
    await kubectl(`create ${role}binding gaps --${role}=cluster-backup --user=gaps-${role}`);
    await waitFor('the role', () => kubectl(`auth can-i list pods --as=gaps-${role}`), patiently);
    return cluster.kubeconfigFor(`gaps-${role}`);
  }

  before(async () => {
    cluster = await sharedKubernetes();
    await cluster.create(
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'gaps' } },
      {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: { name: 'data', namespace: 'gaps' },
        spec: {
          volumeName: 'gaps',
          accessModes: ['ReadWriteOnce'],
          resources: { requests: { storage: '1Mi' } },
        },
      },
    );
  });
  beforeEach(async () => {
    site = await KubernetesSite.make(cluster, ENCRYPTED);
  });
  afterEach(() => site.remove());
  after(() => kubectl('delete pvc data --wait=false'));

  it('tells a user of one namespace what is forbidden, and what to set', async () => {
    const kubeconfig = await userWith('Role');
    await cluster.kubectl(['config', 'set-context', '--current', '--namespace=gaps'], {
      kubeconfig,
    });
    await assertRemedied({ kubeconfig }, /Forbidden: other namespaces.*gaps\/data/);
    await assertRemedied({ kubeconfig, ...onlyNamespaces('gaps', 'default') }, / in default/);
  });

  it('needs no more than the documented cluster role', async () => {
    const kubeconfig = await userWith('ClusterRole');
    assert.deepEqual(
      (await judge({ kubeconfig, namespaces: own.namespaces, ...noClaims })).reasons,
      [],
    );
    assert.ok((await list())[0]?.manifest.source?.['uid']);
  });

  it('succeeds with a dead API, and names it', async () => {
    const group = 'metrics.gaps.test';
    const isListed = async () => (await cluster.request('GET', '/apis')).text.includes(group);
    await cluster.create({
      apiVersion: 'apiregistration.k8s.io/v1',
      kind: 'APIService',
      metadata: { name: `v1.${group}` },
      spec: {
        group,
        version: 'v1',
        groupPriorityMinimum: 1,
        versionPriority: 1,
        service: { namespace: 'gaps', name: 'none' },
      },
    });
    try {
      await waitFor(
        'the gap',
        async () => (await judge({ ...own, ...noClaims })).reasons[0],
        patiently,
      );
      await assertRemedied(own, /\*\.metrics\.gaps\.test/);
    } finally {
      await kubectl(`delete apiservice v1.${group}`);
      await waitFor('its removal', async () => !(await isListed()) || undefined, patiently);
    }
  });

  it('names Secrets as left out until encryption is on', async () => {
    const { reasons, backup } = await judge({ ...own, ...noClaims, encryption: 'none' });
    assert.match(reasons[0]?.next ?? '', /passphrase prod --turn-on"\.$/);
    assert.ok(backup);
    const paths = ['gaps/', 'gaps/pods/a', 'gaps/secrets/a', 'other/pods/a'];
    assert.deepEqual(
      paths.map((path) => covers(backup.files[0].manifest, undefined, `namespace/${path}`)),
      [true, true, false, false],
    );
    assert.equal((await judge({ ...own, ...noClaims })).state, 'restorable');
  });

  it('stops at another cluster until that is confirmed, then prunes and copies despite a gap', async () => {
    const copies = join(site.folder, 'copies');
    await mkdir(copies);
    await site.configure({
      ...own,
      copies: [copies],
      policy: { schedules: [{ interval: '1d', count: 1 }], manualCount: 0 },
    });
    await site.backUp();
    const { id } = (await site.backUp()).manifest;
    await site.withDependencies(({ backupFolder }) =>
      backupFolder.update(id, (manifest) => ({ ...manifest, source: { uid: 'another' } })),
    );
    await site.backUp({ origin: { kind: 'safety' } });
    const stopped = await site.cli.run(['agent', '--once']);
    assert.match(stopped.out + stopped.err, /leads to another cluster/);
    assert.equal((await list()).length, 3);

    const confirmed = await site.cli.run(['backup', 'prod', '--new-cluster']);
    assert.equal(confirmed.code, 4, confirmed.err);
    assert.match(confirmed.err, /was pinned/);
    const { code, out, err } = await site.cli.run(['agent', '--once']);
    assert.equal(code, 4, out + err);
    const [newest, ...older] = (await list())
      .map(({ manifest }) => manifest)
      .filter(({ origin }) => origin.kind !== 'safety');
    assert.equal(newest?.origin.kind, 'schedule');
    assert.deepEqual(
      older.map((one) => [one.id, one.pin]),
      [[id, true]],
    );
    assert.ok(
      (await readdir(copies, { recursive: true })).some((file) => file.endsWith(newest.file)),
    );
    assert.match((await site.cli.run(['status', '--deep'])).out, /gaps\/data/);
  });
});
