import { listText, truncatedListText } from '../../text/figures';
import { advise, commandPart, pickNextStep, type Advice, fixedBy } from '../advice';
import { missingObjectsOf } from '../backups/halfRestored';
import { backupName, type PolicyBackup } from '../backups/policyBackup';
import { lacksParts } from '../backups/restorable';
import type { Amount, Inventory, Lack } from '../model/inventory';
import { ALARMS, isAlarm } from '../model/lossCauses';
import { namingBetween } from '../model/nodeRenames';
import { missingObjectsText } from '../model/model';
import { folderReasons } from '../mountedFolders/undecided';
import { defined } from '../util/defined';
import { groupBy } from '../util/groups';
import { lossesOf, newestInventoried } from './lastGood';
import {
  dumpsPendingReason,
  emptyReason,
  lackReason,
  type ProtectionReason,
  UNDUMPED,
} from './reasons';
import { unprovedLacks, type RehearsedBackup } from './dumpProof';
import { lossReason, type KeptLoss } from './lossReasons';
import { isObjectsId } from './lostObjects';
import { hasPattern, widerFields, type Selection } from './selection';
import type { PolicyConfig } from '../config/policy';
import { isDatabaseId, isDumpId } from '../model/dumpId';
import type { FixAction } from '../fixAction';

/** One thing that a cluster has, and whether it could be restored. */
export interface Protection {
  /** `volume/node1/data`, `namespace/shop`. `cluster` is all that is not listed on its own. */
  id: string;
  state: 'protected' | 'leftOut' | 'unprotected';
  /** The ID of the last backup that has its contents. */
  backupId?: string;
  amount?: Amount;
  /** Newer backups do not have it, so the backup is kept for it. */
  isGone?: true;
  /** Set if it is not protected, unless it is new and waits for its scheduled backup. */
  reason?: ProtectionReason;
  /** A backup on the platform protects it, but the export does not, for this reason. */
  exportFlaw?: string;
  /** The cause that the user can acknowledge, or has acknowledged permanently. */
  cause?: string;
  isAcknowledged?: true;
}

export interface ProtectedCluster {
  name: string;
  selection?: Selection | undefined;
  /** See `Observations.existing`. */
  existing?: readonly string[] | undefined;
  policy?: Pick<PolicyConfig, 'parts' | 'verify' | 'schedules' | 'mode'> | undefined;
}

interface Judged {
  /** The backup to restore from. */
  backup: PolicyBackup;
  /** A newer one that can't be used for that. */
  newer?: PolicyBackup | undefined;
  /** The step that makes a backup. */
  backUp: Advice;
  /** As `KeptLoss.hasUnlisted`. */
  hasUnlisted?: boolean;
}

export const CLUSTER_ID = 'cluster';
/** A manifest may have 1 MiB. */
export const MAX_STORED = 1500;

const GAP_FIXES: Record<'gap' | 'stopped', FixAction[]> = {
  gap: [{ type: 'correct' }],
  stopped: [{ type: 'cleanUp' }, { type: 'backUp' }],
};

/**
 * Compares what a cluster has with what its backups protect. It never asks the cluster, so it uses the inventory of the
 * backup, and what the last health check has added.
 *
 * @returns what is not protected first, with the most important reason first; an ID can have several reasons
 */
