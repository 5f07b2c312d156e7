import type { VaultRetention } from '../config/policy';
import { defined } from '../defined';
import type { ClusterBackupError } from '../errors';
import { coreErrors, isCancellation, throwIfCancelled, toErrorInfo, reworded } from '../errors';
import type { HostedRef, Manifest } from '../model';
import { decideHosted } from '../policy/hosted';
import { policyBackup } from '../policy/policyBackup';
import type { PolicyBackup } from '../policy/policyBackup';
import type { RunContext, Vault, VaultLock } from '../ports';
import { decide } from '../retention/decide';
import type { RetentionStop } from '../retention/guards';
import { isVerified, isWhole } from '../retention/guards';
import type { ClusterParts, Side } from './context';
import { hostedOf } from './context';
import { lockedOn, removeOnPlatform } from './remove';
import { isAsWritten, isLongUnread, restsOn } from './restsOn';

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
  holds: readonly string[];
  why: string;
}

/** What a prune would do. */
export interface PrunePlan {
  cluster: string;
  /** ISO 8601. */
  at: string;
  policy: VaultRetention;
  /** Every backup of the cluster, newest first. */
  items: PruneItem[];
  /** Bytes of those that go. */
  frees: number;
  /** When the newest whole backup was made that is known to be good, ISO 8601: it stays. */
  lastGood?: string;
  /** Why nothing goes for now. */
  stopped?: RetentionStop;
}

export interface PruneResult {
  /** Oldest first. */
  removed: PruneItem[];
  frees: number;
  /** As in the plan that was made just before. */
  stopped?: RetentionStop;
}

/** Writes what is done down as an activity; called under the lock, as one that waits for its turn is none. */
export type RecordPrune = (
  context: RunContext,
  run: (context: RunContext) => Promise<PruneResult>,
) => Promise<PruneResult>;

interface PruneParts extends Side {
  policy: VaultRetention;
}

/** What a policy lets go of now, and why; changes nothing. */
export async function planPrune(parts: PruneParts, context: RunContext): Promise<PrunePlan> {
  return (await look(parts, context, new Map())).plan;
}

/** What a prune has read itself: whether each backup is as it was written, by id. */
type Read = Map<string, boolean>;

/** What the policy says about the backups of one side. */
interface Judged extends Pick<PrunePlan, 'items'> {
  now: Date;
  lastGood?: string | undefined;
  stopped: RetentionStop | undefined;
  /** None on a platform, whose backups can't be read from here. */
  restsOn: PolicyBackup[];
  /** How the platform addresses its backups. */
  refs?: readonly HostedRef[];
}

/** A plan, with what it rests on. */
interface Look extends Pick<Judged, 'restsOn' | 'refs'> {
  plan: PrunePlan;
  /** Ids of what goes. */
  going: Set<string>;
}

/** Looks until all that the plan rests on was seen to be whole; reads only what nobody has read for long. */
async function lookClosely(parts: PruneParts, context: RunContext, read: Read): Promise<Look> {
  for (;;) {
    const now = await look(parts, context, read);
    const time = Date.parse(now.plan.at);
    const unread = now.restsOn.filter((one) => isLongUnread(one, time) && !read.has(one.id));
    if (now.going.size === 0 || unread.length === 0) return now;
    for (const { id } of unread) read.set(id, await isAsWritten(parts.vault, id, context));
    if (unread.every(({ id }) => read.get(id))) return now;
  }
}

async function look(parts: PruneParts, context: RunContext, read: Read): Promise<Look> {
  const { cluster, policy, platform } = parts;
  context.progress({ phase: 'Checking the backups' });
  const { now, items, lastGood, stopped, ...more } = await (platform === undefined
    ? judgeInVault(parts, context, read)
    : judgeOnPlatform(platform, policy, context));
  const going = items.filter(({ keep }) => !keep);
  const plan = {
    cluster,
    at: now.toISOString(),
    policy,
    items,
    frees: bytesOf(going),
    ...defined({ lastGood, stopped }),
  };
  return { ...more, plan, going: new Set(going.map(({ id }) => id)) };
}

async function judgeInVault(
  { vault, cluster, policy }: PruneParts,
  context: RunContext,
  read: Read,
): Promise<Judged> {
  const backups = await vault.list(cluster);
  throwIfCancelled(context.signal);
  const now = context.clock.now();
  const judged = backups.map(policyBackup).map((one) => {
    return read.get(one.id) === false ? { ...one, check: 'damaged' as const } : one;
  });
  const { decisions, stopped } = decide(policy, judged, now);
  const byId = new Map(decisions.map((decision) => [decision.id, decision]));
  const items = backups.map(({ manifest: { id, file, created, bytes, label } }): PruneItem => {
    const { keep = true, holds = [], why = '' } = byId.get(id) ?? {};
    return { id, file, created, bytes, ...(label && { label }), keep, holds, why };
  });
  const good = judged.find(
    (one) => one.created <= now.getTime() && isVerified(one) && isWhole(one),
  );
  const lastGood = good && new Date(good.created).toISOString();
  return { now, items, lastGood, stopped, restsOn: restsOn(judged, now.getTime()) };
}

async function judgeOnPlatform(
  parts: ClusterParts,
  policy: VaultRetention,
  context: RunContext,
): Promise<Judged> {
  const { backups } = await hostedOf(parts).list(context);
  throwIfCancelled(context.signal);
  const now = context.clock.now();
  const { decisions, stopped } = decideHosted(parts.definition, policy, backups, now);
  const items = backups.flatMap(({ name, created = '', bytes = 0 }, at): PruneItem[] => {
    const decision = decisions[at];
    return decision === undefined ? [] : [{ ...decision, file: name, created, bytes }];
  });
  return { now, items, stopped, restsOn: [], refs: backups };
}

