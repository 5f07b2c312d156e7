import { utcTimeText } from '../../text/terminal';
import type { BackupFile } from '../model/model';
import { groupBy } from '../util/groups';
import { backupsOf, type StoredBackup } from './backup';
import { backupName } from './policyBackup';
import { hasIntactFile, isProtection } from './restorable';
import { machinesOf, machineText, namedLinesOf, namesMachine } from './lines';
import { isWholeBackup } from './ownLine';

/** A backup folder that has copied a cluster's backups to a location, as the manifests there claim. */
export interface CopyingFolder {
  id: string;
  /** Milliseconds since 1970. */
  began: number;
  ended: number;
  /** When it has added the cluster from a location, in ISO 8601. */
  takenOver: string | undefined;
  /** Its newest intact backup of the cluster. */
  newest: StoredBackup | undefined;
}

type Rival = CopyingFolder & { newest: StoredBackup };

/** Groups copies by the backup folder that they were made from. The folder that began first comes first. */
export function copyingFolders(files: readonly BackupFile[]): CopyingFolder[] {
  const byFolder = groupBy(files, ({ manifest }) => manifest.vault);
  return Array.from(byFolder, ([id, own]) => {
    const backups = backupsOf(own);
    const takenOver = own.find(({ manifest }) => manifest.takenOver)?.manifest.takenOver;
    // Refilled backups are older than their new folder, and a prune deletes the first ones.
    const began = takenOver === undefined ? (backups.at(-1)?.created ?? 0) : Date.parse(takenOver);
    const newest = backups.find((one) => isProtection(one) && hasIntactFile(one));
    return { id, began, ended: backups[0]?.created ?? 0, takenOver, newest };
  }).sort((a, b) => a.began - b.began);
}

export const overlap = (a: CopyingFolder, b: CopyingFolder): boolean =>
  a.began < b.ended && b.began < a.ended;

/**
 * Returns the backup folder of the newest copy and those that were in use at the same time, such as the original and a
 * test of a recovery. Nothing shows which of them has the real data.
 *
 * @returns at least two, or none
 */
export function rivalsOf(files: readonly BackupFile[]): Rival[] {
  const folders = copyingFolders(files).filter((one): one is Rival => one.newest !== undefined);
  const [last] = [...folders].sort((a, b) => b.newest.created - a.newest.created);
  const rivals = folders.filter((one) => last && (one === last || overlap(one, last)));
  // A second location may have the same backups from a backup folder that was refilled.
  return new Set(rivals.map(({ newest }) => newest.id)).size > 1 ? rivals : [];
}

/** Names the newest backup of each rival. */
export function rivalsText(cluster: string, files: readonly BackupFile[]): string | undefined {
  const rivals = rivalsOf(files);
  if (rivals.length === 0) return undefined;
  const sentences = rivals.map(({ takenOver, began, newest }) => {
    const since = utcTimeText(began);
    const origin =
      takenOver === undefined ? `has copies since ${since}` : `recovered the cluster at ${since}`;
    const machine = machineText(machinesOf(newest.files), machinesOf(files));
    return `The newest of the one that ${origin} is ${backupName(newest)}, made by ${machine}.`;
  });
  return `${rivals.length} backup folders have copied backups of "${cluster}" during the same time, as after a test of a recovery. ${sentences.join(' ')}`;
}

/** Names the newest backup of each line, if there are several and the backup folder has no backup. */
export function severalLinesText(
  cluster: string,
  files: readonly BackupFile[],
): string | undefined {
  if (files.some((file) => !file.manifest.vault && namesMachine(file) && isWholeBackup(file)))
    return undefined;
  const sentences = namedLinesOf(files).flatMap((line) => {
    const newest = backupsOf(line.files).find(isProtection);
    return newest
      ? `The newest of ${machineText(machinesOf(line.files), machinesOf(files))} is ${backupName(newest)}.`
      : [];
  });
  if (sentences.length < 2) return undefined;
  return `${sentences.length} machines have backups of a cluster named "${cluster}". ${sentences.join(' ')}`;
}
