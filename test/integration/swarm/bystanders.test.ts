import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { importRelayImage } from '../../programs/docker/nodeImage';
import { startSwarm } from '../../programs/docker/swarm';
import { temporaryFolder } from '../../programs/folders';
import { recordEngine, recordSwarm, untilRelayIsGone } from '../../support/bystanders/docker';
import { recordFolder } from '../../support/bystanders/files';
import { operationsOnCluster } from '../../support/bystanders/operations';
import { combineRecorders } from '../../support/bystanders/watch';
import { createService, inVolume } from './support/adapterFixture';

const IDLE = 'trap exit TERM; sleep 100000 & wait';

describe('A swarm’s service beside a volume of the same name, a mounted folder and other services', function () {
  this.timeout(600_000);
  const selection: string[] = [];
  operationsOnCluster(
    async () => {
      const swarm = await startSwarm(2, { workers: 1 });
      const [manager = assert.fail(), worker = assert.fail()] = swarm.engines;
      const folder = await temporaryFolder('swarm-bystanders');
      const logs = join(folder.path, 'logs');
      await mkdir(logs);
      await importRelayImage(swarm.engines);
      for (const engine of swarm.engines) await engine.importBusybox('shell:1');
      await writeFile(join(folder.path, 'value'), 'value');
      for (const kind of ['config', 'secret'])
        await manager.docker(kind, 'create', 'site', join(folder.path, 'value'));
      const data = ['--mount', 'type=volume,source=data,target=/data'];
      const onWorker = ['--constraint', 'node.role==worker'];
      await createService(manager, 'web', [...data, ...onWorker], ['sh', '-c', IDLE]);
      // A second copy of this service would have the engine's socket, and leave a trace in the folder.
      await createService(
        manager,
        'web-old',
        [
          ...['--mode', 'global', '--constraint', 'node.role==manager', '--config', 'site'],
          ...['--mount', `type=bind,source=${logs},target=/logs`],
          ...['--mount', `type=bind,source=${manager.socket},target=/docker.sock`],
        ],
        ['sh', '-c', `hostname >> /logs/starts; ${IDLE}`],
      );
      selection.push(`volume/${worker.hostname}/data`, 'service/web');
      const record = combineRecorders(
        () => recordSwarm(manager),
        () => recordEngine(manager),
        () => recordEngine(worker),
        () => recordFolder(`folder/${manager.hostname}${logs}`, logs),
      );
      return {
        entry: { system: 'swarm', host: manager.host, relay: true, folders: { include: [logs] } },
        env: { PATH: `${join(manager.program, '..')}:${process.env['PATH']}` },
        record: () => untilRelayIsGone(swarm.engines).then(record),
        async write(value) {
          for (const engine of swarm.engines)
            await inVolume(engine, 'data', `echo ${value} | tee f > ${value}`);
          await writeFile(join(logs, value), value);
          const label = ['--label-add', `value=${value}`];
          for (const service of ['web', 'web-old'])
            await manager.docker('service', 'update', '--detach', ...label, service);
          await manager.docker('node', 'update', ...label, worker.hostname);
        },
        stop: () => swarm.stop().then(folder.remove),
      };
    },
    { selection, undo: ['service/web-old'] },
  );
});
