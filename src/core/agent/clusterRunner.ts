import { defined } from '../util/defined';
import { type BackupList, scheduleBackupsOf } from '../backups/backupList';
import { withoutUndelivered } from '../verdict/undelivered';
import { type ErrorInfo, toErrorInfo } from '../errors';
import type { Verification } from '../model/model';
import type { PolicyBackup } from '../backups/policyBackup';
import { rehearsalState } from '../policy/rehearsalDue';
import { type VerifySchedule, verifyScheduleOf } from '../schedule/verificationDue';
import { type BackupDue, newestScheduled } from '../schedule/backupDue';
import { flawsText } from '../backups/halfRestored';
import { runBackupWithHooks, runHooksAfter, failureOf, PruneScheduler, RunHistory } from './runs';
import { backupMetricsOf } from './clusterMetrics';
import { KeyWatch } from './keyWatch';
import { NextBackup } from './nextBackup';
import { CLOCK_JUMP, ClusterNotifier } from './clusterNotifier';
import { type Announcement, ClusterMemory } from './clusterMemory';
import { CopyLossNotifier } from './copies/copyLossNotifier';
import { type CopyFacts, NextCopy } from './copies/nextCopy';
import { type ClusterNotice, OpenProblems } from './openProblems';
import type { RunSlot, RunSlots } from './runSlots';
import type { AgentCluster, AgentClusterState, AgentEvent, AgentDependencies } from './ports';
import { ClusterProblem } from './clusterProblem';
import { StallGuard } from './stallGuard';
import { VerdictTracker, withVerdict } from './verdictTracker';
import { MANUAL_BACKUP, ManualBackupNotifier } from './manualBackupNotifier';

/** The minimum time between two turns, which prevents a busy loop. */
const MIN_TURN_GAP_MS = 100;
/** How long the verdict's notification waits for an overdue copy that is being made, as at a new location. */
const OVERDUE_COPY_WAIT_MS = 3_600_000;

/** `soft` cancels the agent's work. `hard` also cancels what runs after that work, such as hooks. */
export interface StopSignals {
  soft: AbortSignal;
  hard: AbortSignal;
}

/** What the agent provides to each runner. */
export interface RunnerDependencies {
  slots: RunSlots;
  /** Resolves when the hooks have taken the notification. Never rejects. */
  notify: (cluster: AgentCluster, event: AgentEvent) => Promise<void>;
  /** Makes only the shutdown wait. */
  waitFor: (work: Promise<void>) => void;
  /** Runs work in the background, until the agent stops. */
  track: (work: (signal: AbortSignal) => Promise<void>) => void;
  /** Only one backup is attempted, even if another becomes due. */
  isOnce: boolean;
  /** How long a run may make no progress. */
  stallTimeoutMs: number;
}

/** Does the agent's work for one cluster in sequence: backups, a prune after each, and notifications. */
export class ClusterRunner {
  /** A turn is running, so no other may start. */
  isBusy = false;
  /** The backups are being listed, so `backups` may be outdated. */
  isListing = false;
  /** The scheduled time of the backup that is running or waiting for a slot. */
  private backingUpFor: Date | undefined;
  /** In milliseconds since 1970. */
  private awaitsCopySince: number | undefined;
  /** The latest time for the next turn, in milliseconds since 1970. */
  wakeAt = -Infinity;
  /** Those where the schedules make them: in the backup folder, or on the platform. */
  backups: readonly PolicyBackup[] = [];
  readonly verdict: VerdictTracker;
  readonly memory: ClusterMemory;
  readonly notices: ClusterNotifier;
  readonly copyLosses: CopyLossNotifier;
  readonly copies: NextCopy;
  readonly openProblems: OpenProblems;
  private readonly next: NextBackup;
  private readonly prunes: PruneScheduler;
  private readonly stallGuard: StallGuard;
  /** Verifications have their own guard, so that a stalled one blocks nothing else. */
  readonly verifyStallGuard: StallGuard;
  private readonly record = new RunHistory();
  private readonly problem: ClusterProblem;
  private readonly keyWatch: KeyWatch;

