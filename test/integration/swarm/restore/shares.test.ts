import assert from 'node:assert/strict';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { runInNode } from '../../../programs/docker/labNode';
import { startSwarm, type RunningSwarm } from '../../../programs/docker/swarm';
import { importResticImage } from '../../../programs/storage/restic';
import { IncrementalSite } from '../../incremental/support/incrementalSite';

describe('Docker Swarm: an incremental backup of a share @repeatable', function () {
  this.timeout(400_000);
  let swarm: RunningSwarm;

  before(async () => {
    swarm = await startSwarm(2, { workers: 1 });
  });
  after(() => swarm.stop());

  it('has it once, has each node’s own folder, and restores it without the node that has read it', async () => {
    const [manager, worker] = swarm.engines;
    assert.ok(manager && worker);
    const path = (name: string) => join(manager.folder, name);
    for (const name of ['exported', 'share', 'own']) await mkdir(path(name));
    await writeFile(path('exported/file'), 'saved');
    for (const engine of swarm.engines) {
      await Promise.all([engine.importBusybox('shell:1'), importResticImage(engine)]);
      await runInNode(engine.node, 'mount', '--bind', path('exported'), path('share'));
      await runInNode(engine.node, 'mount', '-t', 'tmpfs', '/dev/sda1', path('own'));
      const mounts = ['share', 'own'].flatMap((name) => ['-v', `${path(name)}:/${name}`]);
      await engine.docker(
        'create',
        '--name=app',
        '--stop-timeout=1',
        ...mounts,
        'shell:1',
        'sleep',
        '1000',
      );
    }
    await worker.docker('start', 'app');
    const site = await IncrementalSite.make(manager);
    site.cluster.engines = [{ host: worker.host }];
    site.configure({ folders: { include: [path('share'), path('own')] } });
    const idOn = ({ hostname }: { hostname: string }, name: string) =>
      `folder/${hostname}${path(name)}`;

    const { ref, data } = await site.backUp();
    const folders = data.contents.map(({ id }) => id).filter((id) => id.startsWith('folder/'));
    const expected = [idOn(manager, 'own'), idOn(worker, 'own'), idOn(worker, 'share')];
    assert.deepEqual(folders.sort(), expected.sort());

    await worker.kill();
    site.cluster.engines = [];
    const selecting = (name: string) => ({
      only: [{ kind: 'folder', name: manager.hostname + path(name) }],
    });
    await rm(path('exported/file'));
    await site.fixture.restore(ref, site.cluster, { choices: selecting('share') });
    assert.equal(await readFile(path('exported/file'), 'utf8'), 'saved');

    await writeFile(path('exported/file'), 'newer');
    const choices = { ...selecting('share/file'), conflict: 'replace' as const };
    await site.fixture.restore(ref, site.cluster, { choices, safetyBackup: true });
    assert.equal(await readFile(path('exported/file'), 'utf8'), 'saved');
    await site.fixture.remove();
  });
});
