import type { FolderRetention } from '../../config/policy';
import { defined } from '../../util/defined';
import {
  type ClusterBackupError,
  coreErrors,
  fromErrorInfo,
  isCancellation,
  rewordError,
  throwIfCancelled,
  toErrorInfo,
} from '../../errors';
import type { BackupFile, HostedRef } from '../../model/model';
import { backupsOf, type StoredBackup } from '../../backups/backup';
import { newestRestorable } from '../../backups/restorable';
import { type PolicyBackup, takenAtOf, toPolicyBackup } from '../../backups/policyBackup';
import type { RunContext, BackupFolder, BackupFolderLock, ClusterDependencies } from '../../ports';
import { decideDeletions } from '../../retention/decideDeletions';
import type { RetentionStop } from '../../retention/guards';
import { type BackupStorage, listHosted } from '../backupStorage';
import { withStorageLock, removeOnPlatform } from './deleteBackup';
import { readTrustedTime, recordRun } from './runTimes';
import { matchesManifest, needsVerification, requiredBackups } from '../verify/requiredBackups';
import { addedBytesOf } from '../../backups/sizes';
import { baseOf } from '../../retention/storage';
import { platformBackupsOf } from '../../backups/platformBackups';
import { noPruningReason } from '../../policy/prunedStorages';

/** A row of a prune's plan. */
export interface PruneItem {
  id: string;
  file: string;
  /** ISO 8601. */
  created: string;
  bytes: number;
  label?: string;
  /** As in `RetentionDecision`. */
  keep: boolean;
  /** `RetentionDecision.keptBy`, under its documented name in `--json`. */
  holds: readonly string[];
  why: string;
}

/** What a prune would do. */
export interface PrunePlan {
  cluster: string;
  /** ISO 8601. */
  at: string;
  policy: FolderRetention;
  /** Every backup of the cluster, newest first. */
  items: PruneItem[];
  /** The total size of the backups to be deleted. */
  frees: number;
  /** When the newest restorable backup was made, in ISO 8601. It is kept. */
  lastGood?: string;
  /** Why nothing is deleted for now. */
  stopped?: RetentionStop;
}

export interface PruneResult {
  /** Oldest first. */
  removed: PruneItem[];
  frees: number;
  /** As in the plan that was made just before. */
  stopped?: RetentionStop;
}

/** Records a prune as an activity. It is called under the lock, so that a prune that only waits is not recorded. */
export type RecordPrune = (
  context: RunContext,
  run: (context: RunContext) => Promise<PruneResult>,
) => Promise<PruneResult>;

interface PruneDependencies extends BackupStorage {
  policy: FolderRetention;
}

/** Returns which backups the policy would delete now, and why. Changes nothing. */
export async function planPrune(deps: PruneDependencies, context: RunContext): Promise<PrunePlan> {
  return (await evaluatePrune(deps, context, new Map())).plan;
}

/** Like `planPrune`, for a run that is no dry run. Its time is recorded, so that later runs can confirm it. */
export async function beginPrune(deps: PruneDependencies, context: RunContext): Promise<PrunePlan> {
  const { plan, candidates } = await evaluatePrune(deps, context, new Map());
  if (candidates.length > 0)
    await recordRun(deps, { schedules: deps.policy.schedules }, context, candidates);
  return plan;
}

/** The backups that this prune has verified itself, by ID: true if intact. */
type VerifiedById = Map<string, boolean>;

/** The policy's decisions for the backups of one storage. */
interface PolicyDecisions extends Pick<PrunePlan, 'items'> {
  now: Date;
  lastGood?: string | undefined;
  stopped: RetentionStop | undefined;
  /** The backups with the times that the policy has used, which on a platform can differ from those of `items`. */
  candidates: readonly PolicyBackup[];
  /** Empty on a platform, whose backups can't be read from here. */
  required: PolicyBackup[];
  /** How the platform addresses its backups. */
  refs?: readonly HostedRef[];
  /** The backups in a backup folder, by ID. */
  stored?: ReadonlyMap<string, StoredBackup>;
}

/** A plan, with the backups that must be intact for it. */
interface Evaluation extends Pick<PolicyDecisions, 'candidates' | 'required' | 'refs' | 'stored'> {
  plan: PrunePlan;
  /** The IDs of the backups to be deleted. */
  toDelete: Set<string>;
}

/** Plans until all required backups are known to be intact. It reads only those that were not verified recently. */
async function evaluatePruneAndVerify(
  deps: PruneDependencies,
  context: RunContext,
  verified: VerifiedById,
): Promise<Evaluation> {
  for (;;) {
    const now = await evaluatePrune(deps, context, verified);
    const time = Date.parse(now.plan.at);
    const unverified = now.required.filter(
      (one) => needsVerification(one, time) && !verified.has(one.id),
    );
    if (now.toDelete.size === 0 || unverified.length === 0) return now;
    for (const { id } of unverified)
      verified.set(id, await matchesManifest(deps.backupFolder, id, context));
    if (unverified.every(({ id }) => verified.get(id))) return now;
  }
}