  constructor(
    public cluster: AgentCluster,
    private readonly deps: AgentDependencies,
    private readonly agent: RunnerDependencies,
  ) {
    this.verdict = new VerdictTracker(() => this.cluster, deps, agent.track);
    this.memory = new ClusterMemory(() => this.cluster, deps, agent.waitFor);
    this.next = new NextBackup(agent.isOnce, this.memory);
    this.openProblems = new OpenProblems(
      this.memory,
      deps.clock,
      (notice) => this.announcementOf(notice),
      () => this.cluster.policy.notices ?? [],
    );
    this.notices = new ClusterNotifier(cluster.name, this.openProblems, this.memory, agent.isOnce);
    this.copyLosses = new CopyLossNotifier(cluster.name, this.openProblems);
    this.copies = new NextCopy(this.memory, () => this.copyFacts(), agent.isOnce);
    this.problem = new ClusterProblem(this.notices, agent.isOnce);
    this.keyWatch = new KeyWatch(deps);
    this.stallGuard = new StallGuard(deps.clock, agent.stallTimeoutMs);
    this.verifyStallGuard = new StallGuard(deps.clock, agent.stallTimeoutMs);
    this.prunes = new PruneScheduler(deps, this.notices, this.stallGuard);
  }

  /** Lists the cluster's backups and does what is due. Never throws. */
  async turn(stops: StopSignals): Promise<void> {
    this.isBusy = true;
    try {
      await this.listBackups();
      this.problem.report(this.cluster, this.now());
      this.backingUpFor = this.isDueNow() ? this.due()?.since : undefined;
      if (this.backingUpFor !== undefined || this.isPruneDue()) {
        await this.agent.slots.take((slot) => this.runDueWork(stops, slot));
      }
      if (this.canWork && (await this.keyWatch.check(this.cluster, stops.soft)))
        await this.listBackups();
      const due = this.due();
      // Don't report a missed backup that is about to be made.
      if (due?.missedSince !== undefined && !this.isDueNow())
        this.notices.missed(due.schedule, due.missedSince);
      // The next backup may improve the verdict, and another process that has the lock is making one.
      const mayImprove = this.isDueNow() || this.record.state().locked !== undefined;
      // A copy may take hours, so only a process that is about to end waits for all of it.
      if (!mayImprove && !(this.agent.isOnce && this.copies.hasWaitingCopy(this.now())))
        this.verdict.whenCurrent(() => this.reportVerdict());
      if (!this.isDueNow()) this.openProblems.remind();
    } catch (error) {
      this.deps.log.error(`${this.cluster.name}: ${toErrorInfo(error).message}`);
    } finally {
      this.backingUpFor = undefined;
      this.isBusy = false;
      this.wakeAt = this.nextTurn();
    }
  }

  /** How often the backups are verified; undefined means never. */
  get verifySchedule(): VerifySchedule | undefined {
    return this.canWork ? verifyScheduleOf(this.cluster.policy, this.backups) : undefined;
  }

  /** The backup whose restore is due for a rehearsal. */
  get backupToRehearse(): PolicyBackup | undefined {
    const state = rehearsalState(this.cluster.policy, this.backups, this.deps.clock.now());
    return this.canWork && state?.isDue === true ? state.newest : undefined;
  }

  /** The backup of the last scheduled time. Undefined while that is not known. */
  get currentBackup(): PolicyBackup | undefined {
    const { unread, unreachable } = this.cluster;
    if (unread || unreachable || this.problem.listError) return undefined;
    if (this.due()?.due !== false) return undefined;
    const newest = newestScheduled(this.backups, this.now());
    return this.backups.find(({ scheduled, created }) => scheduled && created === newest);
  }

  /** Called during a turn. Reports a backup as missed if it is still running at the next scheduled time. */
  watch(): void {
    this.problem.report(this.cluster, this.now());
    if (this.backingUpFor === undefined) return;
    const due = this.due();
    if (due?.missedSince === undefined || due.since <= this.backingUpFor) return;
    this.notices.missed(due.schedule, due.missedSince);
  }

  /** Returns when to call `watch` next, in milliseconds since 1970. */
  watchAt(): number {
    return Math.min(this.due()?.next.getTime() ?? Infinity, this.problem.dueAt(this.now()));
  }

  /** Applies the result of a verification without listing the backup folder again. */
  applyVerification(id: string, { result, at }: Verification): void {
    const checked = Date.parse(at);
    const before = this.backups.find((backup) => backup.id === id);
    this.backups = this.backups.map((b) => (b.id === id ? { ...b, check: result, checked } : b));
    const wasUnread = this.verdict.current.reasons.some(({ code }) => code === 'dataUnread');
    const isNews = before?.check !== result || wasUnread;
    if (isNews) this.verdict.markOutdated();
    this.notices.backupsListed(this.backups);
    if (!isNews) return;
    // The new result may unblock pruning.
    this.prunes.request();
    this.wakeAt = wasUnread ? this.now() : this.nextTurn();
  }

