import assert from 'node:assert/strict';
import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { type RunningKubernetes, sharedKubernetes } from '../../programs/kubernetes/cluster';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { ENCRYPTED, KubernetesSite, onlyNamespaces } from './support/kubernetesSite';

describe('A new backup folder in the replacement of a lost Kubernetes cluster @repeatable', function () {
  this.timeout(300_000);
  const policy = { schedules: [{ interval: '1d', count: 2 }] };
  const entry = { ...ENCRYPTED, ...onlyNamespaces('replaced'), policy };
  let cluster: RunningKubernetes;
  let lost: KubernetesSite;
  let site: KubernetesSite;
  let location: string;
  let lostId: string;
  const filesAtLocation = async () => (await readdir(location, { recursive: true })).sort();

  async function run(line: string, cli = site.cli) {
    const { code, out, err } = await cli.run(line.split(' '));
    return { code, text: out + err };
  }

  before(async () => {
    cluster = await sharedKubernetes();
    await cluster.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'replaced' } });
  });
  beforeEach(async () => {
    lost = await KubernetesSite.make(cluster, entry);
    site = await KubernetesSite.make(cluster, entry);
    location = join(lost.folder, 'copies');
    await mkdir(location);
    lostId = (await lost.backUp()).manifest.id;
    await lost.withDependencies(({ backupFolder }) =>
      backupFolder.update(lostId, (manifest) => ({ ...manifest, source: { uid: 'lost' } })),
    );
    assert.equal((await run(`manage copy prod --to ${location}`, lost.cli)).code, 0);
  });
  afterEach(() => Promise.all([lost.remove(), site.remove()]));

  it('copies nothing to a corrected location, and names the backup to restore, until it is confirmed', async () => {
    const empty = (await site.backUp()).manifest;
    const before = await filesAtLocation();
    await site.configure({ copies: [location] });
    assert.match((await run('manage copy prod')).text, /is of another cluster/);
    assert.deepEqual(await filesAtLocation(), before);
    assert.match((await run('status --deep')).text, /verdict: At risk.*is of another cluster/);
    const refused = await run('restore prod --yes');
    assert.equal(refused.code, 2);
    assert.ok(refused.text.includes(`restore ${lostId}`), refused.text);
    assert.equal((await run(`restore ${lostId} --yes`)).code, 0);
    await run('repair --refill prod --all');
    assert.match((await run('manage copy prod')).text, /is of another cluster/);

    assert.equal((await run('backup prod --new-cluster')).code, 0);
    assert.ok((await filesAtLocation()).some((file) => file.endsWith(empty.file)));
    assert.doesNotMatch((await run('status --deep')).text, /another cluster/);
  });

  it('refuses a backup before it reads anything, and advises the restore', async () => {
    await site.configure({ copies: [location] });
    const phases: string[] = [];
    const making = site.backUp({}, { progress: ({ phase }) => void phases.push(phase) });
    await assert.rejects(making, { code: 'core.otherCluster' });
    assert.ok(!phases.includes('Reading objects'));
    const { text } = await run('status --deep');
    assert.match(text, /verdict: At risk.*\n.*restore it first.*--new-cluster/);
    assert.doesNotMatch(text, /refill|backup prod"/);
    assert.ok((await run('restore prod --yes')).text.includes(`Using backup ${lostId}`));
  });

  it('records what runs the schedules, also if the first backup is refused', async () => {
    await site.configure({ copies: [location] });
    assert.match((await run('agent --once')).text, /is of another cluster/);
    assert.match((await run('status --deep')).text, /The schedules are run by/);
  });

  it('refuses a passphrase that does not open the newest copy', async () => {
    await site.configure({ copies: [location] });
    const mistyped = new CliWorkspace(site.folder, { PASS: 'quite another long passphrase' });
    const { text } = await run('backup prod --new-cluster', mistyped);
    assert.match(text, /config\.otherPassphrase/);
    assert.equal((await run('backup prod --new-cluster --new-passphrase', mistyped)).code, 0);
  });

  it("prints the binding that the agent's account needs for a restore", async () => {
    const account = 'replaced:cluster-backup-agent';
    const kubeconfig = await cluster.kubeconfigFor(`system:serviceaccount:${account}`);
    await site.configure({ copies: [location], kubeconfig });
    const { text } = await run('restore prod --yes');
    assert.match(text, new RegExp(`create clusterrolebinding .*--serviceaccount=${account}`));
  });
});
