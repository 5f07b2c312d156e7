import type { PlanLine } from '../../core/plan';
import { warning, info } from '../../core/planLines';
import type { BackupPlan, BackupRequest, RunContext } from '../../core/ports';
import { readCluster, rulesOf, volumesOf } from './backupPlan';
import type { SwarmConnections } from './connections';
import { projectFilesText } from './containers/mountedFiles';
import { nodeOf } from './definitions';
import { misnamedDumps, unknownDumps } from './dumps/commands';
import { withoutImageLabels } from './dumps/imageLabels';
import { choose, partsOf } from './scope';
import type { BackupScope } from '../../core/model';
import type { ReachedEngines } from '../shared/docker/cluster/engines';
import type { ClusterDefinitions } from './definitions';
import { groupText, pauseGroups, type VolumeGroup } from './pause/groups';
import { whyTooLong } from './pause/tooLong';
import { volumeSizes, type VolumeSize } from './volumes';

/** The time limit for measuring volumes. It is short because the user is waiting for the plan. */
const SIZES = 5;

/**
 * Lists what may surprise the user about a backup: dumps it can't contain, volumes that are read while containers run,
 * and files that would be stored unencrypted.
 *
 * @param timeoutSeconds how long the engines may take to report volume sizes
 * @throws the same errors as the backup if the cluster can't be queried
 */
export async function planLines(
  connections: SwarmConnections,
  { mode, scope, encryption }: BackupRequest,
  { signal, log }: Pick<RunContext, 'signal' | 'log'>,
  patience = SIZES,
): Promise<BackupPlan> {
  const parts = partsOf(scope);
  // A Raft state on its own may be copied while the engine is stopped.
  if (parts.every((part) => part === 'raft')) return { items: [] };
  const reached = await connections.reach(signal, log);
  const cluster = await readCluster(reached, parts, [], signal);
  const { definitions, only } = choose(cluster.definitions, scope);
  const items: PlanLine[] = [];
  if (parts.includes('dumps')) {
    const engines = new Map(reached.all.map((one) => [nodeOf(one, cluster.nodes), one.engine]));
    const labelled = await withoutImageLabels(definitions, engines, signal);
    const { dumps } = connections.connection;
    const left = [
      ...misnamedDumps(labelled).left,
      ...(only === undefined ? unknownDumps(cluster.definitions, dumps).left : []),
    ];
    for (const { name, message } of left) {
      const title = `The dump ${name} will not be in the backup`;
      items.push(warning('swarm.dumpLeft', title, message));
    }
  }
  const files = parts.includes('definitions') ? projectFilesText(definitions) : undefined;
  if (files !== undefined && encryption?.kind === 'none') {
    items.push(
      warning(
        'swarm.plainFiles',
        'The backup contains configuration files, and is not encrypted',
        `${files} Encrypt the backups of this cluster if there are passwords in these files.`,
      ),
    );
  }
  if (mode === 'consistent' && parts.includes('volumes')) {
    const options = { patience, signal };
    items.push(...(await planPauses(connections, reached, cluster, scope, options)));
  }
  return { items };
}

/**
 * Lists the volumes that a consistent backup will read while containers run, why, and which setting avoids that.
 *
 * @param timeoutSeconds how long the engines may take to report volume sizes
 */
async function planPauses(
  connections: SwarmConnections,
  reached: ReachedEngines,
  cluster: ClusterDefinitions,
  scope: BackupScope | undefined,
  { patience, signal }: { patience: number; signal: AbortSignal },
): Promise<PlanLine[]> {
  const { excludeVolumes, timeouts } = connections.connection;
  const { wanted } = volumesOf(choose(cluster.definitions, scope), scope, excludeVolumes);
  if (wanted.length === 0) return [];
  const rules = await rulesOf(connections, reached, cluster);
  const [groups, sizes] = await Promise.all([
    pauseGroups(wanted, cluster, reached, rules, signal),
    volumeSizes(reached, cluster.nodes, patience, signal),
  ]);
  return groups.flatMap((group) => lineOf(group, sizes, timeouts.pause) ?? []);
}

function lineOf(
  { volumes, users = [], live }: VolumeGroup,
  sizes: ReadonlyMap<string, VolumeSize>,
  limit: number,
): PlanLine | undefined {
  const running = users.filter(({ isRunning }) => isRunning);
  const why = live ?? whyTooLong(volumes, running, sizes, limit);
  if (why !== undefined) {
    return warning(
      'swarm.readLive',
      `Read while containers are running: ${groupText(volumes)}`,
      why,
    );
  }
  const unknown = volumes.filter(({ id }) => !sizes.has(id));
  if (running.length === 0 || unknown.length === 0) return undefined;
  return info(
    'swarm.sizeUnknown',
    `The engine did not report the size in time: ${groupText(unknown)}`,
    `If reading takes longer than ${limit} s, containers are running meanwhile.`,
  );
}
