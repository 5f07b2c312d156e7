import { advise, commandPart, type Advice, type Fixable, adviceOf, fixedBy } from '../advice';
import { counted } from '../../text/figures';
import { utcTimeText } from '../../text/terminal';
import type { OffSetting } from '../config/offSettings';
import type { PolicyConfig } from '../config/policy';
import { locationsOf, locationText } from '../copies/copyAddress';
import { type Protection, protectionOf, reasonsOf } from '../protection/protection';
import { backUpAgain, LASTING, type ProtectionCode } from '../protection/reasons';
import type { Selection } from '../protection/selection';
import { backupDueOf } from '../schedule/backupDue';
import { applicableEntries } from '../model/sheet';
import type { BackupList, UnknownPart } from '../backups/backupList';
import { CHECK_RUNNER, MIN_RUN_MS } from '../schedule/scheduleRunner';
import { replaceAdvice } from '../backups/replaceAdvice';
import { copyReasons } from './copyReasons';
import { keysChangedReason, unopenedReason } from './keyReasons';
import { ADD_SERVER, awaitedRestoreAdvice, madeElsewhereReason } from './madeElsewhere';
import { notRunningReason } from './notRunning';
import { otherClusterReason, replacedReason } from './otherClusterReason';
import {
  backupsIn,
  extraExportPlaces,
  isListed,
  isOnlyOnPlatform,
  noneScheduledReason,
  plainOnPlatformReason,
  platformOverdueReason,
} from './platformReasons';
import type { StorageKind } from '../time/interval';
import { settingsOffReason } from './settingsOff';
import { lostDataReason, unreadDataReason } from './unreadData';
import { undeliveredReasons } from './undelivered';
import { hasIntactFile, isProtection, newestRestorable } from '../backups/restorable';
import { halfRestoredReason, unfinishedRestoreReason } from './restoreReasons';
import {
  backupName,
  isDatedBy,
  isUsable,
  isVerified,
  type PolicyBackup,
  refillHelps,
} from '../backups/policyBackup';
import type { StartedDatabase } from '../model/manifest';
import { failureCause } from './failureCause';
import type { ErrorInfo } from '../errors';
import { explainFix } from '../errorFixes';
import { testFailedReasons } from './testFailed';

/** Whether a cluster could be restored today. */
export interface Verdict<B extends PolicyBackup = PolicyBackup> {
  state: 'restorable' | 'atRisk' | 'notRestorable' | 'unknown';
  /** The backup that the verdict rests on. Set if the state is `restorable` or `atRisk`. */
  backup?: B;
  /** The most important first. Empty if the state is `restorable`. */
  reasons: VerdictReason[];
  /** Nothing is stored outside the platform. Like having no copy, that may be intended, so it is no reason. */
  onlyOnPlatform?: true;
  /** All that the cluster has. Set if there is a `backup`. */
  protection?: Protection[];
  /** The databases that the last rehearsal has started, and the backup that they were from. */
  started?: { id: string; created: number; databases: StartedDatabase[] };
}

export interface VerdictReason extends Fixable {
  /** Stable. */
  code:
    | 'noBackup'
    | 'unreadable'
    | 'vanished'
    | 'damaged'
    | 'missing'
    | 'unverified'
    | 'onlyCopy'
    | 'otherCluster'
    | 'clusterReplaced'
    | 'rehearsalFailed'
    | ProtectionCode
    | 'unfinishedRestore'
    | 'halfRestored'
    | 'undated'
    | 'overdue'
    | 'platformOverdue'
    | 'notRunning'
    | 'testFailed'
    | 'settingsOff'
    | 'notOpened'
    | 'keysChanged'
    | 'dataUnread'
    | 'copyDamaged'
    | 'plainCopies'
    | 'plainOnPlatform'
    | 'undelivered'
    | 'notCopied';
  /** The backup whose file is damaged, missing or not verified, or whose copy is gone. */
  id?: string;
  /** With `onlyCopy`: another machine still makes the backups, so this one should neither restore nor back up. */
  madeElsewhere?: true;
  /** With `testFailed`: a text that other problems of the same cause contain, and the code of such a reason. */
  cause?: { text: string; reason: string | undefined };
  /** With `unreadable`. */
  error?: ErrorInfo;
  /** A few words for a row. */
  label: string;
  /** Times are in UTC. */
  text: string;
}

