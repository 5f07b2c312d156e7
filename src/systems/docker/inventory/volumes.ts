import * as z from 'zod';
import { isCancellation, type ClusterBackupError } from '../../../core/errors';
import type { RunContext } from '../../../core/ports';
import { textAt, valueAt } from '../../shared/jsonValues';
import type { ReachedEngines } from '../cluster/engines';
import { serviceSchema, volumeSchema, type SwarmService } from '../engine/apiSchemas';
import type { DockerEngine } from '../engine/engine';
import { definitionId, type Definition } from '../archive/layout';
import type { DockerConnections } from '../cluster/connections';
import { engineNodeName, type ClusterDefinitions } from './readDefinitions';
import { retryEach } from '../cluster/volumeRetries';
import { listTasks } from './runningTasks';

/** Returns the engine that stores a volume. */
export type EngineOf = (volume: Definition) => DockerEngine;

/** A volume that a service mounts on a node whose engine was not reached. */
interface UnreachedVolume {
  node: string;
  /** The source in the service's mount. A template that differs for each start, such as `{{.Task.ID}}`, stays. */
  name: string;
  services: string[];
}

/**
 * Lists the names of the volumes that a service mounts. Templates are not expanded, and unnamed volumes are left out.
 */
export function mountedVolumes(service: SwarmService): string[] {
  const mounts = service.Spec.TaskTemplate?.ContainerSpec?.Mounts ?? [];
  return mounts.flatMap(({ Type, Source }) =>
    (Type === 'volume' || Type === 'cluster') && Source ? [Source] : [],
  );
}

/** Whether a mount's source can refer to a volume. Templates match any text. */
export function mountMatchesVolume(source: string, volume: string): boolean {
  if (!source.includes('{{')) return source === volume;
  const parts = source
    .split(/\{\{.*?\}\}/)
    .map((part) => part.replace(/[.*+?^${}()|[\]\\]/g, '\\$&'));
  return new RegExp(`^${parts.join('.+')}$`).test(volume);
}

/** Fills in the task's slot. That of a global service is the ID of its node (swarmkit `template/context.go`). */
export function sourceForTask(source: string, task: unknown): string {
  const slot = valueAt(task, 'Slot');
  const text = typeof slot === 'number' ? String(slot) : (textAt(task, 'NodeID') ?? '');
  return source.replace(/\{\{\s*\.Task\.Slot\s*\}\}/g, text);
}

/** Returns the services that mount a volume with this name. */
export function servicesMounting(
  services: readonly SwarmService[],
  volume: string,
): SwarmService[] {
  return services.filter((service) =>
    mountedVolumes(service).some((source) => mountMatchesVolume(source, volume)),
  );
}

/** The services among definitions, parsed. */
export function parseServices(definitions: readonly Definition[]): SwarmService[] {
  return definitions
    .filter(({ kind }) => kind === 'service')
    .map(({ value }) => serviceSchema.parse(value));
}

/**
 * Finds the volumes that services mount on nodes without a reachable engine, from the tasks on those nodes.
 *
 * @param sourcesOf lists other mounts instead of volumes
 */
export async function findUnreachedVolumes(
  reached: ReachedEngines,
  { definitions, nodes }: ClusterDefinitions,
  signal: AbortSignal,
  sourcesOf: (service: SwarmService) => string[] = mountedVolumes,
): Promise<UnreachedVolume[]> {
  if (reached.manager === undefined || unreachedNodes(reached, nodes).length === 0) return [];
  const services = new Map(parseServices(definitions).map((service) => [service.ID, service]));
  const reachedIds = new Set(reached.all.map(({ nodeId }) => nodeId));
  const found = new Map<string, UnreachedVolume>();
  for (const task of await listTasks(reached.manager.engine, signal)) {
    const { ServiceID, NodeID } = task;
    const service = services.get(ServiceID ?? '');
    if (service === undefined || !NodeID || reachedIds.has(NodeID)) continue;
    const node = nodes.get(NodeID);
    // The history still has the tasks of a node that was removed.
    if (node === undefined) continue;
    for (const source of sourcesOf(service)) {
      const name = sourceForTask(source, task)
        .replace(/\{\{\s*\.Service\.Name\s*\}\}/g, service.Spec.Name)
        .replace(/\{\{\s*\.Node\.Hostname\s*\}\}/g, node)
        .replace(/\{\{\s*\.Node\.ID\s*\}\}/g, NodeID);
      const key = `${node}/${name}`;
      const volume = found.get(key) ?? { node, name, services: [] };
      if (!volume.services.includes(service.Spec.Name)) volume.services.push(service.Spec.Name);
      found.set(key, volume);
    }
  }
  return [...found.values()];
}

