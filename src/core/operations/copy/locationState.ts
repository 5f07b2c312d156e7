import {
  asCopyAt,
  backupsOf,
  filesInFolder,
  isUsableFile,
  stateKeys,
  type StoredBackup,
} from '../../backups/backup';
import { latestFile } from '../../backups/reencrypted';
import { clusterOfCopy, knownRenames, previousNamesOf } from '../../backups/renamedClusters';
import { copyFolders, copyName } from '../../copies/copyNames';
import { manifestAt } from '../../copies/encryptedCopies';
import { areOtherHosts } from '../../model/machineNames';
import type { BackupFile, Manifest } from '../../model/model';
import type { RunContext, StoredCopy } from '../../ports';
import type { ClusterRename } from '../../ports/folderRecords';
import { isIntactCopy, isVisibleCopy } from './copyFiles';
import type { CopyRecord } from './copyRecords';
import type { OpenLocation, UnreadableCopy } from './copyTypes';
import { formerIdentities } from '../../backups/ownMachine';
import { sortCopies } from '../../backups/ownLine';

/** One backup, with its files in the backup folder and at one location. */
export interface LocatedBackup {
  backup: StoredBackup;
  /** The file of the backup folder to copy. Undefined if none is usable. */
  source: BackupFile | undefined;
  /** There may be several: with different encryptions, or in the folders of a cluster's old and new name. */
  copies: StoredCopy[];
  /** A copy of a file of the backup folder that may or may not be intact. */
  unreadable: UnreadableCopy | undefined;
  /** It has vanished from the backup folder, and nobody has acknowledged that. */
  hasVanished: boolean;
  /** Another machine has made it, and may still need its copies. */
  isInherited?: boolean;
}

export interface LocationState {
  /** Newest first. */
  backups: LocatedBackup[];
  /** Copies in the cluster's folder that were made from another backup folder or cluster. They are never changed. */
  foreign: StoredCopy[];
  /** The same, but of another line. They are not compared or reported either. */
  ofOtherLines: StoredCopy[];
  /** Copies of pruned backups in the folders of the cluster's previous names. They are never changed either. */
  leftBehind: StoredCopy[];
  /** This cluster's unreadable copies. */
  unreadable: UnreadableCopy[];
  /** Also those of other clusters, in the folders of this cluster's previous names. */
  allUnreadable: UnreadableCopy[];
  /** The key may read none of the copies. That is a supported setup, and no fault of the copies. */
  isReadDenied: boolean;
  /** The location has files of repositories. */
  hasData: boolean;
}

export const isShared = ({ foreign, ofOtherLines }: LocationState): boolean =>
  foreign.length + ofOtherLines.length > 0;

export const hasIntactCopy = ({ copies }: LocatedBackup): boolean => copies.some(isIntactCopy);

/** Returns what the backup folder had recorded about a backup's copy when the location was listed. */
export function recordOf({ source }: LocatedBackup, to: string): CopyRecord | undefined {
  return source?.manifest.copies?.find(({ at }) => at === to);
}

/** Lists a location, and matches its copies to the cluster's backups. It changes nothing. */
export async function readLocation(
  location: OpenLocation,
  context: RunContext,
): Promise<LocationState> {
  const { backupFolder, cluster, store, to } = location;
  const inFolder = await backupFolder.list(cluster);
  const renames = await backupFolder.records.renames.read();
  const previousNames = previousNamesOf(await knownRenames(backupFolder, cluster), cluster);
  const folders = [...new Set([...copyFolders(cluster, inFolder), ...previousNames])];
  const listing = await location.list(store, { to, folders }, context);
  const expected = inFolder.flatMap(({ manifest }) => [manifest, manifestAt(to, manifest)]);
  const originals = new Map(expected.map((manifest) => [manifest.id, manifest]));
  const listed = listing.copies.map(({ name, backup }) => ({
    name,
    backup: asCopyAt(to, comparedWith(originals.get(backup.manifest.id), backup), inFolder),
  }));
  const files = listed.map(({ backup }) => backup);
  const isOfOtherMachine = await otherMachineTest(location, [...inFolder, ...files]);
  const own = await ownCopies(location, listed, { inFolder, renames, isOfOtherMachine });
  const unreadable = matchToFiles(location, listing.unreadable, inFolder);
  const unreadableById = new Map(unreadable.map((one) => [one.id, one]));
  const copyOf = new Map([...own].map((copy) => [copy.backup, copy]));
  const vanished = new Set(
    (await backupFolder.records.knownIds.vanished(cluster, inFolder)).map(({ id }) => id),
  );
  const backups = backupsOf([...inFolder, ...copyOf.keys()]).map((backup) => ({
    backup,
    source: latestFile(filesInFolder(backup).filter(isUsableFile)),
    copies: backup.files.flatMap((file) => copyOf.get(file) ?? []),
    unreadable: backup.ids.map((id) => unreadableById.get(id)).find(Boolean),
    hasVanished: backup.ids.some((id) => vanished.has(id)),
    isInherited: isOfOtherMachine(backup.files[0]),
  }));
  const notOwn = listed.filter((copy) => !own.has(copy) && copy.name.startsWith(`${cluster}/`));
  const inLine = new Set((await sortCopies(backupFolder, cluster, inFolder, files)).offered);
  const isReadDenied =
    listed.length === 0 &&
    unreadable.length > 0 &&
    unreadable.every(({ error }) => error.code === 'copies.denied');
  const leftBehind = await leftBehindCopies(
    location,
    listed.filter((copy) => !own.has(copy) && !isOfOtherMachine(copy.backup)),
  );
  return {
    backups,
    foreign: notOwn.filter(({ backup }) => inLine.has(backup)),
    ofOtherLines: notOwn.filter(({ backup }) => !inLine.has(backup)),
    leftBehind,
    unreadable,
    allUnreadable: listing.unreadable,
    isReadDenied,
    hasData: listing.hasData === true,
  };
}

