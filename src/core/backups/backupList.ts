import { type ErrorInfo, fromErrorInfo, throwIfCancelled, toErrorInfo } from '../errors';
import type { BackupFile, HostedListing } from '../model/model';
import type { BackupFolder, BackupFolderProblem, RunContext, VanishedBackup } from '../ports';
import type { ClusterRename, Undelivered } from '../ports/folderRecords';
import type { Observations } from './observations';
import { asCopyAt, type Backup, factsOfBackup, isStored, newerFirst } from './backup';
import { backupsWithPauses } from './backupsWithPauses';
import { platformBackupsOf } from './platformBackups';
import { knownRenames } from './renamedClusters';
import { hasAllData, hasIntactFile, newestRestorable, type Requirement } from './restorable';
import { isDatedBy, type PolicyBackup } from './policyBackup';
import type { Loss } from '../model/inventory';
import { isAlarm } from '../model/lossCauses';
import { type OtherLine, sortCopies } from './ownLine';
import { machinesOf, machineText } from './lines';

/** All backups of one cluster, computed from what is stored. */
export interface BackupList<B extends PolicyBackup = Backup> {
  /** Newest first; those without a known time last. */
  backups: B[];
  /** Backups that were in the backup folder, and that Cluster Backup did not delete. Newest first. */
  vanished: VanishedBackup[];
  /** Vanished backups that are no longer reported. Unlike those of deleted ones, their copies still count. */
  acknowledged?: VanishedBackup[];
  /** Notifications about the cluster that were not delivered. */
  undelivered?: Undelivered[] | undefined;
  observed?: Observations | undefined;
  /** The shortest interval at which the platform makes backups by itself. */
  platformSchedule?: string;
  /** The copies of other machines' clusters with this name, at the locations that were listed. */
  otherLines?: OtherLine[] | undefined;
  /** Where there may be more backups. */
  unknown: UnknownPart[];
}

/** Something that could not be read. */
export interface UnknownPart {
  /**
   * `manifest`: of one file in the backup folder. `import`: a file there that is not imported yet. `copy`: the manifest
   * of one file at a location. `repository`: a bucket with the data of incremental backups.
   */
  what: 'backupFolder' | 'manifest' | 'import' | 'location' | 'copy' | 'platform' | 'repository';
  /** A path or an address. For a platform, the cluster's name. */
  where: string;
  error: ErrorInfo;
}

/** Where the backups of a cluster can be. */
export interface BackupSources extends Requirement {
  cluster: string;
  backupFolder: BackupFolder;
  /** The files in the backup folder are exports, which can't be restored. */
  hasExports?: boolean;
  /** The addresses of the locations for copies. */
  locations: readonly string[];
  /**
   * @param request.inFolder the cluster's files in the backup folder
   * @param request.isNeeded the answer depends on the location, so it is worth waiting for
   * @throws if the location can't be listed, or does not respond in time
   */
  listLocation(
    at: string,
    request: {
      inFolder: readonly BackupFile[];
      isNeeded: boolean;
      renames: readonly ClusterRename[];
    },
  ): Promise<{ files: BackupFile[]; problems: BackupFolderProblem[] }>;
  /** Set if the backups on the platform are wanted. */
  listPlatform?: (() => Promise<HostedListing>) | undefined;
}

/**
 * When locations are listed. `ifNeeded`: only if a copy could be the newest restorable backup, so the verdict is the
 * same as with `always`.
 */
export type LocationsToList = 'never' | 'ifNeeded' | 'always';

/**
 * Lists a cluster's backups. What can't be read is named in the result.
 *
 * @throws `core.cancelled`
 */
