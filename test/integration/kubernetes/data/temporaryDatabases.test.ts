import assert from 'node:assert/strict';
import { type RunningKubernetes, sharedKubernetes } from '../../../programs/kubernetes/cluster';
import { SERVICE_ADDRESS } from '../../../programs/kubernetes/credentials';
import { runInNode } from '../../../programs/docker/labNode';
import { startRelay } from '../../../programs/relay';
import { useQuickResticKeys } from '../../../programs/storage/restic';
import { waitFor } from '../../../programs/wait';
import { objectOf } from '../../../support/kubernetes/archives';
import { onTerminal } from '../../cli/support/onTerminal';
import { addDisk, importRestic, untilReady } from '../support/disks';
import { ENCRYPTED, KubernetesSite, onlyNamespaces } from '../support/kubernetesSite';
import { importDatabase, postgresIn, sqlIn } from '../support/postgres';

describe('The database of a Kubernetes backup @repeatable', function () {
  this.timeout(900_000);
  useQuickResticKeys();
  let cluster: RunningKubernetes;
  let site: KubernetesSite;
  let backup = '';
  const get = (...args: string[]) => cluster.kubectl(['get', '-n', 'blog', ...args]);
  const untilRemoved = () =>
    waitFor('the cleanup', async () => (await get('jobs,netpol')) === '' || undefined, {
      timeoutMs: 120_000,
    });
  /** The PATH has no programs for a control plane. */
  const rehearse = async () => {
    const { code, out, err } = await site.cli.run(['verify', backup, '--restore']);
    return `${out}${err}\nexit ${code}`.replace(/\s+/g, ' ');
  };

  before(async () => {
    cluster = await sharedKubernetes();
    await Promise.all([importRestic(cluster), importDatabase(cluster, 'postgres:17')]);
    await addDisk(cluster, 'blog');
    await cluster.create(objectOf('Namespace', 'blog'), postgresIn('blog'));
    await untilReady(cluster, 'blog', 'sts/db');
    await sqlIn(cluster, 'blog', 'CREATE TABLE posts AS SELECT generate_series(1, 1000) AS n');
    site = await KubernetesSite.make(cluster, {
      ...ENCRYPTED,
      ...onlyNamespaces('blog'),
      incremental: true,
      databases: { 'blog/db': { query: 'SELECT count(*) FROM posts' } },
    });
    backup = (await site.backUp()).manifest.id;
    await sqlIn(cluster, 'blog', 'DELETE FROM posts');
  });
  after(async () => {
    await cluster.kubectl(['delete', 'ns', 'blog', '--wait=false', '--ignore-not-found']);
    await site.remove();
  });

  it('is shown as tables and rows in a comparison and a plan', async () => {
    const compared = await site.cli.run(['diff', backup]);
    assert.match(compared.out, /posts: 1,000 rows in the backup, 0 now/);
    assert.doesNotMatch(compared.out, /base\/|pg_wal/);
    const { out, err } = await site.cli.run([
      'restore',
      backup,
      '--to',
      'prod',
      '--dry-run',
      '--verbose',
    ]);
    assert.match(out + err, /posts: 0 rows now, about 1,000 in the backup/);
  });

  it('is started by a rehearsal, which also restores its claim, and touches no real one', async () => {
    const said = await rehearse();
    assert.match(said, /blog\/db-0: started from this backup in \d+ s, 1 table, 1,000 rows/);
    assert.match(said, /\b1 volume.*Only the volumes and databases were rehearsed.*exit 0$/);
    assert.equal(await sqlIn(cluster, 'blog', 'SELECT count(*) FROM posts'), '0');
    await untilRemoved();
  });

  it('is opened in a terminal, in a pod without a claim, a token or a network', async () => {
    const line = `stty cols 123 rows 45; cluster-backup manage open-database ${backup}; echo "exit $?"`;
    const session = onTerminal(site.cli, line, [
      [/shop=#/, '\\! stty size; until [ -e /tmp/seen ]; do sleep 0.1; done'],
      [/45 123[^]*shop=#/, 'SELECT count(*) + 1 FROM posts;'],
      [/1001[^]*shop=#/, '\\q'],
    ]);
    const running = ['-l', 'cluster-backup/helper', '--field-selector', 'status.phase=Running'];
    const pod = await waitFor(
      'the pod',
      async () => /^pod.*/.exec(await get('pods', ...running, '-o', 'name'))?.[0],
      { timeoutMs: 300_000, everyMs: 500 },
    );
    assert.doesNotMatch(await get(pod, '-o', 'json'), /claimName|serviceAccountToken/);
    assert.match(await get('netpol'), /job-name=cluster-backup-/);
    await cluster.kubectl(['exec', '-n', 'blog', pod, '--', 'sh', '-c', ': >/tmp/seen']);
    assert.match((await session).text, /1001[^]*exit 0/);
    await untilRemoved();
  });

  it('gives a table to a pipe', async () => {
    const { child, result } = site.cli.start(['manage', 'open-database', backup], {
      stdio: 'pipe',
    });
    child.stdin?.end('SELECT sum(n) FROM posts;');
    const { code, out, err } = await result;
    assert.deepEqual([code, /500500/.test(out)], [0, true], err);
  });

  it('has no network although no policy is enforced, and warns where the namespace forbids that', async () => {
    const connect = async () => {
      const { child, result } = site.cli.start(['manage', 'open-database', backup], {
        stdio: 'pipe',
      });
      const api = '/dev/tcp/$KUBERNETES_SERVICE_HOST/$KUBERNETES_SERVICE_PORT';
      child.stdin?.end(`\\! bash -c ': <${api}' 2>/dev/null; echo "connect=$?"\n`);
      const { code, out, err } = await result;
      assert.equal(code, 0, err);
      return { exit: /connect=(\d+)/.exec(out)?.[1], isWarned: /(can|may)\s+reach/.test(err) };
    };
    // The lab has no kube-proxy.
    const network = cluster.node.pid;
    const changeAddress = (verb: string) =>
      runInNode(cluster.node, 'ip', 'address', verb, `${SERVICE_ADDRESS}/32`, 'dev', 'lo');
    await changeAddress('add');
    const relay = await startRelay(
      cluster.folder,
      { network, address: SERVICE_ADDRESS, port: 443 },
      { network, port: Number(new URL(cluster.address).port) },
    );
    try {
      assert.deepEqual(await connect(), { exit: '1', isWarned: false });
      await cluster.kubectl(['label', 'ns', 'blog', 'pod-security.kubernetes.io/enforce=baseline']);
      assert.deepEqual(await connect(), { exit: '0', isWarned: true });
    } finally {
      await relay.stop();
      await changeAddress('delete');
    }
  });

  it('counts nothing against the backup if its namespace is gone', async () => {
    await cluster.kubectl(['delete', 'ns', 'blog']);
    const said = await rehearse();
    assert.match(said, /volume\/blog\/data-db-0 was not restored/);
    assert.match(said, /kubernetes\.helperRefused.*Create or restore the namespace first/);
  });
});
