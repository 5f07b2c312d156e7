import type { Note } from '../archive/notes';
import { defined } from '../../../core/util/defined';
import type { BackupRequest, RunContext } from '../../../core/ports';
import type { Definition, LeftOut, SwarmManifest } from '../archive/layout';
import type { FolderCluster } from '../data/folders/backup/machines';
import { NO_FOLDERS, planFolders, type FolderPlan } from '../data/folders/backup/planFolders';
import { incrementalPlanOf } from '../data/incremental/backup/incrementalPlan';
import { measurePausedFolders } from '../data/pause/folderSizes';
import type { ContentSize, ContentSizes } from '../data/pause/pauseLimit';
import { buildPauseRules, type PauseRules } from '../data/pause/pauseRules';
import { groupVolumesForPause, unpausedGroups, type VolumeGroup } from '../data/pause/volumeGroups';
import { engineNodeName } from '../inventory/readDefinitions';
import type { BackupSelection } from '../inventory/scope';
import { findUnnamedMounts } from '../inventory/unnamedVolumes';
import {
  findUnreadableVolumes,
  parseServices,
  readVolumeSizes,
  unreachedNodes,
  type EngineOf,
} from '../inventory/volumes';
import { contentFolderOf } from '../data/contents';
import {
  leftOutExcluded,
  leftOutNotes,
  leftOutUnreachable,
  leftOutUnreadable,
  missingVolumeNotes,
} from './leftOut';
import { volumeEntry } from './manifest';
import { isExcluded } from '../inventory/existingPlaces';
import { awaitAll } from '../../../core/util/concurrent';

/** The time limit for measuring volumes. The backup does not wait for the result. */
const VOLUME_SIZES_TIMEOUT_SECONDS = 30;

/** How a backup reads its volumes and mounted folders. */
export interface ContentsPlan extends LeftOut {
  manifest: Pick<SwarmManifest, 'volumes' | 'folders' | 'excludedPaths'>;
  /** The volumes and folders to be read. */
  groups: VolumeGroup[];
  /** Which containers may be paused. Undefined if no group is paused. */
  rules: PauseRules | undefined;
  /** Without the sizes that are not known in time. */
  sizes: Promise<ContentSizes>;
  folders: FolderPlan;
  /** Why the first volume that can't be read fails. */
  firstError: Error | undefined;
  notes: Note[];
  /** The patterns of the configuration that match nothing. */
  unusedExclusions: { field: string; pattern: string }[];
}

/** Plans the part `volumes`. */
export async function planContents(
  from: FolderCluster,
  chosen: BackupSelection,
  request: BackupRequest,
  context: RunContext,
): Promise<ContentsPlan> {
  const { connections, reached, cluster } = from;
  const { signal } = context;
  const { connection } = connections;
  const engineOf = engineLookupOf(from);
  const isWanted = chosen.parts.includes('volumes');
  const { wanted, out } = isWanted
    ? selectVolumes(chosen, connection.excludeVolumes)
    : { wanted: [], out: [] };
  // A comparison would otherwise take the objects of a silent node for deleted.
  const needsAllNodes = isWanted || (request.purpose === 'comparison' && !chosen.only);
  const [failed, folders, unreached, unnamed] = await awaitAll([
    findUnreadableVolumes(wanted, engineOf, connections, context),
    isWanted ? planFolders(from, chosen, request, context) : NO_FOLDERS,
    needsAllNodes ? leftOutUnreachable(reached, cluster, chosen, connection, signal) : [],
    findUnnamedMounts(wanted, engineOf, signal),
  ]);
  const volumes = wanted.filter((volume) => !failed.has(volume));
  const contents = [...volumes, ...folders.folders];
  const rules = request.mode === 'consistent' ? await readPauseRules(from) : undefined;
  const groups =
    rules === undefined
      ? unpausedGroups(contents)
      : await groupVolumesForPause(contents, cluster, reached, rules, signal);
  const onReached = [leftOutUnreadable(failed), leftOutExcluded(out), folders];
  const lacking = [...onReached, unreached].flat();
  // A safety backup names each place that is overwritten, and fails if that is not reached. It needs no other node.
  const required = request.purpose === 'safety' && chosen.only ? onReached : lacking;
  const left = lacking.flatMap((one) => one.left);
  // The manifest of a whole backup lists its undecided folders.
  const noted = left.filter((one) => one.undecided === undefined || chosen.only !== undefined);
  const services = parseServices(cluster.definitions);
  // restic measures what it reads.
  const isMeasured =
    incrementalPlanOf(connections, request) === undefined && request.scope?.files === undefined;
  const folderSizes = await measurePausedFolders(
    isMeasured ? groups : [],
    engineOf,
    connections,
    context,
  );
  // Engines measure volumes file by file, which can take minutes.
  const volumeSizes =
    volumes.every(({ id }) => connections.plannedSizes.has(id)) || !isMeasured
      ? Promise.resolve(request.scope?.files ? [] : connections.plannedSizes)
      : readVolumeSizes(reached, cluster.nodes, VOLUME_SIZES_TIMEOUT_SECONDS, signal).catch(
          () => [],
        );
  // The inventory reports the nodes that were not reached, with the next step.
  const hasInventory = !request.purpose && chosen.only === undefined;
  const inOrder = groups.flatMap((group) => group.volumes);
  return {
    manifest: {
      volumes: inOrder
        .filter(({ kind }) => kind === 'volume')
        .map((volume) => ({ ...volumeEntry(volume, services), ...unnamed.get(volume.id) })),
      ...(isWanted && { folders: folders.folders.map(folderEntry) }),
      ...defined({ excludedPaths: connection.folders?.exclude && connections.folders.exclude }),
    },
    groups,
    rules,
    sizes: volumeSizes.then((known) => new Map<string, ContentSize>([...known, ...folderSizes])),
    folders,
    firstError: [...failed.values()][0],
    left,
    unusedExclusions: isWanted ? unusedExclusionsOf(from, folders) : [],
    incomplete: required.flatMap((one) => one.incomplete),
    notes: [
      ...leftOutNotes({
        left: noted.filter(({ reason }) => reason !== 'notReached' || !hasInventory),
      }),
      ...folders.notes,
      ...(isWanted ? missingVolumeNotes(chosen, services, left) : []),
    ],
  };
}

