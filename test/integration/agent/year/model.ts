import type { PolicyConfig } from '../../../../src/core/config/policy';
import { Calendar } from './calendar';
import { expectedPrune, type ModelBackup } from './retentionRules';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
/** The agent's longest delay between two attempts, plus a margin for its last poll. */
const MAX_RETRY_DELAY_MS = HOUR + 5 * MINUTE;

/** The agent polls about once a minute. */
const MAX_REACTION_MS = 2 * MINUTE;

/** The model's view of the agent's environment. */
export interface ModelInputs {
  policy: PolicyConfig;
  /** Returns the jitter of a scheduled time (ms). Any value works if it is stable for that time. */
  jitterOf: (moment: number) => number;
  /** Real time in milliseconds, unaffected by clock changes. */
  real: () => number;
  /** By the machine's clock. */
  now: () => number;
  /** True if the agent is running, its machine is awake, and nothing blocks its work. */
  isWell: () => boolean;
}

/** Predicts which backups must exist and when the agent must act, using only the documented rules of policies. */
export class Model {
  readonly calendar: Calendar;
  readonly backups: ModelBackup[] = [];
  /** Backups with a file but no manifest yet. The next cleanup completes them. */
  private halfDone: ModelBackup[] = [];
  /** The real time of the last disturbance. */
  private quietSince = 0;
  private failures: { since: number; times: number } = { since: 0, times: 0 };
  /** The day (real) on which pruning was last begun. */
  private pruned = 0;
  /**
   * The last scheduled time that got its backup, when that backup started, and whether this process has read the
   * record.
   */
  private served: { since: number; at: number; isRemembered: boolean } | undefined;
  private pruneOwed = false;
  private readonly jitters = new Map<number, number>();

  constructor(private readonly told: ModelInputs) {
    const { schedules = [], timeZone = 'UTC' } = told.policy;
    this.calendar = new Calendar(timeZone);
    this.finest = schedules[0]?.interval ?? '';
  }

  /** The shortest interval. The test policies list it first. */
  readonly finest: string;

  /** Records a change of the agent or its environment, after which it may need time to catch up. */
  disturbed(): void {
    this.quietSince = this.told.real();
  }

  /** Resets the count of attempts, as a restart of the agent does. */
  restarted(): void {
    this.failures = { since: 0, times: 0 };
    if (this.served !== undefined) this.served.isRemembered = false;
    this.disturbed();
  }

  /** Returns the last scheduled time up to now, including jitter. */
  lastMoment(now: number): number {
    const { at } = this.told.policy;
    const moments = this.calendar.momentsAround(now, this.finest, at).map((moment) => {
      const jitter = this.jitters.get(moment) ?? this.told.jitterOf(moment);
      this.jitters.set(moment, jitter);
      return moment + jitter;
    });
    return Math.max(...moments.filter((moment) => moment <= now));
  }

  /** "Due = no scheduled backup begun since the last planned moment, future-dated ones ignored." */
  isDue(now: number): boolean {
    if (this.isServed(now)) return false;
    const since = this.lastMoment(now);
    return !this.backups.some(
      ({ byHand, created }) => !byHand && created >= since && created <= now,
    );
  }

  /**
   * No second backup is made for the last scheduled time that got one. A new process makes an exception if no good
   * backup is left, or if the clock was more than an hour ahead when the first one started.
   */
  isServed(now: number): boolean {
    const { served } = this;
    if (served?.since !== this.lastMoment(now)) return false;
    if (served.isRemembered) return true;
    const isGood = ({ check, missing }: ModelBackup) => check === 'ok' && !missing;
    return served.at - now <= HOUR && this.backups.some(isGood);
  }

  /** Records that the agent completed a backup. */
  serves(since: Date, at: number): void {
    this.served = { since: since.getTime(), at, isRemembered: true };
  }

  /** Records that a new process has read the last scheduled time. */
  hearsOfServed(): void {
    if (this.served !== undefined) this.served.isRemembered = true;
  }

