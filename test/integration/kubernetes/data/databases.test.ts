import assert from 'node:assert/strict';
import { truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { podSpecOf } from '../../../../src/systems/kubernetes/objects/pods';
import type { JsonObject } from '../../../../src/systems/shared/jsonValues';
import { SMALL_LOG } from '../../../programs/databases/postgres';
import { waitFor } from '../../../programs/wait';
import { type RunningKubernetes, sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { ensureKubectl } from '../../../programs/kubernetes/programs';
import { ensureRestic, useQuickResticKeys } from '../../../programs/storage/restic';
import { objectOf } from '../../../support/kubernetes/archives';
import { followSheet } from '../../../support/machines/followSheet';
import { addDisk, importRestic, inFolder, untilReady } from '../support/disks';
import { ENCRYPTED, KubernetesSite, onlyNamespaces, PASSPHRASE } from '../support/kubernetesSite';
import { importDatabase, postgresIn, postgresVariables, sqlIn } from '../support/postgres';

const DUMP = 'dump/bank/db-0/postgres';
const VOLUME = 'volume/bank/data-db-0';
const STRICT = {
  runAsNonRoot: true,
  runAsUser: 999,
  runAsGroup: 999,
  seccompProfile: { type: 'RuntimeDefault' },
};

describe('PostgreSQL in a Kubernetes namespace with the level "restricted" @repeatable', function () {
  this.timeout(900_000);
  useQuickResticKeys();
  let cluster: RunningKubernetes;
  let site: KubernetesSite;
  let backup = '';
  let disk = '';
  const cli = async (...args: string[]) => {
    const { out, err, code } = await site.cli.run(args, { PATH: process.env['PATH'] ?? '' });
    return `${out}${err}\nexit ${code}`;
  };
  const restore = (...args: string[]) => cli('restore', backup, ...args, '--yes');
  const sql = async (query: string, database?: string, namespace = 'bank') => {
    await untilReady(cluster, namespace, 'sts/db');
    return sqlIn(cluster, namespace, query, database);
  };
  const TABLES = "SELECT string_agg(relname, ',' ORDER BY relname) FROM pg_stat_user_tables";

  before(async () => {
    cluster = await sharedKubernetes();
    await Promise.all([importRestic(cluster), importDatabase(cluster, 'postgres:17')]);
    disk = await addDisk(cluster, 'bank');
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
    const data = { PGDATA: '/var/lib/postgresql/data/own' };
    const container = {
      env: postgresVariables({ POSTGRES_INITDB_ARGS: SMALL_LOG }),
      envFrom: [{ configMapRef: { name: 'db' } }],
      volumeMounts: [{ name: 'data', mountPath: '/var/lib/postgresql/data' }],
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    };
    await cluster.create(
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'bank', labels } },
      objectOf('ConfigMap', 'bank/db', { data }),
      postgresIn('bank', container, { securityContext: STRICT }),
    );
    await sql('CREATE TABLE accounts AS SELECT generate_series(1, 1000) AS n');
    site = await KubernetesSite.make(cluster, {
      ...ENCRYPTED,
      ...onlyNamespaces('bank'),
      context: 'test',
      incremental: true,
      databases: true,
    });
    backup = (await site.backUp()).manifest.id;
  });
  after(async () => {
    await cluster.kubectl([
      'delete',
      'ns',
      'bank',
      'twin',
      'side',
      '--wait=false',
      '--ignore-not-found',
    ]);
    await site.remove();
  });

  it('stores the files of the server, and its log apart from them', async () => {
    assert.match(await cli('show', backup, '--json'), /"version": 9/);
    const files = await cli('ls', backup, `${VOLUME}/own/`);
    assert.match(files, /PG_VERSION/);
    assert.doesNotMatch(files, /pg_wal/);
    assert.match(await cli('show', backup, '--contents'), /data-db-0 .*database with its log/);
  });

  it('restores one database under another name, and keeps the others', async () => {
    await sql('DELETE FROM accounts WHERE n > 10; CREATE TABLE later ()');
    const said = await restore('--only', `${DUMP}/shop`, '--rename', `${DUMP}/shop=old`);
    assert.match(said, /exit 0$/);
    assert.equal(await sql('SELECT count(*) FROM accounts', 'old'), '1000');
    assert.equal(await sql('SELECT count(*) FROM accounts'), '10');
  });

  it('replaces the claim with the files, and loads no dump', async () => {
    const said = await restore('--only', VOLUME, '--conflict', 'replace');
    assert.match(said, /exit 0$/);
    assert.doesNotMatch(said, /Loaded from a dump/);
    assert.equal(await sql(TABLES), 'accounts');
  });

  it('names the dump for a file of the server @variant', async () => {
    const said = await restore('--only', `${VOLUME}/own/base`, '--conflict', 'replace');
    assert.match(said, /file of a\s+database.*dump\/bank/s);
  });

  it('loads a copy of the namespace', async () => {
    await addDisk(cluster, 'bank');
    const said = await restore('--only', 'namespace/bank', '--rename', 'namespace/bank=twin');
    assert.match(said, /exit 0$/);
    assert.equal(await sql('SELECT count(*) FROM accounts', 'shop', 'twin'), '1000');
    await cluster.kubectl(['delete', 'ns', 'twin', '--wait=false']);
  });

  it('comes back with the recovery sheet', async () => {
    await cluster.kubectl(['delete', '-n', 'bank', 'sts/db', '--cascade=foreground']);
    await inFolder(disk, 'rm -r own');
    const from = site.cli.backupFolder;
    const files = [from, cluster.kubeconfig, cluster.caFile, cluster.certFile, cluster.keyFile];
    // The sheet leaves it to its reader to copy the files to the disk.
    const copy = `cp -a data.*/${VOLUME}/*/own ${disk}`;
    const sheet = (await site.cli.run(['manage', 'sheet'])).out.replace(
      /^list=\$\(render /m,
      (line) => `${copy}\n${line}`,
    );
    const { out } = await followSheet(sheet, {
      writable: [disk],
      folder: site.folder,
      passphrase: PASSPHRASE,
      from,
      answers: ['bank', 'yes'],
      programs: [await ensureKubectl(), await ensureRestic(), 'gzip', 'rm'],
      ports: [Number(new URL(cluster.address).port)],
      mounts: Object.fromEntries(files.map((file) => [file, file])),
    });
    assert.match(out, /^Loaded: /m);
    assert.equal(await sql('SELECT count(*) FROM accounts'), '1000');
  });

  it('goes back after a load that fails', async () => {
    // With a function of an ordinary role, a dump sets an empty search path, in which the check does not find it.
    await sql(`CREATE FUNCTION one() RETURNS int LANGUAGE sql AS 'SELECT 1';
      CREATE FUNCTION ok() RETURNS bool LANGUAGE sql AS 'SELECT one() = 1';
      CREATE TABLE checked (n int CHECK (ok())); INSERT INTO checked VALUES (1);
      CREATE ROLE teller; ALTER FUNCTION one OWNER TO teller`);
    const { id } = (await site.backUp()).manifest;
    await sql('INSERT INTO checked VALUES (2)');
    const said = await cli('restore', id, '--only', DUMP, '--yes');
    assert.match(said, /did not load the dump.*--go-back/s);
    assert.match(await cluster.kubectl(['get', '-n', 'bank', 'sts/db']), /0\/0/);
    assert.match(await cli('repair', 'prod', '--go-back', '--yes'), /exit 0$/);
    assert.equal(await sql('SELECT count(*) FROM checked'), '2');
  });

  it('names a wrong mount before it replaces anything @variant', async () => {
    const set = (what: string, value: string) =>
      cluster.kubectl(['set', what, '-n', 'bank', 'sts/db', value]);
    const inServer = (command: string) =>
      cluster.kubectl([
        'exec',
        '-n',
        'bank',
        'db-0',
        '--',
        command,
        '/var/lib/postgresql/data/newer',
      ]);
    const scale = (replicas: number) =>
      cluster.kubectl(['scale', '-n', 'bank', 'sts/db', `--replicas=${replicas}`]);
    await sql('CREATE TABLE newer AS SELECT 7 AS n');
    await inServer('touch');
    await importDatabase(cluster, 'postgres:18');
    await scale(0);
    await cluster.kubectl(['wait', '-n', 'bank', '--for=delete', 'pod/db-0', '--timeout=180s']);
    await set('image', 'postgres=postgres:18');
    await set('env', 'PGDATA=/var/lib/postgresql/18/docker');
    for (const path of [DUMP, VOLUME]) {
      const said = await restore('--only', path, '--conflict', 'replace', '--no-safety-backup');
      assert.match(said.replace(/\s+/g, ' '), /Change the mount at \/var\/lib\/postgresql\/data/);
    }
    await set('image', 'postgres=postgres:17');
    await set('env', 'PGDATA-');
    await scale(1);
    assert.equal(await sql('TABLE newer'), '7');
    await inServer('rm');
  });

  it('replaces a running server with the image that its workload has by then @variant', async () => {
    await importDatabase(cluster, 'postgres:18');
    await cluster.kubectl(['set', 'image', '-n', 'bank', 'sts/db', 'postgres=postgres:18']);
    const said = await restore('--only', VOLUME, '--conflict', 'replace');
    assert.match(said, /exit 0$/);
    assert.match(await sql('SHOW server_version'), /^18/);
    assert.equal(await sql(TABLES), 'accounts');
    assert.equal(await sql('SELECT count(*) FROM accounts'), '1000');
  });

  it('is complete without a dump that has failed @variant', async () => {
    await sql('CREATE TABLE broken AS SELECT 1 AS n');
    const file = await sql("CHECKPOINT; SELECT pg_relation_filepath('broken')");
    await cluster.kubectl(['exec', '-n', 'bank', 'db-0', '--', 'sh', '-c', `rm $PGDATA/${file}`]);
    const { manifest } = await site.backUp();
    assert.deepEqual([manifest.incomplete, manifest.inventory?.lacking], [undefined, undefined]);
    assert.match(String(manifest.notes), /db-0\/postgres has failed/);
  });

  it('dumps a server in a sidecar, and names its last dump once it has crashed @variant', async () => {
    const folder = await addDisk(cluster, 'side');
    const workload = postgresIn('side', { restartPolicy: 'Always' });
    const pod = podSpecOf(workload as JsonObject);
    pod['initContainers'] = pod['containers'] ?? [];
    pod['containers'] = [{ name: 'app', image: 'postgres:17', command: ['sleep', '1000'] }];
    pod['terminationGracePeriodSeconds'] = 1;
    await cluster.create(
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'side' } },
      workload,
    );
    await untilReady(cluster, 'side', 'sts/db');
    await site.remove();
    const settings = { ...ENCRYPTED, context: 'test', incremental: true, databases: true };
    site = await KubernetesSite.make(cluster, { ...settings, ...onlyNamespaces('side') });
    const { id, inventory } = (await site.backUp()).manifest;
    assert.equal(inventory?.databases?.[0]?.state, 'logged');

    await truncate(join(folder, 'pg/PG_VERSION'));
    await cluster.kubectl(['delete', '-n', 'side', 'pod/db-0']);
    const reason = '{.status.initContainerStatuses[0].state.waiting.reason}=CrashLoopBackOff';
    const wait = ['wait', '-n', 'side', 'pod/db-0', `--for=jsonpath=${reason}`, '--timeout=300s'];
    await waitFor('the crash', () => cluster.kubectl(wait).catch(() => undefined), {
      timeoutMs: 300_000,
    });
    await site.backUp();
    const status = (await cli('status')).replace(/\s+/g, ' ');
    assert.match(status, new RegExp(`dump/side/db-0/postgres in backup ${id}`));
  });
});
