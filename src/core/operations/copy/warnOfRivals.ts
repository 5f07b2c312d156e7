import { backupName } from '../../backups/policyBackup';
import { copyingFolders, overlap } from '../../backups/rivals';
import { locationText } from '../../copies/copyAddress';
import type { Log } from '../../ports';
import type { OpenLocation } from './copyTypes';
import type { LocationState } from './locationState';

/** Warns if another backup folder has copied into the cluster's folder since this one began to. */
export async function warnOfRivals(
  { backupFolder, cluster, to }: OpenLocation,
  { backups, foreign }: LocationState,
  log: Log,
): Promise<void> {
  if (foreign.length === 0) return;
  const id = await backupFolder.id();
  const copies = [...backups.flatMap((one) => one.copies), ...foreign];
  const folders = copyingFolders(copies.map(({ backup }) => backup));
  const own = folders.find((one) => one.id === id);
  const other = own && folders.find((one) => one !== own && one.newest && overlap(one, own));
  if (other?.newest === undefined) return;
  log.warn(
    `Another backup folder also copies "${cluster}" to ${locationText(to)}, most recently ${backupName(other.newest)}. A new machine could restore the wrong data. Give one of the two another location, and delete its copies at this one.`,
  );
}