export interface JudgedCluster {
  name: string;
  /** See `policyKey`. */
  key: string;
  policy?: PolicyConfig | undefined;
  /** Where the policy's mode stores backups. Only set if those on the platform count. */
  storage?: StorageKind | undefined;
  selection?: Selection | undefined;
  off?: OffSetting[] | undefined;
  /** Not set for `none`. Only a cluster with locations is `undecided`. */
  encryption?: 'on' | 'undecided' | undefined;
  /** See `Observations.existing`, from which `verdictOf` takes it. */
  existing?: string[] | undefined;
}

/** Returns a cluster's verdict: a pure function of its backups, its policy and the time. */
export function verdictOf<B extends PolicyBackup>(
  list: BackupList<B>,
  cluster: JudgedCluster,
  now: Date,
): Verdict<B> {
  const best = newestRestorable(list.backups, cluster, now);
  // Backups in the other storage are extra: they neither hide what is wrong with the policy's, nor add to it.
  const { storage } = cluster;
  const inStorage = storage ? backupsIn(storage, list.backups) : [];
  const mayBeLost = storage === 'platform' && !isListed(storage, list);
  const ofPolicy =
    mayBeLost && !best?.hosted ? undefined : newestRestorable(inStorage, cluster, now);
  const backups = ofPolicy ? inStorage : list.backups;
  const mode = cluster.policy?.mode;
  const backUp = advise`Make a backup: run ${commandPart({ type: 'backUp', mode }, cluster.name)}.`;
  const newest = backups.find(
    (one) => isProtection(one) && one.copyOnly !== 'deleted' && one.created <= now.getTime(),
  );
  const lost = [vanishedReason(list, cluster), missingReason(list, cluster)];
  const unfinished = unfinishedRestoreReason(list.backups, cluster.name);
  const other = otherClusterReason(list, cluster.name);
  if (best === undefined) {
    const unverified = list.backups.find((one) => isProtection(one) && isUsable(one));
    const doubts = [
      ...list.unknown.map((part) => unreadableReason(part, cluster)),
      unverified && unverifiedReason(unverified),
    ];
    const losses = [...lost, newest && damageReason(newest, backUp)];
    const reasons = applicableEntries([other, ...doubts, ...losses]);
    if (reasons.length === 0) reasons.push(noBackupReason(list, backUp));
    if (unfinished) reasons.unshift(unfinished);
    reasons.push(
      ...undeliveredReasons(list, cluster.name),
      ...testFailedReasons(list.observed, now),
    );
    return { state: doubts.some(Boolean) ? 'unknown' : 'notRestorable', reasons };
  }
  const backup = ofPolicy ?? best;
  const newer = newest === backup || newest?.undated ? undefined : newest;
  const { observed = {} } = list;
  const judged: JudgedCluster = { existing: observed.existing, ...cluster };
  const hasUnlisted = list.unknown.length > 0;
  const protection = protectionOf(backups, judged, { backup, newer, backUp, hasUnlisted });
  const unprotected = reasonsOf(protection);
  if (ofPolicy?.hosted) protection.push(...extraExportPlaces(list, cluster.name, now));
  const age =
    storage && !ofPolicy && cluster.policy?.schedules?.length
      ? noneScheduledReason(list, storage, backUp)
      : ageReason(backup, cluster, now, backUp);
  // Once its backups are overdue, that machine may be lost after all.
  const elsewhere = observed.madeElsewhere && !age ? madeElsewhereReason(backup) : undefined;
  const failedTests = testFailedReasons(observed, now);
  const reasons = applicableEntries<VerdictReason>([
    unfinished,
    other ?? (observed.replacedSince === backup.id && replacedReason(backup.id, cluster.name)),
    ...list.unknown.filter(isOwnStorage).map((part) => unreadableReason(part, cluster)),
    ...lost,
    observed.mayLackData === backup.id && lostDataReason(backup.id),
    newer && !hasIntactFile(newer) && damageReason(newer, backUp),
    other === undefined && (elsewhere ?? onlyCopyReason(backup, list, cluster, backUp)),
    unopenedReason(backup, observed),
    keysChangedReason(backup, observed, backUp),
    rehearsalReason(backup, cluster),
    halfRestoredReason(
      backup.halfRestored ? backup : (newer ?? backup),
      cluster.name,
      cluster.policy?.mode,
      unfinished !== undefined,
    ),
    ...unprotected.filter(({ code }) => !LASTING.has(code)),
    // The next step of an overdue backup already asks for an agent.
    age ?? (!elsewhere && notRunningReason(list, cluster, now)),
    platformOverdueReason(list, cluster.name, now),
    observed.mayLackData !== backup.id &&
      unreadDataReason(backup, list.backups, cluster.policy, now),
    // A notification shows the first step, and copying in a terminal does not help a schedule that can't.
    ...failedTests.filter(({ cause }) => cause.reason === 'notCopied'),
    ...copyReasons(list, cluster, now),
    cluster.encryption === 'on' && plainOnPlatformReason(list, backUp),
    ...undeliveredReasons(list, cluster.name),
    ...failedTests.filter(({ cause }) => cause.reason !== 'notCopied'),
    settingsOffReason(cluster.off),
    // Last, so that they hide no new problem.
    ...unprotected.filter(({ code }) => LASTING.has(code)),
  ]);
  const state = reasons.length === 0 ? 'restorable' : 'atRisk';
  return {
    state,
    backup: backup.hosted ? backup : best,
    reasons,
    protection,
    ...(best.hosted && isOnlyOnPlatform(list) && { onlyOnPlatform: true }),
    ...startedDatabases(list.backups),
  };
}