export function protectionOf(
  backups: readonly PolicyBackup[],
  cluster: ProtectedCluster,
  judged: Judged,
): Protection[] {
  const { backup, newer } = judged;
  const latest = newer?.incomplete === undefined ? backup : newer;
  const { stored = {}, excluded = [] } = backup.inventory ?? {};
  const newest = newestInventoried(backups)?.inventory;
  const { acknowledged = [] } = newest ?? {};
  const losses = lostPlaces(backups, cluster, judged);
  const gapsWith = (code: 'gap' | 'stopped') =>
    (latest.gaps ?? [])
      .filter(({ cause }) => (cause === 'stopped' ? cause : 'gap') === code)
      .flatMap(({ label, text, ids = [CLUSTER_ID], ...gap }) =>
        unprotected(ids, { code, label, text, ...pickNextStep(gap), fixes: GAP_FIXES[code] }),
      );
  const lacks = unprovedLacks(backup.inventory?.lacking ?? [], backups);
  const problems = [
    ...gapsWith('stopped'),
    ...losses.filter(({ reason }) => reason !== undefined),
    ...missingPlaces(cluster, judged),
    ...lackingPlaces(lacks, { stored, ...backup.inventory, acknowledged }, cluster, judged.backUp),
    ...gapsWith('gap'),
  ];
  problems.push(...newPlaces(cluster, judged, problems), ...unsafeDatabases(stored, problems));
  problems.push(...unsafeDependents(stored, problems));
  // Any other reason says better why nothing was stored.
  if (backup.isEmpty && reasonsOf(problems).length === 0) {
    const reason = emptyReason({ name: cluster.name, mode: cluster.policy?.mode });
    problems.push(...unprotected([CLUSTER_ID], reason));
  }
  // It may be the last good state of a server, so the server's own reason must end first. Acknowledging does not end a crash.
  const needsDumps =
    problems.some(({ cause = '' }) => UNDUMPED.includes(cause)) ||
    backup.inventory?.lacking?.some(({ cause }) => cause === 'databaseCrashed') === true;
  for (const lost of losses)
    if (needsDumps && lost.isGone && (isDumpId(lost.id) || isDatabaseId(lost.id)))
      delete lost.cause;
  const listed = new Set([...problems, ...acknowledged].map(({ id }) => id));
  const kept = (id: string, amount?: Amount): Protection => ({
    id,
    state: 'protected',
    backupId: backup.id,
    ...defined({ amount }),
  });
  const rest = [
    ...losses.filter(({ isGone }) => isGone),
    kept(CLUSTER_ID),
    ...Object.keys(stored)
      .filter((id) => !isObjectsId(id))
      .sort()
      .map((id) => kept(id, stored[id])),
    ...excluded.map((id): Protection => ({ id, state: 'leftOut' })),
  ];
  return [
    ...problems,
    ...rest.filter(({ id, isGone }) =>
      isGone ? !problems.some((one) => one.id === id) : !listed.has(id),
    ),
    ...losses.filter(({ cause }) => cause === 'cleared'),
    ...currentAcknowledgements(newest, cluster).map(({ id, cause }): Protection => {
      const isKept = id in stored && !problems.some((one) => one.id === id);
      const entry = isKept ? kept(id, stored[id]) : { id, state: 'leftOut' as const };
      return { ...entry, cause, isAcknowledged: true };
    }),
  ];
}

/** An exclusion that was removed, or matches something by now, would be listed as left out beside what it names. */
function currentAcknowledgements(
  { acknowledged = [], lacking = [] }: Partial<Inventory> = {},
  { selection }: ProtectedCluster,
) {
  const isStillUnused = (id: string) =>
    lacking.some((lack) => lack.id === id) && (!selection || hasPattern(selection.rules, id));
  return acknowledged.filter(({ id, cause }) => cause !== 'unusedExclusion' || isStillUnused(id));
}

/** Returns each reason once, the most important first. */
export function reasonsOf(protection: readonly Protection[]): ProtectionReason[] {
  return [...new Set(protection.flatMap(({ reason }) => reason ?? []))];
}

/** Returns the reasons in one backup's inventory, as they were when it was made or last acknowledged. */
export function inventoryReasons(backup: RehearsedBackup, name: string): ProtectionReason[] {
  const { inventory } = backup;
  if (inventory === undefined) return [];
  const { lost = [], lacking = [], renames = [] } = inventory;
  const losses = lost.map((loss) => ({
    loss,
    keptIn: loss.of,
    naming: namingBetween(renames, Infinity, Date.parse(loss.at)),
  }));
  return reasonsOf([
    ...alarmingPlaces(losses, { name }, inventory),
    ...lackingPlaces(unprovedLacks(lacking, [backup]), inventory, { name }),
  ]);
}

/** Whether an acknowledgement ends its reason, or releases its backup. */
export function canAcknowledge({ cause, isAcknowledged }: Protection): boolean {
  return cause !== undefined && !isAcknowledged;
}

