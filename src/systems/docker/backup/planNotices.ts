import type { PlanLine } from '../../../core/model/plan';
import { applicableLines, warning, info } from '../../../core/model/planLines';
import type { BackupPlan, BackupRequest, RunContext } from '../../../core/ports';
import { bytesText } from '../../../text/figures';
import { readCluster } from './backupPlan';
import { contentsText, objectText } from '../data/contents';
import { engineLookupOf, readPauseRules, selectVolumes } from './planContents';
import type { DockerConnections } from '../cluster/connections';
import { planProjectFiles } from '../compose/files/planFiles';
import { addProjectFiles } from '../compose/files/addProjectFiles';
import { misnamedDumps, unknownDumps } from '../data/dumps/dumpCommands';
import { resolveBackupScope, requestedParts } from '../inventory/scope';
import type { Definition } from '../archive/layout';
import type { FolderCluster } from '../data/folders/backup/machines';
import { planFolders, undecidedAdvice, type FolderPlan } from '../data/folders/backup/planFolders';
import { firstPauseNotice } from '../data/incremental/backup/firstPause';
import {
  incrementalPlanOf,
  type IncrementalPlan,
} from '../data/incremental/backup/incrementalPlan';
import { measurePausedFolders } from '../data/pause/folderSizes';
import { planGuards } from '../data/pause/guardPlan';
import { groupVolumesForPause, type VolumeGroup } from '../data/pause/volumeGroups';
import {
  checkPauseLimit,
  splitAtPauseLimit,
  type ContentSize,
  type ContentSizes,
} from '../data/pause/pauseLimit';
import { findNodes } from '../inventory/foundNodes';
import { readVolumeSizes } from '../inventory/volumes';

/** The time limit for measuring volumes. It is short because the user is waiting for the plan. */
const VOLUME_SIZES_TIMEOUT_SECONDS = 5;

/**
 * Lists what may surprise the user about a backup: dumps and folders it can't contain, volumes that are read while containers run,
 * and files that would be stored unencrypted.
 *
 * @param timeoutSeconds how long the engines may take to report volume sizes
 * @throws the same errors as the backup if the cluster can't be queried
 */
export async function planBackupNotices(
  connections: DockerConnections,
  requested: BackupRequest,
  context: Pick<RunContext, 'signal' | 'log'>,
  timeoutSeconds = VOLUME_SIZES_TIMEOUT_SECONDS,
): Promise<BackupPlan> {
  const { mode, scope } = requested;
  const { signal, log } = context;
  const parts = requestedParts(scope);
  // A Raft state on its own may be copied while the engine is stopped.
  if (parts.every((part) => part === 'raft')) return { items: [] };
  const wanted = incrementalPlanOf(connections, requested);
  await wanted?.repositories.assertReady(wanted.bucket, signal);
  const reached = await connections.reach(signal, log);
  const objects = await readCluster(reached, parts, [], signal);
  const request = { ...requested, ...requested.forNodes?.(findNodes(reached, objects)) };
  const incremental = incrementalPlanOf(connections, request);
  const cluster = await addProjectFiles(objects, { ...request, reached, connections }, context);
  const chosen = resolveBackupScope(cluster.definitions, scope);
  const { definitions, only } = chosen;
  const items: PlanLine[] = [];
  if (parts.includes('dumps')) {
    const { dumps } = connections.connection;
    const left = [
      ...misnamedDumps(definitions).left,
      ...(only === undefined ? unknownDumps(cluster.definitions, dumps).left : []),
    ];
    for (const { name, message } of left) {
      const title = `The dump ${name} will not be in the backup`;
      items.push(warning('swarm.dumpLeft', title, message));
    }
  }
  items.push(...planProjectFiles(cluster.files, definitions, { ...request, connections }).lines);
  if (!parts.includes('volumes')) return { items };
  const from = { connections, reached, cluster };
  const folders = await planFolders(from, chosen, request, context, true);
  items.push(...folderNotices(folders, connections.cluster.name));
  if (mode === 'consistent') {
    const { wanted } = selectVolumes(chosen, connections.connection.excludeVolumes);
    const contents = [...wanted, ...folders.folders];
    items.push(...(await planPauses(from, contents, incremental, timeoutSeconds, context)));
  }
  return { items };
}

