import assert from 'node:assert/strict';
import { join } from 'node:path';
import { importRelayImage } from '../../../programs/docker/nodeImage';
import { startSwarm, type RunningSwarm } from '../../../programs/docker/swarm';
import { waitFor } from '../../../programs/wait';
import { CliWorkspace } from '../../cli/support/cliWorkspace';
import { inVolume } from '../support/adapterFixture';

describe('A relayed node that falls silent during a backup @repeatable', function () {
  this.timeout(480_000);
  let swarm: RunningSwarm;
  after(() => swarm.stop());

  it('is named, and the other nodes are saved', async () => {
    swarm = await startSwarm(2, { workers: 1 });
    const [manager, worker] = swarm.engines;
    assert.ok(manager && worker);
    await importRelayImage(swarm.engines);
    for (const engine of swarm.engines) await engine.importBusybox('shell:1');
    await inVolume(manager, 'kept', 'echo precious >file');
    await inVolume(worker, 'large', 'truncate -s 4G file');
    const cli = new CliWorkspace(join(manager.folder, 'operator'));
    await cli.configure({ prod: { system: 'swarm', host: manager.host, relay: true } });

    const { result } = cli.start(['backup', 'prod']);
    const findReader = async () =>
      (await worker.docker('ps', '-aq', '-f', 'volume=large')) || undefined;
    await waitFor('the volume to be read', findReader, { timeoutMs: 120_000 });
    await worker.setCable(false);
    const { code, out, err } = await result;
    assert.equal(code, 4, err + out);
    assert.match(err + out, new RegExp(`volume/${worker.hostname}/large`));
    const id = (await cli.run(['list', 'prod', '--quiet'])).out.trim();
    const saved = await cli.run(['cat', id, `volume/${manager.hostname}/kept/file`]);
    assert.equal(saved.out, 'precious\n');
  });
});
