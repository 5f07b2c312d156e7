import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { listAt, textAt } from '../../../src/systems/shared/jsonValues';
import { sharedKubernetes } from '../../programs/kubernetes/cluster';
import { startStepProxy } from '../../support/killedRestores/stepProxy';
import { choosing, type Name, type Subject } from '../../support/killedRestores/subject';
import { killedRestores } from '../../support/killedRestores/suite';
import { kubeconfigText } from '../../support/kubernetes/kubeconfigText';
import { startApiRelay } from './support/apiRelay';
import { onlyNamespaces } from './support/kubernetesSite';

const NAMESPACE = 'killed-objects';
const CONFIG_MAPS = `/api/v1/namespaces/${NAMESPACE}/configmaps`;

async function start(): Promise<Subject> {
  const cluster = await sharedKubernetes();
  await cluster.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE } });
  const relay = await startApiRelay(cluster);
  const proxy = await startStepProxy(relay.address);
  const kubeconfig = join(cluster.folder, `${NAMESPACE}.json`);
  await writeFile(kubeconfig, kubeconfigText(proxy.address));
  const find = async (name: Name) =>
    listAt(await cluster.get(CONFIG_MAPS), 'items').find(
      (one) => textAt(one, 'metadata', 'name') === name,
    );
  return {
    entry: {
      system: 'kubernetes',
      kubeconfig,
      ...onlyNamespaces(NAMESPACE),
      encryption: { passphrase: { env: 'PASSPHRASE' } },
    },
    env: { PASSPHRASE: 'seven green herons cross the bay' },
    proxy,
    read: async (name) => textAt(await find(name), 'data', 'value'),
    async write(name, value) {
      const data = { value };
      if (await find(name)) return cluster.request('PATCH', `${CONFIG_MAPS}/${name}`, { data });
      const metadata = { name, namespace: NAMESPACE };
      return cluster.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data });
    },
    remove: (name) => cluster.request('DELETE', `${CONFIG_MAPS}/${name}`),
    async stop() {
      relay.close();
      await cluster.kubectl(['delete', 'ns', NAMESPACE, '--wait=false']);
    },
  };
}

describe('A restore of Kubernetes objects', () => {
  killedRestores(start, {
    replaces: 'objects',
    args: choosing((name) => `namespace/${NAMESPACE}/configmaps/${name}`),
    writes: /^(PUT|POST|PATCH) (?!.*dryRun).*\/killed-objects\/configmaps/,
    sample: ['repair --finish', 'repair --go-back'],
  });
});
