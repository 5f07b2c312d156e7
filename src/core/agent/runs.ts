import type { PolicyConfig } from '../config/policy';
import { toErrorInfo } from '../errors';
import type { ErrorInfo } from '../errors';
import { withOwnSignal } from '../ownSignal';
import type { RetentionStop } from '../retention/guards';
import type { Due } from '../schedule/planned';
import { Pause, firstPause, pauseAfter } from './backOff';
import type { Failure, Notice, NoticeBook } from './noticeBook';
import type { Place } from './places';
import type { AgentCluster, AgentClusterState, AgentEvent, AgentParts } from './ports';
import type { Sign, Silence } from './silence';

/** The result of one scheduled run. */
export interface BackupRunResult {
  /** The ID of the new backup. If there is neither an ID nor an error, another process had already made the backup. */
  id?: string;
  /** Not set if the run was only stopped together with the agent. */
  error?: ErrorInfo;
  /** The event for the `after` hooks. Not set if nothing was started. */
  after?: Notice;
}

/** Runs the `before` hooks and one backup. Never throws. */
export async function runBackup(
  { work, tells }: AgentParts,
  cluster: AgentCluster,
  { schedule, since }: Due,
  eventOf: (notice: Notice) => AgentEvent,
  { silence, place, signal }: { silence: Silence; place: Place; signal: AbortSignal },
): Promise<BackupRunResult> {
  const hooks = { areBegun: false };
  const run = ({ signal: own, heard, apart }: Sign) => {
    const before = (stop = own) => {
      hooks.areBegun = true;
      const text = `A backup of "${cluster.name}" is about to be made (${schedule}).`;
      const event = eventOf({ kind: 'before', text, schedule });
      return apart(place.during(tells.before(cluster, event, stop)));
    };
    const goesOn = () => {
      heard();
      place.heard();
    };
    return work.backUp(cluster, { schedule, since, before, heard: goesOn }, own);
  };
  try {
    const made = await silence.within(`The backup of "${cluster.name}"`, signal, run);
    if (made === undefined) return {};
    const text = `A backup of "${cluster.name}" was made (${schedule}).`;
    return { id: made.id, after: { kind: 'done', text, schedule, backupId: made.id } };
  } catch (thrown) {
    const error = failureOf(thrown);
    const text = `The backup of "${cluster.name}" failed: ${error.message}`;
    const after: Notice = { kind: 'failed', text, schedule, error };
    if (signal.aborted) return hooks.areBegun ? { after } : {};
    const isTold = hooks.areBegun || error.code !== 'vault.locked';
    return { error: toErrorInfo(thrown), ...(isTold && { after }) };
  }
}

/** Runs the `after` hooks. Errors are logged, and failed hooks are passed to `notify`. Never throws. */
export async function runHooksAfter(
  { tells, log }: AgentParts,
  cluster: AgentCluster,
  after: AgentEvent,
  tell: (event: AgentEvent) => void,
  signal: AbortSignal,
): Promise<void> {
  try {
    await withOwnSignal(signal, (own) => tells.after(cluster, after, own, tell));
  } catch (error) {
    log.warn(`${cluster.name}: ${toErrorInfo(error).message}`);
  }
}

const DAY = 86_400_000;

/** Prunes a cluster after each successful backup, and at least once a day. */
export class PruneRun {
  /** How many backups were deleted. */
  removed = 0;
  /** Set if the last prune did not start because another process had the lock. */
  locked: Failure | undefined;
  private readonly pause = new Pause();
  private failures = 0;
  private last: number | undefined;
  private isOwed = false;
  /** The guard that stopped the last prune. */
  private heldBy: RetentionStop['code'] | undefined;

  constructor(
    private readonly parts: AgentParts,
    private readonly notices: NoticeBook,
    private readonly silence: Silence,
  ) {}

  /** Makes a prune due, after a change that may affect it. */
  owe(): void {
    this.isOwed = true;
  }

  /** A clock that was set back does not delay the prune. */
  isDue(policy: PolicyConfig, now: number): boolean {
    if (!letsGo(policy) || !this.pause.isOver(now)) return false;
    return this.isOwed || this.last === undefined || Math.abs(now - this.last) >= DAY;
  }

