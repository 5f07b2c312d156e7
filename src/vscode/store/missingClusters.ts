import { toErrorInfo } from '../../core/errors';
import { type ClusterEntry, entryTitle } from '../../runtime/cluster/clusterEntry';
import type { MachineConfig } from '../../runtime/watch/readClusters';
import { editorErrors } from '../editorErrors';

/** Returns the first mistake in a cluster's entry, or in its file as a whole. */
export function mistakeOf(
  { config }: ClusterEntry,
  { problems }: MachineConfig,
): string | undefined {
  return problems.find(
    ({ file, cluster = config.name }) => file === config.file && cluster === config.name,
  )?.message;
}

/**
 * Returns the clusters that a server has lost. One that is taken out of a valid file was removed on purpose. A missing one
 * stays so in a new file, because clusters are recovered one by one.
 */
export function missingClusters(
  before: Record<'entries' | 'missing', readonly ClusterEntry[]>,
  current: MachineConfig,
): ClusterEntry[] {
  const names = new Set(current.clusters.map(({ name }) => name));
  const lost = before.entries
    .filter((entry) => current.isFileMissing ?? mistakeOf(entry, current))
    .map((entry) => asMissing(entry, entry.silence?.since ?? Date.now()));
  return [...before.missing, ...lost].filter(({ config }) => !names.has(config.name));
}

export function asMissing(entry: ClusterEntry, since: number): ClusterEntry {
  const error = editorErrors.clusterMissing({
    message: `The configuration of ${entryTitle(entry)} is missing or not valid, so its backups may have stopped. It was in ${entry.config.file}.`,
  });
  return { ...entry, health: { state: 'unknown' }, silence: { since, error: toErrorInfo(error) } };
}
