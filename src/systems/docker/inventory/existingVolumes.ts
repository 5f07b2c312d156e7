import { throwIfCancelled } from '../../../core/errors';
import { textAt } from '../../shared/jsonValues';
import { definitionId } from '../archive/layout';
import type { ReachedEngines } from '../cluster/engines';
import { matchesName } from '../objects/namePattern';
import { readVolumes } from './readDefinitions';
import { isRecordVolume } from './recordVolumes';
import { isUnnamedVolume } from './unnamedVolumes';

/** A volume plugin that hangs must not fail a health check. */
const TIMEOUT_MS = 3000;

/** Whether `excludeVolumes` matches a volume, by its name or as `node/name`. `*` stands for any text. */
export function isExcluded(patterns: readonly string[], name: string, node: string): boolean {
  return patterns.some(
    (pattern) => matchesName(pattern, name) || matchesName(pattern, `${node}/${name}`),
  );
}

/** See `ClusterStatus.existing`. Volumes without a name come and go, and those of a whole swarm belong to no node. */
export async function existingVolumes(
  { all }: ReachedEngines,
  exclude: readonly string[] = [],
  signal: AbortSignal,
): Promise<{ existing?: string[] }> {
  const inTime = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
  const lists = await Promise.all(all.map((on) => readVolumes(on, inTime))).catch(() => {
    throwIfCancelled(signal);
    return undefined;
  });
  const existing = lists?.flatMap(({ engine: { node }, values }) =>
    values
      .filter((value) => !isRecordVolume(value) && !('ClusterVolume' in value))
      .map((value) => textAt(value, 'Name') ?? '')
      .filter((name) => !isUnnamedVolume(name) && !isExcluded(exclude, name, node))
      .map((name) => definitionId('volume', name, node)),
  );
  return existing === undefined ? {} : { existing: existing.sort() };
}
