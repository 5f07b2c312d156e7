import { storeNotes, type Note } from '../archive/notes';
import { isPodman } from '../images/engineImages';
import { assertContentCount } from '../../../core/incremental/contentCount';
import { defined } from '../../../core/util/defined';
import { applicableEntries } from '../../../core/model/sheet';
import { readServiceUses, type ServiceUses } from '../inventory/serviceUses';
import type { Manifest } from '../../../core/model/model';
import type { BackupRequest, RunContext } from '../../../core/ports';
import { hasCode, messageOf } from '../../../core/errors';
import { markedPlaces } from '../../../core/model/restoreRecord';
import { unknownDumps } from '../data/dumps/dumpCommands';
import {
  type Definition,
  type LeftOut,
  type SwarmManifest,
  sharesOf,
  streamsOf,
} from '../archive/layout';
import { versionFor } from '../archive/versions';
import {
  incrementalPlanOf,
  type IncrementalPlan,
} from '../data/incremental/backup/incrementalPlan';
import type { DockerEngine } from '../engine/engine';
import type { NodeEngine, ReachedEngines } from '../cluster/engines';
import {
  newerManagerText,
  engineNodeName,
  readDefinitions,
  sortDefinitions,
  type ClusterDefinitions,
} from '../inventory/readDefinitions';
import { swarmErrors } from '../errors';
import { stoppedServiceWarnings } from '../cluster/stoppedServices';
import { ensureHelperImage } from '../data/incremental/backup/helperImage';
import { leftOutNotes } from './leftOut';
import { engineLookupOf, planContents, readPauseRules, type ContentsPlan } from './planContents';
import { isAutolocked, manifestHead, buildStackFiles } from './manifest';
import { AUTOLOCK_NOTE, raftNote } from '../swarm/raftState';
import { addProjectFiles } from '../compose/files/addProjectFiles';
import { leftOutBuildFolders } from '../compose/files/buildFolders';
import { planProjectFiles } from '../compose/files/planFiles';
import type { ContentSizes } from '../data/pause/pauseLimit';
import type { PauseRules } from '../data/pause/pauseRules';
import { parseServices, type EngineOf } from '../inventory/volumes';
import { resolveBackupScope, requestedParts, type BackupPart } from '../inventory/scope';
import { type StagedGroups, contentOrder, stageGroups, withShortPauses } from './planStages';
import { withBuilds } from '../images/serviceBuilds';
import { planServiceParts, type ServiceParts } from './serviceParts';
import { nodeSchema } from '../engine/apiSchemas';
import type { DockerConnections } from '../cluster/connections';
import { checkClusterType } from '../swarm/withoutSwarm';
import { sharedHostNameNotes } from '../cluster/nodeNames';
import { isLeaderlessError } from '../cluster/nodes';
import type { Omission } from '../objects/omissions';
import { nodeIdsOf } from '../../../core/protection/renamedNodes';
import { findNodes, isRecentDocker } from '../inventory/foundNodes';
import type { FoundNodes } from '../../../core/model/inventory';
import { isOnThisMachine } from '../data/folders/machine';
import { withSharesOnce } from './shares';
import { excludedOf } from '../data/volumePaths';
import { excludeInVolumes } from './excludeInVolumes';

/** Up to this total size, an incremental backup without databases and excluded paths has its images in its file. */
const SMALL_IMAGES_BYTES = 10e6;

/** Everything that is determined before the archive is written. */
export interface BackupPlan extends Pick<
  ContentsPlan,
  'groups' | 'rules' | 'sizes' | 'unusedExclusions'
