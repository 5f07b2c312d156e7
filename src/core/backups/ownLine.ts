import { counted } from '../../text/figures';
import { areOtherHosts } from '../model/machineNames';
import type { BackupFile } from '../model/model';
import type { BackupFolder } from '../ports';
import {
  areAllOlder,
  createdOf,
  type Line,
  linesOf,
  linksOf,
  machinesOf,
  machineText,
  namesMachine,
} from './lines';
import { toPolicyBackup } from './policyBackup';
import { isProtection } from './restorable';

/** The copies of another cluster with the same name. */
export interface OtherLine {
  machine: string;
  backups: number;
}

interface SortedCopies {
  /** The cluster's own past. */
  own: BackupFile[];
  /** What it can be restored from: also the copies of the machines that this one may replace. */
  offered: BackupFile[];
  /** What is not offered. */
  others: OtherLine[];
}

export const isWholeBackup = (file: BackupFile): boolean => isProtection(toPolicyBackup(file));

/** Decides which of the copies with a cluster's name are of that cluster. */
export async function sortCopies(
  backupFolder: Pick<BackupFolder, 'records'>,
  cluster: string,
  inFolder: readonly BackupFile[],
  copies: BackupFile[],
): Promise<SortedCopies> {
  const lines = linesOf(copies);
  if (lines.length === 0) return { own: copies, offered: copies, others: [] };
  const lineage = await backupFolder.records.lineage.read(cluster);
  const { machine, folderIds, continues, isNew = false } = lineage;
  const isRecovered = continues.length > 0;
  const links = linksOf(lineage);
  const isFromFolder = ({ manifest }: BackupFile) => folderIds.includes(manifest.vault ?? '');
  const linked = filesOf(lines.filter((line) => links.some((link) => line.links.has(link))));
  const own = new Set([
    ...linked,
    ...copies.filter(({ manifest }) => manifest.vault === undefined),
    ...inheritedOf(copies.filter(isFromFolder), inFolder),
  ]);
  const past = [...inFolder, ...own].filter(isWholeBackup);
  const hasEnded = ({ files }: Line) =>
    areAllOlder(files, isRecovered ? past : past.filter(namesMachine));
  // A renamed host has kept its backup folder, and earlier versions recorded no machine.
  const ownFolders = new Set([
    ...folderIds,
    ...linked.flatMap(({ manifest }) => manifest.vault ?? []),
  ]);
  const mayBeOwn = ({ files }: Line) =>
    files.some(({ manifest }) => ownFolders.has(manifest.vault ?? '')) || !files.some(namesMachine);
  for (const file of filesOf(lines.filter(mayBeOwn).filter(hasEnded))) own.add(file);

  const linesWithout = (files: Set<BackupFile>) =>
    linesOf(copies.filter((file) => !files.has(file)));
  const wasRenamed = past.length === 0 && [...own].filter(namesMachine).some(isWholeBackup);
  const isDecided = isNew || isRecovered || wasRenamed;
  const ended = isDecided ? [] : linesWithout(own).filter(hasEnded);
  // A machine that was installed again has only its name left.
  const namesakes = ended.filter(({ files }) => machinesOf(files)[0]?.name === machine.name);
  const lost = inFolder.flatMap(({ manifest }) => manifest.inventory?.lost ?? []);
  const withLostData = new Set(lost.map(({ of }) => of));
  const offered = new Set([
    ...own,
    ...filesOf(namesakes.length > 0 ? namesakes : ended),
    ...copies.filter(({ manifest }) => withLostData.has(manifest.id)),
  ]);
  const machines = [machine, ...machinesOf(copies)];
  return {
    own: copies.filter((file) => own.has(file)),
    offered: copies.filter((file) => offered.has(file)),
    others: linesWithout(offered).map(({ files }) => ({
      machine: machineText(machinesOf(files), machines),
      backups: new Set(files.map(({ manifest }) => manifest.id)).size,
    })),
  };
}

const filesOf = (lines: readonly Line[]) => lines.flatMap(({ files }) => files);

/** Returns the copies from the time when their machine still used this backup folder, and not a clone of it. */
function inheritedOf(copies: readonly BackupFile[], inFolder: readonly BackupFile[]): BackupFile[] {
  const named = inFolder.filter(namesMachine);
  const follows = (file: BackupFile, copy: BackupFile) =>
    !areOtherHosts(file.manifest.machine, copy.manifest.machine) &&
    createdOf(file) >= createdOf(copy);
  return copies.filter((copy) => !namesMachine(copy) || named.some((file) => follows(file, copy)));
}

export function otherLineText({ machine, backups }: OtherLine): string {
  return `${counted(backups, 'backup')} of ${machine}`;
}
