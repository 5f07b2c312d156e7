import { join } from 'node:path';
import { readOtherCluster, readTakeover } from '../../backupFolder/clusterRecords';
import { hasPlainCopiesMark } from '../../backupFolder/copies/plainCopiesMark';
import { locationsOf, writableLocations } from '../../core/copies/copyAddress';
import { hasPlainCopyAt } from '../../core/copies/encryptedCopies';
import { readLastScheduled } from '../../backupFolder/lastSchedule';
import { type LastStatus, readLastStatus, writeLastStatus } from '../../backupFolder/lastStatus';
import { withFileTimeout } from '../../host/fs/smallFile';
import { readRunners } from '../../backupFolder/runners';
import { type Backup, filesInFolder, isStored, isUsableFile } from '../../core/backups/backup';
import { withEarlierServers } from '../../core/backups/clusterIdentity';
import { isReplacedSince } from '../../core/backups/otherCluster';
import { newestRestorable } from '../../core/backups/restorable';
import type { ClusterConfig } from '../../core/config/parse';
import { messageOf, throwIfCancelled } from '../../core/errors';
import type { ClusterStatus } from '../../core/model/model';
import type { Log, RunContext } from '../../core/ports';
import { defined } from '../../core/util/defined';
import type { BackupKeys, Observations } from '../../core/backups/observations';
import { nextBackupBytes } from '../../core/backups/nextSize';
import { freeBytesIn } from '../../host/fs/disks';
import { failedWorkIn } from '../../core/agent/failedWork';
import { policyKey } from '../../core/policy/effectivePolicy';
import { userFolders } from '../../host/environment/userFolders';
import { openAgentMemory } from '../../host/state/agentMemory';
import { readRunTimes } from '../../backupFolder/runTimes';
import { trustedTime } from '../../core/retention/trustedTime';
import { readScheduleRecord } from '../../backupFolder/scheduleRecords';

type Cluster = Pick<ClusterConfig, 'name' | 'backupFolder' | 'policy'> & { file?: string };

/** A health check waits no longer for a slow backup folder. */
const RECORD_TIMEOUT_MS = 2_000;

/** Reads what other processes have recorded about a cluster. Never throws. */
export async function readObservations(
  cluster: Cluster,
  backups: readonly Backup[],
  now: Date,
): Promise<Observations> {
  const folder = join(cluster.backupFolder, cluster.name);
  const backup = newestRestorable(backups, cluster, now);
  const [runners, last, other, takeover, lowSpace, failedWork, plainCopies] = await Promise.all([
    cluster.policy?.schedules && readRunners(folder, now).catch(() => undefined),
    backup && readLastStatus(folder),
    readOtherCluster(folder).then(
      ({ unconfirmed }) => unconfirmed,
      () => undefined,
    ),
    readTakeover(folder).catch(() => undefined),
    findLowSpace(cluster, backups),
    readFailedWork(cluster, backups, now),
    findPlainCopies(cluster, backups),
  ]);
  const otherCluster = other && locationsOf(cluster).includes(other.location) ? other : undefined;
  const status = backup && last && Date.parse(last.at) >= backup.created ? last : undefined;
  const keys = backup && ((await rekeyOf(backup, folder)) ?? keysOf(backup, status));
  const awaitsRestore = takeover?.awaitsRestore === true || undefined;
  const isLaterCopy =
    backup?.copyOnly !== undefined && backup.created > Date.parse(takeover?.at ?? '');
  const madeElsewhere = (awaitsRestore && isLaterCopy) || undefined;
  return defined({
    runners,
    scheduleRecord:
      cluster.policy && (await readScheduleRecord(userFolders(process.env).state, cluster)),
    lastScheduled:
      cluster.policy?.schedules && (await readLastScheduled(folder).catch(() => undefined)),
    keys,
    otherCluster,
    replacedSince:
      backup && isReplacedSince(backup, backups, status?.origin) ? backup.id : undefined,
    awaitsRestore,
    madeElsewhere,
    lowSpace,
    failedWork,
    plainCopies,
    mayLackData: backup && isStored(backup) && backup.files[0].mayLackData ? backup.id : undefined,
    existing: status?.existing,
    runTimes: await runTimesIfJumped(cluster, folder, now),
  });
}

async function runTimesIfJumped({ policy }: Cluster, folder: string, now: Date) {
  const recorded = policy && (await readRunTimes(folder));
  if (recorded === undefined) return undefined;
  const times = trustedTime(recorded, { now: now.getTime(), schedules: policy?.schedules });
  return times.jump !== undefined || times.misdated.length > 0 ? recorded : undefined;
}

