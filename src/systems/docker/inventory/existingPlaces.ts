import { throwIfCancelled } from '../../../core/errors';
import { textAt } from '../../shared/jsonValues';
import { definitionId, stackFromLabels } from '../archive/layout';
import type { NodeEngine, ReachedEngines } from '../cluster/engines';
import { matchesName } from '../objects/namePattern';
import { readVolumes } from './readDefinitions';
import { isRecordVolume } from './recordVolumes';
import { isUnnamedVolume } from './unnamedVolumes';
import { listStandalone } from './readContainers';
import { withTimeLimit } from '../../../core/util/timeLimit';

/** A volume plugin that hangs must not fail a health check. */
const TIMEOUT_MS = 3000;

/** Whether `excludeVolumes` matches a volume, by its name or as `node/name`. `*` stands for any text. */
export function isExcluded(patterns: readonly string[], name: string, node: string): boolean {
  return patterns.some(
    (pattern) => matchesName(pattern, name) || matchesName(pattern, `${node}/${name}`),
  );
}

/** See `ClusterStatus.existing`. Volumes without a name come and go, and those of a whole swarm belong to no node. */
export async function existingPlaces(
  { all }: ReachedEngines,
  exclude: readonly string[] = [],
  signal: AbortSignal,
): Promise<{ existing?: string[] }> {
  const inTime = withTimeLimit(signal, TIMEOUT_MS);
  const placesOn = async (on: NodeEngine) => {
    const [{ values }, containers] = await Promise.all([
      readVolumes(on, inTime),
      listStandalone(on, inTime),
    ]);
    const volumes = values
      .filter((value) => !isRecordVolume(value) && !('ClusterVolume' in value))
      .map((value) => textAt(value, 'Name') ?? '')
      .filter((name) => !isUnnamedVolume(name) && !isExcluded(exclude, name, on.node));
    // Only Compose sets this label, which it does to "True" for `compose run`.
    const projects = containers.flatMap(({ Labels }) =>
      Labels?.['com.docker.compose.oneoff'] === 'False' ? (stackFromLabels(Labels) ?? []) : [],
    );
    return [
      ...volumes.map((name) => definitionId('volume', name, on.node)),
      ...projects.map((name) => `stack/${name}`),
    ];
  };
  try {
    return { existing: [...new Set((await Promise.all(all.map(placesOn))).flat())].sort() };
  } catch {
    throwIfCancelled(signal);
    return {};
  }
}