/** A later rehearsal that has failed proves nothing, so an earlier one does not count either. */
function startedDatabases(backups: readonly PolicyBackup[]): Pick<Verdict, 'started'> {
  const [last] = backups
    .flatMap(({ id, created, rehearsed }) => (rehearsed ? { id, created, ...rehearsed } : []))
    .sort((a, b) => b.at - a.at);
  if (last?.databases === undefined) return {};
  return { started: { id: last.id, created: last.created, databases: last.databases } };
}

/** Whether the backup folder has a backup's manifest, but not its file. */
export function isMissingFromFolder({ missing, copyOnly }: PolicyBackup): boolean {
  return missing && copyOnly === undefined;
}

/** An unreadable location does not count while there is a backup, because locations are not always listed. Nor does a file that waits for its import. */
function isOwnStorage({ what }: UnknownPart): boolean {
  return what !== 'location' && what !== 'copy' && what !== 'import';
}

const UNREADABLE_LABELS = {
  backupFolder: 'backup folder not readable',
  manifest: 'manifest not readable',
  import: 'file not imported',
  location: 'copies not readable',
  copy: 'copy not readable',
  platform: 'backups not listed',
  repository: 'bucket not readable',
};

function unreadableReason({ what, error }: UnknownPart, cluster: JudgedCluster): VerdictReason {
  const cause = what === 'platform' ? failureCause(error.code) : undefined;
  const isUnmounted = error.code === 'vault.notMounted';
  const label = isUnmounted ? 'folder not mounted' : (cause ?? UNREADABLE_LABELS[what]);
  const canRefill = isUnmounted && locationsOf(cluster).length > 0;
  const step = fixedBy(adviceOf(error), explainFix(error.code), canRefill && 'refill');
  return { code: 'unreadable', label, text: error.message, error, ...step };
}