async function readFailedWork(cluster: Cluster, backups: readonly Backup[], now: Date) {
  const { name, file, policy } = cluster;
  if (file === undefined || policy === undefined) return undefined;
  const store = openAgentMemory(userFolders(process.env).state);
  const memory = await store.read({ key: policyKey(cluster), name, file }).catch(() => undefined);
  const failed = memory && failedWorkIn(memory, policy, backups, now);
  return failed?.length ? failed : undefined;
}

/** The manifests know until the first copy run with encryption. That also finds the copies of pruned backups. */
async function findPlainCopies(
  { name, backupFolder, policy }: Cluster,
  backups: readonly Backup[],
) {
  // No copy run corrects the records of a damaged file.
  const files = backups.filter(isStored).flatMap(filesInFolder).filter(isUsableFile);
  const found: string[] = [];
  for (const { to } of writableLocations(policy?.copies)) {
    const isRecorded = files.some((file) => hasPlainCopyAt(to, file));
    if (isRecorded || (await hasPlainCopiesMark(backupFolder, name, to))) found.push(to);
  }
  return found.length > 0 ? found : undefined;
}

/** Asks the disk, because a backup that fails on a full disk may be unable to record that. */
async function findLowSpace({ backupFolder }: Cluster, backups: readonly Backup[]) {
  const freeBytes = await freeBytesIn(backupFolder);
  const neededBytes = nextBackupBytes(backups.filter(isStored).flatMap(filesInFolder));
  return freeBytes === undefined || freeBytes > neededBytes
    ? undefined
    : { freeBytes, neededBytes };
}

/** Finds new keys whose numbers are those of the backup's keys. */
async function rekeyOf(backup: Backup, folder: string): Promise<BackupKeys | undefined> {
  const { keyId, keys, clusterId } = (isStored(backup) && backup.files[0].manifest.source) || {};
  if (keyId === undefined || keys === undefined) return undefined;
  const { at = '', origin = {} } = (await readLastStatus(folder, 'keys')) ?? {};
  const isComparable =
    Date.parse(at) >= backup.created &&
    origin['clusterId'] === clusterId &&
    origin['keys'] === keys;
  if (!isComparable || origin['keyId'] === keyId) return undefined;
  return { id: backup.id, ofBackup: keys, ofCluster: `other ${keys}` };
}

/**
 * Asks the cluster for the ID of its keys and stores it, unless that was done recently. Throws only if it is cancelled.
 *
 * @param read see `Capabilities.keyId`
 */
export async function recordKeyId(
  { backupFolder, name }: Cluster,
  { origin }: ClusterStatus,
  { maxAgeMs, read }: { maxAgeMs: number; read: () => Promise<string | undefined> },
  { clock, log, signal }: RunContext,
): Promise<void> {
  const folder = join(backupFolder, name);
  const asked = clock.now();
  const inTime = <T>(work: () => Promise<T>) => withFileTimeout(folder, work, RECORD_TIMEOUT_MS);
  try {
    const last = await inTime(() => readLastStatus(folder, 'keys'));
    if (last !== undefined && Math.abs(asked.getTime() - Date.parse(last.at)) < maxAgeMs) return;
    const keyId = await read();
    if (keyId === undefined) return;
    const record = { at: asked.toISOString(), origin: { ...origin, keyId } };
    await inTime(() => writeLastStatus(folder, record, 'keys'));
  } catch (error) {
    throwIfCancelled(signal);
    log.info(`It is not known whether "${name}" has new keys: ${messageOf(error)}`);
  }
}

function keysOf(backup: Backup, status: LastStatus | undefined): BackupKeys | undefined {
  const { keys: ofBackup, ...source } = (isStored(backup) && backup.files[0].manifest.source) || {};
  if (ofBackup === undefined) return undefined;
  const { keys: ofCluster, ...origin } = status?.origin ?? {};
  // The empty cluster that replaces a lost one has other keys too, and a backup of it would not help.
  const isSame = Object.entries(origin).every(([name, value]) => (source[name] ?? value) === value);
  return { id: backup.id, ofBackup, ...(isSame && defined({ ofCluster })) };
}

/**
 * Stores the part of a status that the verdict needs, for all processes that use the backup folder. Never throws.
 *
 * @param asked when the health check began
 */
export async function recordStatus(
  { backupFolder, name }: Cluster,
  { origin, existing }: ClusterStatus,
  asked: Date,
  log: Log,
): Promise<void> {
  if (origin === undefined && existing === undefined) return;
  const folder = join(backupFolder, name);
  const write = async () => {
    const known = origin && withEarlierServers(origin, (await readLastStatus(folder))?.origin);
    await writeLastStatus(folder, { at: asked.toISOString(), origin: known, existing });
  };
  await withFileTimeout(folder, write, RECORD_TIMEOUT_MS).catch((error: unknown) =>
    log.debug(`The status of "${name}" was not recorded: ${messageOf(error)}`),
  );
}
