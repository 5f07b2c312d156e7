import { defined } from '../../../core/util/defined';
import { containersSchema } from '../engine/apiSchemas';
import { callEngine } from '../engine/callEngine';
import type { DockerEngine } from '../engine/engine';
import type { Definition, SwarmManifest } from '../archive/layout';
import type { EngineOf } from './volumes';

type Entry = SwarmManifest['volumes'][number];
/** The service that mounted an unnamed volume, and at which path. */
export type MountedBy = NonNullable<Entry['mountedBy']>;

/** Whether the engine generated a volume's name (moby `volume/service`). Nothing mounts it by that name later. */
export function isUnnamedVolume(name: string): boolean {
  return /^[0-9a-f]{64}$/.test(name);
}

/**
 * Finds the services whose running tasks use unnamed volumes. No definition refers to these volumes, so a restore needs
 * this to give their content back to the service.
 *
 * @returns the manifest fields, by volume ID
 */
export async function findUnnamedMounts(
  volumes: readonly Definition[],
  engineOf: EngineOf,
  signal: AbortSignal,
): Promise<Map<string, Pick<Entry, 'services' | 'mountedBy'>>> {
  const found = new Map<string, Pick<Entry, 'services' | 'mountedBy'>>();
  const unnamed = volumes.filter(({ name }) => isUnnamedVolume(name));
  for (const engine of new Set(unnamed.map(engineOf))) {
    const mounts = await readUnnamedMounts(engine, signal);
    for (const volume of unnamed) {
      const mountedBy = engineOf(volume) === engine ? mounts.get(volume.name) : undefined;
      if (mountedBy !== undefined) {
        found.set(volume.id, { services: [mountedBy.service], mountedBy });
      }
    }
  }
  return found;
}

/** Returns the mounts by volume name. During an update a task may run twice, and the newer container counts. */
async function readUnnamedMounts(
  engine: DockerEngine,
  signal: AbortSignal,
): Promise<Map<string, MountedBy>> {
  const request = { purpose: 'see which services use unnamed volumes', signal };
  const containers = await callEngine(
    engine,
    (docker) => docker.listContainers(),
    request,
    containersSchema,
  );
  const byMountPoint = new Map<string, { volume: string; mountedBy: MountedBy }>();
  for (const { Labels, Mounts } of containers.sort((a, b) => (a.Created ?? 0) - (b.Created ?? 0))) {
    const service = Labels?.['com.docker.swarm.service.name'];
    const task = Labels?.['com.docker.swarm.task.name'];
    if (service === undefined || task === undefined) continue;
    const slot = taskSlotOf(task);
    for (const { Name, Destination } of Mounts ?? []) {
      if (!Name || !Destination || !isUnnamedVolume(Name)) continue;
      byMountPoint.set(JSON.stringify([service, Destination, slot]), {
        volume: Name,
        mountedBy: { service, path: Destination, ...defined({ slot }) },
      });
    }
  }
  return new Map([...byMountPoint.values()].map(({ volume, mountedBy }) => [volume, mountedBy]));
}

/** Returns `2` for `web.2.k3x…`. Tasks of global services have a node ID instead of a slot. */
export function taskSlotOf(task: string): number | undefined {
  const slot = /\.(\d{1,9})\.[^.]+$/.exec(task)?.[1];
  return slot === undefined ? undefined : Number(slot);
}
