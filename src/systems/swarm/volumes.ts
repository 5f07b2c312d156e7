import * as z from 'zod';
import { isCancellation, type ClusterBackupError } from '../../core/errors';
import type { RunContext } from '../../core/ports';
import type { ReachedEngines } from '../shared/docker/cluster/engines';
import { RunHelpers } from '../shared/docker/cluster/helperContainers';
import {
  serviceSchema,
  tasksSchema,
  volumeSchema,
  type SwarmService,
} from '../shared/docker/cluster/wire';
import type { DockerEngine } from '../shared/docker/engine/engine';
import { definitionId, type Definition } from './archive/layout';
import type { SwarmConnections } from './connections';
import { nodeOf, type ClusterDefinitions } from './definitions';
import { tryEach } from './retries';

/** Engines by the volume that lies there. */
export type EngineOf = (volume: Definition) => DockerEngine;

/** A volume that a service mounts on a node whose engine was not reached. */
interface UnreachedVolume {
  node: string;
  /** As the service names it; may hold a template, e.g. `data-{{.Task.Slot}}`. */
  name: string;
  services: string[];
}

/** Names of the volumes a service mounts, templates unfilled; those without a name are left out. */
export function mountedVolumes(service: SwarmService): string[] {
  const mounts = service.Spec.TaskTemplate?.ContainerSpec?.Mounts ?? [];
  return mounts.flatMap(({ Type, Source }) =>
    (Type === 'volume' || Type === 'cluster') && Source ? [Source] : [],
  );
}

/** Tells whether a mount's name can be that volume: templates stand for any text. */
export function namesVolume(source: string, volume: string): boolean {
  if (!source.includes('{{')) return source === volume;
  const parts = source
    .split(/\{\{.*?\}\}/)
    .map((part) => part.replace(/[.*+?^${}()|[\]\\]/g, '\\$&'));
  return new RegExp(`^${parts.join('.+')}$`).test(volume);
}

/** Those of the services that mount a volume of that name. */
export function usersOf(services: readonly SwarmService[], volume: string): SwarmService[] {
  return services.filter((service) =>
    mountedVolumes(service).some((source) => namesVolume(source, volume)),
  );
}

/** The services among definitions, parsed. */
export function servicesOf(definitions: readonly Definition[]): SwarmService[] {
  return definitions
    .filter(({ kind }) => kind === 'service')
    .map(({ value }) => serviceSchema.parse(value));
}

/** Volumes that services mount on nodes that no given engine reaches, by the nodes' tasks. */
export async function unreachedVolumes(
  reached: ReachedEngines,
  { definitions, nodes }: ClusterDefinitions,
  signal: AbortSignal,
): Promise<UnreachedVolume[]> {
  if (reached.manager === undefined) return [];
  const services = new Map(servicesOf(definitions).map((service) => [service.ID, service]));
  const seen = new Set(reached.all.map(({ nodeId }) => nodeId));
  const found = new Map<string, UnreachedVolume>();
  for (const { ServiceID, NodeID } of await listTasks(reached.manager.engine, signal)) {
    const service = services.get(ServiceID ?? '');
    if (service === undefined || !NodeID || seen.has(NodeID)) continue;
    const node = nodes.get(NodeID) ?? NodeID;
    for (const name of mountedVolumes(service)) {
      const key = `${node}/${name}`;
      const volume = found.get(key) ?? { node, name, services: [] };
      if (!volume.services.includes(service.Spec.Name)) volume.services.push(service.Spec.Name);
      found.set(key, volume);
    }
  }
  return [...found.values()];
}

/** Names of the nodes that no given engine reaches. */
export function unreachedNodes(
  reached: ReachedEngines,
  nodes: ReadonlyMap<string, string>,
): string[] {
  const seen = new Set(reached.all.map(({ nodeId }) => nodeId));
  return [...nodes].flatMap(([id, name]) => (seen.has(id) ? [] : [name]));
}

/** Tasks, of one service or of all; those that have ended included as far as the swarm remembers them. */
export async function listTasks(engine: DockerEngine, signal: AbortSignal, service?: string) {
  const query = service === undefined ? {} : { filters: JSON.stringify({ service: [service] }) };
  const request = { purpose: 'list its tasks', query, signal };
  return engine.json('/tasks', request, tasksSchema);
}

const listSchema = z.array(volumeSchema).nullish();
/**
 * `Volumes` up to API 1.52; `VolumeUsage` from then on, its items only where details are asked for (moby
 * api/types/system/disk_usage.go).
 */
const usageSchema = z.looseObject({
  Volumes: listSchema,
  VolumeUsage: z.looseObject({ Items: listSchema }).nullish(),
});

export interface VolumeSize {
  /** Bytes on the disk. */
  bytes: number;
  /** Containers that use it. */
  users: number;
}

/**
 * What the engines say of their volumes' sizes, by id of the volume. An engine counts file by file, and old ones count
 * images and containers too: those that take longer than `seconds` are left out.
 */
export async function volumeSizes(
  reached: ReachedEngines,
  nodes: ReadonlyMap<string, string>,
  seconds: number,
  signal: AbortSignal,
): Promise<Map<string, VolumeSize>> {
  const sizes = new Map<string, VolumeSize>();
  await Promise.all(
    reached.all.map(async (engine) => {
      try {
        const request = {
          purpose: 'say how large its volumes are',
          query: { type: 'volume', verbose: true },
          timeout: seconds,
          signal,
        };
        const said = await engine.engine.json('/system/df', request, usageSchema);
        for (const { Name, UsageData } of said.VolumeUsage?.Items ?? said.Volumes ?? []) {
          const bytes = Number(UsageData?.Size ?? -1);
          if (bytes < 0) continue;
          const id = definitionId('volume', Name, nodeOf(engine, nodes));
          sizes.set(id, { bytes, users: UsageData?.RefCount ?? 0 });
        }
      } catch (error) {
        // Nothing hangs on it; what stops the whole does stop it.
        if (signal.aborted || isCancellation(error)) throw error;
      }
    }),
  );
  return sizes;
}

/**
 * Tries to mount the volumes that an engine does not keep in its own folder: of plugins, and of far file systems. The
 * archive says beforehand which contents follow, so this is found out before its first byte.
 *
 * @returns why the others can't be read
 */
export async function unreadableVolumes(
  candidates: readonly Definition[],
  engineOf: EngineOf,
  connections: SwarmConnections,
  context: RunContext,
): Promise<Map<Definition, ClusterBackupError>> {
  const far = candidates.filter((volume) => !isPlain(volume));
  if (far.length === 0) return new Map();
  const helpers = new RunHelpers(connections.journals, 'backup', context.log);
  try {
    const { signal } = context;
    const tryMount = async (volume: Definition) => {
      const helper = await helpers.on(engineOf(volume));
      await helper.use({ volume: volume.name }, signal, (id) => helper.probe(id, signal));
    };
    return await tryEach(far, tryMount, connections.pauses, context);
  } finally {
    await helpers.close();
  }
}

/** A folder below the engine's data root. */
function isPlain({ value }: Definition): boolean {
  const { Driver, Options } = volumeSchema.parse(value);
  return Driver === 'local' && Object.keys(Options ?? {}).length === 0;
}
