import type { Difference } from '../../contents/compare';
import { fromErrorInfo, messageOf, throwIfCancelled } from '../../errors';
import type { ClusterDependencies, RunContext, StoredEntry } from '../../ports';
import type { StoredSource } from '../storedSource';
import { verifySource } from '../verifySource';

/** The entries of both backups are in memory. */
const MAX_ENTRIES = 200_000;
/** Reading a larger backup and its cluster once more would delay the restore. */
const MAX_LIVE_BYTES = 1e9;

/** Compares two backups whose values can't be read. Returns undefined if their entries can't be listed. */
export async function entryDifferences(
  from: StoredSource,
  to: StoredSource,
  deps: ClusterDependencies,
  context: RunContext,
): Promise<Difference[] | undefined> {
  const before = await readEntries(from, deps, context);
  const after = before && (await readEntries(to, deps, context));
  if (before === undefined || after === undefined) return undefined;
  const differences: Difference[] = [];
  for (const [id, { path, kind, digest }] of before) {
    if (after.get(id)?.digest !== digest)
      differences.push({ change: after.has(id) ? 'changed' : 'removed', path, kind });
  }
  for (const [id, { path, kind }] of after)
    if (!before.has(id)) differences.push({ change: 'added', path, kind });
  return differences;
}

/**
 * Compares the cluster with such a backup, by a snapshot that is not stored. Returns undefined after a failure, because
 * a restore must also work for a cluster that can't be backed up.
 */
export async function liveEntryDifferences(
  to: StoredSource,
  deps: ClusterDependencies,
  context: RunContext,
): Promise<Difference[] | undefined> {
  const { name, adapter, definition, format } = deps;
  const mode = definition.capabilities.modes[0]?.id;
  const backUp = adapter.backup?.bind(adapter);
  if (!format.entryChecker || !mode || !backUp || to.size > MAX_LIVE_BYTES) return undefined;
  context.progress({ phase: 'Comparing the cluster with the backup' });
  const quiet = { ...context, progress: () => undefined };
  const open = async () => (await backUp({ mode, purpose: 'comparison' }, quiet)).stream;
  try {
    return await entryDifferences({ name, size: 0, open }, to, deps, quiet);
  } catch (error) {
    throwIfCancelled(context.signal);
    context.log.info(`The cluster could not be compared: ${messageOf(error)}`);
    return undefined;
  }
}

async function readEntries(source: StoredSource, deps: ClusterDependencies, context: RunContext) {
  const { entryChecker } = deps.format;
  if (entryChecker === undefined) return undefined;
  const entries = new Map<string, StoredEntry>();
  const isOverLimit = () => entries.size > MAX_ENTRIES;
  const checker = () =>
    entryChecker((entry) => {
      if (!isOverLimit()) entries.set(entry.id, entry);
    });
  const format = { ...deps.format, checker };
  const { error, report } = await verifySource(source, { ...deps, format }, context);
  if (error !== undefined) throw fromErrorInfo(error);
  return isOverLimit() || report.notUnderstood !== undefined ? undefined : entries;
}
