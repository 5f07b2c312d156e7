import type { Difference } from '../../contents/compare';
import { fromErrorInfo } from '../../errors';
import type { ClusterDependencies, RunContext, StoredEntry } from '../../ports';
import type { StoredSource } from '../storedSource';
import { verifySource } from '../verifySource';

/** The entries of both backups are in memory. */
const MAX_ENTRIES = 200_000;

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
