import assert from 'node:assert/strict';
import { mkdir, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { SourceRef } from '../../../../src/runtime/storage/sourceRef';
import { type RunningEngine, startEngine } from '../../../programs/docker/engine';
import { waitFor } from '../../../programs/wait';
import { DockerConnections } from '../../../../src/systems/docker/cluster/connections';
import { beginReplaceJournal } from '../../../../src/systems/docker/compose/containers/replace';
import { engineRequest } from '../../../support/swarm/engineApi';
import { actions, changeOf, SwarmFixture, wipeEngine } from '../support/swarmFixture';
import { inVolume, expectError } from '../support/adapterFixture';

type Value = Record<string, unknown>;

/** Returns `docker inspect` of a container, without fields specific to its engine or current run. */
async function inspected({ socket }: RunningEngine, name: string): Promise<Value> {
  type Inspected = {
    Id: string;
    Config: Value;
    HostConfig: Value;
    Mounts: Value[];
    State: Value;
    NetworkSettings: { Networks: Record<string, Value> };
  };
  const { Config, HostConfig, Mounts, State, NetworkSettings } = (await engineRequest(
    socket,
    'GET',
    `/containers/${name}/json`,
  )) as Inspected;
  const { Binds: _, Mounts: __, ...host } = HostConfig;
  const isId = (text: unknown) => /^[\da-f]{12}$/.test(String(text));
  const hostname = isId(Config['Hostname']) ? 'an id' : Config['Hostname'];
  const shared = /^container:(.*)$/.exec(String(host['NetworkMode']))?.[1];
  const other =
    shared && ((await engineRequest(socket, 'GET', `/containers/${shared}/json`)) as Value);
  return {
    config: {
      ...Config,
      Entrypoint: Config['Entrypoint'] ?? [],
      Hostname: shared ? 'shared' : hostname,
    },
    host: { ...host, ...(other ? { NetworkMode: other['Name'] } : {}) },
    // A volume's source depends on the engine, and a mount's mode on how it was requested.
    mounts: Mounts.map((mount) => [
      ...['Type', 'Name', 'Destination', 'RW'].map((field) => mount[field]),
      mount['Type'] === 'bind' ? mount['Source'] : '',
    ]).sort(),
    running: State['Running'],
    networks: Object.entries(NetworkSettings.Networks).map(([network, endpoint]) => ({
      network,
      aliases: (endpoint['Aliases'] as string[] | null)?.filter((alias) => !isId(alias)),
      ipam: endpoint['IPAMConfig'] ?? {},
    })),
  };
}

const NAMES = ['db', 'cache', 'front', 'side', 'idle'];

describe('Docker without a swarm @repeatable', function () {
  this.timeout(300_000);
  let source: RunningEngine;
  let target: RunningEngine;
  let site: SwarmFixture;
  let backup: SourceRef;
  let folder: string;

  before(async () => {
    site = await SwarmFixture.make();
    [source, target] = await Promise.all([
      startEngine({ hostname: 'alpha' }),
      startEngine({ hostname: 'beta' }),
    ]);
    await Promise.all([source.importBusybox('shell:1'), target.importBusybox('shell:1')]);
    folder = join(site.folder, 'mounted');
    await mkdir(folder);
    await writeFile(join(folder, 'app.conf'), 'a = 1\n');
    const { docker } = source;
    await docker('network', 'create', '--subnet', '172.30.0.0/24', '--label', 'a=b', 'app');
    await docker('network', 'create', 'back');
    await inVolume(source, 'data', 'echo rows > table; chown 70:70 table');
    await docker(
      'run',
      '-d',
      '--name',
      'db',
      '--network',
      'app',
      '--ip',
      '172.30.0.10',
      '--network-alias',
      'database',
      '-v',
      'data:/data',
      '-v',
      '/nameless',
      '-e',
      'USER=app',
      '--restart',
      'unless-stopped',
      '--stop-timeout',
      '1',
      '--memory',
      '64m',
      '--init',
      'shell:1',
      'sh',
      '-c',
      'test -e /nameless/file || echo kept > /nameless/file; exec sleep 100000',
    );
    await docker('network', 'connect', '--alias', 'rows', 'back', 'db');
    await docker('run', '-d', '--name', 'cache', '--stop-timeout', '1', 'shell:1', 'sleep', '9999');
    await docker(
      'run',
      '-d',
      '--name',
      'front',
      '--link',
      'cache:store',
      '-p',
      '8080:80',
      '--hostname',
      'www',
      '--read-only',
      '--tmpfs',
      '/tmp:size=1m',
      '--cap-drop',
      'NET_RAW',
      '--mount',
      `type=bind,source=${folder},target=/etc/app,readonly`,
      '--stop-timeout',
      '1',
      '--health-cmd',
      'true',
      '--log-opt',
      'max-size=1m',
      'shell:1',
      'sleep',
      '9999',
    );
    await docker(
      'run',
      '-d',
      '--name',
      'side',
      '--network',
      'container:db',
      '--stop-timeout',
      '1',
      '--volumes-from',
      'db:ro',
      'shell:1',
      'sleep',
      '9999',
    );
    await docker('create', '--name', 'idle', '--network', 'none', 'shell:1', 'true');
    await docker('run', '-d', '--rm', '--name', 'passing', 'shell:1', 'sleep', '9999');
    backup = await site.backUp(source, { parts: ['definitions', 'volumes'] });
  });
  after(async () => {
    await source.stop();
    await target.stop();
    await site.remove();
  });

  it('plans no changes on the engine that was backed up', async () => {
    const plan = await site.plan(backup, source);
    assert.deepEqual(
      actions(plan).filter((line) => !line.endsWith(' leave')),
      [],
    );
    assert.equal(changeOf(plan, 'container/alpha/db').action, 'leave');
    assert.ok(!plan.changes?.some(({ name }) => name === 'passing'));
  });

  it('restores containers, networks and volumes onto an empty engine', async () => {
    const results = await site.restore(backup, target);
    assert.deepEqual(
      results.filter(({ result }) => result !== 'done'),
      [],
    );
    for (const name of NAMES) {
      assert.deepEqual(await inspected(target, name), await inspected(source, name), name);
    }
    assert.equal(await target.docker('exec', 'db', 'cat', '/data/table'), 'rows\n');
    assert.equal(await target.docker('exec', 'side', 'cat', '/nameless/file'), 'kept\n');
    const again = await site.plan(backup, target);
    assert.deepEqual(
      actions(again).filter((line) => !line.endsWith(' leave')),
      [],
    );
  });

  it('replaces a container that differs, and removes the previous one', async () => {
    await target.docker('rm', '-f', 'cache', 'front');
    await target.docker(
      'run',
      '-d',
      '--name',
      'cache',
      '--stop-timeout',
      '1',
      '-e',
      'A=b',
      'shell:1',
      'sleep',
      '9999',
    );
    const only = [{ kind: 'container', name: 'cache' }];
    const skipped = await site.plan(backup, target, { choices: { only } });
    assert.deepEqual(changeOf(skipped, 'container/alpha/cache').action, 'conflict');
    const choices = { only, conflict: 'replace' as const };
    const plan = await site.plan(backup, target, { choices });
    const change = changeOf(plan, 'container/alpha/cache');
    assert.deepEqual([change.action, change.destructive], ['update', true]);
    await site.runPlan(backup, target, plan);
    assert.deepEqual(await inspected(target, 'cache'), await inspected(source, 'cache'));
    assert.equal(await target.docker('ps', '-aq', '--filter', 'name=cache-'), '');
  });

  it('puts the previous container back when the new one does not start', async () => {
    // Its address is taken by the time it starts.
    await target.docker('rm', '-f', 'db', 'side');
    await target.docker(
      'run',
      '-d',
      '--name',
      'db',
      '--stop-timeout',
      '1',
      'shell:1',
      'sleep',
      '9999',
    );
    const id = await target.docker('inspect', '-f', '{{.Id}}', 'db');
    await target.docker(
      'run',
      '-d',
      '--name',
      'thief',
      '--network',
      'app',
      '--ip',
      '172.30.0.10',
      'shell:1',
      'sleep',
      '9999',
    );
    const choices = {
      only: [{ kind: 'container', name: 'db' }],
      conflict: 'replace' as const,
    };
    const plan = await site.plan(backup, target, { choices });
    await expectError(site.runPlan(backup, target, plan), 'core.restoreIncomplete');
    assert.equal(await target.docker('inspect', '-f', '{{.Id}}', 'db'), id);
    assert.equal(await target.docker('inspect', '-f', '{{.State.Running}}', 'db'), 'true\n');
    assert.equal(await target.docker('ps', '-aq', '--filter', 'name=db-'), '');
    await target.docker('rm', '-f', 'thief');
  });

  for (const done of [false, true]) {
    const what = done ? 'removes the previous container' : 'puts the previous container back';
    it(`${what} after a restore that was interrupted ${done ? 'behind' : 'before'} the start @once`, async () => {
      await wipeEngine(target);
      const { docker } = target;
      const make = async (name: string) =>
        (
          await docker(
            'run',
            '-d',
            '--stop-timeout',
            '1',
            '--name',
            name,
            'shell:1',
            'sleep',
            '999',
          )
        ).trim();
      const id = await make('web-before-restore');
      await docker('stop', 'web-before-restore');
      const made = await make('web');
      const { connected } = site.cluster(target);
      const engines = new DockerConnections(connected, {}, site.state);
      const journal = await beginReplaceJournal(engines.journals, site.log);
      await journal.add({ id, name: 'web', node: 'beta', running: true, made, done });
      journal.leaveForCleanup();
      await waitFor(
        'the run to look dead',
        async () => (await site.resume(target)).length > 0 || undefined,
        { timeoutMs: 30_000 },
      );
      const now = await docker(
        'ps',
        '-a',
        '--no-trunc',
        '--format',
        '{{.Names}} {{.ID}} {{.State}}',
      );
      assert.equal(now, `web ${done ? made : id} running\n`);
      assert.deepEqual(await site.resume(target), []);
    });
  }

  it('reports a missing image and a port in use in the plan', async () => {
    await wipeEngine(target);
    await target.docker('run', '-d', '--name', 'other', '-p', '8080:1', 'shell:1', 'sleep', '9999');
    const taken = await site.plan(backup, target);
    assert.equal(changeOf(taken, 'container/alpha/front').code, 'portTaken');
    await wipeEngine(target);
    await target.docker('rmi', '-f', 'shell:1');
    const without = await site.plan(backup, target);
    assert.equal(changeOf(without, 'container/alpha/db').code, 'imageMissing');
    await target.importBusybox('shell:1');
    await rename(folder, `${folder}.moved`);
    try {
      const front = changeOf(await site.plan(backup, target), 'container/alpha/front');
      assert.equal(front.code, 'pathMissing');
      assert.ok(front.reason?.includes(folder), front.reason);
    } finally {
      await rename(`${folder}.moved`, folder);
    }
  });
});
