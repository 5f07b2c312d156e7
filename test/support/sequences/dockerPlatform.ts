import { join } from 'node:path';
import { startRequestRelay } from '../../integration/incremental/support/requestRelay';
import { wipeEngine } from '../../integration/swarm/support/swarmFixture';
import { startEngine } from '../../programs/docker/engine';
import { makeFolders, runInNode } from '../../programs/docker/labNode';
import { importResticImage } from '../../programs/storage/restic';
import { waitFor } from '../../programs/wait';
import { ENCRYPTED } from '../clusterSite';
import { engineRequest } from '../swarm/engineApi';
import { mountDisk } from './application';
import type { Platform } from './platform';

/** Starts an engine with its volumes on a small disk. `base` is what Compose and Swarm have in common. */
export async function startDocker() {
  const engine = await startEngine({ hostname: 'node1' });
  const volumes = join(engine.dataRoot, 'volumes');
  await engine.stopDaemon();
  // Only the node sees the disk, so its data must not look local. Without a shared mount, dockerd would hide the disk.
  const [data = ''] = await makeFolders(engine.folder, 'node-data');
  await runInNode(engine.node, 'mount', '--bind', '--make-shared', data, engine.dataRoot);
  await mountDisk(engine.node, volumes);
  await engine.startDaemon();
  await Promise.all([engine.importBusybox('shell:1'), importResticImage(engine)]);
  const socket = join(engine.folder, 'relay.sock');
  const relay = await startRequestRelay({ path: socket }, { path: engine.socket });

  const list = async <T>(path: string, filters: object) =>
    (await engineRequest(
      engine.socket,
      'GET',
      `${path}?all=1&filters=${encodeURIComponent(JSON.stringify(filters))}`,
    )) as T[];

  /** The helpers of a killed command may still have the volume. */
  const deleteVolume = (place: string) =>
    waitFor(
      'a volume to be deleted',
      async () => {
        for (const { Id } of await list<{ Id: string }>('/containers/json', {
          volume: [`app_${place}`],
        }))
          await engineRequest(engine.socket, 'DELETE', `/containers/${Id}?force=1`);
        await engineRequest(engine.socket, 'DELETE', `/volumes/app_${place}?force=1`);
        return true;
      },
      { timeoutMs: 120_000 },
    );

  let host = 'node1';
  const restartAs = async (name: string) => {
    await engine.stopDaemon();
    await runInNode(engine.node, 'hostname', (host = name));
    await engine.startDaemon();
  };

  const base = {
    node: engine.node,
    disks: [volumes],
    selector: 'stack/app',
    changingRequests: 50,
    folderOf: (place) => join(volumes, `app_${place}`, '_data'),
    idsOf: (place) => [`volume/${host}/app_${place}`],
    async reset(seed: number) {
      await engine.startDaemon();
      await wipeEngine(engine);
      const storage = seed % 2 === 0 ? { ...ENCRYPTED, incremental: true } : { encryption: 'none' };
      return { host: `unix://${socket}`, ...storage };
    },
    restartEngine: () => restartAs(host),
    renameHost: () => restartAs(`${host}b`),
    onRequest(listener) {
      relay.onRequest = (request) => void listener(request);
    },
    async stop() {
      relay.stop();
      await engine.stop();
    },
  } satisfies Partial<Platform>;
  return { engine, base, list, deleteVolume, hostName: () => host };
}
