import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { startEngine, type RunningEngine } from '../../programs/docker/engine';
import { CliWorkspace } from '../cli/support/cliWorkspace';

describe('A swarm with a listed worker that does not respond', () => {
  const silent = createServer((socket) => socket.resume().on('error', () => undefined));
  let manager: RunningEngine;
  after(async () => {
    silent.close();
    await manager.stop();
  });

  it('has a status that names the worker', async () => {
    manager = await startEngine({ hostname: 'm1' });
    await manager.docker('swarm', 'init', '--advertise-addr', manager.address);
    await once(silent.listen(0, '127.0.0.1'), 'listening');
    const { port } = silent.address() as AddressInfo;
    const cli = new CliWorkspace(join(manager.folder, 'operator'));
    const engines = [{ node: 'w1', host: `tcp://127.0.0.1:${port}` }];
    await cli.configure({ prod: { system: 'swarm', host: manager.host, engines } });
    const { out, err } = await cli.run(['status', 'prod', '--timeout', '20']);
    const printed = (out + err).replace(/\s+/g, ' ');
    assert.match(printed, /engine of w1 was not reached.*did not respond within 5 s/);
    assert.doesNotMatch(printed, /Cluster "prod" did not respond/);
  });
});
