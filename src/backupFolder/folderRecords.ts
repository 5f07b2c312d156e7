import type { FolderRecords, Lineage } from '../core/ports';
import { thisMachine } from '../host/environment/thisMachine';
import type { BackupFolderIdentity, KnownBackupFolders } from './backupFolderIdentity';
import {
  addMovedPlaces,
  readConfiguration,
  readContinued,
  readMovedPlaces,
  readOtherCluster,
  readRenames,
  readTakeover,
  writeOtherCluster,
} from './clusterRecords';
import { markPlainCopies } from './copies/plainCopiesMark';
import { readIndexFile, removeIndexFile, writeIndexFile } from './indexFile';
import type { KnownIds } from './knownIds';
import { readLastScheduled, writeLastScheduled } from './lastSchedule';
import { readPlatformRecord, writePlatformRecord } from './platformRecord';
import { restoreRecords } from './restoreRecords';
import { readRunTimes, writeRunTimes } from './runTimes';
import { readUndelivered, writeUndelivered } from './undelivered';

interface OpenFolder {
  root: string;
  identity: BackupFolderIdentity;
  knownIds: KnownIds;
  staleMs: number;
  /** @throws if the name is not that of a cluster */
  clusterFolder: (cluster: string) => string;
  known?: KnownBackupFolders;
  isNewCluster?: (cluster: string) => boolean;
}

type FolderCall<Values extends unknown[], Result> = (
  folder: string,
  ...values: Values
) => Promise<Result>;

/** Connects each record to its file. The function that reads the file has the record's rule for damage. */
export function folderRecords(open: OpenFolder): FolderRecords {
  const { root, identity, knownIds, staleMs, clusterFolder } = open;
  const inCluster =
    <Values extends unknown[], Result>(call: FolderCall<Values, Result>) =>
    async (cluster: string, ...values: Values) =>
      call(clusterFolder(cluster), ...values);
  /** For a write that would create the cluster's folder on the mount point of a missing share. */
  const ifMounted =
    <Value>(write: FolderCall<[Value], void>) =>
    async (cluster: string, value: Value) => {
      await identity.assertMounted(cluster);
      await write(clusterFolder(cluster), value);
    };
  return {
    knownIds,
    configuration: { read: inCluster(readConfiguration) },
    takeover: { read: inCluster(readTakeover) },
    lineage: { read: (cluster) => readLineage(open, cluster) },
    renames: { read: () => readRenames(root) },
    movedPlaces: { read: inCluster(readMovedPlaces), add: ifMounted(addMovedPlaces) },
    otherCluster: { read: inCluster(readOtherCluster), write: ifMounted(writeOtherCluster) },
    plainCopies: { mark: (cluster, to, hasAny) => markPlainCopies(root, cluster, to, hasAny) },
    undelivered: { read: inCluster(readUndelivered), write: ifMounted(writeUndelivered) },
    lastScheduled: { read: inCluster(readLastScheduled), write: inCluster(writeLastScheduled) },
    runTimes: { read: inCluster(readRunTimes), write: inCluster(writeRunTimes) },
    platformBackups: { read: inCluster(readPlatformRecord), write: inCluster(writePlatformRecord) },
    restores: restoreRecords(clusterFolder, staleMs),
    index: {
      read: inCluster(readIndexFile),
      write: inCluster(writeIndexFile),
      remove: inCluster(removeIndexFile),
    },
  };
}

async function readLineage(
  { root, identity, clusterFolder, known, isNewCluster }: OpenFolder,
  cluster: string,
): Promise<Lineage> {
  const id = await identity.read().catch(() => undefined);
  const knownHere = (await known?.ids(root)) ?? [];
  const takeover = await readTakeover(clusterFolder(cluster)).catch(() => undefined);
  return {
    isNew: takeover === undefined && isNewCluster?.(cluster) === true,
    machine: thisMachine(),
    folderIds: id === undefined ? [...knownHere] : [id, ...knownHere],
    continues: await readContinued(clusterFolder(cluster)),
  };
}