async function evaluatePrune(
  deps: PruneDependencies,
  context: RunContext,
  verified: VerifiedById,
): Promise<Evaluation> {
  const { cluster, policy, platform } = deps;
  context.progress({ phase: 'Checking the backups' });
  const { now, items, lastGood, stopped, ...more } = await (platform === undefined
    ? decideInBackupFolder(deps, context, verified)
    : decideOnPlatform(platform, policy, context));
  const toDelete = items.filter(({ keep }) => !keep);
  const plan = {
    cluster,
    at: now.toISOString(),
    policy,
    items,
    frees: totalBytes(toDelete),
    ...defined({ lastGood, stopped }),
  };
  return { ...more, plan, toDelete: new Set(toDelete.map(({ id }) => id)) };
}

async function decideInBackupFolder(
  { backupFolder, cluster, policy }: PruneDependencies,
  context: RunContext,
  verified: VerifiedById,
): Promise<PolicyDecisions> {
  const backups = backupsOf(await backupFolder.list(cluster));
  throwIfCancelled(context.signal);
  const now = context.clock.now();
  const candidates = backups.map((one) => {
    return verified.get(one.id) === false ? { ...one, check: 'damaged' as const } : one;
  });
  const run = { now: now.getTime(), schedules: policy.schedules };
  const times = await readTrustedTime({ backupFolder, cluster }, run, backups);
  const { decisions, stopped } = decideDeletions(policy, candidates, times);
  const byId = new Map(decisions.map((decision) => [decision.id, decision]));
  const base = baseOf(backups);
  const items = backups.map(({ id, files: [{ manifest }] }): PruneItem => {
    const { file, label } = manifest;
    // Later backups need most of what the base has added.
    const bytes = id === base?.id ? manifest.bytes : addedBytesOf(manifest);
    const created = takenAtOf(manifest) ?? manifest.created;
    const { keep = true, keptBy = [], why = '' } = byId.get(id) ?? {};
    return { id, file, created, bytes, ...(label && { label }), keep, holds: keptBy, why };
  });
  const good = newestRestorable(candidates, { policy }, now);
  const lastGood = good && new Date(good.created).toISOString();
  const required = requiredBackups(candidates, { policy }, now.getTime());
  return {
    now,
    items,
    lastGood,
    stopped,
    candidates,
    required,
    stored: new Map(backups.map((one) => [one.id, one])),
  };
}

async function decideOnPlatform(
  deps: ClusterDependencies,
  policy: FolderRetention,
  context: RunContext,
): Promise<PolicyDecisions> {
  // A listing goes on without the record, but a prune would then delete pinned backups.
  await deps.backupFolder.records.platformBackups.read(deps.name);
  const listing = await listHosted(deps, context);
  const { backups, mainGroup } = listing;
  // Pins or good backups may be missing from such a listing.
  if (mainGroup?.error) throw fromErrorInfo(mainGroup.error);
  throwIfCancelled(context.signal);
  const now = context.clock.now();
  if (listing.hasUnknownPins)
    context.log.warn(`Nothing is pruned on the platform. ${listing.warnings.join(' ')}`);
  const refusal = listing.hasUnknownPins ? 'it may be pinned' : noPruningReason(deps.definition);
  const candidates = refusal ? [] : platformBackupsOf(listing);
  const folder = { backupFolder: deps.backupFolder, cluster: deps.name };
  const run = { now: now.getTime(), schedules: policy.schedules };
  const times = await readTrustedTime(folder, run, candidates);
  const { decisions, stopped } = decideDeletions(policy, candidates, times);
  const items = backups.map(({ id, name, created = '', bytes = 0 }, at): PruneItem => {
    const { keep = true, keptBy = ['manual'], why = refusal ?? '' } = decisions[at] ?? {};
    return { id, keep, holds: keptBy, why, file: name, created, bytes };
  });
  return { now, items, stopped, candidates, required: [], refs: backups };
}

/**
 * Whether the required backups are as they were planned with. A verification may run in parallel, and files can
 * disappear.
 */
async function areUnchanged(
  backupFolder: BackupFolder,
  required: readonly PolicyBackup[],
): Promise<boolean> {
  for (const { id, check, missing } of required) {
    const backup = await backupFolder.get(id);
    const now = backup && toPolicyBackup(backup);
    if (now?.check !== check || now.missing !== missing) return false;
  }
  return true;
}

/**
 * Deletes the backups that the policy does not keep, oldest first. It plans again under the cluster's lock, and again
 * if a parallel verification changes a required backup. Required backups that were not verified recently are read
 * first. A backup that is pinned in the meantime is kept.
 *
 * The first deletion that fails ends the prune. A platform is asked before each deletion, and may forbid it.
 *
 * @param plan the plan that the user saw, if any; only the backups that it lists are deleted
 * @throws `vault.locked`, `vault.lockLost`, `vault.notRemoved`, `core.notRemovable`, `core.cancelled`, the platform's
 *   errors
 */
