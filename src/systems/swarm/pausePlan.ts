import type { BackupScope } from '../../core/model';
import type { PlanLine } from '../../core/plan';
import { info, warning } from '../../core/planLines';
import type { ReachedEngines } from '../shared/docker/cluster/engines';
import { rulesOf, volumesOf } from './backupPlan';
import type { SwarmConnections } from './connections';
import type { ClusterDefinitions } from './definitions';
import { groupText, pauseGroups, type VolumeGroup } from './pause/groups';
import { whyTooLong } from './pause/tooLong';
import { choose } from './scope';
import { volumeSizes, type VolumeSize } from './volumes';

/**
 * Says which volumes a consistent backup will read while containers are running, why, and which setting avoids that.
 *
 * @param patience seconds that the engines may take to say how large volumes are
 */
export async function planPauses(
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
