import assert from 'node:assert/strict';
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

/** Watches a container that has crashed at the second look. Its PostgreSQL answers before the first. */
async function watch(serverPid: number, container = 'db', Healthcheck?: object) {
  const backup = serverBackupOf('postgres', {}, 'role\tprimary\n');
  backup.found.access.variables = { pid: serverPid };
  const tables = { [backup.id]: { place: SERVER_PLACE, tables: [] } };
  const answers = await askServers(tables, { servers: [{ backup }], unasked: [] }, context);
  const adapter = { askDatabases: () => Promise.resolve(answers) };
  const deps = { adapter, definition: { capabilities: {} } } as unknown as ClusterDependencies;

  let looks = 0;
  const json = async () => {
    await new Promise(setImmediate);
    const running = { Status: 'running', Health: Healthcheck && { Status: 'healthy' } };
    const State = ++looks === 1 ? running : { Status: 'exited', ExitCode: 1 };
    return { State, Config: { Healthcheck } };
  };
  const mockDocker = {
    reach: () => Promise.resolve({ all: [{ node: 'node1', engine: { json } }] }),
    dismissHelpers: () => undefined,
  } as unknown as DockerConnections;
  const mustRun = { [`container/node1/${container}`]: true };
  const data = { places: [SERVER_PLACE], users: [], mustRun } as unknown as PlannedData;
  const changes = [{ id: SERVER_PLACE, chosen: true, action: 'update' }];
  const restored = { content: { tables }, changes, allChanges: changes } as unknown as Restored;

  const askPrograms = await watchStarts(mockDocker, data, context);
  const answered = new Set<string>();
  const ended = askPrograms(answered);
  await askRestoredDatabases(deps, restored, {}, context, { ended, answered });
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

  it('goes on for another container', async () => {
    assert.deepEqual(await watch(1, 'web'), { works: 'no', looks: 2 });
  });
});