/** Lists the mounted folders that wait for a decision, and those that can't be read. */
function folderNotices({ undecided, left }: FolderPlan, cluster: string): PlanLine[] {
  return [
    ...undecided.map(({ node, path, size, reason = '' }) => {
      const amount = size && ` (${size.isPartial ? 'at least ' : ''}${bytesText(size.bytes)})`;
      const title = `${path} on ${node}${amount ?? ''} will not be in the backup`;
      return warning('swarm.undecidedFolders', title, undecidedAdvice(reason, cluster));
    }),
    ...left
      .filter(({ reason }) => reason === 'notKept')
      .map((one) => warning('swarm.folderLeft', `${objectText(one)} can't be read`, one.message)),
  ];
}

/**
 * Lists the volumes that a consistent backup will read while containers run, why, and which setting avoids that.
 *
 * @param timeoutSeconds how long the engines may take to report volume sizes
 */
async function planPauses(
  from: FolderCluster,
  contents: readonly Definition[],
  incremental: IncrementalPlan | undefined,
  timeoutSeconds: number,
  context: Pick<RunContext, 'signal' | 'log'>,
): Promise<PlanLine[]> {
  if (contents.length === 0) return [];
  const { connections, reached, cluster } = from;
  const { signal } = context;
  const rules = await readPauseRules(from);
  const groups = await groupVolumesForPause(contents, cluster, reached, rules, signal);
  const engineOf = engineLookupOf(from);
  const unguarded = await planGuards(groups, { connections, rules, engineOf }, context);
  let volumeSizes: ReturnType<typeof readVolumeSizes> | undefined;
  const measure = async (...paused: VolumeGroup[]): Promise<ContentSizes> => {
    const [ofVolumes, ofFolders] = await Promise.all([
      (volumeSizes ??= readVolumeSizes(reached, cluster.nodes, timeoutSeconds, signal)),
      measurePausedFolders(paused, engineOf, connections, context),
    ]);
    return new Map<string, ContentSize>([...ofVolumes, ...ofFolders]);
  };
  const limit = connections.connection.timeouts.pause;
  if (incremental !== undefined) {
    const plan = { ...incremental, cluster: connections.cluster.name };
    return applicableLines(
      ...unguarded,
      ...groups.map((group) => group.live !== undefined && groupNotice(group, new Map(), limit)),
      await firstPauseNotice(groups, plan, measure, signal),
    );
  }
  const sizes = await measure(...groups);
  connections.plannedSizes = sizes;
  const lines = groups.flatMap((planned) => {
    const { groups: parts, reason } = splitAtPauseLimit(planned, sizes, limit);
    const title = 'A project is too large for one pause';
    return [
      ...(reason === undefined ? [] : [warning('swarm.projectSplit', title, reason)]),
      ...parts.flatMap((group) => groupNotice(group, sizes, limit) ?? []),
    ];
  });
  return [...unguarded, ...lines];
}

function groupNotice(
  { volumes, users = [], live }: VolumeGroup,
  sizes: ContentSizes,
  maxPauseSeconds: number,
): PlanLine | undefined {
  const running = users.filter(({ isRunning }) => isRunning);
  const reason = live ?? checkPauseLimit(volumes, running, sizes, maxPauseSeconds);
  if (reason !== undefined) {
    return warning(
      'swarm.readLive',
      `Read while containers are running: ${contentsText(volumes)}`,
      reason,
    );
  }
  const unknown = volumes.filter(({ id }) => !sizes.has(id));
  if (running.length === 0 || unknown.length === 0) return undefined;
  return info(
    'swarm.sizeUnknown',
    `The engine did not report the size in time: ${contentsText(unknown)}`,
    `If reading takes longer than ${maxPauseSeconds} s, containers are running meanwhile.`,
  );
}
