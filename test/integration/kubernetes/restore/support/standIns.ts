import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { makeAuthority } from '../../../../programs/authority';
import type { RunningKubernetes } from '../../../../programs/kubernetes/cluster';
import { noLog } from '../../../../programs/log';
import { objectOf, type TestObject } from '../../../../support/kubernetes/archives';
import { userOf, claimOf } from '../../support/disks';

/* Stand-ins for operators. Each runs in a real pod, with this machine's Node.js. */

const RBAC = 'rbac.authorization.k8s.io';

/** Allows all objects, marks pods as a sidecar injector would, and converts custom resources. */
const WEBHOOK = `const [cert, key] = process.argv.slice(2).map((file) => require('fs').readFileSync(file));
require('https').createServer({ cert, key }, async (asked, reply) => {
  const { request, ...review } = await require('stream/consumers').json(asked);
  const patch = btoa('[{"op":"add","path":"/metadata/annotations","value":{"injected":"yes"}}]');
  const response = request.objects
    ? { result: { status: 'Success' }, convertedObjects: request.objects.map((one) => ({ ...one, apiVersion: request.desiredAPIVersion })) }
    : { allowed: true, ...(asked.url.startsWith('/inject') && { patchType: 'JSONPatch', patch }) };
  reply.setHeader('content-type', 'application/json');
  reply.end(JSON.stringify({ ...review, response: { uid: request.uid, ...response } }));
}).listen(8443);`;

/** As local-path-provisioner: a new folder for each claim of its class, with the class's reclaim policy. */
const PROVISIONER = `const [address, folder, name] = process.argv.slice(2);
const call = async (path, body) => (await fetch(address + path, body && { method: 'POST', body: JSON.stringify(body), headers: { 'content-type': 'application/json' } })).json();
require('net').createServer().listen(8443);
setInterval(async () => {
  for (const { metadata, spec } of (await call('/api/v1/persistentvolumeclaims')).items) {
    if (spec.storageClassName !== name || spec.volumeName) continue;
    const path = folder + '/' + metadata.uid;
    require('fs').mkdirSync(path, { recursive: true });
    await call('/api/v1/persistentvolumes', {
      metadata: { name: 'pvc-' + metadata.uid, annotations: { 'pv.kubernetes.io/provisioned-by': 'example.com/' + name } },
      spec: { storageClassName: name, accessModes: spec.accessModes, capacity: spec.resources.requests, hostPath: { path },
        persistentVolumeReclaimPolicy: 'Delete', claimRef: { namespace: metadata.namespace, name: metadata.name, uid: metadata.uid } },
    });
  }
}, 500);`;

async function standInOf(
  cluster: RunningKubernetes,
  name: string,
  script: string,
  args: string[],
  fields: object = {},
  claims: TestObject[] = [],
) {
  const file = join(cluster.folder, `${name}.js`);
  await writeFile(file, script);
  const workload = userOf(name, name);
  const container = {
    name: 'main',
    image: cluster.image,
    command: ['chroot', '/host', process.execPath, file, ...args],
    volumeMounts: [{ name: 'host', mountPath: '/host' }],
    readinessProbe: { tcpSocket: { port: 8443 }, periodSeconds: 1 },
  };
  Object.assign(workload.spec.template.spec, {
    volumes: [
      { name: 'host', hostPath: { path: '/' } },
      ...(claims.length > 0 ? workload.spec.template.spec.volumes : []),
    ],
    containers: [container],
    ...fields,
  });
  return [objectOf('Namespace', name), ...claims, workload];
}

/** The API server reaches it only with `--enable-aggregator-routing`, because the cluster has no kube-proxy. */
export async function webhookStandIn(
  cluster: RunningKubernetes,
  name: string,
  storageClass?: string,
) {
  const folder = join(cluster.folder, name);
  await mkdir(folder);
  const { caFile, issue } = await makeAuthority(folder, [`DNS:${name}.${name}.svc`], noLog);
  const { certFile, keyFile } = await issue('server');
  const caBundle = (await readFile(caFile)).toString('base64');
  const claims = storageClass === undefined ? [] : [claimOf(name, name, storageClass)];
  const spec = { selector: { app: name }, ports: [{ port: 443, targetPort: 8443 }] };
  return {
    objects: [
      ...(await standInOf(cluster, name, WEBHOOK, [certFile, keyFile], {}, claims)),
      objectOf('Service', `${name}/${name}`, { spec }),
    ],
    clientConfig: (path = '/') => ({ service: { namespace: name, name, path }, caBundle }),
  };
}

/** @param address of the API server, without a login, in the node's network */
export async function provisionerStandIn(
  cluster: RunningKubernetes,
  name: string,
  address: string,
) {
  const args = [address, join(cluster.folder, 'provisioned'), name];
  const rules = [{ apiGroups: [''], resources: ['persistentvolumes'], verbs: ['create'] }];
  return [
    ...(await standInOf(cluster, name, PROVISIONER, args, { hostNetwork: true })),
    objectOf(`${RBAC}/v1/ClusterRole`, name, { rules }),
    objectOf(`${RBAC}/v1/ClusterRoleBinding`, name, {
      roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name },
      subjects: [{ kind: 'ServiceAccount', namespace: name, name: 'default' }],
    }),
    objectOf('storage.k8s.io/v1/StorageClass', name, { provisioner: `example.com/${name}` }),
  ];
}