  state(checking: { since: number } | undefined): AgentClusterState {
    const { key, name } = this.cluster;
    const check = checking && { running: { kind: 'check' as const, ...checking } };
    const next = this.nextBackup();
    const { failure, isBackingUp: running } = this.record;
    const problem = this.problem.of(this.cluster);
    const { locked } = this.prunes;
    return {
      key,
      name,
      ...check,
      ...defined({ problem, locked }),
      ...this.record.state(),
      ...defined({ next }),
      pruned: this.prunes.removed,
      openProblems: this.openProblems.all
        .filter(([key]) => key !== CLOCK_JUMP && key !== MANUAL_BACKUP)
        .map(([, { kind, text, next }]) => ({ kind, text, next })),
      verdict: this.verdict.report,
      ...backupMetricsOf(this.cluster, this.backups, this.deps.clock.now(), {
        running,
        ...defined({ failure, problem }),
      }),
    };
  }

  private reportVerdict(): void {
    const now = this.now();
    const verdict = withoutUndelivered(this.verdict.current);
    const isCopyOverdue = verdict.reasons.some(({ code }) => code === 'notCopied');
    if (isCopyOverdue && this.copies.hasWaitingCopy(now)) {
      // The clock may have been set back.
      this.awaitsCopySince = Math.min(this.awaitsCopySince ?? now, now);
      if (now - this.awaitsCopySince < OVERDUE_COPY_WAIT_MS) return;
    } else this.awaitsCopySince = undefined;
    this.notices.verdictFound(verdict);
  }

  private async listBackups(): Promise<void> {
    const before = this.problem.listError;
    this.isListing = true;
    let list: BackupList<PolicyBackup> | undefined;
    try {
      // First, so that a problem that another process has just found is not solved by an older list.
      await this.memory.refresh();
      if (this.cluster.problem === undefined) this.notices.policyRead(this.cluster.policy);
      list = await this.deps.work.backups(this.cluster);
      this.verdict.listed(list);
      this.keyWatch.listed(list);
      this.backups = scheduleBackupsOf(list, this.cluster.schedulesMake === 'platformBackups');
      this.next.listed(this.backups, this.now());
      this.problem.listError = undefined;
    } catch (thrown) {
      // Keep the previous list. If a backup is due, its run reports the problem.
      const error = failureOf(thrown);
      if (list === undefined) this.verdict.listingFailed(error);
      this.problem.listError = error;
      const { message, code } = error;
      if (message === before?.message) return;
      this.deps.log.warn(`${this.cluster.name}: its backups can't be read: ${message} [${code}]`);
      return;
    } finally {
      this.isListing = false;
      this.problem.wasListed = true;
    }
    if (before !== undefined) {
      this.deps.log.info(`${this.cluster.name}: its backups can be read again.`);
    }
    if (this.cluster.problem === undefined && this.verifySchedule === undefined)
      this.notices.notVerifying();
    this.notices.lossesListed(list);
    this.notices.backupsListed(this.backups);
    new ManualBackupNotifier(this.cluster.name, this.openProblems).backupsListed(this.backups);
    this.copies.backupsListed(this.now());
    this.detectOtherBackup();
    for (const found of (await this.deps.work.takeCopyDefects?.(this.cluster)) ?? [])
      if (this.copyLosses.foundByHand(found)) this.copies.request(found.to);
  }

  /** Clears the failure if another process has made the backup in the meantime. */
  private detectOtherBackup(): void {
    const due = this.due();
    if (due === undefined) {
      this.record.forgetFailure();
      return;
    }
    const since = this.record.failedSince ?? (due.missedSince ?? due.since).getTime();
    const now = this.now();
    const isStartedSince = ({ scheduled, failed, created }: PolicyBackup) =>
      scheduled && !failed && created >= since && created <= now;
    if (this.backups.some(isStartedSince)) this.recordSuccess(due.schedule);
  }

  private async runDueWork(stops: StopSignals, slot: RunSlot): Promise<void> {
    // Check again, because the run may have waited for its slot.
    const due = this.due();
    if (due !== undefined && this.isDueNow() && !stops.soft.aborted) {
      await this.backUp(due, stops, slot);
    }
    if (!this.isPruneDue() || stops.soft.aborted) return;
    this.record.pruneBegan(this.now());
    const hasChanged = await slot.keepDuring(this.prunes.run(this.cluster, stops.soft));
    this.record.pruneEnded();
    if (hasChanged) await this.listBackups();
  }

