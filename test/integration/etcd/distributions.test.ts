import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { startEtcd, type RunningEtcd } from '../../programs/etcd/server';
import { run } from '../../programs/processes';
import { planRestore } from '../kubernetes/support/restoring';
import { EtcdSite } from './etcdSite';

describe('The printed steps for the etcd of a distribution, with mocks of its programs', () => {
  let etcd: RunningEtcd;
  let site: EtcdSite;
  let root: string;

  async function stepsWith(key: string): Promise<string[]> {
    await etcd.etcdctl(['put', key], '{}');
    const { items } = await planRestore(site, await site.backUp());
    await etcd.etcdctl(['del', key]);
    return items.flatMap(({ commands }) => commands?.join('\n') ?? []);
  }

  /** Returns the calls of the mocks. The folders of the distribution are below `root`. */
  async function follow(steps: readonly string[]): Promise<string[]> {
    const script = steps.join('\n').replace(/(?<=[ "])\/(var\/lib\/rancher|etc)\//g, `${root}/$1/`);
    const env = { PATH: `${root}/bin:${process.env['PATH']}`, node: '10.0.0.1' };
    await writeFile(join(root, 'calls'), '');
    await run('sh', ['-e'], { cwd: root, env, input: script });
    const calls = await readFile(join(root, 'calls'), 'utf8');
    return calls.replaceAll(root, '').trim().split('\n');
  }

  before(async () => {
    etcd = await startEtcd();
    site = await EtcdSite.make(etcd.fields);
    root = join(site.folder, 'machine');
    await mkdir(join(root, 'bin'), { recursive: true });
    const mock = `#!/bin/sh\necho "\${0##*/} $*" >>${root}/calls\n`;
    for (const name of ['systemctl', 'k3s', 'rke2', 'talosctl'])
      await writeFile(join(root, 'bin', name), mock, { mode: 0o755 });
  });
  after(() => Promise.all([etcd.stop(), site.remove()]));

  for (const [program, service] of Object.entries({ k3s: 'k3s', rke2: 'rke2-server' })) {
    it(`are only those of ${program}, and keep the data of its other servers`, async () => {
      const server = join(root, 'var/lib/rancher', program, 'server');
      await mkdir(join(server, 'db'), { recursive: true });
      const steps = await stepsWith(`/registry/secrets/kube-system/${program}-serving`);
      assert.deepEqual(await follow(steps), [
        `systemctl stop ${service}`,
        `${program} server --cluster-reset --cluster-reset-restore-path=/snapshot.db`,
        `systemctl start ${service}`,
        `systemctl start ${service}`,
      ]);
      assert.match((await readdir(server)).join(), /^db-old-\d+$/);
    });
  }

  it('are only those of Talos', async () => {
    const calls = await follow(await stepsWith('/registry/clusterrolebindings/system:talos-nodes'));
    assert.deepEqual(
      calls.map((call) => call.split(' ', 4).join(' ')),
      ['cp', 'reset', 'bootstrap'].map((verb) => `talosctl -n 10.0.0.1 ${verb}`),
    );
  });

  it('stop the static pods of kubeadm first', async () => {
    const manifests = join(root, 'etc/kubernetes/manifests');
    await mkdir(manifests, { recursive: true });
    await writeFile(join(manifests, 'etcd.yaml'), '');
    const steps = await stepsWith('/registry/configmaps/kube-system/kubeadm-config');
    await follow(steps.slice(0, 1));
    assert.deepEqual(await readdir(`${manifests}.stopped`), ['etcd.yaml']);
    assert.match(steps.join(), /etcdutl/);
  });
});