export async function listClusterBackups(
  sources: BackupSources,
  locations: LocationsToList,
  { signal, clock }: Pick<RunContext, 'signal' | 'clock'>,
): Promise<BackupList> {
  const { cluster, backupFolder } = sources;
  const unknown: UnknownPart[] = [];
  const attempt = <T>(what: UnknownPart['what'], where: string, work: Promise<T>) =>
    work.catch((error: unknown) => {
      throwIfCancelled(signal);
      unknown.push({ what, where, error: toErrorInfo(error) });
      return undefined;
    });
  const addProblems = (what: UnknownPart['what'], problems: readonly BackupFolderProblem[]) => {
    for (const { path, error } of problems) unknown.push({ what, where: path, error });
  };

  const [folder, platform] = await Promise.all([
    attempt('backupFolder', backupFolder.location, readFolder(backupFolder, cluster)),
    sources.listPlatform && attempt('platform', cluster, sources.listPlatform()),
  ]);
  const {
    files: inFolder = [],
    vanished = [],
    acknowledged = [],
    problems = [],
    waiting = [],
    undelivered = [],
  } = folder ?? {};
  addProblems('manifest', problems);
  const { error, schedule } = platform?.mainGroup ?? {};
  if (error !== undefined) unknown.push({ what: 'platform', where: cluster, error });
  addProblems('import', waiting);
  const listWith = async (copies: readonly BackupFile[]): Promise<BackupList> => {
    const vanishedIds = new Set([...vanished, ...acknowledged].map(({ id }) => id));
    const stored = await backupsWithPauses([...inFolder, ...copies]);
    for (const backup of stored) {
      if (sources.hasExports === true) backup.isExport = true;
      if (backup.copyOnly && backup.ids.some((id) => vanishedIds.has(id)))
        backup.copyOnly = 'vanished';
    }
    const backups = [...stored, ...(platform ? platformBackupsOf(platform) : [])];
    return {
      backups: backups.sort(newerFirst),
      vanished,
      acknowledged,
      undelivered,
      unknown,
      ...(schedule && { platformSchedule: schedule }),
    };
  };

  const withoutCopies = await listWith([]);
  if (locations === 'never' || sources.locations.length === 0) return withoutCopies;
  const isNeeded = dependsOnCopies(withoutCopies, sources, clock.now());
  if (locations === 'ifNeeded' && !isNeeded) return withoutCopies;
  const withDamagedCopy = inFolder.filter(({ manifest }) =>
    manifest.copies?.some((one) => one.damaged),
  );
  const renames = folder ? await knownRenames(backupFolder, cluster).catch(() => []) : [];
  const copies = await Promise.all(
    sources.locations.map(async (location) => {
      const listed = await attempt(
        'location',
        location,
        sources.listLocation(location, { inFolder, isNeeded, renames }),
      );
      addProblems('copy', listed?.problems ?? []);
      return (listed?.files ?? []).map((file) => asCopyAt(location, file, withDamagedCopy));
    }),
  );
  const { own, offered, others } = await sortCopies(backupFolder, cluster, inFolder, copies.flat());
  const list = offered.length > 0 ? await listWith(offered) : withoutCopies;
  const ownFiles = new Set([...inFolder, ...own]);
  for (const backup of list.backups.filter(isStored))
    if (!ownFiles.has(backup.files[0])) backup.otherMachine = machineText(machinesOf(backup.files));
  return others.length > 0 ? { ...list, otherLines: others } : list;
}

/** See `factsOfBackup`. */
export function factsOf({ backups, ...rest }: BackupList): BackupList<PolicyBackup> {
  return { ...rest, backups: backups.map(factsOfBackup) };
}

/**
 * Returns the backups that are where a cluster's schedules make them: in the backup folder, or on the platform.
 *
 * @throws the error of that storage, if it could not be listed
 */
export function scheduleBackupsOf<B extends PolicyBackup>(
  { backups, unknown }: BackupList<B>,
  isHosted: boolean,
): B[] {
  const unread = unknown.find(({ what }) => what === (isHosted ? 'platform' : 'backupFolder'));
  if (unread !== undefined) throw fromErrorInfo(unread.error);
  return backups.filter(({ hosted, undated, copyOnly, singleObjects }) =>
    isHosted ? hosted && !undated && !singleObjects : !hosted && !copyOnly,
  );
}

async function readFolder(backupFolder: BackupFolder, cluster: string) {
  // In this order, a file that is imported meanwhile is not missed.
  const waiting = await backupFolder.waitingFiles(cluster);
  const files = await backupFolder.list(cluster);
  const problems = [...backupFolder.problems(cluster)];
  const vanished = await backupFolder.records.knownIds.vanished(cluster, files);
  return {
    files,
    problems,
    waiting,
    vanished,
    acknowledged: await backupFolder.records.knownIds.acknowledged(cluster),
    undelivered: await backupFolder.records.undelivered.read(cluster),
  };
}

/** Whether a copy could change which backup is the newest restorable one. */
export function dependsOnCopies(
  list: BackupList<PolicyBackup>,
  requirement: Requirement,
  now: Date,
): boolean {
  const newest = newestRestorable(list.backups, requirement, now);
  if (newest === undefined) return true;
  const isOnlyInCopies = ({ cause, at }: Loss) =>
    isAlarm(cause) && !list.backups.some((one) => isDatedBy(one, Date.parse(at)));
  if (newest.inventory?.lost?.some(isOnlyInCopies) === true) return true;
  // Nothing but its time is known of a vanished backup, so it may be better than one that has a flaw.
  const isFlawless = isDatedBy(newest, now.getTime()) && hasAllData(newest, requirement);
  const lost = [...list.vanished, ...(list.acknowledged ?? [])];
  if (lost.some(({ created }) => !isFlawless || created >= newest.created)) return true;
  const allCopied = list.backups.map((backup) =>
    hasIntactFile(backup) ? backup : { ...backup, intactCopy: 'anywhere' },
  );
  return newestRestorable(allCopied, requirement, now)?.id !== newest.id;
}
