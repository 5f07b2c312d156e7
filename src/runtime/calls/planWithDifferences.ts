import type { StoredBackup } from '../../core/backups/backup';
import { countByKind } from '../../core/contents/compare';
import { readLiveListing } from '../../core/operations/liveContents';
import { fromErrorInfo, throwIfCancelled, toErrorInfo } from '../../core/errors';
import { Lister } from '../../core/index/lister';
import { MAX_OBJECTS_ON_THE_WAY } from '../../core/index/listing';
import { IndexTable } from '../../core/index/table';
import { planRestore } from '../../core/operations/restore/planRestore';
import type { PlanOptions } from '../../core/operations/restore/planRestore';
import type { StoredSource } from '../../core/operations/storedSource';
import { isDamageCode } from '../../core/operations/verifySource';
import type { DifferingPaths, RestorePlan } from '../../core/plan';
import { isItemised } from '../../core/ports';
import type { RunContext, ClusterDependencies } from '../../core/ports';
import { openClusterIndex } from '../indexing/clusterIndex';
import type { ClusterIndex } from '../indexing/clusterIndex';
import { isVerified } from '../../core/backups/policyBackup';

/** A plan names up to this many added, removed and changed objects each. */
const MAX_PATHS = 200;
/** Reading a larger backup only to compare with it would keep the user waiting. */
const MAX_COMPARED_BYTES = 1e9;

/**
 * Plans a restore. If it replaces a whole cluster whose contents can be listed, the plan also counts the differences by
 * object. The backup is still read only once.
 */
export async function planWithDifferences(
  source: StoredSource,
  deps: ClusterDependencies,
  options: PlanOptions,
  context: RunContext,
): Promise<RestorePlan> {
  const { adapter, format, backupFolder, name, decryption } = deps;
  const { choices, known } = options;
  if (known !== undefined || isItemised(adapter, choices) || format.walker === undefined) {
    const plan = await planRestore(source, deps, options, context);
    const { differences, differingPaths, comparedWith } = known ?? {};
    return {
      ...plan,
      ...(differences && { differences }),
      ...(differingPaths && { differingPaths }),
      ...(comparedWith && { comparedWith }),
    };
  }
  const location = { backupFolder: backupFolder.location, cluster: name, decryption };
  // The backup folder may be lost.
  const index = await openClusterIndex(location, context).catch(() => undefined);
  const isIndexed = index?.table.has(index.find(source.backup?.manifest.id)?.id ?? '') === true;
  const lister = isIndexed ? undefined : new Lister(format, { limit: MAX_OBJECTS_ON_THE_WAY });
  const reading = lister ? { ...deps, format: { ...format, checker: () => lister } } : deps;
  const plan = await planRestore(source, reading, options, context).finally(() =>
    lister?.destroy(),
  );
  if (plan.items.some(({ code }) => isDamageCode(code))) return plan;
  try {
    return { ...plan, ...(await compareWithCluster(source, lister, index, deps, context)) };
  } catch (error) {
    throwIfCancelled(context.signal);
    // The plan is valid without the comparison, for example for a cluster that has lost its leader.
    context.log.info(`The cluster could not be compared: ${toErrorInfo(error).message}`);
    return plan;
  }
}

/** @param lister has read the source, unless the source is in the index */
async function compareWithCluster(
  source: StoredSource,
  lister: Lister | undefined,
  index: ClusterIndex | undefined,
  deps: ClusterDependencies,
  context: RunContext,
): Promise<Pick<RestorePlan, 'differences' | 'differingPaths' | 'comparedWith'>> {
  const own = index?.find(source.backup?.manifest.id);
  const isLive = deps.definition.capabilities.inside?.live !== undefined;
  const newest = isLive || index === undefined ? undefined : newestVerified(index);
  if (!isLive && (newest === undefined || newest === own)) return {};
  context.progress({ phase: 'Comparing the cluster with the backup' });
  if (own && lister) await index?.add(own, lister.listing());
  const [failed] = (await index?.complete(newest ? [newest] : []))?.unread ?? [];
  if (failed !== undefined) throw fromErrorInfo(failed.error);
  let table = index?.table ?? new IndexTable();
  if (!own && lister) table = table.withTemporary('source', lister.listing());
  if (isLive) table = table.withTemporary('now', await readLiveListing(deps, context));
  const before = newest?.id ?? 'now';
  const after = own?.id ?? 'source';
  const { differences } = await table.compare(before, after, context.signal);
  const differingPaths: DifferingPaths = { added: [], removed: [], changed: [] };
  for (const { change, path } of differences) {
    if (differingPaths[change].length < MAX_PATHS) differingPaths[change].push(path);
  }
  return {
    differences: countByKind(differences),
    differingPaths,
    ...(newest && { comparedWith: new Date(newest.created).toISOString() }),
  };
}

/** Returns the backup that represents a cluster whose live contents can't be read. */
function newestVerified({ backups, table }: ClusterIndex): StoredBackup | undefined {
  const newest = backups.findLast((one) => isVerified(one) && !one.undated);
  if (newest === undefined) return undefined;
  const { id, bytes } = newest;
  return table.has(id) || bytes <= MAX_COMPARED_BYTES ? newest : undefined;
}
