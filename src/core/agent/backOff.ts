const MINUTE = 60_000;
const HOUR = 60 * MINUTE;

/**
 * Returns the delay in milliseconds after consecutive failures. It starts at `firstRetryDelay` and doubles each time,
 * up to an hour. A random factor from 0.5 to 1 keeps runs that failed together from retrying together.
 *
 * @param failures 1 or more
 * @param interval milliseconds between scheduled times; Infinity if there is no schedule
 * @param random at least 0, less than 1
 */
export function retryDelay(failures: number, interval: number, random: number): number {
  const fullDelay = Math.min(firstRetryDelay(interval) * 2 ** (failures - 1), HOUR);
  return fullDelay * (1 - random / 2);
}

/** Returns the shortest delay in milliseconds, which is also used while another process has the lock. */
export function firstRetryDelay(interval: number): number {
  return Math.min(MINUTE, interval / 10);
}

/** The time until the next attempt. */
export class RetryTimer {
  private at = -Infinity;
  private length = 0;

  begin(now: number, length: number): void {
    // Round up: the clock has no fractions of a millisecond, so waiting for one would be a busy loop.
    this.length = Math.ceil(length);
    this.at = now + this.length;
  }

  end(): void {
    this.at = -Infinity;
    this.length = 0;
  }

  /** Milliseconds since 1970. */
  get until(): number {
    return this.at;
  }

  /** Also true if the clock was set back to before the start, because the remaining time is then unknown. */
  isOver(now: number): boolean {
    return now >= this.at || now < this.at - this.length;
  }
}

/**
 * Counts the attempts at the backup for one scheduled time, and sets the next retry. Each scheduled time starts from
 * zero.
 */
export class BackupAttempts {
  private since = NaN;
  private failures = 0;
  private givenUp = false;
  /**
   * The last scheduled time that got its backup. A clock that is set back can reach it again, even after other times.
   */
  private lastCompleted = NaN;
  private readonly pause = new RetryTimer();

  /** @param isOnce allows only one attempt in total */
  constructor(private readonly isOnce = false) {}

  /** Whether the only attempt of `isOnce` was made. */
  get isUsedUp(): boolean {
    return this.isOnce && !Number.isNaN(this.since);
  }

  /** Whether the backup for a scheduled time may be attempted now. */
  mayAttempt(since: number, now: number): boolean {
    if (this.isUsedUp || this.lastCompleted === since) return false;
    return this.since !== since || (!this.givenUp && this.pause.isOver(now));
  }

  /** Returns the time of the next attempt, or Infinity if there is none before the next scheduled time. */
  nextAttemptAt(since: number): number {
    if (this.lastCompleted === since) return Infinity;
    if (this.since !== since) return -Infinity;
    return this.givenUp ? Infinity : this.pause.until;
  }

  /**
   * Records a failed attempt.
   *
   * @param retries the maximum number of retries; 0 if retrying is pointless
   * @returns whether this was the last attempt
   */
  failed(
    { since, next }: { since: number; next: number },
    now: number,
    { retries, random }: { retries: number; random: number },
  ): boolean {
    this.startFor(since);
    this.failures += 1;
    this.givenUp = this.failures > retries;
    this.pause.begin(now, retryDelay(this.failures, next - since, random));
    return this.givenUp;
  }

  /** Retries soon because another process has the lock. This does not count as a failure. */
  locked({ since, next }: { since: number; next: number }, now: number): void {
    this.startFor(since);
    this.pause.begin(now, firstRetryDelay(next - since));
  }

  /**
   * Records that the scheduled time has its backup. Only the last such time is remembered: a clock that is set back by
   * a day must not cause a day without backups.
   */
  done(since: number): void {
    this.startFor(since);
    this.lastCompleted = since;
  }

  private startFor(since: number): void {
    if (this.since === since) return;
    this.since = since;
    this.failures = 0;
    this.givenUp = false;
    this.pause.end();
  }
}
