import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryRoot } from '../../../programs/folders';
import { sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { useQuickResticKeys } from '../../../programs/storage/restic';
import { waitFor } from '../../../programs/wait';
import { objectOf } from '../../../support/kubernetes/archives';
import { addDisk, claimOf, importRestic, inFolder } from '../support/disks';
import { ENCRYPTED, KubernetesSite, onlyNamespaces } from '../support/kubernetesSite';
import { importDatabase } from '../support/postgres';

const NAMESPACE = 'operator-stand-in';
const MANAGER = join(repositoryRoot, 'test/integration/kubernetes/support/instanceManager.sh');
const CLAIMS = ['db-1', 'db-1-wal'];

/** Follows pkg/specs of cloudnative-pg/cloudnative-pg. No operator runs, so the test creates and deletes the pod. */
const POD = objectOf('v1/Pod', `${NAMESPACE}/db-1`, {
  spec: {
    securityContext: { runAsNonRoot: true, runAsUser: 26, runAsGroup: 26, fsGroup: 26 },
    volumes: [
      ...CLAIMS.map((name) => ({ name, persistentVolumeClaim: { claimName: name } })),
      { name: 'scratch', emptyDir: {} },
      { name: 'accounts', configMap: { name: 'accounts' } },
    ],
    containers: [
      {
        name: 'postgres',
        image: 'postgres:17',
        command: ['sh', '-c', readFileSync(MANAGER, 'utf8')],
        env: [
          { name: 'PGDATA', value: '/var/lib/postgresql/data/pgdata' },
          { name: 'PGHOST', value: '/controller/run' },
        ],
        securityContext: {
          readOnlyRootFilesystem: true,
          allowPrivilegeEscalation: false,
          capabilities: { drop: ['ALL'] },
        },
        volumeMounts: [
          { name: 'db-1', mountPath: '/var/lib/postgresql/data' },
          { name: 'db-1-wal', mountPath: '/var/lib/postgresql/wal' },
          { name: 'scratch', mountPath: '/controller' },
          // The operator's own image has this user.
          { name: 'accounts', mountPath: '/etc/passwd', subPath: 'passwd' },
        ],
      },
    ],
  },
});

describe('A stand-in for a pod of CloudNativePG @repeatable', function () {
  this.timeout(900_000);
  useQuickResticKeys();

  it('comes back from its two claims, and is rehearsed as a replica', async () => {
    const cluster = await sharedKubernetes();
    const inPod = (...command: string[]) =>
      cluster.kubectl(['exec', '-n', NAMESPACE, 'db-1', '--', ...command]);
    const start = async () => {
      await cluster.create(POD);
      await waitFor('the server', () => inPod('pg_isready'), { timeoutMs: 300_000, everyMs: 1000 });
    };
    const stop = () => cluster.kubectl(['delete', 'pod', '-n', NAMESPACE, 'db-1']);
    await Promise.all([importRestic(cluster), importDatabase(cluster, 'postgres:17')]);
    const disks = [await addDisk(cluster, NAMESPACE), await addDisk(cluster, NAMESPACE)];
    await cluster.create(
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE } },
      objectOf('v1/ConfigMap', `${NAMESPACE}/accounts`, {
        data: { passwd: 'postgres:x:26:26::/:/bin/sh\n' },
      }),
      ...CLAIMS.map((name) => claimOf(NAMESPACE, name, NAMESPACE)),
    );
    const site = await KubernetesSite.make(cluster, {
      ...ENCRYPTED,
      ...onlyNamespaces(NAMESPACE),
      incremental: true,
      databases: true,
    });
    const succeed = async (command: string) => {
      const { code, out, err } = await site.cli.run(command.split(' '), {
        PATH: process.env['PATH'] ?? '',
      });
      assert.equal(code, 0, err + out);
      return out;
    };
    try {
      await waitFor(
        'the account of the pod',
        () => cluster.kubectl(['get', '-n', NAMESPACE, 'sa/default']),
        { timeoutMs: 300_000, everyMs: 1000 },
      );
      await start();
      await inPod('psql', '-c', 'CREATE TABLE orders AS SELECT generate_series(1, 700)');
      const { id, inventory } = (await site.backUp()).manifest;
      assert.deepEqual(
        [inventory?.lacking, inventory?.databases?.map(({ state }) => state)],
        [undefined, ['logged']],
      );
      await stop();
      for (const disk of disks) await inFolder(disk, 'rm -rf pgdata pg_wal');
      await succeed(
        `restore ${id} --only volume/${NAMESPACE} --conflict replace --yes --no-safety-backup`,
      );
      await start();
      assert.equal(await inPod('psql', '-Atc', 'SELECT count(*) FROM orders'), '700\n');

      await inPod('sh', '-c', 'touch $PGDATA/standby.signal');
      await stop();
      await start();
      assert.match(
        await succeed(`verify ${(await site.backUp()).manifest.id} --restore`),
        /started from .* 700 rows/,
      );
    } finally {
      await cluster.kubectl(['delete', 'ns', NAMESPACE, '--wait=false']);
      await site.remove();
    }
  });
});
