import { defined } from '../../core/defined';
import type { BackupScope } from '../../core/model';
import type { RunContext } from '../../core/ports';
import { unknownDumps } from './dumps/commands';
import type { Definition, SwarmManifest } from './archive/layout';
import type { DockerEngine } from '../shared/docker/engine/engine';
import type { NodeEngine, ReachedEngines } from '../shared/docker/cluster/engines';
import { newerManager, nodeOf, readDefinitions, type ClusterDefinitions } from './definitions';
import { swarmErrors } from '../shared/docker/cluster/errors';
import { heldServices } from '../shared/docker/cluster/heldServices';
import { excluded, isExcluded, leftNotes, missingVolumes, unreached, unread } from './leftOut';
import { isAutolocked, manifestHead, stackFiles, volumeEntry } from './manifest';
import { AUTOLOCK, raftNote } from './raftState';
import { unnamedMounts } from './unnamedVolumes';
import { liveGroups, pauseGroups, type VolumeGroup } from './pause/groups';
import { pauseRules, type PauseRules } from './pause/neverPaused';
import {
  servicesOf,
  unreadableVolumes,
  volumeSizes,
  type EngineOf,
  type VolumeSize,
} from './volumes';
import { choose, partsOf, type Part } from './scope';
import { planServiceParts, type ServiceParts } from './services';
import { nodeSchema } from '../shared/docker/cluster/wire';
import type { SwarmConnections } from './connections';
import { saysLeaderless, sharedHostNames } from '../shared/docker/cluster/nodes';

/** The time limit for measuring volumes. The backup does not wait for the result. */
const SIZES = 30;

/** Everything that is determined before the archive is written. */
export interface BackupPlan {
  manifest: SwarmManifest;
  definitions: Definition[];
  stacks: { name: string; yaml: string }[];
  /** Volumes to be read, in the manifest's order. */
  groups: VolumeGroup[];
  /** Which containers may be paused. Undefined for a live backup. */
  rules: PauseRules | undefined;
  /** The volume sizes by ID, without those that no engine reports in time. */
  sizes: Promise<ReadonlyMap<string, VolumeSize>>;
  /** The IDs of requested objects that can't be read. */
  incomplete: string[];
  engineOf: EngineOf;
  /** By node name. */
  engines: ReadonlyMap<string, DockerEngine>;
  /** The parts that are read from running services. */
  more: ServiceParts;
  raft: { engine: DockerEngine; path: string } | undefined;
  /** The Docker version. */
  version: string | undefined;
  /** Returns the estimated size in bytes, or undefined if the engines have not reported it. */
  size(): number | undefined;
}

