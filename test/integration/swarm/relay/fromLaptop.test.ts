import assert from 'node:assert/strict';
import { join } from 'node:path';
import { RELAY_IMAGE } from '../../../../src/systems/docker/config/schema';
import { importRelayImage } from '../../../programs/docker/nodeImage';
import { startRegistry } from '../../../programs/docker/registry';
import { startSwarm } from '../../../programs/docker/swarm';
import { importResticImage, useQuickResticKeys } from '../../../programs/storage/restic';
import { startSshServer } from '../../../programs/storage/sshServer';
import { CliWorkspace } from '../../cli/support/cliWorkspace';
import { inVolume } from '../support/adapterFixture';

describe('A relay behind ssh, from a registry with a login @repeatable', function () {
  this.timeout(480_000);
  const started: { stop(): Promise<void> }[] = [];
  useQuickResticKeys();
  after(() => Promise.all(started.map((program) => program.stop())));

  it('makes an incremental backup of a worker, and restores it with the same image although its tag has moved', async () => {
    const registry = await startRegistry(undefined, { needsLogin: true });
    started.push(registry);
    const swarm = await startSwarm(2, { workers: 1, engine: { args: registry.trusted } });
    started.push(swarm);
    const [manager, worker] = swarm.engines;
    assert.ok(manager && worker);
    const sshd = await startSshServer({ remoteEnv: { DOCKER_HOST: manager.host } });
    started.push(sshd);

    const { logins } = registry;
    await importRelayImage([manager]);
    const relayImage = await registry.push(manager, RELAY_IMAGE);
    await manager.docker('rmi', relayImage);
    for (const engine of swarm.engines) await importResticImage(engine);
    await worker.importBusybox('shell:1');
    const sum = await inVolume(worker, 'data', 'head -c 30000000 /dev/urandom >file; md5sum file');

    const cli = new CliWorkspace(join(manager.folder, 'laptop'), {
      PATH: sshd.env['PATH'] ?? '',
      DOCKER_CONFIG: logins,
      PASSPHRASE: 'a long passphrase',
    });
    cli.usesProcesses = true;
    const host = `ssh://${sshd.user}@127.0.0.1:${sshd.port}`;
    const encryption = { passphrase: { env: 'PASSPHRASE' } };
    await cli.configure({
      prod: { system: 'swarm', host, relay: true, relayImage, incremental: true, encryption },
    });
    await cli.json(['backup', 'prod']);
    await manager.importBusybox(relayImage);
    await manager.docker('--config', logins, 'push', relayImage);
    await worker.docker('volume', 'rm', 'data');
    await cli.json(['restore', 'prod', '--yes']);
    assert.equal(await inVolume(worker, 'data', 'md5sum file'), sum);

    await registry.stop();
    await cli.json(['backup', 'prod']);
  });
});
