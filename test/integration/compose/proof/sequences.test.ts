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
  volumes: { a: {} },
};

describeSequences('Compose', async () => {
  const program = await ensureCompose(noLog);
  const { engine, base, list, deleteVolume } = await startDocker();
  const cwd = join(engine.folder, 'app');
  const disk = join(cwd, 'disk');
  const folder = join(disk, 'b');
  await mkdir(cwd);
  await mountDisk(engine.node, disk);
  await writeFile(join(cwd, 'compose.yaml'), JSON.stringify(PROJECT));
  const env = { PATH: process.env['PATH'], HOME: engine.folder, DOCKER_HOST: engine.host };
  const deleteFolder = () => runInNode(engine.node, 'rm', '-rf', folder);
  return {
    ...base,
    definition: docker,
    disks: [...base.disks, disk],
    folderOf: (place) => (place === 'a' ? base.folderOf(place) : folder),
    idOf: (place) => (place === 'a' ? base.idOf(place) : `folder/node1${folder}`),
    async reset(seed) {
      const entry = await base.reset(seed);
      await deleteFolder();
      return entry;
    },
    async start() {
      await run(program, ['up', '-d'], { cwd, env });
    },
    async remove(withPlaces) {
      await run(program, ['down'], { cwd, env });
      if (withPlaces) await Promise.all([deleteVolume('a'), deleteFolder()]);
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