/** Queries the engines and plans the backup. Throws if the request is impossible. */
export async function planBackup(
  connections: SwarmConnections,
  mode: 'live' | 'consistent',
  scope: BackupScope | undefined,
  context: RunContext,
): Promise<BackupPlan> {
  const { signal, log, clock } = context;
  const reached = await connections.reach(signal, log);
  const parts = partsOf(scope);
  const notes: string[] = [];
  const cluster = await readCluster(reached, parts, notes, signal);
  const chosen = choose(cluster.definitions, scope);
  notes.push(...chosen.notes);
  const services = servicesOf(cluster.definitions);
  notes.push(...heldServices(services), ...sharedNames(cluster.definitions));

  const withVolumes = parts.includes('volumes');
  const engines = new Map(reached.all.map((one) => [nodeOf(one, cluster.nodes), one.engine]));
  const engineOf: EngineOf = ({ node }) => engines.get(node ?? '') ?? reached.main.engine;
  const exclude = connections.connection.excludeVolumes ?? [];
  const { wanted, out: leftOut } = withVolumes
    ? volumesOf(chosen, scope, exclude)
    : { wanted: [], out: [] };
  const failed = await unreadableVolumes(wanted, engineOf, connections, context);
  const volumes = wanted.filter((volume) => !failed.has(volume));
  const newer = newerManager(reached.manager?.info.ServerVersion, cluster.definitions);
  if (newer !== undefined) {
    notes.push(`Settings that only a newer Docker knows may be missing: ${newer}.`);
  }
  const rules = mode === 'consistent' ? await rulesOf(connections, reached, cluster) : undefined;
  const groups =
    rules === undefined
      ? liveGroups(volumes)
      : await pauseGroups(volumes, cluster, reached, rules, signal);
  const out = [unread(failed), excluded(leftOut)];
  if (withVolumes) {
    out.push(await unreached(reached, cluster, chosen, exclude, signal));
    const left = out.flatMap((one) => one.left);
    notes.push(...out.flatMap(leftNotes), ...missingVolumes(chosen, services, left));
  }
  if (parts.includes('dumps') && chosen.only === undefined) {
    const unknown = unknownDumps(cluster.definitions, connections.connection.dumps);
    out.push(unknown);
    notes.push(...leftNotes(unknown));
  }
  const scoped = { parts, definitions: chosen.definitions, reached, engines, connections };
  const more = await planServiceParts(scoped, context);
  out.push(more.misnamed);
  notes.push(...more.notes, ...leftNotes(more.misnamed));
  const raft = parts.includes('raft') ? raftOf(reached, cluster) : undefined;
  if (raft !== undefined) {
    notes.push(HOT, raftNote(raft.manifest), ...(raft.manifest.autolock ? [AUTOLOCK] : []));
  }
  const definitions = chosen.definitions.filter(
    (one) => parts.includes('definitions') || volumes.includes(one),
  );
  const [reason] = failed.values();
  if (reason !== undefined && isNothing(definitions, volumes, raft)) throw reason;
  const { stacks, notes: stackNotes } = parts.includes('definitions')
    ? stackFiles(cluster.definitions, chosen)
    : { stacks: [], notes: [] };
  const unnamed = await unnamedMounts(volumes, engineOf, signal);
  let size: number | undefined;
  // Engines measure volumes file by file, which can take minutes.
  const sizes =
    volumes.length === 0
      ? Promise.resolve(new Map<string, VolumeSize>())
      : volumeSizes(reached, cluster.nodes, SIZES, signal).catch(() => new Map());
  if (raft === undefined) void sizes.then((known) => (size = sumOf(volumes, known)));
  const { name } = connections.cluster;
  return {
    manifest: {
      ...(await manifestHead(name, reached, cluster.definitions, clock, signal)),
      mode,
      parts: parts.filter((part) => !isUnused(part, more)),
      ...defined({ only: chosen.only }),
      definitions: countsOf(definitions),
      volumes: groups
        .flatMap((group) => group.volumes)
        .map((volume) => ({
          ...volumeEntry(volume, services),
          ...unnamed.get(volume.id),
        })),
      ...more.manifest,
      left: [...out.flatMap((one) => one.left), ...more.left],
      ...defined({ raft: raft?.manifest }),
      notes: [...notes, ...stackNotes],
    },
    definitions,
    stacks,
    groups,
    rules,
    sizes,
    incomplete: out.flatMap((one) => one.incomplete),
    engineOf,
    engines,
    more,
    raft,
    version: reached.main.info.ServerVersion,
    size: () => size,
  };
}

/** The volumes to be read, and those that the configuration leaves out. */
export function volumesOf(
  { definitions }: Pick<ClusterDefinitions, 'definitions'>,
  scope: BackupScope | undefined,
  exclude: readonly string[] = [],
): { wanted: Definition[]; out: Definition[] } {
  const volumes = definitions.filter(({ kind }) => kind === 'volume');
  const asked = (scope?.only ?? []).filter(({ kind }) => kind === 'volume');
  const isOut = ({ name, node = '' }: Definition) =>
    isExcluded(exclude, name, node) &&
    !asked.some((one) => one.name === name || one.name === `${node}/${name}`);
  return { wanted: volumes.filter((one) => !isOut(one)), out: volumes.filter(isOut) };
}

/** Empty parts are not listed in the manifest, so that released versions can read the backup. */
function isUnused(part: Part, { dumps }: ServiceParts): boolean {
  return part === 'dumps' && dumps.length === 0;
}

