import assert from 'node:assert/strict';
import { startPodman, type RunningPodman } from '../../../programs/docker/podman';
import { importResticImage } from '../../../programs/storage/restic';
import { SwarmFixture } from '../../swarm/support/swarmFixture';

describe('An incremental backup on Podman @repeatable', () => {
  let podman: RunningPodman;
  let site: SwarmFixture;

  before(async () => {
    [podman, site] = await Promise.all([startPodman(), SwarmFixture.make()]);
    await importResticImage(podman);
  });

  after(async () => {
    await podman.stop();
    await site.remove();
  });

  it('brings a volume back with its owners', async () => {
    const { docker, host } = podman;
    const inVolume = (script: string) =>
      docker('run', '--rm', '--network=none', '-v', 'db:/db', 'shell:1', 'sh', '-ec', script);
    const list = 'stat -c "%n %u %a" /db /db/*; sha256sum /db/*';
    const files = await inVolume(
      `head -c 5000000 /dev/urandom > /db/rows; chown -R 70 /db; chmod 700 /db; ${list}`,
    );
    const cluster = { host, isEncrypted: true, fields: { incremental: true } };

    const backup = await site.backUp(cluster, undefined, 'consistent');
    await docker('volume', 'rm', 'db');
    await site.restore(backup, cluster);

    assert.equal(await inVolume(list), files);
  });
});
