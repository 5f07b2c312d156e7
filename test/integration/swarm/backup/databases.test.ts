import assert from 'node:assert/strict';
import { importDatabases } from '../../../programs/docker/databaseImage';
import { type RunningEngine, startEngine } from '../../../programs/docker/engine';
import { temporaryFolder } from '../../../programs/folders';
import { waitFor } from '../../../programs/wait';
import { type DatabaseServer, MARIADB, POSTGRES } from '../../../support/swarm/databaseServers';
import { query, waitForDatabase, DatabaseWriter } from '../../../support/swarm/databaseWriter';
import { roundsOf } from '../../../support/random/rounds';
import { engineRequest } from '../../../support/swarm/engineApi';
import { pausesOf } from '../../../support/swarm/pauses';
import { outputSchemas } from '../../cli/support/outputSchemas';
import { CliWorkspace } from '../../cli/support/cliWorkspace';

const IMAGE = 'databases:1';
/** The same image, but it declares an unnamed volume for the data. */
const DECLARES = 'databases:declares';

const DATABASES = {
  postgresql: { server: POSTGRES, image: IMAGE },
  mariadb: { server: MARIADB, image: IMAGE },
  unnamed: { server: POSTGRES, image: DECLARES },
};

interface Task {
  ID: string;
  Status: { State: string; ContainerStatus?: { ContainerID?: string } };
}

interface Container {
  State: { StartedAt: string };
  Mounts: { Name: string; Destination: string }[];
}

describe('Docker Swarm: databases that are written to during a consistent backup', function () {
  const rounds = roundsOf(1);
  this.timeout(120_000 + rounds * 120_000);
  let engine: RunningEngine;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;

  before(async () => {
    folder = await temporaryFolder('swarm-databases');
    engine = await startEngine({ hostname: 'node1' });
    await engine.docker('swarm', 'init', '--advertise-addr', engine.address);
    await importDatabases(engine, IMAGE);
    const container = (await engine.docker('create', IMAGE, 'true')).trim();
    await engine.docker('commit', '--change', 'VOLUME /data', container, DECLARES);
    await engine.docker('rm', container);
    at = new CliWorkspace(folder.path);
    // A busy machine may need longer than the default limit, and the volume would then be read live.
    const timeouts = { pause: 120 };
    await at.configure({
      prod: { system: 'swarm', host: engine.host, timeouts, databases: false },
    });
  });
  after(async () => {
    await engine.stop();
    await folder.remove();
  });

  const containerOf = async (id: string) =>
    (await engineRequest(engine.socket, 'GET', `/containers/${id}/json`)) as Container;

  /** Every task that the service ever had, and when its container was started. */
  const tasksOf = async (service: string) => {
    const filters = encodeURIComponent(JSON.stringify({ service: [service] }));
    const tasks = (await engineRequest(
      engine.socket,
      'GET',
      `/tasks?filters=${filters}`,
    )) as Task[];
    return Promise.all(
      tasks.map(async ({ ID, Status }) => {
        const container = Status.ContainerStatus?.ContainerID ?? '';
        const isRunning = Status.State === 'running' && container !== '';
        const started = isRunning ? (await containerOf(container)).State.StartedAt : Status.State;
        return { ID, container, started };
      }),
    );
  };

  /** Starts the service, and returns its only container once the database responds. */
  const startService = async (
    name: string,
    { script }: DatabaseServer,
    image: string,
  ): Promise<string> => {
    const mount = image === DECLARES ? [] : ['--mount', `type=volume,source=${name},target=/data`];
    await engine.docker(
      'service',
      'create',
      '--quiet',
      '--detach',
      '--no-resolve-image',
      '--name',
      name,
      '--network',
      'host',
      ...mount,
      image,
      'sh',
      '-ec',
      script,
    );
    return waitFor(
      `the task of ${name}`,
      async () => {
        const [task] = await tasksOf(name);
        return task?.started.includes('T') === true ? task.container : undefined;
      },
      { timeoutMs: 60_000 },
    );
  };

  /** Rows of a restored copy, read by a server that is started on it. */
  const rowsOf = async (copy: string, server: DatabaseServer): Promise<number[]> => {
    await engine.docker(
      'run',
      '--detach',
      '--name',
      copy,
      '--network',
      'host',
      '--volume',
      `${copy}:/data`,
      IMAGE,
      'sh',
      '-ec',
      server.script,
    );
    try {
      await waitForDatabase(engine, copy, server);
      const rows = await query(engine, copy, server, 'SELECT n FROM written ORDER BY n;');
      return rows.trim().split('\n').map(Number);
    } catch (error) {
      throw new Error(`${copy}: ${await engine.docker('logs', copy)}`, { cause: error });
    } finally {
      await engine.docker('rm', '--force', copy);
      await engine.docker('volume', 'rm', copy);
    }
  };

  for (const [name, { server, image }] of Object.entries(DATABASES)) {
    it(`loses no committed row of the database ${name}, and ends no task`, async () => {
      const container = await startService(name, server, image);
      const { Mounts } = await containerOf(container);
      const volume = Mounts.find(({ Destination }) => Destination === '/data')?.Name ?? '';
      await waitForDatabase(engine, container, server);
      const writer = await DatabaseWriter.start(engine, container, server);
      const tasks = await tasksOf(name);
      const pauses: number[] = [];
      // This case repeats a server, so one round is enough to show that its unnamed volume is kept.
      const many = name === 'unnamed' ? 1 : rounds;
      for (let round = 1; round <= many; round++) {
        await writer.waitForRows(20);
        const begun = Date.now();
        const create = ['backup', 'prod', '--mode', 'consistent', '--only', `volume/${volume}`];
        const { manifest } = outputSchemas.create.parse(await at.json(create)).backup;
        assert.deepEqual(await tasksOf(name), tasks, 'no task ended');
        const pause = (await pausesOf(engine, container, begun)).at(-1);
        assert.ok(pause, 'the database was paused');
        pauses.push(pause.to - pause.from);
        assert.deepEqual([manifest.incomplete, manifest.notes], [undefined, undefined]);
        // The writer continues on the same connection.
        await writer.waitForRows(20);

        const copy = `${name}-${round}`;
        const restored = await at.run([
          'restore',
          manifest.id,
          '--to',
          'prod',
          '--only',
          `volume/${volume}`,
          '--yes',
          '--conflict',
          'rename',
          '--rename',
          `volume/node1/${volume}=${copy}`,
          '--no-safety-backup',
        ]);
        assert.equal(restored.code, 0, restored.err);
        const rows = await rowsOf(copy, server);
        const wanted = writer.committed.filter((time) => time < pause.from).length;
        assert.ok(rows.length >= wanted, `${wanted} rows were committed, ${rows.length} are there`);
        assert.equal(rows.at(-1), rows.length, 'no row is missing in between');
      }
      await writer.stop();
      const longest = Math.max(...pauses).toFixed(0);
      const sum = writer.committed.length;
      console.log(`      ${many} backups, ${sum} rows, paused for up to ${longest} ms`);
      await engine.docker('service', 'rm', name);
    });
  }
});