> {
  manifest: SwarmManifest;
  /** The same as `groups`. */
  staged: StagedGroups;
  definitions: Definition[];
  stacks: { name: string; yaml: string }[];
  /** For the manifest of a whole backup: the included and the undecided folders. */
  folders: Manifest['folders'];
  /** The IDs of requested objects that can't be read. */
  incomplete: string[];
  /** The folders and files that are skipped, besides those in the manifest's `left`. */
  omissions: Omission[];
  /** The places that an unfinished restore has begun to write. */
  marked: string[];
  /** Set if the volumes, folders and dumps go to repositories. */
  incremental: IncrementalPlan | undefined;
  /** Set if containers may be paused for SQLite files, also in a live backup. */
  pauseRules: PauseRules | undefined;
  engineOf: EngineOf;
  nodes: Required<FoundNodes>;
  /** By node name. */
  engines: ReadonlyMap<string, DockerEngine>;
  /** Docker 24 or later, which mounts a folder without the file systems below it, and reports when a volume was created. */
  recentEngines: ReadonlyMap<string, DockerEngine>;
  /** The engine that runs on this machine, if there is one. Docker Desktop has a virtual machine, with other mounts. */
  local: DockerEngine | undefined;
  /** The parts that are read from running services. */
  serviceParts: ServiceParts;
  /** By the ID of a volume. */
  serviceUses: ServiceUses;
  /** The fields that the configuration lacks to store the values of a swarm's secrets. */
  secretsNeed: string[];
  /** The engines whose ACLs and extended attributes are listed for a backup in one file. */
  withAttributes: DockerEngine[];
  raft: { engine: DockerEngine; path: string } | undefined;
  /** The Docker version. */
  version: string | undefined;
  /** Returns the estimated size in bytes, or undefined if the engines have not reported it. */
  size(): number | undefined;
}

