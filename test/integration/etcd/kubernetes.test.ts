import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { readKeys } from '../../../src/systems/etcd/database/keyReader';
import { EncryptionKeys } from '../../../src/systems/etcd/kubernetes/encryptionKeys';
import { objectOfKey } from '../../../src/systems/etcd/kubernetes/storedObject';
import { urlOf } from '../../../src/systems/kubernetes/objects/resource';
import { temporaryFolder } from '../../programs/folders';
import { type RunningKubernetes, startKubernetes } from '../../programs/kubernetes/cluster';
import { ENCRYPTED, type SiteBackup } from '../../support/clusterSite';
import { SECRET_VALUE, shopObjects } from '../../support/kubernetes/shopObjects';
import { memoryTempFile } from '../../support/snapshots/reading';
import { waitFor } from '../../programs/wait';
import { printedBlock } from '../../support/printedCommands';
import { runPrinted } from '../cli/support/docsCommands';
import { EtcdSite } from './etcdSite';

const named = (apiVersion: string, kind: string, rest: object) => ({
  apiVersion,
  kind,
  metadata: { name: 'more', namespace: 'shop' },
  ...rest,
});
const labels = { app: 'more' };
const container = {
  name: 'main',
  image: 'x',
  resources: { limits: { cpu: '500m' } },
  readinessProbe: { httpGet: { port: 'web' } },
  envFrom: [{ secretRef: { name: 'login' } }],
};
const pod = {
  containers: [container],
  securityContext: { runAsUser: 0, supplementalGroups: [1, 2] },
  volumes: [{ name: 'v', emptyDir: {} }],
};
const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
const MORE_OBJECTS = [
  named('v1', 'Service', { spec: { ports: [{ port: 80 }], selector: labels } }),
  named('v1', 'ConfigMap', { data: { empty: '' }, binaryData: { bytes: '/wA=' } }),
  named('batch/v1', 'CronJob', {
    spec: {
      schedule: '0 0 1 1 *',
      jobTemplate: { spec: { template: { spec: { ...pod, restartPolicy: 'Never' } } } },
    },
  }),
  named('apps/v1', 'StatefulSet', {
    spec: {
      replicas: 0,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: pod },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
    },
  }),
  named('networking.k8s.io/v1', 'Ingress', {
    spec: { defaultBackend: { service: { name: 'more', port: { number: 80 } } } },
  }),
  named('networking.k8s.io/v1', 'NetworkPolicy', { spec: { podSelector: {}, ingress: [{}] } }),
  { apiVersion: 'v1', kind: 'Node', metadata: { name: 'one' } },
  {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'ovens.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { plural: 'ovens', kind: 'Oven' },
      versions: [
        {
          name: 'v1',
          served: true,
          storage: true,
          subresources: { status: {} },
          additionalPrinterColumns: [{ name: 'Heat', type: 'integer', jsonPath: '.spec.heat' }],
          schema: {
            openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
          },
        },
      ],
    },
  },
];

function encryptionConfig(): string {
  const resources = Object.entries({
    secrets: 'aescbc',
    configmaps: 'aesgcm',
    services: 'secretbox',
  }).map(([resource, provider]) => ({
    resources: [resource],
    providers: [
      { [provider]: { keys: [{ name: 'first', secret: randomBytes(32).toString('base64') }] } },
      { identity: {} },
    ],
  }));
  return JSON.stringify({
    apiVersion: 'apiserver.config.k8s.io/v1',
    kind: 'EncryptionConfiguration',
    resources,
  });
}