/** Whether a plan's guards would still say the same: a check goes on beside a prune, and files can go. */
async function isAsSeen(vault: Vault, restsOn: readonly PolicyBackup[]): Promise<boolean> {
  for (const { id, check, missing } of restsOn) {
    const backup = await vault.get(id);
    const now = backup && policyBackup(backup);
    if (now?.check !== check || now.missing !== missing) return false;
  }
  return true;
}

/**
 * Deletes what a policy lets go of, the oldest first, under the cluster's lock and decided anew there; and once more
 * where a check, which goes on beside it, has found out something that a guard goes by. What the guards rest on is read
 * before, where only an old check vouches for it. One that is pinned meanwhile stays. The first that can't be deleted
 * ends it; what went before stays gone, as the policy says so. A platform is asked before each deletion, and may forbid it.
 *
 * @param plan what a person was shown: nothing goes that it does not name. Left out: whatever goes by now.
 * @throws `vault.locked`, `vault.lockLost`, `vault.notRemoved`, `core.notRemovable`, `core.cancelled`, what the platform says
 */
export async function prune(
  parts: PruneParts & { plan?: PrunePlan | undefined },
  context: RunContext,
  record: RecordPrune = (c, run) => run(c),
): Promise<PruneResult> {
  const { vault, platform, plan } = parts;
  const run = async (c: RunContext, lock: VaultLock) => {
    const read: Read = new Map();
    let now = await lookClosely(parts, c, read);
    const removed = await removeEach(goingOf(now.plan, plan), c, async ({ id }) => {
      if (!(await isAsSeen(vault, now.restsOn))) now = await lookClosely(parts, c, read);
      if (!now.going.has(id)) return false;
      if (lock.signal.aborted) throw lock.signal.reason;
      let isGoing = true;
      if (platform)
        await removeOnPlatform(platform, now.refs?.find((ref) => ref.id === id) ?? { id }, c);
      else await vault.remove(id, undefined, (manifest) => (isGoing = mayGo(manifest)));
      return isGoing;
    });
    const { stopped } = now.plan;
    return { removed, frees: bytesOf(removed), ...defined({ stopped }) };
  };
  return lockedOn(parts, 'prune', context, (locked, lock) => record(locked, (c) => run(c, lock)));
}

/** What somebody may have found out or wished since all was decided. */
function mayGo({ pin, verification }: Manifest): boolean {
  return pin !== true && verification?.result !== 'damaged';
}

/** What goes, oldest first; where somebody was shown a plan, only what that names as well. */
export function goingOf(now: PrunePlan, shown: PrunePlan | undefined): PruneItem[] {
  const named = shown && new Set(shown.items.flatMap(({ keep, id }) => (keep ? [] : [id])));
  return now.items.filter(({ keep, id }) => !keep && named?.has(id) !== false).reverse();
}

/**
 * Removes one after the other, and stops at the first that can't be, or when it is cancelled; says each with its reason.
 *
 * @param remove gives false where it stays after all
 */
async function removeEach(
  going: readonly PruneItem[],
  context: RunContext,
  remove: (item: PruneItem) => Promise<boolean>,
): Promise<PruneItem[]> {
  const removed: PruneItem[] = [];
  for (const [done, item] of going.entries()) {
    if (context.signal.aborted) throw endedBy(context.signal.reason, removed.length, going.length);
    context.progress({ phase: 'Deleting backups', done, total: going.length });
    try {
      if (!(await remove(item))) {
        context.log.info(`Kept ${item.file}: the backups have changed since the plan was made.`);
        continue;
      }
    } catch (error) {
      // Where somebody else was quicker it has gone, as it should.
      if (toErrorInfo(error).code !== 'core.unknownBackup') {
        throw endedBy(error, removed.length, going.length);
      }
    }
    context.log.info(`Deleted ${item.file}: ${item.why}.`);
    removed.push(item);
  }
  if (going.length > 0) {
    context.progress({ phase: 'Deleting backups', done: going.length, total: going.length });
  }
  return removed;
}

/** Whether something would go, and a guard keeps it for now. */
export function isHeldUp({ items }: Pick<PrunePlan, 'items'>): boolean {
  return items.some(({ holds }) => holds.includes('guard'));
}

/** A guard's stop as an error, for a caller whose work ends by it. */
export function pruneStopped({ text, next }: RetentionStop): ClusterBackupError {
  return coreErrors.pruneStopped({ message: text, next });
}

/** What ended it, with what is done and what is not. */
function endedBy(error: unknown, done: number, of: number): Error {
  const [some, all] = [done, of].map((count) => count.toLocaleString('en'));
  const told = `${done === 0 ? 'None' : some} of ${all} backups ${done > 1 ? 'were' : 'was'} deleted. The others were kept.`;
  if (isCancellation(error)) {
    const next = 'Prune again when you are ready, to delete the rest.';
    return coreErrors.cancelled({ message: `Cancelled. ${told}`, next, cause: error });
  }
  return reworded(error, ({ message }) => ({ message: `${message} ${told}` }));
}

export function bytesOf(items: readonly PruneItem[]): number {
  return items.reduce((sum, { bytes }) => sum + bytes, 0);
}