/** Queries the engines and plans the backup. Throws if the request is impossible. */
export async function planBackup(
  connections: DockerConnections,
  requested: BackupRequest & { mode: 'live' | 'consistent' },
  context: RunContext,
): Promise<BackupPlan> {
  const { signal, log, clock } = context;
  const { mode, scope, purpose } = requested;
  const isSafety = purpose === 'safety';
  const wanted = incrementalPlanOf(connections, requested);
  if (!isSafety) await wanted?.repositories.assertReady(wanted.bucket, signal);
  const reached = await connections.reach(signal, log);
  // A restore deletes no image, and a comparison reads none.
  const parts = requestedParts(scope).filter((part) => part !== 'images' || !purpose);
  const secretsNeed = applicableEntries<string>([
    (requested.encryption?.kind ?? 'none') === 'none' && 'encryption',
    !connections.connection.secretValues && 'secretValues',
  ]);
  const addsSecrets = secretsNeed.length === 0 && !purpose && parts.includes('definitions');
  const isDecided = [...parts, ...(scope?.declined ?? [])].includes('secrets');
  if (addsSecrets && !isDecided) parts.splice(1, 0, 'secrets');
  const notes: Note[] = await checkClusterType(connections, reached.main, signal);
  const objects = await readCluster(reached, parts, notes, signal);
  const nodes = findNodes(reached, objects);
  const request = { ...requested, ...requested.forNodes?.(nodes) };
  const incremental = incrementalPlanOf(connections, request);
  const cluster = await addProjectFiles(objects, { ...request, reached, connections }, context);
  const only = scope?.only?.map(connections.folderNames.selectorOf);
  const chosen = resolveBackupScope(
    cluster.definitions,
    scope && { ...scope, ...(only && { only }) },
  );
  notes.push(...chosen.notes);
  const services = parseServices(cluster.definitions);
  notes.push(...stoppedServiceWarnings(services), ...hostNameNotes(cluster.definitions));

  const engines = new Map(
    reached.all.map((one) => [engineNodeName(one, cluster.nodes), one.engine]),
  );
  const from = { connections, reached, cluster };
  const found = await planContents(from, chosen, request, context);
  const newer = newerManagerText(reached.manager?.info.ServerVersion, cluster.definitions);
  if (newer !== undefined) {
    notes.push(`Settings that only a newer Docker knows may be missing: ${newer}.`);
  }
  const out: LeftOut[] = [found];
  notes.push(...found.notes);
  if (parts.includes('dumps') && chosen.only === undefined) {
    const unknown = unknownDumps(cluster.definitions, connections.connection.dumps);
    out.push(unknown);
    notes.push(...leftOutNotes(unknown));
  }
  const scoped = {
    parts,
    definitions: chosen.definitions,
    all: cluster.definitions,
    reached,
    engines,
    connections,
  };
  const files = planProjectFiles(cluster.files, chosen.definitions, { ...request, connections });
  // A safety backup reads the files after a stop, and a comparison runs no command.
  const searched = request.purpose ? [] : found.groups.flatMap((group) => group.volumes);
  const places = { contents: searched, isPaused: mode === 'consistent' };
  const stoppedDumps = request.standstill?.dumps ?? [];
  const serviceParts = await planServiceParts(
    { ...scoped, fileValues: files.secrets, places, stoppedDumps },
    context,
  );
  const mayShare =
    request.purpose !== 'safety' &&
    found.groups.some(({ volumes }) => volumes.length > 0) &&
    Math.max(engines.size, cluster.nodes.size) > 1;
  const contents = mayShare
    ? await withSharesOnce(
        found,
        serviceParts,
        { engines, helpers: connections.helpersFor('backup', log) },
        context,
      )
    : found;
  const { folders } = contents;
  const read = new Set(contents.groups.flatMap((group) => group.volumes));
  const shareIds = new Set(sharesOf(contents.manifest).map(({ id }) => id));
  const ofNodes = searched.filter((place) => read.has(place) && !shareIds.has(place.id));
  const serviceUses = await readServiceUses(reached, cluster, ofNodes, signal);
  const mayPause = connections.connection.pause && !request.purpose;
  const { groups, rules, sizes } = mayPause
    ? await withShortPauses(contents, serviceParts, request.knownDatabases ?? [], from, context)
    : contents;
  const staged = stageGroups(groups, serviceParts);
  out.push(serviceParts.misnamed);
  notes.push(...files.notes, ...serviceParts.notes, ...leftOutNotes(serviceParts.misnamed));
  const raft = parts.includes('raft') ? planRaftCopy(reached, cluster) : undefined;
  if (raft !== undefined) {
    notes.push(
      HOT_COPY_NOTE,
      raftNote(raft.manifest),
      ...(raft.manifest.autolock ? [AUTOLOCK_NOTE] : []),
    );
  }
  const definitions = sortDefinitions([
    ...chosen.definitions
      .filter((one) => parts.includes('definitions') || read.has(one))
      .map((saved) => withBuilds(saved, serviceParts.builds.get(saved.id) ?? [])),
    ...folders.folders,
  ]);
  const builds = leftOutBuildFolders(
    request.purpose ? [] : cluster.files.buildFolders,
    definitions,
  );
  notes.push(...builds.notes);
  const reason = contents.firstError;
  if (reason !== undefined && isEmptyBackup(definitions, [...read], raft)) throw reason;
  const { stacks, notes: stackNotes } = parts.includes('definitions')
    ? buildStackFiles(cluster.definitions, chosen)
    : { stacks: [], notes: [] };
  const { name } = connections.cluster;
  const { dumps, servers, images } = serviceParts;
  const databases = servers.length + stoppedDumps.length > 0;
  const largeImages = images.reduce((sum, { bytes }) => sum + bytes, 0) > SMALL_IMAGES_BYTES;
  const dataCount =
    read.size +
    streamsOf(serviceParts.manifest).length +
    (largeImages || databases ? images.length : 0);
  let isIncremental = incremental !== undefined && dataCount > 0;
  if (incremental !== undefined && isIncremental && isSafety) {
    const readNodes = [...engines].filter(([node]) => [...read].some((one) => one.node === node));
    const problem = await incrementalProblem(incremental, readNodes, context);
    if (problem !== undefined) notes.push(`This safety backup is not incremental. ${problem}`);
    isIncremental = problem === undefined;
  }
  if (isIncremental) assertContentCount(dataCount, 'excludeVolumes');
  const engineOf = engineLookupOf(from);
  const search = {
    connections,
    request,
    engineOf,
    databases: servers.map(({ backup }) => backup.database),
    image: isIncremental ? incremental?.image : undefined,
  };
  notes.push(...(await excludeInVolumes([...read], search, context)));
  const excluded = new Map([...read].map((place) => [place.id, excludedOf(place)]));
  const volumes = contents.manifest.volumes.map((volume) => ({
    ...volume,
    ...defined({ excluded: excluded.get(volume.id) }),
  }));
  let size: number | undefined;
  if (raft === undefined && !isIncremental && scope?.files === undefined)
    void estimateBytes([...read], sizes, request).then((bytes) => (size = bytes));
  // A dump comes before the files that its rows name.
  const orderedDumps =
    databases || (!isIncremental && !request.purpose && dumps.length > 0 && read.size > 0);
  const order = contentOrder(staged, orderedDumps ? serviceParts.manifest : {});
  return {
    manifest: {
      ...(await manifestHead(name, reached, cluster.definitions, clock, signal)),
      version: versionFor({
        repositories: isIncremental,
        imagesInRepositories: largeImages || databases || [...read].some(excludedOf),
        onlySomeFiles: scope?.files !== undefined,
      }),
      ...defined({ nodeIds: nodeIdsOf(nodes.nodes) }),
      mode,
      parts: parts.filter((part) => !isEmptyPart(part, serviceParts)),
      ...defined({ only: chosen.only, files: scope?.files, countedTables: request.countedTables }),
      definitions: countByKind(definitions),
      ...contents.manifest,
      volumes,
      ...((orderedDumps || folders.folders.length > 0 || groups !== contents.groups) && { order }),
      ...serviceParts.manifest,
      ...(serviceUses.idle.length > 0 && { idleVolumes: serviceUses.idle }),
      left: [...out.flatMap((one) => one.left), ...serviceParts.left],
      ...defined({ raft: raft?.manifest }),
      ...storeNotes([...notes, ...stackNotes]),
    },
    definitions,
    stacks,
    groups,
    staged,
    rules,
    sizes,
    incomplete: [...out, files].flatMap((one) => one.incomplete),
    omissions: [
      ...folders.omissions,
      ...files.omissions,
      ...builds.ids.map((id): Omission => ({ id, cause: 'intended' })),
    ],
    marked: [...markedPlaces(cluster.records)],
    folders: chosen.only === undefined ? folders.known : undefined,
    incremental: isIncremental ? incremental : undefined,
    pauseRules:
      connections.connection.databases && !request.purpose
        ? (rules ?? (await readPauseRules(from)))
        : undefined,
    engineOf,
    nodes,
    engines,
    recentEngines: new Map(
      reached.all
        .filter(isRecentDocker)
        .map((one) => [engineNodeName(one, cluster.nodes), one.engine]),
    ),
    local: reached.all.find(
      (one) => isOnThisMachine(connections, one) && !connections.folderNames.isDesktop,
    )?.engine,
    unusedExclusions: contents.unusedExclusions,
    serviceUses,
    secretsNeed,
    // A comparison ignores them, and Podman changes the owner of a new volume when a container starts with it.
    withAttributes: reached.all.flatMap((on) =>
      (purpose && !isSafety) || isPodman(on) ? [] : on.engine,
    ),
    serviceParts,
    raft,
    version: reached.main.info.ServerVersion,
    size: () => size,
  };
}

