import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { SourceRef } from '../../../src/runtime/storage/sourceRef';
import type { RestoreChoices } from '../../../src/core/model/model';
import { changeOf, type EngineHosts } from '../swarm/support/swarmFixture';
import { ComposeMachine } from './support/composeMachine';

describe('Compose: restoring mounted folders', function () {
  this.timeout(600_000);
  let machine: ComposeMachine;
  let cluster: EngineHosts;
  let backup: SourceRef;
  let original: string;

  const idOf = (path: string) => `folder/node1${machine.path(path)}`;
  const only = (...paths: string[]) =>
    paths.map((path) => ({ kind: 'folder', name: `node1${machine.path(path)}` }));
  const plan = (choices: RestoreChoices, safetyBackup = false) =>
    machine.site.plan(backup, cluster, { choices, safetyBackup });
  /** Lists names, owners, modes, times and contents. */
  const listing = (project = 'shop') =>
    machine.sh(`cd ${project}; stat -c '%a %u %g' .
      find data pg state.db ! -name '*.log' -printf '%p %y %m %U %G %Ts %l\\n' | sort
      find data pg state.db ! -name '*.log' -type f | sort | xargs cat`);
  const restore = async (choices: RestoreChoices = {}, from = backup) => {
    const results = await machine.site.restore(from, cluster, { choices });
    assert.deepEqual(
      results.filter(({ result }) => result !== 'done' && result !== 'left'),
      [],
    );
  };

  before(async () => {
    machine = await ComposeMachine.make();
    const exclude = ['*.log', machine.path('shop/data/newer/cache')];
    cluster = machine.cluster({ fields: { folders: { exclude } } });
    await machine.write({
      'shop/data/a.jpg': 'photo\n',
      'shop/data/sub/b.jpg': 'other photo\n',
      'shop/data/was-file': 'file\n',
      'shop/data/was-folder/c': 'inside\n',
      'shop/pg/table': 'old\n',
      'shop/state.db': 'state\n',
      'shop/compose.yaml': `services:
  app:
    image: shell:1
    command: [sleep, '1000']
    network_mode: none
    stop_grace_period: 0s
    volumes: ['./data:/data', './data/sub:/sub', './state.db:/state.db', 'pg:/pg']
volumes:
  pg: { driver_opts: { type: none, o: bind, device: '${machine.path('shop/pg')}' } }
`,
    });
    await machine.sh(`ln -s a.jpg shop/data/link; chown -hR 1000:1001 shop; chmod 750 shop shop/data
      find shop -exec touch -h -d 2020-01-01 {} +`);
    await machine.compose('shop', ['create']);
    original = await listing();
    backup = await machine.site.backUp(cluster);
  });
  after(() => machine.remove());

  it('brings back folders, a single file and a bound volume on a new machine, and then keeps them', async () => {
    await machine.lose();
    // Docker makes a folder where a mounted file is missing.
    await machine.sh('mkdir -m 750 shop; chown 1000:1001 shop; mkdir shop/state.db');
    await restore();
    assert.equal(await listing(), original);
    await machine.sh('echo x > shop/data/sub/app.log');
    const { changes = [] } = await plan({});
    assert.deepEqual(
      changes.filter(({ action }) => action !== 'leave'),
      [],
    );
  });

  it('changes nothing without "replace", deletes only newer files with it, and can be reverted', async () => {
    await machine.sh(`cd shop; mkdir ../outside; echo new > pg/table; echo new > pg/wal; echo new > state.db
      cd data; echo new > a.jpg; echo new > sub/new.jpg; rm -r was-file was-folder
      mkdir was-file newer newer/cache mounted; echo x > was-file/x; ln -s ../../outside was-folder
      echo x > newer/x; echo x > newer/cache/x; echo x > mounted/x`);
    const mount = `${machine.path('shop/data/mounted')}:/m`;
    await machine.engine.docker('create', '--name', 'other', '-v', mount, 'shell:1', 'sh');
    const changed = await listing();
    const { changes = [] } = await plan({});
    assert.deepEqual(
      changes.flatMap(({ id, action }) => (action === 'leave' ? [] : `${action} ${id}`)),
      ['volume/node1/shop_pg', idOf('shop/data'), idOf('shop/state.db')].map(
        (id) => `conflict ${id}`,
      ),
    );

    const replacing = await plan({ conflict: 'replace' }, true);
    const { safetyBackup } = await machine.site.runPlan(backup, cluster, replacing);
    const stayed = 'shop/data/mounted/x\nshop/data/newer/cache/x\nshop/data/sub/app.log\n';
    assert.equal(
      await machine.sh('find outside shop -name x -o -name "*.log" -o -path "outside/*" | sort'),
      stayed,
    );
    await machine.sh(
      'cd shop/data; touch -r . ../time; mv newer mounted ../..; touch -r ../time .',
    );
    assert.equal(await listing(), original);

    await machine.sh('mv newer mounted shop/data');
    const backupFolder = join(machine.site.folder, 'vault');
    const id = safetyBackup ?? '';
    await restore({ conflict: 'replace' }, { kind: 'backup', backupFolder, id });
    assert.equal(await listing(), changed);
  });

  it('restores one file of a folder', async () => {
    const choices = { only: only('shop/data/a.jpg') };
    assert.equal(changeOf(await plan(choices), idOf('shop/data/a.jpg')).action, 'conflict');
    await restore({ ...choices, conflict: 'replace' });
    assert.equal(await machine.sh('cat shop/data/a.jpg shop/data/sub/new.jpg'), 'photo\nnew\n');
  });

  it('completes an interrupted restore only with "replace"', async () => {
    const choices = { only: only('shop/data') };
    await machine.sh('find shop/data -exec touch -h -d 2021-01-01 {} +');
    const stop = new AbortController();
    const interrupted = machine.site.restore(backup, cluster, {
      choices: { ...choices, conflict: 'replace' },
      signal: stop.signal,
      progress: ({ phase }) => phase.startsWith('Deleting') && stop.abort(),
    });
    await assert.rejects(interrupted, { code: 'core.cancelled' });
    const { action, reason = '' } = changeOf(await plan(choices), idOf('shop/data'));
    assert.equal(action, 'conflict');
    assert.match(reason, /did not finish/);
    await restore({ ...choices, conflict: 'replace' });
    assert.equal(await machine.sh('ls shop/data/sub'), 'app.log\nb.jpg\n');
  });

  it('never writes to the backup folder, also not through a link', async () => {
    await machine.sh('ln -s ../vault door');
    const answers = { [`folder:${machine.path('shop')}`]: machine.path('door/shop') };
    const change = changeOf(await plan({ answers, only: only('shop/data') }), idOf('shop/data'));
    assert.equal(change.action, 'cannot');
    assert.match(change.reason ?? '', /leads to .*vault\/shop\/data/);
  });

  it('restores a project to another folder', async () => {
    const answers = { [`folder:${machine.path('shop')}`]: machine.path('new/place') };
    const beside = await plan({ answers });
    assert.equal(
      beside.items.find(({ severity }) => severity !== 'info')?.code,
      'swarm.projectExists',
    );
    assert.deepEqual(
      beside.changes?.filter(({ action }) => action === 'update'),
      [],
    );
    await machine.lose();
    await restore({ answers });
    assert.equal(await listing('new/place'), original);
    assert.equal(await machine.sh('ls'), 'new\n');
    const described = await machine.engine.docker('inspect', 'shop-app-1', 'shop_pg');
    assert.ok(described.includes(machine.path('new/place/pg')));
    assert.ok(!described.includes(machine.path('shop')));
  });
});
