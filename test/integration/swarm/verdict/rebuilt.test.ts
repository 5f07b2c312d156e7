import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type RunningEngine, startEngine } from '../../../programs/docker/engine';
import { CliWorkspace } from '../../cli/support/cliWorkspace';

describe('Docker Swarm: the verdict of a swarm that was set up again', function () {
  this.timeout(180_000);
  let engine: RunningEngine;
  before(async () => void (engine = await startEngine()));
  after(() => engine.stop());

  it('leads to the restore, and is restorable after it', async () => {
    const at = new CliWorkspace(join(engine.folder, 'operator'));
    const status = async () => (await at.run(['status', 'prod'])).out.replace(/\s+/g, ' ');
    const initSwarm = () => engine.docker('swarm', 'init', '--advertise-addr', engine.address);
    await at.configure({ prod: { system: 'swarm', host: engine.host } });
    await initSwarm();
    await engine.docker('network', 'create', '--driver', 'overlay', 'shop');
    assert.equal((await at.run(['backup', 'prod'])).code, 0);
    assert.match(await status(), /Restorable from/);

    await engine.docker('swarm', 'leave', '--force');
    await initSwarm();
    const atRisk = await status();
    const [, id = ''] =
      /are of another cluster.*cluster-backup restore (\w+)/.exec(atRisk) ?? assert.fail(atRisk);
    assert.equal((await at.run(['restore', id, '--yes'])).code, 0);
    assert.match(await status(), /Restorable from/);
  });
});