/** Lists the names of the nodes without a reachable engine. */
export function unreachedNodes(
  reached: ReachedEngines,
  nodes: ReadonlyMap<string, string>,
): string[] {
  const reachedIds = new Set(reached.all.map(({ nodeId }) => nodeId));
  return [...nodes].flatMap(([id, name]) => (reachedIds.has(id) ? [] : [name]));
}

const listSchema = z.array(volumeSchema).nullish();
/**
 * The field is `Volumes` before API 1.52, and `VolumeUsage` from then on, which has items only in a verbose request
 * (moby api/types/system/disk_usage.go).
 */
const usageSchema = z.looseObject({
  Volumes: listSchema,
  VolumeUsage: z.looseObject({ Items: listSchema }).nullish(),
});

export interface VolumeSize {
  /** Bytes on the disk. */
  bytes: number;
  /** The number of containers that use the volume. */
  users: number;
}

/**
 * Asks the engines for their volumes' sizes, by volume ID. Engines measure file by file, and old ones also measure
 * images and containers. Engines that take longer than `timeoutSeconds` are left out.
 */
export async function readVolumeSizes(
  reached: ReachedEngines,
  nodes: ReadonlyMap<string, string>,
  timeoutSeconds: number,
  signal: AbortSignal,
): Promise<Map<string, VolumeSize>> {
  const sizes = new Map<string, VolumeSize>();
  await Promise.all(
    reached.all.map(async (engine) => {
      try {
        const request = {
          purpose: 'say how large its volumes are',
          query: { type: 'volume', verbose: true },
          timeout: timeoutSeconds,
          signal,
        };
        // dockerode's `df` drops the query.
        const usage = await engine.engine.json('/system/df', request, usageSchema);
        for (const { Name, UsageData } of usage.VolumeUsage?.Items ?? usage.Volumes ?? []) {
          const bytes = Number(UsageData?.Size ?? -1);
          if (bytes < 0) continue;
          const id = definitionId('volume', Name, engineNodeName(engine, nodes));
          sizes.set(id, { bytes, users: UsageData?.RefCount ?? 0 });
        }
      } catch (error) {
        // Sizes are optional, so only a cancellation is passed on.
        if (signal.aborted || isCancellation(error)) throw error;
      }
    }),
  );
  return sizes;
}

/**
 * Tries to mount the volumes stored outside the engine's folder: those of plugins and remote file systems. The manifest
 * lists the contents in advance, so this must be known before the archive is written.
 *
 * @returns the volumes that can't be read, with their errors
 */
export async function findUnreadableVolumes(
  candidates: readonly Definition[],
  engineOf: EngineOf,
  connections: DockerConnections,
  context: RunContext,
): Promise<Map<Definition, ClusterBackupError>> {
  const external = candidates.filter((volume) => !isLocalFolder(volume));
  if (external.length === 0) return new Map();
  const helpers = connections.helpersFor('backup', context.log);
  const { signal } = context;
  const tryMount = async (volume: Definition) => {
    const helper = await helpers.on(engineOf(volume));
    await helper.use({ volume: volume.name }, signal, (id) => helper.probe(id, signal));
  };
  return await retryEach(external, tryMount, connections.retryDelaysMs, context);
}

/** Whether a volume is a plain folder in the engine's data root. */
export function isLocalFolder({ value }: Definition): boolean {
  const { Driver, Options } = volumeSchema.parse(value);
  return Driver === 'local' && Object.keys(Options ?? {}).length === 0;
}
