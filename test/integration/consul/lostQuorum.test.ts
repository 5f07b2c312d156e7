import assert from 'node:assert/strict';
import { z } from 'zod';
import { startConsul } from '../../programs/consul/server';
import { temporaryFolder } from '../../programs/folders';
import { run } from '../../programs/processes';
import { waitFor } from '../../programs/wait';
import { CliWorkspace } from '../cli/support/cliWorkspace';

const told = z.object({
  recovery: z.object({
    state: z.string(),
    steps: z.array(z.object({ id: z.string(), commands: z.array(z.string()) })),
  }),
});

describe('A Consul that has lost its quorum @repeatable', function () {
  this.timeout(180_000);

  it('has a leader and its data again after the commands that "recover" prints', async () => {
    const [consul, folder] = await Promise.all([
      startConsul({ servers: 3 }),
      temporaryFolder('lost-quorum'),
    ]);
    try {
      await consul.request('PUT', '/v1/kv/a', { body: 'kept' });
      await consul.waitForHealth(true);
      const at = new CliWorkspace(folder.path);
      await at.configure({ prod: { system: 'consul', address: consul.address } });
      const healthy = await at.run(['recover', 'prod']);
      assert.equal(healthy.code, 2);
      assert.match(healthy.err, /has a leader.* nothing to recover/);
      assert.equal((await at.run(['backup', 'prod'])).code, 0);
      const working = await at.run(['repair']);
      assert.deepEqual([working.out, working.err], ['Nothing to repair in prod.\n', '']);

      await Promise.all([consul.stopServer(1), consul.stopServer(2)]);
      const lost = () =>
        at.run(['recover', 'prod', '--json']).then(({ code, out }) => {
          if (code !== 0) return undefined;
          const { recovery } = told.parse(JSON.parse(out));
          const [, peers] = recovery.steps;
          // The dead servers count as alive for some seconds.
          return peers?.commands[0]?.match(/"address"/g)?.length === 1 ? recovery : undefined;
        });
      const { state, steps } = await waitFor('the loss to be noticed', lost, { timeoutMs: 60_000 });
      assert.equal(state, 'lost');
      assert.match((await at.run(['repair'])).out, /^prod: [^]*peers\.json/);
      const commands = (id: string) => steps.find((step) => step.id === id)?.commands ?? [];
      assert.deepEqual(commands('save'), ['cluster-backup backup prod --mode stale']);
      const saved = await at.run(['create', 'prod', '--mode', 'stale']);
      assert.equal(saved.code, 0, saved.err);
      await consul.stopServer(0);
      await run('sh', ['-e', '-c', commands('peers').join('\n')]);
      await consul.startServer(0);
      const value = async () =>
        (await consul.request('GET', '/v1/kv/a?raw&consistent')).body.toString() === 'kept' ||
        undefined;
      await waitFor('the value', () => value().catch(() => undefined), { timeoutMs: 60_000 });
    } finally {
      await consul.stop();
      await folder.remove();
    }
  });
});