/** A copy that matches its own manifest is still damaged if both were replaced. */
function comparedWith(original: Manifest | undefined, copy: BackupFile): BackupFile {
  const { manifest } = copy;
  if (original === undefined || original.sha256.stored === manifest.sha256.stored) return copy;
  const message = 'The manifest of the copy has another checksum than the backup.';
  const found = { at: manifest.finished, by: '', code: 'verify.storedHash', message };
  return { ...copy, manifest: { ...manifest, verification: { ...found, result: 'damaged' } } };
}

const folderOf = ({ name }: StoredCopy) => name.slice(0, name.indexOf('/'));

interface Ownership {
  inFolder: readonly BackupFile[];
  renames: readonly ClusterRename[];
  isOfOtherMachine: (file: BackupFile) => boolean;
}

/** A clone of a machine has the same backup folder. So only a rename or a recovery takes copies over. */
async function otherMachineTest(
  { backupFolder, cluster }: OpenLocation,
  files: readonly BackupFile[],
) {
  const { machine, continues } = await backupFolder.records.lineage.read(cluster);
  const takenOver =
    (continues.length > 0 && (await backupFolder.records.takeover.read(cluster))?.at) || '';
  const manifests = files.map(({ manifest }) => manifest);
  const own = [machine, ...formerIdentities(machine, manifests)];
  return ({ manifest }: BackupFile) =>
    own.every((identity) => areOtherHosts(manifest.machine, identity)) &&
    manifest.created > takenOver;
}

/** Returns this cluster's copies, without those of other backup folders or other clusters. */
async function ownCopies(
  { backupFolder, cluster }: OpenLocation,
  copies: readonly StoredCopy[],
  { inFolder, renames, isOfOtherMachine }: Ownership,
): Promise<Set<StoredCopy>> {
  const isTwinOf = (files: readonly BackupFile[]) => {
    const keys = new Set(files.flatMap(stateKeys));
    return ({ backup }: StoredCopy) => stateKeys(backup).some((key) => keys.has(key));
  };
  const isKnown = isTwinOf(inFolder);
  const folderId = await backupFolder.id();
  // The files of an old backup folder and the first copies name no backup folder, but may be a lost machine's.
  const takeover = await backupFolder.records.takeover.read(cluster);
  const ownIds = takeover
    ? [folderId ?? '', ...(takeover.refilledFrom ?? [])]
    : [undefined, folderId];
  const orphans = copies.filter(
    (one) =>
      !isKnown(one) &&
      !isOfOtherMachine(one.backup) &&
      clusterOfCopy(renames, folderOf(one), one.backup.manifest) === cluster &&
      // Its data can't be moved, so it is reported as left behind.
      (folderOf(one) === cluster || one.backup.manifest.incremental === undefined) &&
      ownIds.includes(one.backup.manifest.vault),
  );
  // Another cluster may now have this cluster's previous name.
  const isOfOtherCluster = isTwinOf(orphans.length === 0 ? [] : await backupFolder.list());
  return new Set([...copies.filter(isKnown), ...orphans.filter((one) => !isOfOtherCluster(one))]);
}

async function leftBehindCopies(
  { backupFolder, cluster }: OpenLocation,
  others: readonly StoredCopy[],
): Promise<StoredCopy[]> {
  const elsewhere = others.filter((one) => folderOf(one) !== cluster && isVisibleCopy(one));
  if (elsewhere.length === 0) return [];
  // Another cluster may now have the previous name.
  const folderId = await backupFolder.id();
  const clusters = await backupFolder.clusters();
  return elsewhere.filter(
    (one) => one.backup.manifest.vault === folderId && !clusters.includes(folderOf(one)),
  );
}

/** Matches unreadable copies to the files of the backup folder by name and size. */
function matchToFiles(
  { cluster, to }: OpenLocation,
  found: readonly UnreadableCopy[],
  inFolder: readonly BackupFile[],
): UnreadableCopy[] {
  const expected = new Map(
    inFolder.flatMap(({ manifest }) =>
      [manifest, manifestAt(to, manifest)].map(
        (copy) => [copyName(copy), { id: manifest.id, bytes: copy.bytes }] as const,
      ),
    ),
  );
  return found.flatMap((one) => {
    const file = expected.get(one.name.slice(one.name.lastIndexOf('/') + 1));
    if (file !== undefined && file.bytes === one.bytes) return { ...one, id: file.id };
    return one.name.startsWith(`${cluster}/`) ? one : [];
  });
}
