import assert from 'node:assert/strict';
import { type RunningKubernetes, sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { useQuickResticKeys } from '../../../programs/storage/restic';
import { waitFor } from '../../../programs/wait';
import { addDisk, claimOf, importRestic, untilReady, userOf } from '../support/disks';
import { ENCRYPTED, KubernetesSite, onlyNamespaces } from '../support/kubernetesSite';
import { importDatabase } from '../support/postgres';

const MOVE =
  'BEGIN IMMEDIATE; INSERT INTO moves VALUES (randomblob(900)); UPDATE total SET n = n + 1; COMMIT;';
/** One program writes to both files without end, unless they exist at its start. */
const WRITER = `cd /files; [ ! -e app.db ] || exec sleep 9999
{ echo "PRAGMA journal_mode = wal; CREATE TABLE moves (body); CREATE TABLE total AS SELECT 0 AS n;"
  echo "ATTACH 'state' AS other; CREATE TABLE other.ticks (n);"
  while echo '${MOVE} INSERT INTO ticks VALUES (1);'; do sleep 0.02; done
} | sqlite3 -cmd '.timeout 20000' app.db`;

describe('Busy SQLite files in a Kubernetes pod @repeatable', function () {
  this.timeout(900_000);
  useQuickResticKeys();
  let cluster: RunningKubernetes;
  let site: KubernetesSite;
  let backup = '';
  let committed = '';
  const cli = async (...args: string[]) => {
    const { out, err, code } = await site.cli.run(args, { PATH: process.env['PATH'] ?? '' });
    return `${out}${err}\nexit ${code}`;
  };
  const inPod = async (...command: string[]) => {
    await untilReady(cluster, 'notes', 'deploy/app');
    return cluster.kubectl(['exec', '-n', 'notes', 'deploy/app', '--', ...command]);
  };
  const sql = (file: string, text: string) =>
    inPod('sqlite3', '-cmd', '.timeout 20000', `/files/${file}`, text);

  before(async () => {
    cluster = await sharedKubernetes();
    await Promise.all([importRestic(cluster), importDatabase(cluster, 'sqlite-app:1')]);
    await addDisk(cluster, 'notes');
    const app = userOf('notes', 'app');
    const { spec } = app.spec.template;
    const own = { image: 'sqlite-app:1', command: ['sh', '-c', WRITER] };
    spec.containers = spec.containers.map((container) => ({ ...container, ...own }));
    const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'notes' } };
    await cluster.create(namespace, claimOf('notes', 'app', 'notes'), app);
    await waitFor('its files', () => inPod('test', '-s', '/files/state'), { timeoutMs: 300_000 });
    site = await KubernetesSite.make(cluster, {
      ...ENCRYPTED,
      ...onlyNamespaces('notes'),
      context: 'test',
      incremental: true,
      databases: true,
      // A restore would otherwise keep the newer files next to the loaded ones.
      claims: { excludePaths: { 'notes/app': ['*.db', '*-wal', 'state'] } },
    });
    committed = (await sql('app.db', 'SELECT n FROM total')).trim();
    const { manifest } = await site.backUp();
    assert.equal(manifest.inventory?.lacking, undefined);
    backup = manifest.id;
  });
  after(async () => {
    await cluster.kubectl(['delete', 'ns', 'notes', '--wait=false']);
    await site.remove();
  });

  it('are listed as dumped', async () => {
    assert.match(await cli('manage', 'databases', 'prod'), /SQLite .*dump .*volume\/notes\/app/);
    // `ls` fails if the writer's journal vanishes while it lists the folder.
    const files = await inPod('sh', '-c', 'echo /files/* /files/.*');
    assert.doesNotMatch(files, /cluster-backup/);
  });

  it('come back with their transactions, without the newer log', async () => {
    await sql('app.db', 'CREATE TABLE later (n)');
    assert.match(await cli('restore', backup, '--conflict', 'replace', '--yes'), /exit 0$/);
    const counts = `SELECT count(*) >= ${committed}, count(*) = (SELECT n FROM total) FROM moves`;
    const tables = 'SELECT group_concat(name) FROM sqlite_master';
    const pragmas = 'PRAGMA integrity_check; PRAGMA journal_mode';
    const said = await sql('app.db', `${counts}; ${tables}; ${pragmas}`);
    assert.equal(said, '1|1\nmoves,total\nok\nwal\n');
    assert.equal(await sql('state', pragmas), 'ok\ndelete\n');
  });
});
