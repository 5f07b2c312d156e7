import type { Note } from '../archive/notes';
import { defined } from '../../../core/util/defined';
import {
  type Definition,
  definitionId,
  type LeftOut,
  type LeftOutObject,
  type SwarmManifest,
} from '../archive/layout';
import type { ReachedEngines } from '../cluster/engines';
import { engineNodeName, type ClusterDefinitions } from '../inventory/readDefinitions';
import type { SwarmConnection } from '../config/schema';
import { pathMountsOf } from '../objects/folders/mounts';
import { isSkippedPath } from '../objects/folders/pathRules';
import { matchesPatterns } from '../../shared/pathPatterns';
import { objectText } from '../data/contents';
import type { BackupSelection } from '../inventory/scope';
import {
  mountedVolumes,
  mountMatchesVolume,
  parseServices,
  unreachedNodes,
  findUnreachedVolumes,
} from '../inventory/volumes';
import type { SwarmService } from '../engine/apiSchemas';
import { isExcluded } from '../inventory/existingPlaces';

/** Lists the requested volumes that could not be read. */
export function leftOutUnreadable(failed: ReadonlyMap<Definition, Error>): LeftOut {
  return {
    left: [...failed].map(([volume, { message }]) => leftOutVolume(volume, 'notKept', message)),
    incomplete: [...failed.keys()].map(({ id }) => id),
  };
}

/** Volumes that the configuration leaves out. */
export function leftOutExcluded(volumes: readonly Definition[]): LeftOut {
  const message = 'It was excluded at the time of the backup (`excludeVolumes`).';
  return { left: volumes.map((one) => leftOutVolume(one, 'notChosen', message)), incomplete: [] };
}

function leftOutVolume(
  { name, node }: Definition,
  reason: LeftOutObject['reason'],
  message: string,
): LeftOutObject {
  return { kind: 'volume', name, ...defined({ node }), reason, message };
}

/**
 * Lists the chosen volumes, mounted folders and nodes whose engines were not reached. They make the backup incomplete only if the engine
 * is configured and did not respond.
 */
export async function leftOutUnreachable(
  reached: ReachedEngines,
  cluster: ClusterDefinitions,
  { only, definitions }: BackupSelection,
  { excludeVolumes = [], folders = {} }: Pick<SwarmConnection, 'excludeVolumes' | 'folders'>,
  signal: AbortSignal,
): Promise<LeftOut> {
  const chosen = new Set(parseServices(definitions).map(({ Spec }) => Spec.Name));
  const isExcludedPath = matchesPatterns(folders.exclude ?? []);
  const usual = { dockerData: undefined, backupFolder: undefined };
  const paths = new Map(
    cluster.definitions.map((one) => [
      one.value['ID'],
      pathMountsOf(one)
        .filter(({ source }) => !isSkippedPath(source, usual) && !isExcludedPath(source, true))
        .map(({ source }) => source.replace(/^\//, '')),
    ]),
  );
  const unreachedFolders = [...paths.values()].some((names) => names.length > 0)
    ? await findUnreachedVolumes(reached, cluster, signal, ({ ID }) => paths.get(ID) ?? [])
    : [];
  const volumes = [
    ...(await findUnreachedVolumes(reached, cluster, signal))
      .filter(({ name, node }) => !isExcluded(excludeVolumes, name, node))
      .map((one) => ({ ...one, kind: 'volume' as const })),
    ...unreachedFolders.map((one) => ({ ...one, kind: 'folder' as const })),
  ].filter(({ services }) => only === undefined || services.some((one) => chosen.has(one)));
  const known = new Set(reached.all.map((engine) => engineNodeName(engine, cluster.nodes)));
  const unresponsive = reached.unreached.filter(
    ({ node }) => node === undefined || !known.has(node),
  );
  /** Finds the configured engine of a node. An engine without a node name could belong to any node. */
  const listedFor = (node: string) =>
    unresponsive.find((one) => one.node === node) ??
    unresponsive.find((one) => one.node === undefined);
  const reasonFor = (node: string, unlisted: string): Pick<LeftOutObject, 'reason' | 'message'> => {
    const engine = listedFor(node);
    return engine === undefined
      ? { reason: 'notReached', message: unlisted }
      : { reason: 'notKept', message: engine.reason };
  };
  // A node may stay drained for good, so the user can acknowledge it.
  const nodeReason = (node: string): Pick<LeftOutObject, 'reason' | 'message'> => {
    const engine = listedFor(node);
    if (engine?.runsNoTasks) return { reason: 'notReached', message: engine.reason };
    return reasonFor(
      node,
      'This node was not reached. Volumes that no service mounts are unknown.',
    );
  };
  const failed = unresponsive.filter(({ runsNoTasks }) => !runsNoTasks);
  const nodes = only === undefined ? unreachedNodes(reached, cluster.nodes) : [];
  const unknown = only === undefined && cluster.nodes.size === 0 ? unresponsive : [];
  return {
    left: [
      ...volumes.map(({ kind, node, name, services }): LeftOutObject => ({
        kind,
        name,
        node,
        ...reasonFor(node, `${node} was not reached, and ${services.join(', ')} may use it there.`),
      })),
      ...[...nodes, ...unknown.map(({ where, node }) => node ?? where)].map(
        (name): LeftOutObject => ({
          kind: 'node',
          name,
          ...nodeReason(name),
        }),
      ),
    ],
    incomplete: [
      ...volumes
        .filter(({ node }) => listedFor(node) !== undefined)
        .map(({ kind, name, node }) => definitionId(kind, name, node)),
      ...(only === undefined ? failed.map(({ where, node }) => `node/${node ?? where}`) : []),
    ],
  };
}

/** Returns one note for each object that was left out. That of a node includes its volumes and folders. */
export function leftOutNotes({ left }: Pick<LeftOut, 'left'>): Note[] {
  const isOn = (place: LeftOutObject, { kind, name }: LeftOutObject) =>
    kind === 'node' && place.node === name;
  return left
    .filter((object) => !left.some((node) => isOn(object, node)))
    .map((object) => {
      const names = [object, ...left.filter((place) => isOn(place, object))].map(objectText);
      const text = `Left out: ${names.join(', ')}. ${object.message}`;
      return { kind: 'leftOut', object: object.name, text };
    });
}

/** Returns notes on volumes that a chosen service mounts but that do not exist yet. */
export function missingVolumeNotes(
  { definitions }: BackupSelection,
  services: readonly SwarmService[],
  left: SwarmManifest['left'],
): string[] {
  const chosen = new Set(parseServices(definitions).map(({ ID }) => ID));
  const volumes = definitions.filter(({ kind }) => kind === 'volume').map(({ name }) => name);
  const known = [...volumes, ...left.map(({ name }) => name)];
  return services
    .filter(({ ID }) => chosen.has(ID))
    .flatMap((service) =>
      mountedVolumes(service)
        .filter(
          (source) => !known.some((name) => name === source || mountMatchesVolume(source, name)),
        )
        .map(
          (source) =>
            `Volume ${source} of service ${service.Spec.Name} was not found on any connected engine.`,
        ),
    );
}
