import assert from 'node:assert/strict';
import { mkdir, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { SourceRef } from '../../../src/runtime/storage/sourceRef';
import type { RestoreChoices } from '../../../src/core/model/model';
import { DockerConnections } from '../../../src/systems/docker/cluster/connections';
import { ensureSqlite } from '../../programs/tools/sqlite';
import { run } from '../../programs/processes';
import { actions, changeOf } from '../swarm/support/swarmFixture';
import { ComposeMachine } from './support/composeMachine';

/** Like a database, it writes when it is told to stop. */
const SHOP = `
services:
  db:
    image: shell:1
    network_mode: none
    restart: on-failure:3
    command: [sh, -c, 'trap "echo stop >> /log/lines; exit" TERM; sleep 100000 & wait']
    volumes: ['data:/data', 'log:/log']
volumes: {data: {}, log: {}}
`;
const DATA = 'volume/node1/shop_data';

describe('Data that a restore replaces under a Compose project', () => {
  let machine: ComposeMachine;
  let backup: SourceRef;
  let data: string;
  const docker = async (line: string) => (await machine.engine.docker(...line.split(' '))).trim();
  const exec = (script: string) => machine.engine.docker('exec', 'shop-db-1', 'sh', '-c', script);
  const state = () =>
    docker('inspect -f {{.State.Status}},{{.HostConfig.RestartPolicy}} shop-db-1');
  const plan = (choices: RestoreChoices = {}) =>
    machine.site.plan(backup, machine.cluster(), { choices });
  const restore = (choices: RestoreChoices) =>
    machine.site.restore(backup, machine.cluster(), { choices, safetyBackup: true });
  const only = (path: string) => ({ only: [{ kind: 'volume', name: `node1/shop_data/${path}` }] });
  const sqlite = async (...commands: string[]) =>
    run(await ensureSqlite(), [join(data, 'app/db'), ...commands]);
  const cancelHalfway = async () => {
    await exec('echo newer > /data/newer');
    const cancel = new AbortController();
    const progress = ({ phase }: { phase: string }) => {
      if (phase.startsWith('Deleting files')) cancel.abort();
    };
    const options = { choices: { conflict: 'replace' }, signal: cancel.signal, progress } as const;
    await assert.rejects(machine.site.restore(backup, machine.cluster(), options), {
      code: 'core.cancelled',
    });
  };

  before(async () => {
    machine = await ComposeMachine.make();
    await machine.up('shop', SHOP);
    data = await docker('volume inspect -f {{.Mountpoint}} shop_data');
    await exec(
      'cd /data; mkdir -p app pg/base; touch pg/PG_VERSION pg/base/1 pg/pg_hba.conf; echo start > /log/lines',
    );
    await sqlite('pragma journal_mode=wal; create table t(n); insert into t values (1), (2), (3)');
    backup = await machine.site.backUp(machine.cluster());
  });
  after(() => machine.remove());

  it('includes a volume that matches the backup only until its program stops', async () => {
    await exec('echo newer > /data/newer');
    await restore({ conflict: 'replace' });
    assert.equal(await exec('cat /log/lines'), 'start\n');
    assert.equal(await state(), 'running,{on-failure 3}');
  });

  for (const path of ['app/db', 'app/']) {
    it(`loses SQLite's newer log if ${path} is chosen`, async () => {
      await sqlite('.dbconfig no_ckpt_on_close on', 'delete from t');
      assert.match(
        changeOf(await plan(only(path)), `${DATA}/app/db`).reason ?? '',
        /Deleted.*db-wal/,
      );
      assert.equal((await plan({ ...only(path), conflict: 'skip' })).possible, false);

      await restore(only(path));

      assert.equal(await sqlite('select count(*) from t'), '3\n');
    });
  }

  it("gets a server's settings back alone, but its data only with the whole volume", async () => {
    await exec('rm /data/pg/base/1 /data/pg/pg_hba.conf');
    const linesOf = async (choices: RestoreChoices) =>
      (await plan(choices)).items.filter(({ severity }) => severity !== 'info');
    assert.deepEqual(await linesOf(only('pg/pg_hba.conf')), []);
    assert.equal((await plan({ ...only('pg/'), accept: ['core.databaseFiles'] })).possible, true);
    assert.equal((await plan(only('pg/'))).possible, false);
    const [line, ...more] = await linesOf(only('pg/base/1'));
    assert.deepEqual([line?.severity, line?.code, more], ['blocker', 'core.databaseFiles', []]);

    await restore(line?.instead?.[0]?.choices ?? assert.fail('It offers no other restore.'));

    assert.equal(await exec('ls /data/pg/base'), '1\n');
  });

  it('is a conflict after an unfinished restore, and no new container starts on it', async () => {
    await cancelHalfway();
    assert.equal(await state(), 'exited,{no 0}');
    await docker('volume prune --all --force');
    const meanwhile = await machine.site.backUp(machine.cluster());
    const { content, items } = await machine.site.plan(meanwhile, machine.cluster(), {
      choices: { conflict: 'replace' },
    });
    assert.ok(content.leftOut?.halfRestored?.includes(DATA));
    assert.ok(items.some(({ code }) => code === 'core.halfRestoredBackup'));
    await machine.compose('shop', ['up', '-d']);
    await exec('echo a week of work > /data/orders');
    await machine.compose('shop', ['down']);

    const planned = await plan();

    assert.ok(actions(planned).includes(`${DATA} conflict`));
    assert.equal(changeOf(planned, 'container/node1/shop-db-1').code, 'halfRestored');
    await restore({ conflict: 'replace' });
    assert.equal(await state(), 'running,{on-failure 3}');
    assert.equal(await docker('volume ls -q'), 'shop_data\nshop_log');
  });

  it('keeps its program stopped if the journal of an earlier release calls it half restored', async () => {
    await docker('stop shop-db-1');
    const { connected } = machine.site.cluster(machine.cluster());
    const folder = `${new DockerConnections(connected, {}, machine.site.state).journals}-stopped`;
    const id = '01maddya8f3fa485mrj7fdhcqm';
    const stopped = [{ id: 'container/node1/shop-db-1', name: 'shop-db-1', unfinished: [DATA] }];
    const journal = { version: 1, run: id, since: '2026-11-22T12:00:00.000Z', pid: 4242, stopped };
    await mkdir(folder, { recursive: true });
    await writeFile(join(folder, `${id}.json`), JSON.stringify(journal));
    await utimes(join(folder, `${id}.json`), 0, 0);

    await machine.site.resume(machine.cluster());

    assert.equal(await state(), 'exited,{no 0}');
    await restore({ only: [{ kind: 'volume', name: 'shop_data' }], conflict: 'replace' });
    assert.equal(await state(), 'running,{on-failure 3}');
  });
});
