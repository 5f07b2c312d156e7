import { type DatabaseImage, databaseImageFile } from '../../../programs/databases/images';
import type { RunningKubernetes } from '../../../programs/kubernetes/cluster';
import { importArchive } from '../../../programs/kubernetes/kubelet';
import { objectOf } from '../../../support/kubernetes/archives';
import { claimOf } from './disks';

export async function importDatabase({ node }: RunningKubernetes, image: DatabaseImage) {
  await importArchive(node, await databaseImageFile(image));
}

/** The StatefulSet `db`, whose claim has the storage class with the name of its namespace. */
export function postgresIn(namespace: string, container: object = {}, pod: object = {}) {
  const probe = ['pg_isready', '-h', '127.0.0.1'];
  return objectOf('apps/v1/StatefulSet', `${namespace}/db`, {
    spec: {
      selector: { matchLabels: { app: 'db' } },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claimOf('', '', namespace).spec }],
      template: {
        metadata: { labels: { app: 'db' } },
        spec: {
          containers: [
            {
              name: 'postgres',
              image: 'postgres:17',
              env: postgresVariables(),
              volumeMounts: [
                { name: 'data', mountPath: '/var/lib/postgresql/data', subPath: 'pg' },
              ],
              // Each probe starts a process in the container, for as long as the pod runs.
              readinessProbe: { exec: { command: probe }, periodSeconds: 4, timeoutSeconds: 60 },
              ...container,
            },
          ],
          ...pod,
        },
      },
    },
  });
}

export function postgresVariables(more: Record<string, string> = {}) {
  const all = { POSTGRES_USER: 'boss', POSTGRES_PASSWORD: 'secret', POSTGRES_DB: 'shop', ...more };
  return Object.entries(all).map(([name, value]) => ({ name, value }));
}

export async function sqlIn(
  cluster: RunningKubernetes,
  namespace: string,
  query: string,
  database = 'shop',
): Promise<string> {
  const client = ['psql', '-XAtqU', 'boss', '-c', query, database];
  return (await cluster.kubectl(['exec', '-n', namespace, 'db-0', '--', ...client])).trim();
}