  /** The agent begins a backup. */
  begins(run: { schedule: string; since: Date }): void {
    const { real, now } = this.told;
    const since = this.lastMoment(now());
    assertRule(
      run.schedule === this.finest,
      `it ran ${run.schedule}, the finest is ${this.finest}`,
    );
    assertRule(
      run.since.getTime() === since,
      `it ran for ${run.since.toISOString()}, the last planned moment was ${iso(since)}`,
    );
    assertRule(
      this.isDue(now()),
      `it backed up at ${iso(now())} although the moment has its backup`,
    );
    const late = now() - since;
    const disturbedFor = real() - this.quietSince;
    assertRule(
      late <= MAX_REACTION_MS || disturbedFor <= late + MAX_REACTION_MS,
      `it backed up ${Math.round(late / MINUTE)} minutes late, with nothing in its way`,
    );
    if (this.failures.since !== since) this.failures = { since, times: 0 };
  }

  failed(): void {
    this.failures.times += 1;
    this.disturbed();
  }

  /** A backup was made. @param visible false: only once the next clean-up has put its manifest in place */
  made(
    backup: Pick<ModelBackup, 'created' | 'byHand' | 'bytes' | 'checked'>,
    visible = true,
  ): void {
    const remembered: ModelBackup = {
      ...backup,
      pinned: false,
      check: 'ok',
      corrupted: false,
      missing: false,
    };
    (visible ? this.backups : this.halfDone).push(remembered);
    if (!backup.byHand && visible) this.pruneOwed = true;
  }

  /** Records the cleanup after a crash. */
  cleanedUp(): void {
    this.backups.push(...this.halfDone);
    this.halfDone = [];
  }

  /** Returns the backups to delete now, oldest first. */
  prunes(): ModelBackup[] {
    this.pruned = this.told.real();
    return expectedPrune(this.told.policy, this.calendar, this.backups, this.told.now()).goes;
  }

  pruneEnded(): void {
    this.pruneOwed = false;
  }

  gone(backup: ModelBackup): void {
    const at = this.backups.indexOf(backup);
    if (at >= 0) this.backups.splice(at, 1);
  }

  checked(backup: ModelBackup, at: number): void {
    backup.checked = at;
    backup.check = backup.corrupted ? 'damaged' : 'ok';
  }

  find(created: number): ModelBackup {
    const found = this.backups.find((backup) => backup.created === created);
    assertRule(
      found !== undefined,
      `the agent knows a backup of ${iso(created)}, the model does not`,
    );
    return found as ModelBackup;
  }

  /** Checks that the agent has done all due work at a quiet time, such as the end of a day. */
  assertCaughtUp(): void {
    const { real, now, isWell, policy } = this.told;
    if (!isWell()) return;
    const quiet = real() - this.quietSince;
    const since = this.lastMoment(now());
    const isUsedUp = this.failures.since === since && this.failures.times > (policy.retries ?? 5);
    assertRule(
      !this.isDue(now()) ||
        isUsedUp ||
        quiet <= MAX_RETRY_DELAY_MS ||
        now() - since <= MAX_REACTION_MS,
      `no backup was begun for ${iso(since)}, though nothing was in the way for ${hours(quiet)}`,
    );
    if (quiet <= 2 * DAY) return;
    assertRule(!this.pruneOwed, 'a backup was made, and nothing was pruned after it');
    assertRule(
      real() - this.pruned <= 1.5 * DAY,
      `nothing was pruned for ${hours(real() - this.pruned)}`,
    );
    this.demandChecks();
  }

  private demandChecks(): void {
    const days = /^(\d+)d$/.exec(this.told.policy.verify?.every ?? '')?.[1];
    if (days === undefined) return;
    const limit = Number(days) * DAY;
    const now = this.told.now();
    for (const { created, checked, missing } of this.backups) {
      const overdue = !missing && checked <= now && now - checked > limit;
      assertRule(!overdue, `the backup of ${iso(created)} was last checked at ${iso(checked)}`);
    }
  }
}

export function iso(time: number): string {
  return new Date(time).toISOString();
}

function hours(time: number): string {
  return `${(time / HOUR).toFixed(1)} hours`;
}

function assertRule(holds: boolean, otherwise: string): void {
  if (!holds) throw new Error(otherwise);
}
