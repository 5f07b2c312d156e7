import assert from 'node:assert/strict';
import { mkdtemp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'jsonc-parser';
import { type RunningKubernetes, sharedKubernetes } from '../../programs/kubernetes/cluster';
import { CliWorkspace } from '../cli/support/cliWorkspace';

describe('Setting up backups of Kubernetes', function () {
  this.timeout(600_000);
  let cluster: RunningKubernetes;
  let at: CliWorkspace;

  beforeEach(async () => {
    cluster = await sharedKubernetes();
    at = new CliWorkspace(await mkdtemp(join(cluster.folder, 'setup-')));
  });

  it('writes the context that init finds, and offers it only once', async () => {
    const { kubeconfig } = cluster;
    const init = (name: string) =>
      at.run(['init', name, '--no-encrypt', '--system', 'kubernetes'], { KUBECONFIG: kubeconfig });
    const { code, err } = await init('prod');
    assert.equal(code, 0, err);
    const { clusters } = parse(await readFile(at.config, 'utf8')) as { clusters: unknown };
    assert.deepEqual(clusters, {
      prod: { system: 'kubernetes', kubeconfig, context: 'test', encryption: 'none' },
    });
    assert.match((await init('again')).err, /No new cluster was found/);
  });

  it('gives a systemd service the files of KUBECONFIG, and lets plugins store their tokens', async () => {
    await at.configure({ prod: { system: 'kubernetes', context: 'test', encryption: 'none' } });
    await writeFile(join(at.folder, 'near'), '');
    const { out, err } = await at.run(['agent', 'unit', 'systemd'], {
      KUBECONFIG: `near:${cluster.kubeconfig}`,
    });
    assert.ok(out.includes(`KUBECONFIG=${at.folder}/near:${cluster.kubeconfig}`), out + err);
    assert.match(out, /^ProtectSystem=full$/m);
  });

  it('gives a pod a service account only if it backs up its own cluster', async () => {
    const manifests = async (fields: object) => {
      await writeFile(
        at.config,
        JSON.stringify({
          clusters: { prod: { system: 'kubernetes', encryption: 'none', ...fields } },
        }),
      );
      const { code, out, err } = await at.run(
        ['agent', 'unit', 'kubernetes', '--namespace', 'default'],
        { KUBECONFIG: '' },
      );
      assert.equal(code, 0, err);
      return out;
    };
    const input = await manifests({});
    assert.match(input, /serviceAccountName: cluster-backup-agent/);
    assert.doesNotMatch(input, /prod: |automount/);
    const created = await cluster.kubectl(['create', '--dry-run=server', '-f', '-'], { input });
    assert.match(created, /serviceaccount\/cluster-backup-agent/);
    assert.match(
      await manifests({ context: 'test' }),
      /prod: a kubeconfig[^]*automountServiceAccountToken: false/,
    );
  });
});
