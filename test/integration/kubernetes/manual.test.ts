import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { repositoryRoot, temporaryFolder } from '../../programs/folders';
import {
  type RunningKubernetes,
  sharedKubernetes,
  startKubernetes,
} from '../../programs/kubernetes/cluster';
import { followExample } from '../../support/examples';
import { objectOf } from '../../support/kubernetes/archives';
import { printedBlock } from '../../support/printedCommands';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { runPrinted } from '../cli/support/docsCommands';
import { addPrintedCluster, runnerIn } from '../cli/support/typePage';
import { ENCRYPTED, PASSPHRASE, onlyNamespaces } from './support/kubernetesSite';

const NAMESPACE = 'manual';
const NAMES = { shop: NAMESPACE };

describe("The manual's examples for Kubernetes @repeatable", () => {
  let cluster: RunningKubernetes;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;

  before(async () => {
    cluster = await sharedKubernetes();
    folder = await temporaryFolder('kubernetes-manual');
    await cluster.create(objectOf('Namespace', NAMESPACE));
    for (const object of [
      'configmap limits --from-literal=mode=strict',
      'deployment web --image=nginx:1.28 --replicas=0',
      'ingress web --rule=www.example.com/=web:80',
    ])
      await cluster.kubectl(['-n', NAMESPACE, 'create', ...object.split(' ')]);
  });
  after(() =>
    Promise.all([folder.remove(), cluster.request('DELETE', `/api/v1/namespaces/${NAMESPACE}`)]),
  );

  it('show a backup, a deleted object, and the plans to restore and to patch', async () => {
    const at = new CliWorkspace(folder.path, { PASSPHRASE, KUBECONFIG: cluster.kubeconfig });
    await addPrintedCluster(at, 'kubernetes.md', {
      context: undefined,
      ...onlyNamespaces(NAMESPACE),
    });
    const run = runnerIn(at);
    await followExample('docs/kubernetes.md', 'cluster-backup backup prod', run);
    await cluster.request('DELETE', `/api/v1/namespaces/${NAMESPACE}/configmaps/limits`);
    await followExample('docs/kubernetes.md', 'cluster-backup diff prod', runnerIn(at, 1), NAMES);
    await followExample(
      'docs/kubernetes-restore.md',
      'cluster-backup restore prod --only namespace/shop --dry-run',
      run,
      NAMES,
    );

    const page = await readFile(join(repositoryRoot, 'docs/kubernetes-restore.md'), 'utf8');
    const [, patches = ''] = /```yaml\n(.*?)```/s.exec(page) ?? [];
    await writeFile(join(at.folder, 'staging.yaml'), patches.replace('shop', NAMESPACE));
    await followExample(
      'docs/kubernetes-restore.md',
      'cluster-backup restore prod --rename namespace/shop=staging --kustomize staging.yaml --dry-run',
      run,
      NAMES,
    );
  });

  it('restore into another cluster', async () => {
    const empty = await startKubernetes({ parts: 'controllers' });
    try {
      const at = new CliWorkspace(join(folder.path, 'two'), { PASS: PASSPHRASE });
      const common = { system: 'kubernetes', ...ENCRYPTED };
      await at.configure({
        prod: {
          ...common,
          kubeconfig: cluster.kubeconfig,
          ...onlyNamespaces(NAMESPACE, 'kube-system'),
        },
        new: { ...common, kubeconfig: empty.kubeconfig },
      });
      const restore = printedBlock('docs/kubernetes-restore.md', 'Restore into another cluster');
      await runPrinted(at, ['cluster-backup backup prod', restore]);
      assert.match(await empty.kubectl(['get', '-n', NAMESPACE, 'ingress']), /www\.example\.com/);
    } finally {
      await empty.stop();
    }
  });
});
