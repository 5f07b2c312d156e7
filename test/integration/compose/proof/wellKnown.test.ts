import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { importDatabases } from '../../../programs/docker/databaseImage';
import { startEngine, type RunningEngine } from '../../../programs/docker/engine';
import { startRegistry, type RunningRegistry } from '../../../programs/docker/registry';
import { POSTGRES } from '../../../support/swarm/databaseServers';
import { CliWorkspace } from '../../cli/support/cliWorkspace';
import { outputSchemas } from '../../cli/support/outputSchemas';
import { PASSPHRASE } from '../../swarm/support/swarmFixture';
import { ComposeMachine } from '../support/composeMachine';
import { assertUpChangesNothing, readMachineState } from './machineState';
import { PROJECTS } from './wellKnownProjects';

describe('Five projects shaped like well-known ones @repeatable', function () {
  this.timeout(600_000);
  const engines: RunningEngine[] = [];
  let registry: RunningRegistry;
  let machine: ComposeMachine;

  const start = async (hostname: string) => {
    const engine = await startEngine({ hostname, args: registry.trusted });
    engines.push(engine);
    return engine;
  };
  const sql = (text: string) =>
    machine.engine.docker('exec', 'photos_postgres', ...POSTGRES.client, '-c', text);
  /** PostgreSQL changes its files when it starts, so its rows are compared instead. */
  const readState = async () => {
    const state = await readMachineState(machine);
    return { ...state, files: state.files.filter((line) => !line.includes('/postgres/')) };
  };

  before(async () => {
    registry = await startRegistry();
    const engine = await start('old');
    const app = `${registry.address}/app:1`;
    const database = `${registry.address}/database:15`;
    await Promise.all([engine.importBusybox(app), importDatabases(engine, database)]);
    await Promise.all([app, database].map((name) => engine.docker('push', '-q', name)));
    machine = await ComposeMachine.make(engine);
    for (const [project, { files }] of Object.entries(PROJECTS)) {
      for (const [name, text] of Object.entries(files)) {
        const withImages = text.replaceAll('APP', app).replaceAll('DATABASE', database);
        await machine.write({ [`${project}/${name}`]: withImages });
      }
    }
    await machine.sh('ln -s mail.conf mail/.env');
    for (const [project, { data }] of Object.entries(PROJECTS)) {
      await machine.compose(project, ['up', '-d']);
      await machine.sh(`cd ${project}; ${data}`);
    }
    await engine.docker('exec', 'mail-postfix-1', 'sh', '-c', 'echo hello > /var/vmail/1.eml');
    await engine.docker('exec', 'photos-redis-1', 'sh', '-c', 'echo queue > /data/dump.rdb');
    await sql('CREATE TABLE assets AS SELECT generate_series(1, 1000) AS id');
  });

  after(async () => {
    await Promise.all(engines.map((engine) => engine.stop()));
    await registry.stop();
    await machine.site.remove();
  });

  it('come back on a new machine from one encrypted backup and a registry', async () => {
    const cli = new CliWorkspace(join(machine.site.folder, 'cli'), { PASSPHRASE });
    const encryption = { passphrase: { env: 'PASSPHRASE' } };
    const configure = ({ host }: RunningEngine) =>
      cli.configure({ home: { system: 'docker', host, encryption, pause: false } });
    const expected = await readState();
    await configure(machine.engine);
    const { id } = outputSchemas.create.parse(await cli.json(['backup', 'home'])).backup.manifest;
    assert.deepEqual(await readState(), expected, 'The backup changes nothing.');
    assert.match((await cli.run(['status'])).out, /Restorable/);

    await engines.pop()?.stop();
    await rm(machine.srv, { recursive: true });
    await rm(join(cli.folder, 'home'), { recursive: true });
    machine = machine.withEngine(await start('new'));
    await configure(machine.engine);
    const { code, out, err } = await cli.run(['restore', id, '--to', 'home', '--yes']);

    assert.equal(code, 0, out + err);
    const restored = await readState();
    assert.deepEqual(restored, expected);
    assert.deepEqual(
      Object.values(restored.containers).map(({ state }) => state),
      Array<string>(13).fill('running'),
    );
    assert.equal((await sql('SELECT sum(id) FROM assets')).trim(), '500500');
    const inline = await machine.engine.docker('exec', 'login-server-1', 'cat', '/etc/theme.css');
    assert.equal(inline, 'body {}');
    await assertUpChangesNothing(machine, Object.keys(PROJECTS));
  });
});