/** While a node is not reached, any pattern may be meant for it. */
function unusedExclusionsOf(
  { connections: { connection, folderNames }, reached, cluster }: FolderCluster,
  { usedPatterns }: FolderPlan,
): ContentsPlan['unusedExclusions'] {
  if (reached.unreached.length + unreachedNodes(reached, cluster.nodes).length > 0) return [];
  const volumes = cluster.definitions.filter(({ kind }) => kind === 'volume');
  const matchesVolume = (pattern: string) =>
    volumes.some(({ name, node = '' }) => isExcluded([pattern], name, node));
  const unused = (field: string, patterns: string[] = [], isUsed: (one: string) => boolean) =>
    patterns.filter((one) => !isUsed(one)).map((pattern) => ({ field, pattern }));
  return [
    ...unused('excludeVolumes', connection.excludeVolumes, matchesVolume),
    ...unused(
      'excludeInVolumes',
      Object.keys(connection.excludeInVolumes ?? {}),
      (one) => one === '*' || matchesVolume(one),
    ),
    ...unused('folders.exclude', connection.folders?.exclude, (one) =>
      folderNames.patternsOf(one).some((pattern) => usedPatterns.includes(pattern)),
    ),
  ];
}

function folderEntry(folder: Definition): NonNullable<SwarmManifest['folders']>[number] {
  const { id, node = '', name, stack } = folder;
  return { id, node, name, folder: contentFolderOf(folder), ...defined({ stack }) };
}

/** Returns the lookup for the engine of a volume or folder. */
export function engineLookupOf({ reached, cluster }: FolderCluster): EngineOf {
  return ({ node }) =>
    (reached.all.find((one) => engineNodeName(one, cluster.nodes) === node) ?? reached.main).engine;
}

/** The volumes to be read, and those that the configuration leaves out. */
export function selectVolumes(
  { definitions, only = [] }: BackupSelection,
  exclude: readonly string[] = [],
): { wanted: Definition[]; out: Definition[] } {
  const volumes = definitions.filter(({ kind }) => kind === 'volume');
  const asked = only.filter(({ kind }) => kind === 'volume');
  const isLeftOut = ({ name, node = '' }: Definition) =>
    isExcluded(exclude, name, node) &&
    !asked.some((one) => one.name === name || one.name === `${node}/${name}`);
  return { wanted: volumes.filter((one) => !isLeftOut(one)), out: volumes.filter(isLeftOut) };
}

/** Determines which containers must never be paused, from how the engines and the backup folder are reached. */
export function readPauseRules({
  connections,
  reached,
  cluster,
}: FolderCluster): Promise<PauseRules> {
  const targets = reached.all.flatMap(({ engine }) => connections.targetOf(engine) ?? []);
  const { neverPause = [] } = connections.connection;
  return buildPauseRules(targets, connections.backupFolder, cluster.definitions, neverPause);
}
