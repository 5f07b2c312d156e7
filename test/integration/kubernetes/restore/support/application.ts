import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { valueAt } from '../../../../../src/systems/shared/jsonValues';
import type { RunningKubernetes } from '../../../../programs/kubernetes/cluster';
import { objectOf } from '../../../../support/kubernetes/archives';
import { crdOf } from '../../support/customResources';
import { waitForObject } from '../../support/restoring';
import {
  claimSpec,
  crdWithStatus,
  cronJobOf,
  hasCondition,
  inPhase,
  jobSpec,
  ownedBy,
  patch,
  podSpec,
  tokenOf,
  urlsIn,
  volumeOf,
  workloadSpec,
} from './workloads';

export const NAMESPACE = 'application';
export const GROUP = 'application.test';
export const url = urlsIn(NAMESPACE);
export const ENDED_JOBS = { complete: 'Complete', failed: 'Failed', 'daily-1': 'Complete' };

const inside = (type: string, name: string, fields = {}) =>
  objectOf(type, `${NAMESPACE}/${name}`, fields);

export const upgrade = (cluster: RunningKubernetes, folder: string, seconds: number) =>
  cluster.helm([
    'upgrade',
    '--install',
    'web',
    join(folder, 'chart'),
    '-n',
    NAMESPACE,
    `--set=seconds=${seconds}`,
  ]);

export async function untilPodsRun(cluster: RunningKubernetes): Promise<void> {
  for (const path of ['deployments.apps/web', 'statefulsets.apps/db']) {
    await waitForObject(cluster, url(path), (one) => valueAt(one, 'status', 'readyReplicas') === 1);
  }
  await inPhase(cluster, url('pods/bare'), 'Running');
}

async function writeChart(chart: string): Promise<void> {
  await mkdir(join(chart, 'templates'), { recursive: true });
  const files = {
    'Chart.yaml': { apiVersion: 'v2', name: 'web', version: '1.0.0' },
    'templates/deployment.yaml': inside('apps/v1/Deployment', 'web', {
      spec: workloadSpec(
        'web',
        podSpec('sleep {{ .Values.seconds }}', { envFrom: [{ secretRef: { name: 'web' } }] }),
      ),
    }),
    'templates/secret.yaml': inside('Secret', 'web', {
      data: { password: '{{ randAlphaNum 12 | b64enc }}' },
    }),
    'templates/service.yaml': inside('Service', 'web', {
      spec: { selector: { app: 'web' }, ports: [{ port: 80 }] },
    }),
  };
  for (const [name, content] of Object.entries(files))
    await writeFile(join(chart, name), JSON.stringify(content));
}

/** Fills a namespace with what a careless restore loses or runs again. The folder gets the chart and the volume. */
export async function installApplication(
  cluster: RunningKubernetes,
  folder: string,
): Promise<void> {
  await writeChart(join(folder, 'chart'));
  await mkdir(join(folder, 'data'));
  await writeFile(join(folder, 'data', 'orders'), 'all orders\n');
  const volumeMounts = [{ name: 'data', mountPath: '/data' }];
  await cluster.create(objectOf('Namespace', NAMESPACE));
  await patch(cluster, url('serviceaccounts/default'), {
    imagePullSecrets: [{ name: 'registry' }],
  });
  await cluster.create(
    volumeOf(NAMESPACE, join(folder, 'data'), 'Retain'),
    inside('apps/v1/StatefulSet', 'db', {
      spec: {
        // Go escapes these signs in JSON, and compares revisions byte by byte.
        ...workloadSpec('db', podSpec('cat </data/orders >&2 && sleep 9999', { volumeMounts })),
        volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claimSpec(NAMESPACE) }],
        persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
      },
    }),
    inside('batch/v1/Job', 'complete', { spec: jobSpec('true') }),
    inside('batch/v1/Job', 'failed', { spec: jobSpec('false') }),
    inside('batch/v1/Job', 'unfinished', { spec: jobSpec('sleep 9999') }),
    cronJobOf(`${NAMESPACE}/daily`),
    inside('Pod', 'bare', { spec: podSpec() }),
    inside('Pod', 'once', jobSpec('true').template),
    crdWithStatus('Database', GROUP),
    crdOf('Bucket', GROUP),
    inside(`${GROUP}/v1/Database`, 'orders', { spec: { size: 1 } }),
    inside(`${GROUP}/v1/Bucket`, 'pictures', { status: { id: 'bucket-7' } }),
    inside('ServiceAccount', 'robot'),
    tokenOf(`${NAMESPACE}/robot`, 'robot'),
    inside('Service', 'outside', { spec: { ports: [{ port: 80 }] } }),
    inside('Endpoints', 'outside', {
      subsets: [{ addresses: [{ ip: '192.0.2.7' }], ports: [{ port: 80 }] }],
    }),
    inside('ConfigMap', 'leaving', { metadata: { finalizers: [`${GROUP}/wait`] } }),
    inside('coordination.k8s.io/v1/Lease', 'leader'),
  );
  const ownerAt = async (path: string) => ownedBy(await cluster.get(url(path)));
  await cluster.create(
    inside('Secret', 'generated', {
      metadata: await ownerAt(`databases.${GROUP}/orders`),
      stringData: { password: 'made once' },
    }),
    inside('batch/v1/Job', 'daily-1', {
      metadata: await ownerAt('cronjobs.batch/daily'),
      spec: jobSpec('true'),
    }),
  );
  await patch(cluster, url(`databases.${GROUP}/orders/status`), { status: { id: 'database-7' } });
  await cluster.request('DELETE', url('configmaps/leaving'));
  for (const seconds of [9001, 9002]) await upgrade(cluster, folder, seconds);
  await cluster.kubectl(['rollout', 'status', '-n', NAMESPACE, 'deployment/web']);
  await untilPodsRun(cluster);
  for (const [name, end] of Object.entries(ENDED_JOBS))
    await waitForObject(cluster, url(`jobs.batch/${name}`), hasCondition(end));
}
