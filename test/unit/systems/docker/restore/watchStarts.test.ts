import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { askRestoredDatabases } from '../../../../../src/core/operations/restore/askDatabases';
import type { ClusterDependencies, PlannedData } from '../../../../../src/core/ports';
import { askServers } from '../../../../../src/databases/ask/askServers';
import type { DockerConnections } from '../../../../../src/systems/docker/cluster/connections';
import { watchStarts } from '../../../../../src/systems/docker/restore/places/watchStarts';
import {
  SERVER_PLACE,
  SILENT_RUN,
  serverBackupOf,
} from '../../../../support/databases/serverBackup';

type Restored = Parameters<typeof askRestoredDatabases>[1];

const context = { ...SILENT_RUN, log: { ...SILENT_RUN.log, error: () => undefined } };

function mockEngine(json: () => Promise<object>) {
  const manager = { node: 'node1', engine: { json } };
  return {
    reach: () => Promise.resolve({ all: [manager], manager }),
    dismissHelpers: () => undefined,
  } as unknown as DockerConnections;
}

const dataOf = (id: string) =>
  ({ places: [SERVER_PLACE], users: [], mustRun: { [id]: true } }) as unknown as PlannedData;

/** Watches a container that has crashed at the second look. Its PostgreSQL answers before the first. */
async function watch(serverPid: number, container = 'db', Healthcheck?: object, ranMs = 0) {
  const backup = serverBackupOf('postgres', {}, 'role\tprimary\n');
  backup.found.access.variables = { pid: serverPid };
  const tables = { [backup.id]: { place: SERVER_PLACE, tables: [] } };
  const answers = await askServers(tables, { servers: [{ backup }], unasked: [] }, context);
  const adapter = { askDatabases: () => Promise.resolve(answers) };
  const deps = { adapter, definition: { capabilities: {} } } as unknown as ClusterDependencies;

  let looks = 0;
  const json = async () => {
    await nextTurn();
    const running = { Status: 'running', Health: Healthcheck && { Status: 'healthy' } };
    const State = ++looks === 1 ? running : { Status: 'exited', ExitCode: 1 };
    return { State, Config: { Healthcheck } };
  };
  const id = `container/node1/${container}`;
  const changes = [{ id: SERVER_PLACE, chosen: true, action: 'update' }];
  const restored = { content: { tables }, changes, allChanges: changes } as unknown as Restored;

  const startedAt = new Map([[id, performance.now() - ranMs]]);
  const askPrograms = await watchStarts(mockEngine(json), dataOf(id), context, startedAt);
  const { promise, resolve: onAnswered } = Promise.withResolvers<readonly string[]>();
  const ended = askPrograms(promise);
  await askRestoredDatabases(deps, restored, {}, context, { ended, onAnswered });
  return { works: (await ended)[0]?.works, looks };
}

describe('The watch after a restore, on a mock of an engine', () => {
  it("ends when the container's database answers", async () => {
    assert.deepEqual(await watch(1), { works: 'yes', looks: 1 });
  });

  it('goes on if the database is not the main program of its container', async () => {
    assert.deepEqual(await watch(12), { works: 'no', looks: 2 });
  });

  it('ends at a passed health check, unless that comes right after the start', async () => {
    assert.deepEqual(await watch(1, 'web', {}), { works: 'yes', looks: 1 });
    for (const check of [{ Interval: 1e9 }, { Interval: 30e9, StartInterval: 5e8 }])
      assert.deepEqual(await watch(1, 'web', check), { works: 'no', looks: 2 });
  });

  it('looks again as soon as the database answers', async () => {
    let looks = 0;
    const docker = mockEngine(() => {
      looks++;
      return Promise.resolve({ State: { Status: 'running' } });
    });
    const askPrograms = await watchStarts(docker, dataOf('container/node1/db'), context);
    const answered = Promise.withResolvers<readonly string[]>();
    const ended = askPrograms(answered.promise);
    await nextTurn();
    assert.equal(looks, 1);
    answered.resolve(['dump/db/postgres']);
    await nextTurn();
    assert.equal(looks, 2);
    assert.equal((await ended)[0]?.works, 'yes');
  });

  it("counts from the container's start, unless a health check has passed since", async () => {
    assert.deepEqual(await watch(1, 'web', undefined, 3000), { works: 'yes', looks: 1 });
    assert.deepEqual(await watch(1, 'web', { Interval: 1e9 }, 3000), { works: 'no', looks: 2 });
  });

  it('reports a crashed service whose rejected tasks have pushed the crash out of its history', async () => {
    const task = (State: string, DesiredState: string) => ({ DesiredState, Status: { State } });
    const looks = ['failed', 'rejected'].map((state) => [
      task('ready', 'ready'),
      task(state, 'shutdown'),
    ]);
    const docker = mockEngine(() => Promise.resolve(looks.shift() ?? []));
    const askPrograms = await watchStarts(docker, dataOf('service/web'), context);
    const [answer] = await askPrograms();
    assert.equal(answer?.works, 'no');
    assert.match(answer.text, /A task was rejected/);
  });

  it('reports a container that keeps ending with 0 only if it never ended before the restore', async () => {
    const worksAfter = async (RestartCount: number) => {
      const looks = [{ State: { Status: 'running' }, RestartCount }];
      const looping = { State: { Status: 'restarting', ExitCode: 0 } };
      const docker = mockEngine(() => Promise.resolve(looks.shift() ?? looping));
      const id = 'container/node1/web';
      const data = { ...dataOf(id), users: [{ id }] } as unknown as PlannedData;
      const askPrograms = await watchStarts(docker, data, context);
      return (await askPrograms())[0]?.works;
    };
    assert.deepEqual([await worksAfter(0), await worksAfter(7)], ['no', undefined]);
  });

  it('goes on for another container', async () => {
    assert.deepEqual(await watch(1, 'web'), { works: 'no', looks: 2 });
  });
});
