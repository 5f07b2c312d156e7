import assert from 'node:assert/strict';
import { join } from 'node:path';
import * as z from 'zod';
import type { RunningEngine } from '../../../programs/docker/engine';
import { type RunningSwarm, startSwarm } from '../../../programs/docker/swarm';
import { temporaryFolder } from '../../../programs/folders';
import { waitFor } from '../../../programs/wait';
import { CliWorkspace } from '../../cli/support/cliWorkspace';
import { createService } from '../support/adapterFixture';

const reportSchema = z.object({
  plan: z.object({ items: z.array(z.object({ code: z.string(), title: z.string() })) }),
});
const resultSchema = z.object({
  changes: z.array(z.object({ id: z.string(), problem: z.string().optional() })),
});

describe('Docker Swarm: a restore of services that already match the backup', function () {
  this.timeout(240_000);
  let swarm: RunningSwarm;
  let manager: RunningEngine;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;

  const restore = (...args: string[]) => at.run(['restore', 'prod', '--yes', '--json', ...args]);
  const create = (name: string, ...args: string[]) =>
    manager.docker('service', 'create', '--detach', '--no-resolve-image', '--name', name, ...args);
  const untilTaskIs = (state: string, service: string) =>
    waitFor(
      `a task of ${service} to be ${state}`,
      async () => {
        const states = await manager.docker('service', 'ps', '--format={{.CurrentState}}', service);
        return states.includes(state) || undefined;
      },
      { timeoutMs: 60_000 },
    );

  before(async () => {
    folder = await temporaryFolder('second-run');
    swarm = await startSwarm(1);
    const [first] = swarm.engines;
    assert.ok(first);
    manager = first;
    await manager.importBusybox('shell:1');
    await create('pending', '--constraint=node.role==worker', 'shell:1', 'sleep', '100000');
    await create('crashing', 'shell:1', 'false');
    await create('scaled', '--replicas=0', 'shell:1', 'false');
    await create('job', '--mode=replicated-job', 'shell:1', 'true');
    await create('once', '--restart-condition=none', 'shell:1', 'true');
    await create('nowhere', '--mode=global', '--constraint=node.role==worker', 'shell:1', 'true');
    await createService(manager, 'web', ['--stop-grace-period=1s']);
    await untilTaskIs('Failed', 'crashing');
    await untilTaskIs('Complete', 'job');
    await untilTaskIs('Complete', 'once');
    at = new CliWorkspace(join(folder.path, 'work'));
    await at.configure({ prod: { system: 'swarm', host: manager.host, encryption: 'none' } });
    const made = await at.run(['backup', 'prod']);
    assert.equal(made.code, 0, made.err);
  });
  after(async () => {
    await swarm.stop();
    await folder.remove();
  });

  it('exits with 4, and names only the services whose tasks are pending or crash', async () => {
    const { code, out, err } = await restore();
    assert.equal(code, 4, out + err);
    const { items } = reportSchema.parse(JSON.parse(out)).plan;
    const lines = items.filter((line) => line.code === 'core.notWorking');
    const named = lines.map(({ title }) => title.split(' ')[0]);
    assert.deepEqual(named.sort(), ['service/crashing', 'service/pending']);
  });

  it('exits with 0 if those services are not selected', async () => {
    const { code, out, err } = await restore(
      '--except=service/pending',
      '--except=service/crashing',
    );
    assert.equal(code, 0, out + err);
  });

  it('reports them also if it creates another service', async () => {
    await manager.docker('service', 'rm', 'scaled');
    const { code, out, err } = await restore();
    assert.equal(code, 4, out + err);
    const { changes } = resultSchema.parse(JSON.parse(out));
    const failing = changes.flatMap(({ id, problem }) => (problem === undefined ? [] : id));
    assert.deepEqual(failing.sort(), ['service/crashing', 'service/pending']);
  });
});
