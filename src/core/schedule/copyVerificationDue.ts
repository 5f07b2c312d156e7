import * as z from 'zod';
import { bytesOfSize, type CopyTarget, type PolicyConfig } from '../config/policy';
import { addInterval, parseInterval } from '../time/interval';
import { DEFAULT_MB_PER_SECOND, DUE_FRACTION } from './verificationDue';

const HOUR = 3_600_000;
const DAY = 24 * HOUR;
/** The limit applies to this many consecutive days in UTC, whatever the schedule is, because storage is billed by month. */
export const LIMIT_DAYS = 30;
const SMALLEST_DEFAULT_LIMIT = 5e9;
/** A verification is due before its interval has passed, so a monthly one can fall into `LIMIT_DAYS` twice. */
const DEFAULT_PASSES = 2;

const findingSchema = z.object({
  at: z.number(),
  code: z.string(),
  message: z.string(),
  next: z.string(),
});

const knownCopySchema = z.object({
  /** Its address. */
  path: z.string(),
  /** Absent if its manifest can't be read, so that there is no checksum to compare it with. */
  id: z.string().optional(),
  /** How much its verification downloads at most. Of its repositories, only the largest file counts. */
  bytes: z.number(),
  created: z.number(),
  /** When it was last found intact, also while it was copied. */
  verified: z.number().optional(),
  /** `isRepairable`: a later run may have made the copy again. */
  damage: findingSchema.extend({ isRepairable: z.boolean().optional() }).optional(),
  /** Why the last attempt could not read it. */
  problem: findingSchema.optional(),
});

/** The files of a repository are read in the order of their names, which may take many runs. */
const knownRepositorySchema = z.object({
  /** Its folder at the location. */
  folder: z.string(),
  bytes: z.number(),
  /** Each file was read or copied since then. */
  verified: z.number(),
  /** When the unfinished pass began, and the last file that it has read. */
  pass: z.object({ started: z.number(), after: z.string() }).optional(),
  /** The files that were damaged when they were last read, by their names at the location. */
  damaged: z.array(z.string()),
});
export type KnownRepository = z.infer<typeof knownRepositorySchema>;

/**
 * What is known about the verification of a cluster's copies at one location. Manifests are not enough for that: a copy
 * may outlive its manifest in the backup folder, and a download still counts after its copy was deleted. Times are in
 * milliseconds since 1970.
 */
export const copyChecksSchema = z.object({
  /** When the location was last listed. */
  listed: z.number(),
  copies: z.array(knownCopySchema),
  repositories: z.array(knownRepositorySchema).optional(),
  /** Bytes by day in UTC: `2026-12-20`. */
  downloaded: z.record(z.iso.date(), z.number()),
});

export type CopyChecks = z.infer<typeof copyChecksSchema>;
export type KnownCopy = z.infer<typeof knownCopySchema>;

export interface CopySchedule {
  every: string;
  /** Bytes in `LIMIT_DAYS`, if the user has set a limit. See `limitOf`. */
  limit: number | undefined;
  /** Bytes per second. */
  rate: number;
}

/** Returns how the copies at a location are verified, or undefined if they are not verified on a schedule. */
export function copyScheduleOf(
  { verify }: PolicyConfig,
  target: CopyTarget,
): CopySchedule | undefined {
  if (verify === undefined) return undefined;
  const size = target.downloadLimit ?? verify.downloadLimit;
  const limit = size === undefined ? undefined : bytesOfSize(size);
  const rate = (verify.rate ?? DEFAULT_MB_PER_SECOND) * 1e6;
  return limit === 0 ? undefined : { every: verify.every, limit, rate };
}

/** Returns the bytes that may be downloaded in `LIMIT_DAYS`. The default grows with what the location stores. */
export function limitOf({ limit }: Pick<CopySchedule, 'limit'>, checks: CopyChecks): number {
  if (limit !== undefined) return limit;
  const stored = sum([...checks.copies, ...(checks.repositories ?? [])].map(({ bytes }) => bytes));
  return Math.max(SMALLEST_DEFAULT_LIMIT, DEFAULT_PASSES * stored);
}

export interface CopyVerificationPlan {
  /** To verify now, in this order. */
  due: KnownCopy[];
  /** Due too, but what is left of the limit is not enough. */
  waiting: KnownCopy[];
  /** Larger than the whole limit. */
  tooLarge: KnownCopy[];
  /** Not verified within `every`, although they can be read and are not too large. */
  overdue: KnownCopy[];
  /** A limit with which no copy would have to wait. */
  neededLimit: number;
  /** When to look at the location again, at the earliest now. */
  nextAt: number;
}