/** Says what is missing for an incremental backup of these nodes. A restore must work without it. */
async function incrementalProblem(
  { repositories, bucket, image }: IncrementalPlan,
  nodes: readonly [string, DockerEngine][],
  context: RunContext,
): Promise<string | undefined> {
  try {
    await repositories.assertReady(bucket, context.signal);
    for (const [node, engine] of nodes) await ensureHelperImage({ node, engine, image }, context);
    return undefined;
  } catch (error) {
    if (!hasCode(error, /^restic\./)) throw error;
    return messageOf(error);
  }
}

/** Empty parts are not listed in the manifest, so that released versions can read the backup. */
function isEmptyPart(part: BackupPart, { manifest, images }: ServiceParts): boolean {
  return (part === 'dumps' && !manifest.dumps) || (part === 'images' && images.length === 0);
}

/** Whether the backup would contain only volume settings, and so nothing that was requested. */
export function isEmptyBackup(
  definitions: readonly Definition[],
  volumes: readonly Definition[],
  raft: BackupPlan['raft'],
): boolean {
  const isBare = definitions.every(({ kind }) => kind === 'volume' || kind === 'folder');
  return isBare && volumes.length === 0 && raft === undefined;
}

const HOT_COPY_NOTE =
  'The Raft state was copied while the engine was running: Docker does not promise that the copy can be read.';

