import { defined } from '../../core/defined';
import { containersSchema } from '../shared/docker/cluster/wire';
import type { DockerEngine } from '../shared/docker/engine/engine';
import type { Definition, SwarmManifest } from './archive/layout';
import type { EngineOf } from './volumes';

type Entry = SwarmManifest['volumes'][number];
/** The service that had an unnamed volume, and where. */
export type MountedBy = NonNullable<Entry['mountedBy']>;

/** Whether an engine chose the name of a volume (moby `volume/service`): nobody can mount it by that name later. */
export function isUnnamed(name: string): boolean {
  return /^[0-9a-f]{64}$/.test(name);
}

/**
 * Finds the services whose running tasks use unnamed volumes. No definition names these volumes, so without this a
 * restore could not give their content back to the service.
 *
 * @returns what the manifest says of them, by the volume's id
 */
export async function unnamedMounts(
  volumes: readonly Definition[],
  engineOf: EngineOf,
  signal: AbortSignal,
): Promise<Map<string, Pick<Entry, 'services' | 'mountedBy'>>> {
  const found = new Map<string, Pick<Entry, 'services' | 'mountedBy'>>();
  const unnamed = volumes.filter(({ name }) => isUnnamed(name));
  for (const engine of new Set(unnamed.map(engineOf))) {
    const mounts = await mountsOn(engine, signal);
    for (const volume of unnamed) {
      const mountedBy = engineOf(volume) === engine ? mounts.get(volume.name) : undefined;
      if (mountedBy !== undefined) {
        found.set(volume.id, { services: [mountedBy.service], mountedBy });
      }
    }
  }
  return found;
}

/** By the volume's name. During an update a task may run twice: the newer container counts. */
async function mountsOn(
  engine: DockerEngine,
  signal: AbortSignal,
): Promise<Map<string, MountedBy>> {
  const request = { purpose: 'see which services use unnamed volumes', signal };
  const containers = await engine.json('/containers/json', request, containersSchema);
  const byPlace = new Map<string, { volume: string; mountedBy: MountedBy }>();
  for (const { Labels, Mounts } of containers.sort((a, b) => (a.Created ?? 0) - (b.Created ?? 0))) {
    const service = Labels?.['com.docker.swarm.service.name'];
    const task = Labels?.['com.docker.swarm.task.name'];
    if (service === undefined || task === undefined) continue;
    const slot = slotOf(task);
    for (const { Name, Destination } of Mounts ?? []) {
      if (!Name || !Destination || !isUnnamed(Name)) continue;
      byPlace.set(JSON.stringify([service, Destination, slot]), {
        volume: Name,
        mountedBy: { service, path: Destination, ...defined({ slot }) },
      });
    }
  }
  return new Map([...byPlace.values()].map(({ volume, mountedBy }) => [volume, mountedBy]));
}

/** `2` of `web.2.k3x…`; tasks of global services have their node's id there. */
export function slotOf(task: string): number | undefined {
  const slot = /\.(\d{1,9})\.[^.]+$/.exec(task)?.[1];
  return slot === undefined ? undefined : Number(slot);
}
