import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type RunningKubernetes, startKubernetes } from '../../../programs/kubernetes/cluster';
import { useQuickResticKeys } from '../../../programs/storage/restic';
import { objectOf } from '../../../support/kubernetes/archives';
import { addBoundClaim } from '../support/boundClaim';
import { addDisk, claimOf, importRestic, inFolder, untilReady, userOf } from '../support/disks';
import {
  ENCRYPTED,
  KubernetesSite,
  onlyNamespaces,
  type SiteBackup,
} from '../support/kubernetesSite';
import { only, restore } from '../support/restoring';

const HOSTNAME = 'kubernetes.io/hostname';
const NODES = ['node1', 'node2', 'node3'];
const labelSelector = { matchLabels: { app: 'db' } };
const FIRST_NODE = {
  preferredDuringSchedulingIgnoredDuringExecution: [
    {
      weight: 100,
      preference: { matchExpressions: [{ key: HOSTNAME, operator: 'In', values: ['node1'] }] },
    },
  ],
};

/** Its pods would all like the first node, and so do their helpers. */
function statefulSet(namespace: string) {
  const { template } = userOf(namespace, 'db').spec;
  const affinity = {
    nodeAffinity: FIRST_NODE,
    podAntiAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: [{ labelSelector, topologyKey: HOSTNAME }],
    },
  };
  const spec = {
    storageClassName: 'local',
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '1Gi' } },
  };
  return objectOf('apps/v1/StatefulSet', `${namespace}/db`, {
    spec: {
      replicas: 3,
      podManagementPolicy: 'Parallel',
      selector: labelSelector,
      template: { ...template, spec: { ...template.spec, volumes: [], affinity } },
      volumeClaimTemplates: [{ metadata: { name: 'files' }, spec }],
    },
  });
}

