import { defined } from '../defined';
import { toErrorInfo } from '../errors';
import type { ErrorInfo } from '../errors';
import { lacksText } from '../model';
import type { Verification } from '../model';
import { placesWithoutNewest } from '../policy/copyDue';
import type { PolicyBackup } from '../policy/policyBackup';
import { rehearsalState } from '../policy/rehearsalDue';
import type { CheckRhythm } from '../schedule/checks';
import type { Due } from '../schedule/planned';
import { runBackup, runHooksAfter, failureOf, PruneRun, RunRecord } from './runs';
import { figuresOf } from './clusterFigures';
import { NextBackup } from './nextBackup';
import { NoticeBook } from './noticeBook';
import type { Notice } from './noticeBook';
import type { Place, Places } from './places';
import type { AgentCluster, AgentClusterState, AgentEvent, AgentParts } from './ports';
import { Problem } from './problem';
import { Silence } from './silence';

/** The minimum time between two turns, which prevents a busy loop. */
const REST = 100;

/** `soft` cancels the agent's work. `hard` also cancels what runs after that work, such as hooks. */
export interface Stops {
  soft: AbortSignal;
  hard: AbortSignal;
}

/** What the agent provides to each runner. */
export interface RunParts {
  places: Places;
  tell: (cluster: AgentCluster, event: AgentEvent) => void;
  /** Only one backup is attempted, even if another becomes due. */
  isOnce: boolean;
  /** How long a run may make no progress. */
  silenceLimit: number;
}

/** Does the agent's work for one cluster in sequence: backups, a prune after each, and notifications. */
export class ClusterRun {
  /** A turn is running, so no other may start. */
  isBusy = false;
  /** The backups are being listed, so `backups` may be outdated. */
  isLooking = false;
  /** A backup is running or waiting for a slot. */
  private isAtBackup = false;
  /** The latest time for the next turn, in milliseconds since 1970. */
  wakeAt = -Infinity;
  backups: readonly PolicyBackup[] = [];
  readonly notices: NoticeBook;
  private readonly next: NextBackup;
  private readonly prunes: PruneRun;
  private readonly silence: Silence;
  /** Verifications have their own guard, so that a stalled one blocks nothing else. */
  readonly checkSilence: Silence;
  private readonly record = new RunRecord();
  private readonly problem: Problem;

  constructor(
    public cluster: AgentCluster,
    private readonly parts: AgentParts,
    private readonly agent: RunParts,
  ) {
    this.next = new NextBackup(agent.isOnce);
    this.notices = new NoticeBook(cluster.name, (notice) =>
      agent.tell(this.cluster, this.eventOf(notice)),
    );
    this.problem = new Problem(this.notices, agent.isOnce);
    this.silence = new Silence(parts.clock, agent.silenceLimit);
    this.checkSilence = new Silence(parts.clock, agent.silenceLimit);
    this.prunes = new PruneRun(parts, this.notices, this.silence);
  }

  /** Lists the cluster's backups and does what is due. Never throws. */
  async turn(stops: Stops): Promise<void> {
    this.isBusy = true;
    try {
      await this.look();
      this.problem.tell(this.cluster, this.now());
      this.isAtBackup = this.isDueNow();
      if (this.isAtBackup || this.isPruneDue()) {
        await this.agent.places.take((place) => this.work(stops, place));
      }
      const due = this.due();
      // Don't report a missed backup that is about to be made.
      if (due?.missedSince !== undefined && !this.isDueNow())
        this.notices.missed(due.schedule, due.missedSince);
    } catch (error) {
      this.parts.log.error(`${this.cluster.name}: ${toErrorInfo(error).message}`);
    } finally {
      this.isAtBackup = false;
      this.isBusy = false;
      this.wakeAt = this.nextTurn();
    }
  }

  /** How often the backups are verified; undefined means never. */
  get checkRhythm(): CheckRhythm | undefined {
    return this.canWork ? this.cluster.policy.verify : undefined;
  }

  /** Whether the newest backup is missing at a location that it should be copied to. */
  lacksCopyAt(to: string): boolean {
    const target = this.cluster.policy.copies?.filter((copy) => copy.to === to);
    const now = this.parts.clock.now();
    return this.canWork && placesWithoutNewest(target, this.backups, now).length > 0;
  }

  /** The backup whose restore is due for a rehearsal. */
  get toRehearse(): PolicyBackup | undefined {
    const state = rehearsalState(this.cluster.policy.drill, this.backups, this.parts.clock.now());
    return this.canWork && state?.isDue === true ? state.newest : undefined;
  }

  /** Called during a turn. Reports a backup as missed if it is still running at the next scheduled time. */
  watch(): void {
    this.problem.tell(this.cluster, this.now());
    if (!this.isAtBackup) return;
    const due = this.due();
    if (due?.missedSince === undefined || due.since <= due.missedSince) return;
    this.notices.missed(due.schedule, due.missedSince);
  }

  /** Returns when to call `watch` next, in milliseconds since 1970. */
  watchAt(): number {
    return Math.min(this.due()?.next.getTime() ?? Infinity, this.problem.dueAt(this.now()));
  }

  /** Applies the result of a verification without listing the vault again. */
  checked(id: string, { result, at }: Verification): void {
    const checked = Date.parse(at);
    const before = this.backups.find((backup) => backup.id === id);
    this.backups = this.backups.map((b) => (b.id === id ? { ...b, check: result, checked } : b));
    this.notices.looked(this.backups);
    if (before?.check === result) return;
    // The new result may unblock pruning.
    this.prunes.owe();
    this.wakeAt = this.nextTurn();
  }