/** Reads the definitions. If the swarm can't respond and is not needed, reads only the volumes. */
export async function readCluster(
  reached: ReachedEngines,
  parts: readonly string[],
  notes: Note[],
  signal: AbortSignal,
): Promise<ClusterDefinitions> {
  const { main, manager } = reached;
  const needsSwarm = parts.includes('definitions') || parts.includes('raft');
  const needsManager = main.state === 'inactive' ? parts.includes('raft') : needsSwarm;
  if (manager === undefined && needsManager) throw noManagerError(main);
  try {
    return await readDefinitions(reached, signal);
  } catch (error) {
    if (!isLeaderlessError(error)) throw error;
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

function noManagerError({ node, state, engine }: NodeEngine) {
  if (state === 'locked') {
    return swarmErrors.locked({
      message: `The swarm on ${node} (${engine.where}) is locked: it was restarted while autolock is on.`,
    });
  }
  const stateText = state === 'inactive' ? 'in no swarm' : state === 'active' ? 'a worker' : state;
  return swarmErrors.noManager({
    message: `The engine on ${node} (${engine.where}) is ${stateText}, and only a manager provides this.`,
  });
}

function planRaftCopy(
  { manager, main }: ReachedEngines,
  { nodes, definitions }: ClusterDefinitions,
) {
  if (manager === undefined) throw noManagerError(main);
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
    node: engineNodeName(manager, nodes),
    ...(address !== undefined && address !== '' && { address }),
    ...defined({ engineVersion: info.ServerVersion }),
    taken: 'hot' as const,
    autolock: isAutolocked(definitions),
  };
  return { engine: manager.engine, path: `${root.replace(/\/$/, '')}/swarm`, manifest: entry };
}

function hostNameNotes(all: readonly Definition[]): string[] {
  const nodes = all.filter(({ kind }) => kind === 'node');
  return sharedHostNameNotes(nodes.map(({ value }) => nodeSchema.parse(value)));
}

function countByKind(definitions: readonly Definition[]): SwarmManifest['definitions'] {
  const counts: SwarmManifest['definitions'] = {};
  for (const { kind } of definitions) counts[kind] = (counts[kind] ?? 0) + 1;
  return counts;
}

/** For the progress. A mounted folder, and a volume with excluded paths, count with their sizes in the last backup. */
async function estimateBytes(
  places: readonly Definition[],
  measuring: Promise<ContentSizes>,
  { newestComplete }: Pick<BackupRequest, 'newestComplete'>,
): Promise<number | undefined> {
  const sizes = await measuring;
  const filtered = new Set(places.filter(excludedOf).map(({ id }) => id));
  const isMeasured = (id: string) =>
    sizes.has(id) && sizes.get(id)?.isPartial !== true && !filtered.has(id);
  const earlier = places.every(({ id }) => isMeasured(id))
    ? undefined
    : await newestComplete?.().catch(() => undefined);
  const bytesOf = (id: string) =>
    (isMeasured(id) ? sizes.get(id) : earlier?.inventory?.stored[id])?.bytes ?? 0;
  const sum = places.reduce((bytes, { id }) => bytes + bytesOf(id), 0);
  return sum === 0 ? undefined : sum;
}