  /** Returns milliseconds since 1970, or Infinity if the policy never deletes anything. */
  dueAt(policy: PolicyConfig, now: number): number {
    if (!letsGo(policy)) return Infinity;
    const at = this.isOwed || this.last === undefined ? now : this.last + DAY;
    return Math.max(at, this.pause.until);
  }

  /** @returns whether backups may have been deleted */
  async run(cluster: AgentCluster, signal: AbortSignal): Promise<boolean> {
    const { work, clock, log, random } = this.parts;
    try {
      const { removed, stopped } = await this.silence.within(
        `Pruning the backups of "${cluster.name}"`,
        signal,
        ({ signal: own, heard }) => work.prune(cluster, own, this.heldBy, heard),
      );
      for (const { file, id, why } of removed) {
        log.info(`${cluster.name}: deleted ${file} (id ${id}): ${why}`);
      }
      this.heldBy = stopped?.code;
      this.locked = undefined;
      this.removed += removed.length;
      this.last = clock.now().getTime();
      this.isOwed = false;
      this.failures = 0;
      this.pause.end();
      this.notices.pruned();
      return removed.length > 0;
    } catch (thrown) {
      if (signal.aborted) return false;
      const error = failureOf(thrown);
      log.warn(`${cluster.name}: pruning failed: ${error.message} [${error.code}]`);
      const now = clock.now().getTime();
      if (error.code === 'vault.locked') {
        this.locked = error;
        this.pause.begin(now, firstPause(Infinity));
        return false;
      }
      this.failures += 1;
      this.pause.begin(now, pauseAfter(this.failures, Infinity, random()));
      this.notices.pruneFailed(error);
      // Some backups may have been deleted before the failure.
      return true;
    }
  }
}

export function failureOf(error: unknown): Failure {
  const { code, message, next } = toErrorInfo(error);
  return { code, message, next };
}

function letsGo({ schedules = [], manualCount, maxBackups }: PolicyConfig): boolean {
  return schedules.length > 0 || manualCount !== undefined || maxBackups !== undefined;
}

type Told = Pick<
  AgentClusterState,
  'running' | 'lastAttempt' | 'lastDuration' | 'lastError' | 'locked'
>;

/** The results of a cluster's runs since the agent started. Times are in milliseconds since 1970. */
export class RunRecord {
  /** The scheduled time whose run failed, until a newer backup exists. */
  failedSince: number | undefined;
  private readonly told: Told = {};
  private readonly runs = { done: 0, incomplete: 0, failed: 0 };
  private failuresInARow = 0;

  /** Why the last run failed, until a run succeeds. */
  get failure(): Failure | undefined {
    return this.told.lastError;
  }

  get isAtBackup(): boolean {
    return this.told.running?.kind === 'backup';
  }

  backupBegan(at: number): void {
    this.told.running = { kind: 'backup', since: at };
    this.told.lastAttempt = at;
    delete this.told.lastDuration;
    delete this.told.locked;
  }

  /** Called for any outcome. */
  backupEnded(at: number): void {
    // The clock may have been set back meanwhile.
    this.told.lastDuration = Math.max(0, at - (this.told.lastAttempt ?? at));
    delete this.told.running;
  }

  pruneBegan(at: number): void {
    this.told.running = { kind: 'prune', since: at };
  }

  /** Records that another process had the lock when work was due. */
  lockedBy(error: Failure): void {
    this.told.locked = error;
  }

  pruneEnded(): void {
    delete this.told.running;
  }

  made(isWhole: boolean): void {
    this.runs[isWhole ? 'done' : 'incomplete'] += 1;
  }

  /** @param since the scheduled time of the run */
  failed(error: Failure, since: number): void {
    this.runs.failed += 1;
    this.failuresInARow += 1;
    this.failedSince ??= since;
    this.told.lastError = error;
  }

  forgetFailure(): void {
    this.failedSince = undefined;
    this.failuresInARow = 0;
    delete this.told.lastError;
    delete this.told.locked;
  }

  state(): Told & Pick<AgentClusterState, 'runs' | 'failuresInARow'> {
    return { ...this.told, runs: { ...this.runs }, failuresInARow: this.failuresInARow };
  }
}
