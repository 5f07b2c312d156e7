import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { openRepository } from '../../../../src/restic/read/openRepository';
import { importDatabases } from '../../../programs/docker/databaseImage';
import type { RunningEngine } from '../../../programs/docker/engine';
import { startSwarm, type RunningSwarm } from '../../../programs/docker/swarm';
import { freePort } from '../../../programs/ports';
import { run } from '../../../programs/processes';
import { startMinio, type RunningMinio } from '../../../programs/storage/minio';
import { importResticImage, useQuickResticKeys } from '../../../programs/storage/restic';
import { waitFor } from '../../../programs/wait';
import { testsAllCrashes } from '../../../support/crash/points';
import { expectError } from '../../../support/expectError';
import { POSTGRES } from '../../../support/swarm/databaseServers';
import { forwardInto } from '../support/bucket';
import { IncrementalSite, NEVER, type MadeIncremental } from '../support/incrementalSite';
import { startRequestRelay, type RequestRelay } from '../support/requestRelay';

const ROUNDS = testsAllCrashes() ? 20 : 3;
const PSQL = POSTGRES.client.join(' ');
/** Commits row after row, and records each commit in the same volume. */
const WRITE_ROWS = `i=0; while i=$((i + 1)); do echo "insert into rows values ($i) returning n;"; sleep 0.05; done | ${PSQL} > /data/committed`;