function noBackupReason({ backups }: BackupList<PolicyBackup>, next: Advice): VerdictReason {
  const text =
    backups.length === 0
      ? 'There is no backup.'
      : 'There is no backup of the cluster. Safety backups, backups of single objects, exports and failed backups do not count.';
  return { code: 'noBackup', label: 'no backup', text, ...fixedBy(next, 'backUp') };
}

function vanishedReason(
  { vanished, backups }: BackupList<PolicyBackup>,
  cluster: JudgedCluster,
): VerdictReason | undefined {
  const [newest] = vanished;
  if (newest === undefined) return undefined;
  const ids = new Set(vanished.map(({ id }) => id));
  const lost = backups.filter(({ id }) => ids.has(id));
  const count = counted(vanished.length, 'backup');
  return {
    code: 'vanished',
    label: `${count} vanished`,
    text: `${count} vanished from the backup folder, and not through Cluster Backup. The newest was made ${utcTimeText(newest.created)}.`,
    ...lossStep(lost, cluster),
  };
}

function missingReason(
  { backups }: BackupList<PolicyBackup>,
  cluster: JudgedCluster,
): VerdictReason | undefined {
  const [newest, ...older] = backups.filter(isMissingFromFolder);
  if (newest === undefined) return undefined;
  const others =
    older.length === 0 ? '' : ` So are those of ${counted(older.length, 'older backup')}.`;
  return {
    code: 'missing',
    id: newest.id,
    label: 'backup file missing',
    text: `The file of ${backupName(newest)} is missing.${others}`,
    ...lossStep([newest, ...older], cluster),
  };
}

function lossStep(lost: readonly PolicyBackup[], { name, policy }: JudgedCluster): Fixable {
  const advice = advise`Find out who deleted the files. To get them back from their copies, run ${commandPart('refill', name)}. To accept the loss, run ${commandPart('acceptLoss', name)}.`;
  // Accepting a loss is the last resort, and a location that was not listed may have a copy too.
  const mayHaveCopy = locationsOf({ policy }).length > 0;
  return lost.some(({ intactCopy }) => intactCopy !== undefined)
    ? fixedBy(advice, 'refill', 'acceptLoss')
    : fixedBy(advice, 'acceptLoss', mayHaveCopy && 'refill');
}

function damageReason(backup: PolicyBackup, next: Advice): VerdictReason | undefined {
  if (backup.check !== 'damaged' || backup.missing) return undefined;
  const text = backup.hosted
    ? `The platform reports that ${backupName(backup)} can't be restored.`
    : backup.incremental
      ? `Data of ${backupName(backup)} is damaged or missing.`
      : `The file of ${backupName(backup)} is damaged.`;
  const step = backup.incremental
    ? advise`${next} To see what is damaged, run ${commandPart({ type: 'open', id: backup.id })}.`
    : next;
  const fixable = fixedBy(step, backup.canReplace === true && 'replace', 'backUp');
  return { code: 'damaged', id: backup.id, label: 'backup damaged', text, ...fixable };
}

function unverifiedReason(backup: PolicyBackup): VerdictReason {
  const verify = { type: 'verify', id: backup.id } as const;
  return {
    code: 'unverified',
    id: backup.id,
    label: 'backup not verified',
    text: `It is not known whether ${backupName(backup)} is intact.`,
    ...(backup.hosted
      ? fixedBy('Wait until the platform has finished.', 'refresh')
      : fixedBy(advise`Run ${commandPart(verify)}.`, verify)),
  };
}