function unprotected(ids: readonly string[], reason: ProtectionReason): Protection[] {
  return ids.map((id) => ({ id, state: 'unprotected', reason }));
}

function lostPlaces(
  backups: readonly PolicyBackup[],
  cluster: ProtectedCluster,
  { backup: { inventory }, hasUnlisted }: Judged,
): Protection[] {
  const newest = newestInventoried(backups);
  const renames = newest?.inventory.renames ?? [];
  const losses = lossesOf(backups).map(({ loss, backup }) => ({
    loss,
    naming: backup && namingBetween(renames, Infinity, backup.created),
    keptIn: backup?.id,
    stored: backup?.inventory?.stored,
    hasUnlisted,
    isRestoredSince: (backup?.restored ?? 0) > (newest?.created ?? Infinity),
  }));
  const absent = new Set(losses.flatMap(({ loss: { id } }) => (inventory?.stored[id] ? [] : id)));
  const quiet = losses.flatMap((kept): Protection[] => {
    const { id, cause, place = '' } = kept.loss;
    if (isAlarm(cause) || kept.keptIn === undefined) return [];
    const entry = { ...entryOf(kept), state: 'protected' } as const;
    if (cause === 'cleared') return [entry];
    // The entry of a place stands for its databases too.
    return absent.has(id) && !absent.has(place) ? [{ ...entry, isGone: true }] : [];
  });
  return [...alarmingPlaces(losses, cluster, newest?.inventory), ...quiet];
}

function alarmingPlaces(
  losses: readonly KeptLoss[],
  { name, policy }: ProtectedCluster,
  inventory: Inventory | undefined,
): Protection[] {
  return ALARMS.flatMap((code) => {
    const own = losses.filter(({ loss }) => loss.cause === code);
    const groups = groupBy(own, ({ loss }) => [loss.isUnseen, loss.hasConflicts].join());
    return [...groups.values()].flatMap((alike) => {
      const reason = lossReason(code, alike, { name, mode: policy?.mode, inventory });
      return alike.map((kept): Protection => ({ ...entryOf(kept), state: 'unprotected', reason }));
    });
  });
}

/** A database is not protected while its server's files are not. Only their place can be acknowledged. */
function unsafeDatabases(
  stored: Inventory['stored'],
  problems: readonly Protection[],
): Protection[] {
  const unsafe = problems.filter(
    ({ cause = '' }) => cause === 'dumpOnly' || UNDUMPED.includes(cause),
  );
  return Object.entries(stored).flatMap(([database, { place }]) => {
    const reason = unsafe.find(({ id }) => id === place)?.reason;
    return reason ? unprotected([database], reason) : [];
  });
}

/** A stack is protected only if its data is. */
function unsafeDependents(
  stored: Inventory['stored'],
  problems: readonly Protection[],
): Protection[] {
  return Object.entries(stored).flatMap(([dependent, { needs = [] }]) => {
    const isNeeded = (id: string) => needs.some((need) => `${id}/`.startsWith(`${need}/`));
    const reason = problems.find((problem) => problem.reason && isNeeded(problem.id))?.reason;
    return reason ? unprotected([dependent], reason) : [];
  });
}

function entryOf({ loss: { id, files, bytes, cause }, keptIn }: KeptLoss) {
  return { id, amount: { files, bytes }, cause, ...defined({ backupId: keptIn }) };
}

/** What a backup should have had. */
function missingPlaces(cluster: ProtectedCluster, { backup, newer, backUp }: Judged): Protection[] {
  const { folders } = cluster.selection ?? {};
  const partial: ProtectionReason = {
    code: 'partial',
    label: 'parts left out',
    text: `There is no backup with all parts: ${backupName(backup)} contains only ${(backup.parts ?? []).join(', ')}.`,
    ...fixedBy(advise`${backUp} If these parts are enough, set "parts" in the policy.`, 'backUp'),
  };
  return [
    ...(incompletePlaces(backup, backUp) ?? (newer && incompletePlaces(newer, backUp)) ?? []),
    ...unprotected(lacksParts(backup, cluster) ? [CLUSTER_ID] : [], partial),
    ...folderReasons(backup, { name: cluster.name, decisions: folders }, backUp).flatMap(
      ({ ids, ...reason }) => unprotected(ids, reason),
    ),
  ];
}