export async function prune(
  deps: PruneDependencies & { plan?: PrunePlan | undefined },
  context: RunContext,
  record: RecordPrune = (c, run) => run(c),
): Promise<PruneResult> {
  const { backupFolder, platform, plan } = deps;
  const run = async (c: RunContext, lock: BackupFolderLock) => {
    const verified: VerifiedById = new Map();
    let now = await evaluatePruneAndVerify(deps, c, verified);
    const removed = await removeEach(itemsToDelete(now.plan, plan), c, async ({ id }) => {
      if (!(await areUnchanged(backupFolder, now.required)))
        now = await evaluatePruneAndVerify(deps, c, verified);
      if (!now.toDelete.has(id)) return false;
      if (lock.signal.aborted) throw lock.signal.reason;
      if (!platform) return removeFiles(backupFolder, now.stored?.get(id)?.files ?? []);
      await removeOnPlatform(platform, now.refs?.find((ref) => ref.id === id) ?? { id }, c);
      return true;
    });
    const { stopped } = now.plan;
    return { removed, frees: totalBytes(removed), ...defined({ stopped }) };
  };
  return withStorageLock(deps, 'prune', context, (locked, lock) =>
    record(locked, (c) => run(c, lock)),
  );
}

/**
 * Deletes the files of one backup, the best one last.
 *
 * @returns false if the backup is kept, because it was pinned, needed or found damaged since the plan was made
 */
async function removeFiles(
  backupFolder: BackupFolder,
  files: readonly BackupFile[],
): Promise<boolean> {
  const outcome = { isDeleted: files.length > 0 };
  for (const { manifest: planned } of files.toReversed()) {
    await backupFolder.remove(planned.id, undefined, ({ pin, neededBy, verification }) => {
      const isNewlyDamaged =
        verification?.result === 'damaged' && planned.verification?.result !== 'damaged';
      return (outcome.isDeleted = pin !== true && neededBy === undefined && !isNewlyDamaged);
    });
    if (!outcome.isDeleted) break;
  }
  return outcome.isDeleted;
}

/** Returns the backups to delete, oldest first. If the user saw a plan, they must be in that plan too. */
export function itemsToDelete(now: PrunePlan, shown: PrunePlan | undefined): PruneItem[] {
  const named = shown && new Set(shown.items.flatMap(({ keep, id }) => (keep ? [] : [id])));
  return now.items.filter(({ keep, id }) => !keep && named?.has(id) !== false).reverse();
}

/**
 * Deletes backups one by one and logs the reason for each. It stops at the first failure, or when cancelled.
 *
 * @param remove returns false if the backup is kept after all
 */
async function removeEach(
  toDelete: readonly PruneItem[],
  context: RunContext,
  remove: (item: PruneItem) => Promise<boolean>,
): Promise<PruneItem[]> {
  const removed: PruneItem[] = [];
  for (const [done, item] of toDelete.entries()) {
    if (context.signal.aborted)
      throw partialPruneError(context.signal.reason, removed.length, toDelete.length);
    context.progress({ phase: 'Deleting backups', done, total: toDelete.length });
    try {
      if (!(await remove(item))) {
        context.log.info(`Kept ${item.file}: the backups have changed since the plan was made.`);
        continue;
      }
    } catch (error) {
      // Another process may have deleted the backup already, which is fine.
      if (toErrorInfo(error).code !== 'core.unknownBackup') {
        throw partialPruneError(error, removed.length, toDelete.length);
      }
    }
    context.log.info(`Deleted ${item.file}: ${item.why}.`);
    removed.push(item);
  }
  if (toDelete.length > 0) {
    context.progress({ phase: 'Deleting backups', done: toDelete.length, total: toDelete.length });
  }
  return removed;
}

/** Whether a guard keeps backups that would otherwise be deleted. */
export function isStoppedByGuard({ items }: Pick<PrunePlan, 'items'>): boolean {
  return items.some(({ holds }) => holds.includes('guard'));
}

/** Turns a guard's stop into an error. */
export function pruneStoppedError({ text, next }: RetentionStop): ClusterBackupError {
  return coreErrors.pruneStopped({ message: text, next });
}

/** Adds to an error how many backups were deleted before it. */
function partialPruneError(error: unknown, done: number, of: number): Error {
  const [some, all] = [done, of].map((count) => count.toLocaleString('en'));
  const summary = `${done === 0 ? 'None' : some} of ${all} backups ${done > 1 ? 'were' : 'was'} deleted. The others were kept.`;
  if (isCancellation(error)) {
    const next = 'Prune again when you are ready, to delete the rest.';
    return coreErrors.cancelled({ message: `Cancelled: ${summary}`, next, cause: error });
  }
  return rewordError(error, ({ message }) => ({ message: `${message} ${summary}` }));
}

function totalBytes(items: readonly PruneItem[]): number {
  return items.reduce((sum, { bytes }) => sum + bytes, 0);
}