describe('Claims in a cluster with three nodes @repeatable', function () {
  this.timeout(900_000);
  useQuickResticKeys();
  let cluster: RunningKubernetes;
  let site: KubernetesSite;
  const folders = new Map<string, string>();
  const kubectl = (line: string) => cluster.kubectl(line.split(' '));
  const onNode = (node: string, script: string) => inFolder(folders.get(node) ?? '', script);
  const gapsOf = ({ manifest }: SiteBackup) =>
    manifest.gaps?.map(({ text, next }) => `${text} ${next}`).join() ?? '';

  before(async () => {
    cluster = await startKubernetes({ parts: 'node' });
    await importRestic(cluster);
    folders.set('node1', cluster.localFolder);
    for (const name of NODES.slice(1)) folders.set(name, (await cluster.addNode(name)).localFolder);
    site = await KubernetesSite.make(cluster, { ...ENCRYPTED, incremental: true });
  });
  after(async () => {
    await site.remove();
    await cluster.stop();
  });

  describe('of replicas', () => {
    let backup: SiteBackup;
    const assertRunning = async (namespace: string) => {
      await untilReady(cluster, namespace, 'sts/db');
      for (const pod of ['db-0', 'db-1', 'db-2'])
        assert.equal(await kubectl(`exec -n ${namespace} ${pod} -- ls /files`), `${pod}\n`);
    };

    before(async () => {
      for (const node of NODES.flatMap((one) => Array<string>(5).fill(one))) {
        const matchExpressions = [{ key: HOSTNAME, operator: 'In', values: [node] }];
        const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions }] } };
        await addDisk(cluster, 'local', { nodeAffinity });
      }
      await cluster.create(objectOf('Namespace', 'set'), statefulSet('set'));
      await untilReady(cluster, 'set', 'sts/db');
      for (const pod of ['db-0', 'db-1', 'db-2'])
        await kubectl(`exec -n set ${pod} -- touch /files/${pod}`);
      await site.configure(onlyNamespaces('set'));
      backup = await site.backUp();
    });

    it('get their new volumes on different nodes', async () => {
      await restore(site, backup, { rename: { 'namespace/set': 'copy' } });
      await assertRunning('copy');
    });

    it('avoid the node of a replica that still has its volume', async () => {
      const onFirst = await kubectl('get pods -n set --field-selector spec.nodeName=node1 -o name');
      const lost = ['db-0', 'db-1', 'db-2'].filter((pod) => !onFirst.includes(pod));
      await kubectl('delete sts -n set db --cascade=foreground');
      await kubectl(`delete pvc -n set ${lost.map((pod) => `files-${pod}`).join(' ')}`);
      await restore(site, backup, { ...only('namespace/set'), answers: { storageClass: 'local' } });
      await assertRunning('set');
    });
  });

  it('get a new volume where all their workloads may run, and are read without replicas', async () => {
    for (const node of ['node1', 'node2', 'node2']) {
      const matchExpressions = [{ key: HOSTNAME, operator: 'In', values: [node] }];
      const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions }] } };
      await addDisk(cluster, 'pair', { nodeAffinity });
    }
    const [free, pinned] = [userOf('pair', 'app'), userOf('pair', 'worker')];
    const { volumes } = free.spec.template.spec;
    const tolerations = [{ key: 'spot', operator: 'Exists' }];
    Object.assign(free.spec.template.spec, { affinity: { nodeAffinity: FIRST_NODE }, tolerations });
    Object.assign(pinned.spec.template.spec, { volumes, nodeSelector: { [HOSTNAME]: 'node2' } });
    await cluster.create(objectOf('Namespace', 'pair'), claimOf('pair', 'app', 'pair'), pinned);
    await untilReady(cluster, 'pair', 'deploy/worker');
    await cluster.create(free);
    await untilReady(cluster, 'pair', 'deploy/app');
    await kubectl('exec -n pair deploy/app -- touch /files/one');
    await site.configure({ ...onlyNamespaces('pair'), claims: { startSeconds: 60 } });
    await restore(site, await site.backUp(), { rename: { 'namespace/pair': 'pair2' } });
    assert.equal(await kubectl('exec -n pair2 deploy/worker -- ls /files'), 'one\n');

    await kubectl('scale deploy -n pair --all --replicas=0');
    await kubectl('wait -n pair pods --all --for=delete --timeout=2m');
    await kubectl('taint node node2 spot=1:NoSchedule');
    const gaps = gapsOf(await site.backUp());
    await kubectl('taint node node2 spot-');
    assert.equal(gaps, '');
  });

  describe('with a hostPath that names no node', () => {
    let backup: SiteBackup;
    const replacing = { ...only('volume/host/web'), conflict: 'replace' } as const;
    const files = () => Promise.all(NODES.map((node) => onNode(node, 'cat web/*')));

    before(async () => {
      for (const node of NODES) await onNode(node, `mkdir web; printf ${node} > web/file`);
      await cluster.create(objectOf('Namespace', 'host'));
      const hostPath = { path: join(cluster.localFolder, 'web') };
      await addBoundClaim(cluster, 'host', 'web', {}, { hostPath });
      await kubectl('cordon node1 node2');
      await cluster.create(userOf('host', 'web'));
      await untilReady(cluster, 'host', 'deploy/web');
      await site.configure(onlyNamespaces('host'));
      backup = await site.backUp();
      await kubectl('delete deploy -n host web --cascade=foreground');
      await kubectl('uncordon node1 node2');
      await kubectl('cordon node3');
    });

    it('are restored on the node that the backup has read, with a warning', async () => {
      await onNode('node3', 'printf broken > web/file');
      const { changes } = await restore(site, backup, replacing);
      assert.deepEqual(await files(), NODES);
      assert.match(
        JSON.stringify(changes),
        /in a hostPath on node3, but its pods may run on other/,
      );
    });

    it('are not read by a user who may not see that they are in a hostPath', async () => {
      await kubectl('create role all -n host --verb=* --resource=*.*');
      await kubectl('create rolebinding all -n host --role=all --user=tenant');
      await site.configure({
        ...onlyNamespaces('host'),
        kubeconfig: await cluster.kubeconfigFor('tenant'),
      });
      const gaps = gapsOf(await site.backUp());
      await site.configure(onlyNamespaces('host'));
      assert.match(gaps, /may be a hostPath.*kubectl annotate pvc/);
    });

    it('are not read without a pod, until an annotation names the node', async () => {
      assert.match(gapsOf(await site.backUp()), /no pod shows which node.*kubectl annotate pvc/);
      await kubectl('annotate pvc -n host web cluster-backup.node=node3');
      const { manifest } = await site.backUp();
      const env = { PATH: process.env['PATH'] ?? '' };
      const { out } = await site.cli.run(['cat', manifest.id, 'volume/host/web/file'], env);
      assert.equal(out, 'node3');
    });

    it('are reported if their pod comes up on another node', async () => {
      const { changes } = await restore(site, backup, {
        ...only('namespace/host'),
        conflict: 'replace',
      });
      assert.match(JSON.stringify(changes), /"problem":"The pod web-\S+ runs on node[12] without/);
      const { manifest } = await site.backUp();
      const env = { PATH: process.env['PATH'] ?? '' };
      assert.equal(
        manifest.inventory?.lost?.find(({ id }) => id === 'volume/host/web')?.cause,
        'moved',
      );
      const { out } = await site.cli.run(['status'], env);
      assert.match(out, /Read on another node.*was on node3/s);

      const spec = { template: { spec: { nodeSelector: { [HOSTNAME]: 'node3' } } } };
      await kubectl('uncordon node3');
      await kubectl('scale deploy/web -n host --replicas=0');
      await kubectl('wait pods -n host -l app=web --for=delete --timeout=2m');
      await kubectl(
        `patch deploy/web -n host -p ${JSON.stringify({ spec: { ...spec, replicas: 1 } })}`,
      );
      await untilReady(cluster, 'host', 'deploy/web');
      assert.equal(
        (await site.backUp()).manifest.inventory?.lost?.find(({ cause }) => cause === 'moved'),
        undefined,
      );
    });
  });
});