function onlyCopyReason(
  backup: PolicyBackup,
  { backups, observed: { awaitsRestore } = {} }: BackupList<PolicyBackup>,
  { name }: JudgedCluster,
  backUp: Advice,
): VerdictReason | undefined {
  const { intactCopy, copyOnly } = backup;
  if (intactCopy === undefined || (isVerified(backup) && copyOnly === undefined)) return undefined;
  const at = locationText(intactCopy);
  const what = backup.incremental ? 'data' : 'file';
  let text = `The backup folder has no intact ${what} of ${backupName(backup)}. Its copy at ${at} is used.`;
  if (copyOnly === 'deleted')
    text = `Only the copy at ${at} has ${backupName(backup)}. It is intact, and can be restored from there.`;
  else if (backup.check === 'damaged' && !backup.missing)
    text = `The ${backup.isDataDamaged ? 'data' : 'file'} of ${backupName(backup)} is damaged. Its copy at ${at} is intact, and is used.`;
  if (backup.otherMachine !== undefined) {
    text = `"${name}" has no backup of its own. The newest copy at ${at} was made by another machine, ${backup.otherMachine}.`;
    const step = advise`If this machine replaces a lost one, restore a backup of that machine first. Otherwise run ${commandPart('backUp', name)}.`;
    return {
      code: 'onlyCopy',
      label: 'no backup of its own',
      text,
      ...fixedBy(step, 'restore', 'backUp'),
    };
  }
  if (backup.canReplace) {
    const step = fixedBy(replaceAdvice(name), 'replace', 'backUp');
    return { code: 'onlyCopy', id: backup.id, label: 'backup damaged', text, ...step };
  }
  // A backup of the empty cluster would become the newest.
  if (awaitsRestore) {
    const step = awaitedRestoreAdvice(name, backup.id);
    return {
      code: 'onlyCopy',
      label: 'not restored yet',
      text,
      ...fixedBy(step, 'restore', 'backUp'),
    };
  }
  const hasOwn = backups.some((one) => one.copyOnly === undefined && isProtection(one));
  let next = hasOwn
    ? backUp
    : advise`${backUp} If another machine makes the backups, ${ADD_SERVER} instead.`;
  if (refillHelps(backup)) next = advise`To get it back, run ${commandPart('refill', name)}.`;
  const hasAnyHere = backups.some(({ copyOnly }) => copyOnly === undefined);
  const label = hasAnyHere ? 'restorable only from a copy' : 'no backup on this machine';
  return {
    code: 'onlyCopy',
    label,
    text,
    ...fixedBy(next, refillHelps(backup) && 'refill', 'backUp'),
  };
}

function rehearsalReason(
  backup: PolicyBackup,
  { name, policy }: JudgedCluster,
): VerdictReason | undefined {
  if (backup.rehearsed?.isGood !== false) return undefined;
  return {
    code: 'rehearsalFailed',
    label: 'rehearsal failed',
    text: `The restore rehearsal of ${backupName(backup)} failed.`,
    ...fixedBy(
      advise`To see the reason, run ${commandPart({ type: 'open', id: backup.id })}. Then ${backUpAgain(name, policy?.mode)}, and rehearse again with ${commandPart('rehearse', name)}.`,
      'backUp',
      'rehearse',
    ),
  };
}

/** Any backup that is recent enough satisfies a schedule here, also a manual one. */
function ageReason(
  backup: PolicyBackup,
  { policy = {}, key }: JudgedCluster,
  now: Date,
  next: Advice,
): VerdictReason | undefined {
  if (!isDatedBy(backup, now.getTime())) {
    const text = `The age of backup ${backup.id} is not known${backup.undated ? '' : ', because its date is in the future'}.`;
    return { code: 'undated', label: 'age not known', text, ...fixedBy(next, 'backUp') };
  }
  const before = new Date(now.getTime() - MIN_RUN_MS);
  const due = backupDueOf(policy, key, [{ ...backup, scheduled: true }], before);
  if (due?.missedSince === undefined) return undefined;
  // The next backup is listed only once it has finished, and a healthy one may take longer than the last.
  const mayBeRunning = now.getTime() < due.missedSince.getTime() + 2 * (backup.took ?? 0);
  if (mayBeRunning && due.since <= due.missedSince) return undefined;
  return {
    code: 'overdue',
    label: 'backup overdue',
    text: `A backup was due at ${utcTimeText(due.missedSince)} (${due.schedule}).`,
    ...fixedBy(advise`${next} ${CHECK_RUNNER}`, 'backUp'),
  };
}