describe('Incremental backups of a swarm of two nodes', function () {
  this.timeout(ROUNDS * 200_000);
  useQuickResticKeys();
  const env = { ...process.env };
  let swarm: RunningSwarm;
  let manager: RunningEngine;
  let worker: RunningEngine;
  let minio: RunningMinio;
  let relay: RequestRelay;
  let site: IncrementalSite;
  let endpoint: string;
  let forwards: (() => Promise<void>)[] = [];
  const useBucket = (name = 'backups') =>
    site.configure({ incremental: { repository: `s3://${name}/live?endpoint=${endpoint}` } });
  const sql = async (container: string, query: string) =>
    (await worker.docker('exec', container, ...POSTGRES.client, '-c', query)).trim();
  const isPaused = async () => (await worker.docker('ps', '-q', '--filter=status=paused')) !== '';

  async function startDatabase(name: string): Promise<void> {
    const script = `rm -f /data/postmaster.pid; ${POSTGRES.script}`;
    await worker.docker(
      'run',
      '-d',
      '--name',
      name,
      '--network=none',
      '-v',
      `${name}:/data`,
      'db:1',
      'sh',
      '-ec',
      script,
    );
    await waitFor(name, () => sql(name, 'select 1').catch(() => undefined), {
      timeoutMs: 300_000,
      everyMs: 300,
    });
  }

  /** @returns how many rows the restored database has */
  async function restoreDatabase({ ref, manifest }: MadeIncremental): Promise<number> {
    assert.deepEqual(
      [manifest.readLive, manifest.incomplete],
      [undefined, undefined],
      String(manifest.notes),
    );
    const only = [{ kind: 'volume', name: 'db' }];
    const rename = { [`volume/${worker.hostname}/db`]: 'copy' };
    await site.fixture.restore(ref, site.cluster, {
      choices: { only, conflict: 'rename', rename },
    });
    await startDatabase('copy');
    const committed = Number(await site.inVolume('copy', 'tail -n 1 committed', worker));
    assert.equal(
      await sql('copy', `select count(*) from rows where n <= ${committed}`),
      String(committed),
    );
    await worker.docker('rm', '-f', 'copy');
    await worker.docker('volume', 'rm', 'copy');
    return committed;
  }

  before(async () => {
    [swarm, minio] = await Promise.all([startSwarm(2, { workers: 1 }), startMinio()]);
    [manager, worker] = swarm.engines as [RunningEngine, RunningEngine];
    await Promise.all([
      importResticImage(manager),
      importResticImage(worker),
      importDatabases(worker, 'db:1'),
    ]);
    Object.assign(process.env, minio.env);
    const host = '127.0.0.1';
    const port = await freePort();
    relay = await startRequestRelay(
      { host, port },
      { host, port: Number(new URL(minio.endpoint).port) },
    );
    endpoint = `http://${host}:${port}`;
    forwards = await Promise.all(swarm.engines.map((engine) => forwardInto(engine, endpoint)));
    site = await IncrementalSite.make(manager);
    site.cluster.engines = [{ host: worker.host }];
    await site.inVolume('files', 'head -c 3M /dev/urandom > big; printf text > small');
    await startDatabase('db');
    await sql('db', 'create table rows (n int primary key)');
    await worker.docker('exec', '-d', 'db', 'sh', '-c', WRITE_ROWS);
  });

  after(async () => {
    for (const name of Object.keys(minio.env)) Reflect.deleteProperty(process.env, name);
    Object.assign(process.env, env);
    relay.stop();
    await Promise.all([...forwards.map((stop) => stop()), minio.stop(), swarm.stop()]);
    await site.fixture.remove();
  });

  it('go directly to a bucket, with a password for each node and a pause that waits for no upload', async () => {
    useBucket();
    // In the long trial, the first upload takes longer than any timeout of the connection or the helper.
    let slow: Promise<void> | undefined;
    relay.onRequest = async (request) => {
      if (!/^PUT .*\/data\//.test(request)) return;
      await (slow ??= sleep(testsAllCrashes() ? 330_000 : 0));
      while (await isPaused()) await sleep(200);
    };

    const made = await site.backUp({ mode: 'consistent' });

    assert.ok((await restoreDatabase(made)) > 0);
    assert.equal(await site.read(made, `volume/${manager.hostname}/files`, 'small'), 'text');
    const options = await site.readingOptions();
    const opened = await Promise.all(
      made.data.repositories.map(({ name }) => openRepository(name, options, NEVER)),
    );
    assert.equal(new Set(opened.map(({ password }) => password)).size, 2);
    assert.ok(parseInt(await run('du', ['-sb', site.backups])) < 2e6);
  });

  it('bring back every committed row of a PostgreSQL that is written to, from the backup folder too', async () => {
    site.configure({});
    for (let round = 2, previous = 0; round <= ROUNDS; round++) {
      const rows = await restoreDatabase(await site.backUp({ mode: 'consistent' }));
      assert.ok(rows > previous);
      previous = rows;
    }
  });

  it('read ahead on both nodes before a restore stops anything', async () => {
    useBucket();
    const files = `volume/${manager.hostname}/files`;
    const readAhead = new Set<string>();
    let stopped: Promise<unknown> | undefined;
    const begin = async () => {
      assert.equal(readAhead.size, 2);
      await (stopped ??= site.inVolume('files', 'printf last > small'));
    };
    relay.onRequest = (request) => {
      const [, repository] = /^PUT (.*)\/snapshots\//.exec(request) ?? [];
      if (repository !== undefined) readAhead.add(repository);
      return Promise.resolve();
    };

    const made = await site.backUp({
      origin: { kind: 'safety' },
      standstill: { places: [files], begin },
    });

    assert.equal(made.manifest.incomplete, undefined);
    assert.equal(await site.read(made, files, 'small'), 'last');
  });

  it('refuse a bucket with Object Lock', async () => {
    await minio.mc('mb', '--with-lock', 'minio/locked');
    useBucket('locked');
    await expectError(site.backUp(), 'restic.lockedBucket');
    assert.equal(await minio.mc('ls', 'minio/locked'), '');
  });

  it('name a node that does not reach the bucket, and contain the other', async () => {
    useBucket();
    await forwards.pop()?.();
    const { manifest, data } = await site.backUp();
    assert.deepEqual(manifest.incomplete, [`volume/${worker.hostname}/db`]);
    assert.match(String(manifest.notes), /connection refused.* Let that machine reach the bucket/);
    // The worker's image passes through this machine.
    assert.deepEqual(
      data.contents.map(({ id }) => id).filter((id) => id.startsWith('volume/')),
      [`volume/${manager.hostname}/files`],
    );
  });
});
