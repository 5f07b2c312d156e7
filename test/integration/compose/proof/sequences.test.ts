import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { docker } from '../../../../src/systems/docker/definition';
import { ensureCompose } from '../../../programs/docker/compose';
import { runInNode } from '../../../programs/docker/labNode';
import { noLog } from '../../../programs/log';
import { run } from '../../../programs/processes';
import {
  APPLICATION_COMMAND,
  JOURNAL_FOLDER,
  mountDisk,
} from '../../../support/sequences/application';
import { startDocker } from '../../../support/sequences/dockerPlatform';
import { describeSequences } from '../../../support/sequences/realWorld';

/** One place is a volume, and the other a mounted folder. */
const PROJECT = {
  services: {
    main: {
      image: 'shell:1',
      command: APPLICATION_COMMAND.map((word) => word.split('$').join('$$')),
      restart: 'always',
      stop_signal: 'SIGTERM',
      network_mode: 'none',
      volumes: [
        { type: 'volume', source: 'a', target: '/a' },
        './disk/b:/b',
        `${JOURNAL_FOLDER}:/journal`,
      ],
    },
  },
};

describeSequences('Compose', async () => {
  const program = await ensureCompose(noLog);
  const { engine, base, list, deleteVolume, hostName } = await startDocker();
  const cwd = join(engine.folder, 'app');
  const disk = join(cwd, 'disk');
  const folder = join(disk, 'b');
  await mkdir(cwd);
  await mountDisk(engine.node, disk);
  /** Stands in for a share: the folder outlasts the volume that is bound to it. */
  const share = join(disk, 'a');
  const bound = { driver_opts: { type: 'none', o: 'bind', device: share } };
  let hasShares = false;
  const env = { PATH: process.env['PATH'], HOME: engine.folder, DOCKER_HOST: engine.host };
  const deleteFolders = () => runInNode(engine.node, 'rm', '-rf', folder, share);
  return {
    ...base,
    definition: docker,
    disks: [...base.disks, disk],
    folderOf: (place) => (place === 'a' && !hasShares ? base.folderOf(place) : join(disk, place)),
    // A safety backup has a share without a volume as a folder.
    idsOf: (place) => [...base.idsOf(place), `folder/${hostName()}${join(disk, place)}`],
    async reset(seed, setting) {
      const entry = await base.reset(seed);
      await deleteFolders();
      ({ hasShares } = setting);
      const project = { ...PROJECT, volumes: { a: hasShares ? bound : {} } };
      await writeFile(join(cwd, 'compose.yaml'), JSON.stringify(project));
      return entry;
    },
    async start() {
      if (hasShares) await runInNode(engine.node, 'mkdir', '-p', share);
      await run(program, ['up', '-d'], { cwd, env });
    },
    async remove(removal) {
      await run(program, ['down'], { cwd, env });
      if (removal !== 'nothing') await deleteVolume('a');
      if (removal === 'files') await deleteFolders();
    },
    async isRunning() {
      const filters = {
        label: ['com.docker.compose.project=app'],
        status: ['running', 'restarting'],
      };
      return (await list('/containers/json', filters)).length > 0;
    },
  };
});
