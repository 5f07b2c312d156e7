import { linksOf } from '../../backups/lines';
import {
  RENAMES_FILE,
  currentNameOf,
  knownRenames,
  renamesTo,
} from '../../backups/renamedClusters';
import { renamesSchema } from '../../backups/renamesSchema';
import { locationText } from '../../copies/copyAddress';
import { hasCode, throwIfCancelled, toErrorInfo } from '../../errors';
import type { CopyStore, RunContext } from '../../ports';
import type { ClusterRename } from '../../ports/folderRecords';
import { parseJson } from '../../util/parseJson';
import { readStart } from '../../util/chunks';
import type { OpenLocation } from './copyTypes';

/** About 300 renames. */
const MAX_RENAMES_BYTES = 64 << 10;

/** Returns the renames that a location has recorded, oldest first. A damaged record counts as empty. */
export async function readRenamesAt(
  store: CopyStore,
  signal: AbortSignal,
): Promise<ClusterRename[]> {
  try {
    const bytes = await readStart(await store.read(RENAMES_FILE, signal), MAX_RENAMES_BYTES + 1);
    if (bytes.length > MAX_RENAMES_BYTES) return [];
    return parseJson(bytes.toString(), renamesSchema) ?? [];
  } catch (error) {
    if (hasCode(error, 'copies.notThere')) return [];
    throw error;
  }
}

/**
 * Records a cluster's renames at a location, so that a new machine also finds the copies that could not be moved. A
 * failure is only a warning.
 */
export async function copyRenames(
  { backupFolder, store, cluster, to }: OpenLocation,
  { signal, log }: RunContext,
): Promise<void> {
  try {
    const known = await knownRenames(backupFolder, cluster);
    const own = renamesTo(known, cluster);
    if (own.length === 0) return;
    const stored = await readRenamesAt(store, signal).catch((error: unknown) => {
      if (!hasCode(error, 'copies.denied')) throw error;
      return [];
    });
    const isNew = ({ from, at }: ClusterRename) =>
      !stored.some((other) => other.from === from && other.at === at);
    if (!own.some(isNew)) return;
    const all = [...stored];
    // With those of the other clusters, which may be writing the same file now.
    for (const rename of known.filter(isNew)) {
      const lineage = await backupFolder.records.lineage.read(
        currentNameOf(known, rename.to, rename.at),
      );
      all.push({ links: [...lineage.folderIds, ...linksOf(lineage)], ...rename });
    }
    all.sort((a, b) => Date.parse(a.at) - Date.parse(b.at));
    await store.write(RENAMES_FILE, `${JSON.stringify(all)}\n`, signal);
  } catch (error) {
    throwIfCancelled(signal);
    const { message, next } = toErrorInfo(error);
    log.warn(
      `The new name of "${cluster}" was not recorded at ${locationText(to)}. ${message} ${next}`,
    );
  }
}