  state(checking: { since: number } | undefined): AgentClusterState {
    const { key, name } = this.cluster;
    const check = checking && { running: { kind: 'check' as const, ...checking } };
    const next = this.nextBackup();
    const { failure, isAtBackup: running } = this.record;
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
      ...figuresOf(this.cluster, this.backups, this.parts.clock.now(), {
        running,
        ...defined({ failure, problem }),
      }),
    };
  }

  private async look(): Promise<void> {
    const before = this.problem.unlisted;
    this.isLooking = true;
    try {
      this.backups = await this.parts.work.backups(this.cluster);
      this.problem.unlisted = undefined;
    } catch (thrown) {
      // Keep the previous list. If a backup is due, its run reports the problem.
      const error = failureOf(thrown);
      this.problem.unlisted = error;
      const { message, code } = error;
      if (message === before?.message) return;
      this.parts.log.warn(`${this.cluster.name}: its backups can't be read: ${message} [${code}]`);
      return;
    } finally {
      this.isLooking = false;
    }
    if (before !== undefined) {
      this.parts.log.info(`${this.cluster.name}: its backups can be read again.`);
    }
    this.notices.looked(this.backups);
    const { copies = [] } = this.cluster.policy;
    this.notices.copiesLooked(copies.map(({ to }) => ({ to, isMissing: this.lacksCopyAt(to) })));
    this.noteOthers();
  }

  /** Clears the failure if another process has made the backup in the meantime. */
  private noteOthers(): void {
    const due = this.due();
    if (due === undefined) {
      this.record.forgetFailure();
      return;
    }
    const since = this.record.failedSince ?? (due.missedSince ?? due.since).getTime();
    const now = this.now();
    const isBegun = ({ scheduled, created }: PolicyBackup) =>
      scheduled && created >= since && created <= now;
    if (this.backups.some(isBegun)) this.backedUp(due.schedule);
  }

  private async work(stops: Stops, place: Place): Promise<void> {
    // Check again, because the run may have waited for its slot.
    const due = this.due();
    if (due !== undefined && this.isDueNow() && !stops.soft.aborted) {
      await this.backUp(due, stops, place);
    }
    if (!this.isPruneDue() || stops.soft.aborted) return;
    this.record.pruneBegan(this.now());
    const hasChanged = await place.during(this.prunes.run(this.cluster, stops.soft));
    this.record.pruneEnded();
    if (hasChanged) await this.look();
  }

  private async backUp(due: Due, { soft, hard }: Stops, place: Place): Promise<void> {
    const { cluster } = this;
    this.record.backupBegan(this.now());
    const eventOf = (notice: Notice) => this.eventOf(notice);
    const { id, error, after } = await runBackup(this.parts, cluster, due, eventOf, {
      silence: this.silence,
      place,
      signal: soft,
    });
    this.isAtBackup = false;
    this.record.backupEnded(this.now());
    if (error !== undefined) this.failed(due, error);
    else if (!soft.aborted || id !== undefined) {
      this.next.done(due);
      this.backedUp(due.schedule, id);
    }
    if (error === undefined) await this.look();
    const told = id === undefined ? after : this.made(due.schedule, id, after);
    if (told !== undefined) {
      const tell = (event: AgentEvent) => this.agent.tell(cluster, event);
      await place.during(runHooksAfter(this.parts, cluster, eventOf(told), tell, hard));
    }
  }

  /** Records a new backup, and returns the event for the `after` hooks. */
  private made(schedule: string, id: string, after: Notice | undefined): Notice | undefined {
    const incomplete = this.backups.find((backup) => backup.id === id)?.incomplete ?? [];
    const isWhole = incomplete.length === 0;
    this.record.made(isWhole);
    this.prunes.owe();
    if (isWhole) {
      this.notices.whole(schedule, id);
      return after;
    }
    this.notices.incomplete(schedule, id, incomplete);
    const text = `A backup of "${this.cluster.name}" was made (${schedule}), and is incomplete. ${lacksText(incomplete)}`;
    return { kind: 'incomplete', text, schedule, backupId: id, incomplete };
  }

  private failed(due: Due, info: ErrorInfo): void {
    const { code, message, next, category } = info;
    const error = { code, message, next };
    const { log, random } = this.parts;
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

  private backedUp(schedule: string, id?: string): void {
    this.record.forgetFailure();
    this.notices.backedUp(schedule, id);
  }

  private due(): Due | undefined {
    return this.next.due(this.cluster, this.backups, this.parts.clock.now());
  }

  private isDueNow(): boolean {
    return this.canWork && this.next.isDue(this.due(), this.now());
  }

  private isPruneDue(): boolean {
    return this.canWork && this.prunes.isDue(this.cluster.policy, this.now());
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
    const prune = this.canWork ? this.prunes.dueAt(this.cluster.policy, now) : Infinity;
    const next = Math.min(
      this.nextBackup() ?? Infinity,
      missed > now ? missed : Infinity,
      prune,
      this.problem.dueAt(now),
    );
    return Math.max(next, now + REST);
  }

  private now(): number {
    return this.parts.clock.now().getTime();
  }

  private eventOf(notice: Notice): AgentEvent {
    return { ...notice, cluster: this.cluster.name, at: this.parts.clock.now().toISOString() };
  }
}