  private async backUp(due: BackupDue, { soft, hard }: StopSignals, slot: RunSlot): Promise<void> {
    const { cluster } = this;
    this.record.backupBegan(this.now());
    const eventOf = (notice: ClusterNotice) => this.eventOf(notice);
    const { id, error, after } = await runBackupWithHooks(this.deps, cluster, due, eventOf, {
      stallGuard: this.stallGuard,
      slot,
      signal: soft,
    });
    this.backingUpFor = undefined;
    this.record.backupEnded(this.now());
    await this.memory.refresh();
    if (error === undefined) this.verdict.markOutdated();
    if (error !== undefined) this.recordFailure(due, error);
    else if (!soft.aborted || id !== undefined) {
      this.next.done(due);
      this.recordSuccess(due.schedule, id);
    }
    if (error === undefined) await this.listBackups();
    const afterEvent = id === undefined ? after : this.recordBackup(due.schedule, id, after);
    if (afterEvent !== undefined) {
      await slot.keepDuring(
        runHooksAfter(this.deps, cluster, eventOf(afterEvent), this.notices, hard),
      );
    }
  }

  /** Records a new backup, and returns the event for the `after` hooks. */
  private recordBackup(
    schedule: string,
    id: string,
    after: ClusterNotice | undefined,
  ): ClusterNotice | undefined {
    const {
      incomplete = [],
      halfRestored,
      inventory,
    } = this.backups.find((backup) => backup.id === id) ?? {};
    const isComplete = incomplete.length === 0;
    this.record.made(isComplete);
    this.prunes.request();
    if (isComplete) {
      this.notices.complete(schedule, id, inventory);
      return after;
    }
    const why = flawsText({ incomplete, halfRestored });
    this.notices.incomplete(schedule, id, incomplete, why);
    const text = `A backup of "${this.cluster.name}" was made (${schedule}), and is incomplete. ${why}`;
    return { kind: 'incomplete', text, schedule, backupId: id, incomplete };
  }

  private recordFailure(due: BackupDue, info: ErrorInfo): void {
    const { code, message, next, category } = info;
    const error = { code, message, next };
    const { log, random } = this.deps;
    if (error.code === 'vault.locked') {
      log.info(`${this.cluster.name}: ${error.message}`);
      this.record.lockedBy(error);
      this.next.locked(due, this.now());
      return;
    }
    log.warn(`${this.cluster.name}: the backup failed: ${error.message} [${error.code}]`);
    this.record.failed(error, due.since.getTime());
    const { retries } = this.cluster.policy;
    const isLast = this.next.failed(due, this.now(), { category, retries, random: random() });
    this.notices.runFailed(due.schedule, error, isLast);
  }

  private recordSuccess(schedule: string, id?: string): void {
    this.record.forgetFailure();
    this.notices.backedUp(schedule, id);
  }

  private due(): BackupDue | undefined {
    return this.next.due(this.cluster, this.backups, this.deps.clock.now());
  }

  private isDueNow(): boolean {
    return this.canWork && this.next.isDue(this.due(), this.now());
  }

  private get canPrune(): boolean {
    // An entry that can't be read may keep more than the previous policy.
    return this.canWork && !this.isOtherCluster && this.cluster.problem === undefined;
  }

  private get isOtherCluster(): boolean {
    return this.record.failure?.code === 'core.otherCluster';
  }

  private isPruneDue(): boolean {
    return this.canPrune && this.prunes.isDue(this.cluster.policy, this.now());
  }

  /** Returns when the next backup starts, in milliseconds since 1970, or undefined if none will. */
  private nextBackup(): number | undefined {
    return this.canWork ? this.next.at(this.due(), this.now()) : undefined;
  }

  private get canWork(): boolean {
    return this.cluster.unread !== true;
  }

  private nextTurn(): number {
    const now = this.now();
    const missed = this.due()?.missedFrom?.getTime() ?? Infinity;
    const prune = this.canPrune ? this.prunes.dueAt(this.cluster.policy, now) : Infinity;
    const next = Math.min(
      this.nextBackup() ?? Infinity,
      missed > now ? missed : Infinity,
      prune,
      this.problem.dueAt(now),
    );
    return Math.max(next, now + MIN_TURN_GAP_MS);
  }

  private now(): number {
    return this.deps.clock.now().getTime();
  }

  private copyFacts(): CopyFacts {
    const { policy, unreachable } = this.cluster;
    // A copy run also prunes.
    const isAtRest =
      !this.isBusy && !this.isOtherCluster && (unreachable ?? this.problem.listError) === undefined;
    return { policy: this.canWork ? policy : {}, backups: this.backups, isAtRest };
  }

  private announcementOf(notice: ClusterNotice): Announcement {
    const event = this.eventOf(notice);
    return (ready) =>
      new Promise((resolve) => {
        this.verdict.whenCurrent(() => {
          const { report } = this.verdict;
          this.notices.verdictSent(withoutUndelivered(report));
          resolve(ready.then(() => this.agent.notify(this.cluster, withVerdict(event, report))));
        });
      });
  }

  private eventOf(notice: ClusterNotice): AgentEvent {
    return { ...notice, cluster: this.cluster.name, at: this.deps.clock.now().toISOString() };
  }
}
