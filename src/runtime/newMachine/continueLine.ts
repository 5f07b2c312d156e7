import { join } from 'node:path';
import { writeContinued } from '../../backupFolder/clusterRecords';
import { writerOf } from '../../core/backups/lines';
import { isWholeBackup } from '../../core/backups/ownLine';
import { messageOf } from '../../core/errors';
import type { StoredSource } from '../../core/operations/storedSource';
import type { ClusterDependencies, Log } from '../../core/ports';

/** A cluster without a past takes over the line of the copy that it was restored from. A failure is only a warning. */
export async function continueLine(
  { backupFolder, name }: ClusterDependencies,
  source: StoredSource,
  log: Log,
): Promise<void> {
  const { cluster, vault = '', machine } = source.backup?.manifest ?? source.manifest ?? {};
  const writer = writerOf({ vault, machine });
  if (cluster !== name || !writer) return;
  const lineage = await backupFolder.records.lineage.read(name);
  if (lineage.continues.length !== 0 || lineage.folderIds.includes(vault)) return;
  try {
    if ((await backupFolder.list(name)).some(isWholeBackup)) return;
    await writeContinued(join(backupFolder.location, name), [writer]);
  } catch (error) {
    log.warn(`It was not recorded which machine "${name}" was recovered from. ${messageOf(error)}`);
  }
}
