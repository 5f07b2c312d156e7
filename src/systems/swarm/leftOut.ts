import { defined } from '../../core/defined';
import { definitionId, type Definition, type SwarmManifest } from './archive/layout';
import type { ReachedEngines } from '../shared/docker/cluster/engines';
import { nodeOf, type ClusterDefinitions } from './definitions';
import type { Chosen } from './scope';
import {
  mountedVolumes,
  namesVolume,
  servicesOf,
  unreachedNodes,
  unreachedVolumes,
} from './volumes';
import type { SwarmService } from '../shared/docker/cluster/wire';
import type { Left, LeftOut } from './archive/layout';

/** Lists the requested volumes that could not be read. */
export function unread(failed: ReadonlyMap<Definition, Error>): LeftOut {
  return {
    left: [...failed].map(([volume, { message }]) => leftVolume(volume, 'notKept', message)),
    incomplete: [...failed.keys()].map(({ id }) => id),
  };
}

/** Volumes that the configuration leaves out. */
export function excluded(volumes: readonly Definition[]): LeftOut {
  const message = 'The configuration leaves it out (`excludeVolumes`).';
  return { left: volumes.map((one) => leftVolume(one, 'notChosen', message)), incomplete: [] };
}

function leftVolume({ name, node }: Definition, reason: Left['reason'], message: string): Left {
  return { kind: 'volume', name, ...defined({ node }), reason, message };
}

/** Whether `excludeVolumes` matches a volume, by its name or as `node/name`. `*` stands for any text. */
export function isExcluded(patterns: readonly string[], name: string, node: string): boolean {
  return patterns.some(
    (pattern) => matchesName(pattern, name) || matchesName(pattern, `${node}/${name}`),
  );
}

/** Whether a pattern from the configuration matches a name. `*` stands for any text without a slash. */
export function matchesName(pattern: string, name: string): boolean {
  const text = pattern.replace(/[.+?^${}()|[\]\\]/g, '\\$&').replaceAll('*', '[^/]*');
  return new RegExp(`^${text}$`).test(name);
}

/**
 * Lists the chosen volumes and nodes whose engines were not reached. They make the backup incomplete only if the engine
 * is configured and did not respond.
 */
export async function unreached(
  reached: ReachedEngines,
  cluster: ClusterDefinitions,
  { only, definitions }: Chosen,
  exclude: readonly string[],
  signal: AbortSignal,
): Promise<LeftOut> {
  const chosen = new Set(servicesOf(definitions).map(({ Spec }) => Spec.Name));
  const volumes = (await unreachedVolumes(reached, cluster, signal)).filter(
    ({ name, node, services }) =>
      !isExcluded(exclude, name, node) &&
      (only === undefined || services.some((service) => chosen.has(service))),
  );
  const known = new Set(reached.all.map((engine) => nodeOf(engine, cluster.nodes)));
  const silent = reached.unreached.filter(({ node }) => node === undefined || !known.has(node));
  /** Finds the configured engine of a node. An engine without a node name could belong to any node. */
  const listedFor = (node: string) =>
    silent.find((one) => one.node === node) ?? silent.find((one) => one.node === undefined);
  const why = (node: string, unlisted: string): Pick<Left, 'reason' | 'message'> => {
    const engine = listedFor(node);
    return engine === undefined
      ? { reason: 'notReached', message: unlisted }
      : { reason: 'notKept', message: `Its engine did not respond: ${engine.reason}` };
  };
  const nodes = only === undefined ? unreachedNodes(reached, cluster.nodes) : [];
  const unknown = only === undefined && cluster.nodes.size === 0 ? silent : [];
  return {
    left: [
      ...volumes.map(({ node, name, services }): Left => ({
        kind: 'volume',
        name,
        node,
        ...why(
          node,
          `No configured engine is on ${node}, where ${services.join(', ')} may use it.`,
        ),
      })),
      ...[...nodes, ...unknown.map(({ where, node }) => node ?? where)].map((name): Left => ({
        kind: 'node',
        name,
        ...why(
          name,
          'No configured engine is on this node. Volumes that no service mounts are unknown.',
        ),
      })),
    ],
    incomplete: [
      ...volumes
        .filter(({ node }) => listedFor(node) !== undefined)
        .map(({ name, node }) => definitionId('volume', name, node)),
      ...(only === undefined ? silent.map(({ where, node }) => `node/${node ?? where}`) : []),
    ],
  };
}

/** Returns one note for each object that was left out. */
export function leftNotes({ left }: LeftOut): string[] {
  return left.map(({ kind, name, node, message }) => {
    const where = node === undefined ? '' : ` on ${node}`;
    return `Left out: ${kind} ${name}${where}. ${message}`;
  });
}

/** Returns notes on volumes that a chosen service mounts but that do not exist yet. */
export function missingVolumes(
  { definitions }: Chosen,
  services: readonly SwarmService[],
  left: SwarmManifest['left'],
): string[] {
  const chosen = new Set(servicesOf(definitions).map(({ ID }) => ID));
  const volumes = definitions.filter(({ kind }) => kind === 'volume').map(({ name }) => name);
  const known = [...volumes, ...left.map(({ name }) => name)];
  return services
    .filter(({ ID }) => chosen.has(ID))
    .flatMap((service) =>
      mountedVolumes(service)
        .filter((source) => !known.some((name) => name === source || namesVolume(source, name)))
        .map(
          (source) =>
            `Volume ${source} of service ${service.Spec.Name} was not found on any connected engine.`,
        ),
    );
}