/** Determines which containers must never be paused, from how the engines and the vault are reached. */
export function rulesOf(
  connections: SwarmConnections,
  { all }: ReachedEngines,
  { definitions }: ClusterDefinitions,
): Promise<PauseRules> {
  const targets = all.flatMap(({ engine }) => connections.targetOf(engine) ?? []);
  const { neverPause = [] } = connections.connection;
  return pauseRules(targets, connections.vault, definitions, neverPause);
}

/** Whether the backup would contain only volume settings, and so nothing that was requested. */
export function isNothing(
  definitions: readonly Definition[],
  volumes: readonly Definition[],
  raft: BackupPlan['raft'],
): boolean {
  const isBare = definitions.every(({ kind }) => kind === 'volume');
  return isBare && volumes.length === 0 && raft === undefined;
}

const HOT =
  'The Raft state was copied while the engine was running: Docker does not promise that the copy can be read.';

/** Reads the definitions. If the swarm can't respond and is not needed, reads only the volumes. */
export async function readCluster(
  reached: ReachedEngines,
  parts: readonly string[],
  notes: string[],
  signal: AbortSignal,
): Promise<ClusterDefinitions> {
  const { main, manager } = reached;
  const needsSwarm = parts.includes('definitions') || parts.includes('raft');
  if (manager === undefined) {
    if (main.state === 'inactive') {
      if (parts.includes('raft')) throw noManager(main);
      notes.push(
        `The engine on ${main.node} is in no swarm: this backup contains its containers, networks and volumes.`,
      );
    } else if (needsSwarm) throw noManager(main);
  }
  try {
    return await readDefinitions(reached, signal);
  } catch (error) {
    if (!saysLeaderless(error)) throw error;
    if (needsSwarm) {
      throw swarmErrors.noLeader({
        message: `${main.engine.where} has no leader of its swarm, so it can't be asked for its definitions.`,
        next: 'Start enough managers, or back up only the volumes.',
        cause: error,
      });
    }
    notes.push('The swarm had no leader, so it is not known which services use the volumes.');
    return readDefinitions({ ...reached, manager: undefined }, signal);
  }
}

function noManager({ node, state, engine }: NodeEngine) {
  if (state === 'locked') {
    return swarmErrors.locked({
      message: `The swarm on ${node} (${engine.where}) is locked: it was restarted while autolock is on.`,
    });
  }
  const what = state === 'inactive' ? 'in no swarm' : state === 'active' ? 'a worker' : state;
  return swarmErrors.noManager({
    message: `The engine on ${node} (${engine.where}) is ${what}, and only a manager provides this.`,
  });
}

function raftOf({ manager, main }: ReachedEngines, { nodes, definitions }: ClusterDefinitions) {
  if (manager === undefined) throw noManager(main);
  const { info } = manager;
  const root = info.DockerRootDir;
  if (root === undefined || root === '') {
    throw swarmErrors.noRaftState({
      message: `The engine on ${manager.node} does not report its data root.`,
    });
  }
  const address = info.Swarm?.NodeAddr;
  const entry = {
    folder: 'raft' as const,
    node: nodeOf(manager, nodes),
    ...(address !== undefined && address !== '' && { address }),
    ...defined({ engineVersion: info.ServerVersion }),
    taken: 'hot' as const,
    autolock: isAutolocked(definitions),
  };
  return { engine: manager.engine, path: `${root.replace(/\/$/, '')}/swarm`, manifest: entry };
}

function sharedNames(all: readonly Definition[]): string[] {
  const nodes = all.filter(({ kind }) => kind === 'node');
  return sharedHostNames(nodes.map(({ value }) => nodeSchema.parse(value)));
}

function countsOf(definitions: readonly Definition[]): SwarmManifest['definitions'] {
  const counts: SwarmManifest['definitions'] = {};
  for (const { kind } of definitions) counts[kind] = (counts[kind] ?? 0) + 1;
  return counts;
}

function sumOf(
  volumes: readonly Definition[],
  sizes: ReadonlyMap<string, { bytes: number }>,
): number | undefined {
  let sum = 0;
  for (const { id } of volumes) {
    const size = sizes.get(id);
    if (size === undefined) return undefined;
    sum += size.bytes;
  }
  return sum === 0 ? undefined : sum;
}