/**
 * Decides which copies are due, and fit the limit. The newest of those that were never verified comes first, then the one
 * that has waited longest. No copy passes one that waits, or small copies would keep a large one waiting forever.
 */
export function planCopyVerification(
  schedule: Pick<CopySchedule, 'every' | 'limit'>,
  checks: CopyChecks,
  date: Date,
): CopyVerificationPlan {
  const now = date.getTime();
  const limit = limitOf(schedule, checks);
  const interval = parseInterval(schedule.every, 'backupFolder');
  const everyMs = interval === undefined ? Infinity : addInterval(date, interval).getTime() - now;
  const period = everyMs * DUE_FRACTION;
  // A time in the future is from a wrong clock, and does not count.
  const past = (time = -Infinity) => (time > now ? -Infinity : time);
  const dueAt = ({ verified, problem }: KnownCopy) => {
    if (problem === undefined) return past(verified) + period;
    return past(problem.at) + (isLasting(problem) ? period : Math.min(period, HOUR));
  };

  const verifiable = checks.copies.filter(({ id, damage }) => id !== undefined && !damage);
  const fitting = verifiable.filter(({ bytes }) => bytes <= limit);
  const queue = fitting
    .filter((copy) => dueAt(copy) <= now)
    .sort((a, b) => past(a.verified) - past(b.verified) || b.created - a.created);
  const due = firstThatFit(queue, leftOfLimit(schedule, checks, date));

  const readable = fitting.filter(({ problem }) => problem === undefined);
  // Younger copies may expire before they are ever due.
  const lasting = verifiable.filter((copy) => copy.created + period <= now || dueAt(copy) <= now);
  // A new copy must be found before it is overdue.
  const listAt = past(checks.listed) + Math.min(DAY, everyMs - period);
  const laterTimes = fitting.map(dueAt).filter((time) => time > now);
  const nextAt = laterTimes.reduce((a, b) => Math.min(a, b), listAt);
  return {
    due,
    waiting: queue.slice(due.length),
    tooLarge: verifiable.filter(({ bytes }) => bytes > limit),
    overdue: readable.filter(({ verified, created }) => (verified ?? created) + everyMs < now),
    neededLimit:
      sum([...lasting, ...(checks.repositories ?? [])].map(({ bytes }) => bytes)) *
      Math.ceil((LIMIT_DAYS * DAY) / period),
    nextAt: due.length > 0 ? now : Math.max(now, nextAt),
  };
}

/** Whether a copy can't be read by design: the credentials may only add copies, or it is in an archive. */
export function isLasting({ code }: { code: string }): boolean {
  return code === 'copies.denied' || code === 'copies.archived';
}

/** Returns the downloads with more bytes on a day, and without the days that no longer count. */
export function withDownload(
  checks: CopyChecks,
  bytes: number,
  date: Date,
): CopyChecks['downloaded'] {
  const day = dayOf(date.getTime());
  return { ...recentDownloads(checks, date), [day]: (checks.downloaded[day] ?? 0) + bytes };
}

/** Returns the bytes that may still be downloaded. */
export function leftOfLimit(
  schedule: Pick<CopySchedule, 'limit'>,
  checks: CopyChecks,
  date: Date,
): number {
  return limitOf(schedule, checks) - downloadedBytes(checks, date);
}

/** Returns the bytes that count towards the limit. */
export function downloadedBytes(checks: CopyChecks, date: Date): number {
  return sum(Object.values(recentDownloads(checks, date)));
}

/** Days in the near future count too, because the clock may have been set back. */
function recentDownloads({ downloaded }: CopyChecks, date: Date): CopyChecks['downloaded'] {
  const before = dayOf(date.getTime() - LIMIT_DAYS * DAY);
  const after = dayOf(date.getTime() + LIMIT_DAYS * DAY);
  const days = Object.entries(downloaded).filter(([day]) => day > before && day < after);
  return Object.fromEntries(days);
}

const dayOf = (time: number) => new Date(time).toISOString().slice(0, 10);
const sum = (numbers: readonly number[]) => numbers.reduce((a, b) => a + b, 0);

/** Stops at the first copy that does not fit, so that smaller copies behind it can't make it wait forever. */
function firstThatFit(queue: readonly KnownCopy[], maxBytes: number): KnownCopy[] {
  const fitting: KnownCopy[] = [];
  let totalBytes = 0;
  for (const copy of queue) {
    totalBytes += copy.bytes;
    if (totalBytes > maxBytes) break;
    fitting.push(copy);
  }
  return fitting;
}