function newIds(
  { existing = [] }: ProtectedCluster,
  { inventory, part }: PolicyBackup,
  named: readonly Protection[],
): string[] {
  if (inventory === undefined || part === true) return [];
  const { stored } = inventory;
  if (Object.keys(stored).length >= MAX_STORED) return [];
  const shares = Object.values(stored).flatMap(({ sharedAs = [] }) => sharedAs);
  const known = new Set([...Object.keys(stored), ...shares, ...named.map(({ id }) => id)]);
  return existing.filter((id) => !known.has(id));
}

/** What has appeared since the backup, or what the configuration has asked for since. One backup ends both, so they are one reason. */
function newPlaces(
  cluster: ProtectedCluster,
  { backup, backUp }: Judged,
  named: readonly Protection[],
): Protection[] {
  const { policy, selection } = cluster;
  const ids = newIds(cluster, backup, named);
  const wider = backup.inventory && selection ? widerFields(backup.inventory, selection.rules) : [];
  if (wider.length > 0) {
    const fields = listText(wider.map((field) => `"${field}"`));
    const lacking =
      ids.length > 0 ? `Not backed up yet: ${truncatedListText(ids)}.` : 'It is not backed up yet.';
    // The health check does not list all that a field can select.
    return unprotected([CLUSTER_ID, ...ids], {
      code: 'selectionWider',
      label: 'new data not backed up',
      text: `Since the backup, you have changed ${fields} to include more data. ${lacking}`,
      ...fixedBy(backUp, 'backUp'),
    });
  }
  // A schedule takes care of what has appeared, as of any other change, so it is then no reason.
  if (policy?.schedules?.length) return ids.map((id) => ({ id, state: 'unprotected' }));
  return unprotected(ids, {
    code: 'newPlace',
    label: 'new data not backed up',
    text: `The backup was made before these were created or selected, and there is no schedule: ${truncatedListText(ids)}.`,
    ...fixedBy(backUp, 'backUp'),
  });
}

function incompletePlaces(backup: PolicyBackup, backUp: Advice): Protection[] | undefined {
  const missing = missingObjectsOf(backup);
  if (missing === undefined) return undefined;
  const [nodeProblem] = backup.inventory?.nodeProblems ?? [];
  const show = commandPart({ type: 'open', id: backup.id });
  return unprotected(missing, {
    code: 'incomplete',
    label: 'backup incomplete',
    text: `Objects are missing from ${backupName(backup)}. ${missingObjectsText(missing)}`,
    ...fixedBy(
      nodeProblem === undefined
        ? advise`To see the reason, run ${show}. Fix it. ${backUp}`
        : advise`${nodeProblem} To see all reasons, run ${show}. ${backUp}`,
      'backUp',
    ),
  });
}

function lackingPlaces(
  lacking: readonly Lack[],
  inventory: Inventory,
  { name, selection, policy }: ProtectedCluster,
  backUp: Advice = [],
): Protection[] {
  const { acknowledged = [], lost = [] } = inventory;
  const lacks = lacking
    .filter(({ id, cause }) => !acknowledged.some((one) => one.id === id && one.cause === cause))
    .filter(({ id, cause }) => cause !== 'noFiles' || !lost.some((one) => one.id === id))
    .filter(
      ({ id, cause }) =>
        cause !== 'unusedExclusion' || !selection || hasPattern(selection.rules, id),
    );
  return [...new Set(lacks.map(({ cause }) => cause))].flatMap((cause) => {
    const own = lacks.filter((one) => one.cause === cause);
    const isPending = cause === 'liveDatabase' && selection?.areDumpsOn === true;
    const reason = isPending
      ? dumpsPendingReason(own, backUp)
      : lackReason(cause, own, { name, mode: policy?.mode, inventory }, selection?.allowed);
    return own.map(({ id }): Protection => ({ id, state: 'unprotected', reason, cause }));
  });
}