describe("A snapshot of Kubernetes' etcd @repeatable", function () {
  this.timeout(600_000);
  let cluster: RunningKubernetes;
  let site: EtcdSite;
  let backup: SiteBackup;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  const keysIn = (file = 'right') => ({
    CLUSTER_BACKUP_ENCRYPTION_CONFIG: join(folder.path, file),
  });

  before(async () => {
    folder = await temporaryFolder('keys');
    for (const file of ['right', 'wrong'])
      await writeFile(join(folder.path, file), encryptionConfig());
    cluster = await startKubernetes({
      parts: 'api',
      apiServerArgs: [
        `--encryption-provider-config=${join(folder.path, 'right')}`,
        '--feature-gates=CBORServingAndStorage=true',
      ],
    });
    await cluster.create(...shopObjects('shop'), ...MORE_OBJECTS);
    await waitFor(
      'the CRD',
      () =>
        cluster
          .create(
            named('example.com/v1', 'Oven', { spec: { heat: 200, ratio: 0.5, names: ['é'] } }),
          )
          .then(() => true),
      { timeoutMs: 120_000 },
    );
    const fields = {
      address: cluster.etcdAddress,
      caFile: cluster.caFile,
      clientCert: cluster.certFile,
      clientKey: cluster.keyFile,
    };
    site = await EtcdSite.make(fields);
    backup = await site.backUp();
    await site.cli.configure({
      prod: { system: 'etcd', ...fields },
      k8s: { system: 'kubernetes', kubeconfig: cluster.kubeconfig, ...ENCRYPTED },
    });
  });
  after(() => Promise.all([cluster.stop(), site.remove(), folder.remove()]));

  it('has each object as the API returns it', async () => {
    const keys = await EncryptionKeys.read(keysIn());
    const kinds = new Set<string>();
    for await (const stored of readKeys(createReadStream(backup.path), memoryTempFile())) {
      const found = objectOfKey(stored, keys);
      if (found === undefined) {
        assert.match(String(stored.key), /leases\/|ranges\/|compact_rev/);
        continue;
      }
      assert.ok('object' in found, String(stored.key));
      const query = `?resourceVersionMatch=Exact&resourceVersion=${backup.manifest.snapshot?.index ?? 0}&fieldSelector=metadata.name=${found.ref.name}`;
      const { body } = await cluster.request(
        'GET',
        urlOf(found.resource, { namespace: found.ref.namespace }) + query,
      );
      const { apiVersion, kind } = found.resource;
      assert.deepEqual(
        [found.object, found.unknownFields],
        [{ apiVersion, kind, ...(body as { items: object[] }).items[0] }, []],
      );
      kinds.add(kind);
    }
    assert.ok(kinds.size > 20 && kinds.has('Oven'));
  });

  it('shows a Secret masked, or names the key that it needs', async () => {
    const cat = ['cat', backup.path, 'namespace/shop/secrets/login'];
    assert.match(await site.run(cat, 0, keysIn()), /password: "?'?\*{8}/);
    assert.ok((await site.run([...cat, '--show-secrets'], 0, keysIn())).includes(SECRET_VALUE));
    assert.match(
      await site.run(cat, 1),
      /aescbc key "first", which is missing[^]*Set CLUSTER_BACKUP_ENC/,
    );
    assert.match(await site.run(cat, 1, keysIn('wrong')), /does not open it/);
    const all = await site.run(['cat', backup.path, 'namespace/shop', '--all'], 1);
    assert.match(all, /secrets\/login <==\s\(can't be read\)/);
    assert.match(all, /kind: "?Oven/);
  });

  it('is compared with the cluster, and gives a namespace its objects back through the API', async () => {
    await cluster.kubectl(['delete', '-n', 'shop', 'secret/login', 'oven/more']);
    for (const env of [keysIn(), {}]) {
      const { out, err } = await site.cli.run(['diff', backup.path, '--to', 'k8s'], env);
      assert.equal(
        out,
        '- namespace/shop/ovens.example.com/more\n- namespace/shop/secrets/login\n',
        out + err,
      );
    }
    const restore = ['restore', backup.manifest.id, '--only', 'namespace/shop', '--yes'];
    assert.match(await site.run([...restore, '--to', 'k8s'], 3), /secrets\/login.* can't be read/);
    await site.run([...restore, '--to', 'k8s'], 0, keysIn());
    const json = await cluster.kubectl([
      'get',
      '-n',
      'shop',
      'secret/login',
      'oven/more',
      '-o',
      'json',
    ]);
    assert.ok(json.includes(btoa(SECRET_VALUE)));
  });

  it('shows an object and gives a Secret back, as the manual says', async () => {
    await cluster.kubectl(['delete', '-n', 'shop', 'secret/login']);
    const commands = printedBlock('docs/etcd.md', 'Get a Kubernetes object back', {
      'snapshot.db': backup.path,
      '--to apps': '--to k8s',
      'secrets/db': 'secrets/login',
    });
    const keys = `export CLUSTER_BACKUP_ENCRYPTION_CONFIG=${join(folder.path, 'right')}`;
    assert.match(await runPrinted(site.cli, [keys, commands]), /kind: "?Deployment/);
    const secret = await cluster.kubectl(['get', '-n', 'shop', 'secret/login', '-o', 'json']);
    assert.ok(secret.includes(btoa(SECRET_VALUE)));
  });

  it("never writes Kubernetes' keys into etcd", async () => {
    await cluster.kubectl(['delete', '-n', 'shop', 'configmap/more']);
    const { id } = backup.manifest;
    for (const args of [
      ['undo', id, 'now'],
      ...['key//registry/configmaps/shop/more', 'namespace/shop'].map((one) => [
        'restore',
        id,
        '--only',
        one,
      ]),
    ]) {
      const { out, err } = await site.cli.run([...args, '--yes']);
      assert.match((out + err).replace(/\s+/g, ' '), /It belongs to Kubernetes/);
    }
    assert.equal(
      (await cluster.request('GET', '/api/v1/namespaces/shop/configmaps/more')).status,
      404,
    );
  });
});
