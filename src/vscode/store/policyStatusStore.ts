import * as vscode from 'vscode';
import { toErrorInfo } from '../../core/errors';
import { backupFolderErrorOf, backupsInFolder } from '../../runtime/cluster/clusterEntry';
import type { Activity } from '../../core/operations/activity';
import { deletedFromFolder } from '../../core/backups/backup';
import type { PolicyBackup } from '../../core/backups/policyBackup';
import { type LastRun, policyStatusOf } from '../../core/policy/policyStatus';
import { backupDueOf } from '../../core/schedule/backupDue';
import { isRunByAgent, scheduleRunnerOf } from '../../core/schedule/scheduleRunner';
import type { RetentionDecision } from '../../core/retention/decide';
import {
  clusterState,
  type ClusterState,
  type Findings,
  hasFailed,
  type IdleSchedules,
  silentState,
} from '../../sheets/clusterState';
import { lastListedOnPlatform, listedOnPlatform, prunesOnPlatform } from './pruning';
import { areSchedulesEnabled } from '../settings';
import type { ClusterEntry, ClusterStore } from './clusterStore';
import type { ScheduledRuns } from './scheduledRuns';
import { currentVerdict, needsListing } from './currentVerdict';
import type { LastVerdicts } from './lastVerdicts';
import type { HostedStore } from './onDemandStore';
import { Observable } from './observable';
import { decisionsOf } from '../../core/policy/prunedStorages';

/** How long a computed status is valid. A backup can become missed without any file changing. */
const TICK_MS = 60_000;
/** Verdicts come in bursts. */
const SAVE_DELAY_MS = 500;

/** What was computed for a cluster, with its inputs, so that the same inputs are evaluated only once a minute. */
interface CachedFindings extends Findings {
  inputs: readonly unknown[];
  /** Those in the backup folder and on the platform, as far as they are known. */
  backups: readonly PolicyBackup[];
  decisions?: ReadonlyMap<string, RetentionDecision>;
}

/**
 * The current verdict and policy status of each cluster. Fires with the entry whose status changed, or undefined if the list of
 * clusters changed.
 */
export class PolicyStatusStore extends Observable<ClusterEntry | undefined> {
  readonly #cache = new WeakMap<ClusterEntry, CachedFindings>();
  /** By the cluster's key: the state at the last event. */
  readonly #reported = new Map<string, string>();
  /** The keys of the clusters that this window restores, once for each restore. */
  readonly #restoring: string[] = [];
  #outdatedSecrets: readonly string[] = [];

  constructor(
    private readonly store: Pick<
      ClusterStore,
      'entries' | 'onDidChange' | 'onDidCheck' | 'onDidObserve'
    >,
    private readonly runs: Pick<
      ScheduledRuns,
      'lastFinished' | 'isRunning' | 'isBackingUp' | 'isRestoring' | 'onDidChange'
    >,
    private readonly platforms: Pick<HostedStore, 'of' | 'refresh' | 'onDidChange'>,
    private readonly lastVerdicts: LastVerdicts,
  ) {
    super();
    this.subscriptions.push(
      store.onDidChange((entry) =>
        entry === undefined ? this.#reset() : this.#fireIfChanged(entry),
      ),
      store.onDidObserve((entry) => this.#fireIfChanged(entry)),
      runs.onDidChange(() => this.tick()),
      store.onDidCheck((entry) => {
        // An older listing would make a scheduled backup look missed.
        const isScheduledThere =
          prunesOnPlatform(entry) && !!entry.config.policy?.schedules?.length;
        return (
          (isScheduledThere || needsListing(entry, platforms.of(entry), new Date())) &&
          platforms.refresh(entry)
        );
      }),
      platforms.onDidChange((entry) => this.#fireIfChanged(entry)),
      vscode.workspace.onDidChangeConfiguration(() => this.tick()),
    );
    this.everyMinute(() => this.tick());
  }

  of(entry: ClusterEntry): ClusterState {
    const state = this.#presentStateOf(entry);
    if (state.verdict ?? state.isRestoring) return state;
    const lastVerdict = this.lastVerdicts.of(entry);
    return lastVerdict ? { ...state, lastVerdict } : state;
  }

  #presentStateOf(entry: ClusterEntry): ClusterState {
    if (entry.silence) return silentState(entry.silence);
    try {
      return this.#stateOf(entry);
    } catch (error) {
      // What one machine has sent must not hide the clusters of the others.
      return silentState({ since: undefined, error: toErrorInfo(error) });
    }
  }

  #stateOf(entry: ClusterEntry): ClusterState {
    const isRestoring = this.#restoring.includes(entry.key) || this.runs.isRestoring(entry);
    const hasOutdatedSecrets = this.#outdatedSecrets.includes(entry.key);
    return {
      ...clusterState(entry, { ...this.#findingsOf(entry), isRestoring, hasOutdatedSecrets }),
      ...(entry.clockOffsetMs ? { clockOffsetMs: entry.clockOffsetMs } : {}),
      ...(this.runs.isBackingUp(entry) && { isBackingUp: true }),
    };
  }

  /** @param keys of all clusters whose current secrets the agent lacks */
  setOutdatedSecrets(keys: readonly string[]): void {
    this.#outdatedSecrets = keys;
    this.tick();
  }

  /** Shows a cluster as being restored until the restore has ended. Its records alone look like an interrupted one. */
  async whileRestoring<T>(entry: ClusterEntry, restore: Promise<T>): Promise<T> {
    this.#restoring.push(entry.key);
    this.#fireIfChanged(entry);
    try {
      return await restore;
    } finally {
      this.#restoring.splice(this.#restoring.indexOf(entry.key), 1);
      this.#fireIfChanged(entry);
    }
  }

  /**
   * Returns the policy's current decision for a backup, or undefined if no policy applies to it.
   */
  decisionOf(entry: ClusterEntry, id: string): RetentionDecision | undefined {
    if (entry.silence) return undefined;
    const cached = this.#findingsOf(entry);
    cached.decisions ??= decisionsOf(entry, cached.backups, timeOn(entry));
    return cached.decisions.get(id);
  }

  /** Fires for every cluster whose status has changed. */
  tick(): void {
    for (const entry of this.store.entries) this.#fireIfChanged(entry);
  }

  /** Fires if a cluster's status has changed. */
  refresh(entry: ClusterEntry): void {
    this.#fireIfChanged(entry);
  }

  #reset(): void {
    this.#reported.clear();
    for (const entry of this.store.entries) this.#record(entry);
    this.changed.fire(undefined);
  }

  #fireIfChanged({ key }: ClusterEntry): void {
    // The configuration may have been reloaded while a platform was asked.
    const entry = this.store.entries.find((one) => one.key === key);
    if (entry !== undefined && this.#record(entry)) this.changed.fire(entry);
  }

  /** Returns whether the cluster's state differs from the one that was recorded before. */
  #record(entry: ClusterEntry): boolean {
    const state = this.of(entry);
    this.lastVerdicts.record(entry, state, Date.now());
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.lastVerdicts.save(this.store.entries), SAVE_DELAY_MS);
    const before = this.#reported.get(entry.key);
    this.#reported.set(entry.key, JSON.stringify(state));
    return this.#reported.get(entry.key) !== before;
  }

  #findingsOf(entry: ClusterEntry): CachedFindings {
    const { policy } = entry.config;
    const now = timeOn(entry);
    const listing = this.platforms.of(entry);
    const run = policy && this.runs.lastFinished(entry);
    const running = this.runs.isRunning(entry);
    const runsInEditor = areSchedulesEnabled(entry);
    const minute = Math.floor(now.getTime() / TICK_MS);
    const inputs = [
      entry.backups,
      entry.observed,
      entry.unopened,
      listing.backups,
      listing.error,
      minute,
      run?.id,
      running,
      runsInEditor,
    ];
    const cached = this.#cache.get(entry);
    if (cached?.inputs.every((input, at) => input === inputs[at])) return cached;

    const isListed = entry.listed && backupFolderErrorOf(entry) === undefined;
    const inFolder = isListed ? backupsInFolder(entry) : undefined;
    const onPlatform = listedOnPlatform(listing);
    const ofMainGroup = lastListedOnPlatform(listing)?.filter(
      ({ part, undated }) => !part && !undated,
    );
    const backups = prunesOnPlatform(entry) ? ofMainGroup : inFolder;
    const findings: CachedFindings = {
      inputs,
      backups: [...(inFolder ?? []), ...(onPlatform ?? [])],
      verdict: currentVerdict(entry, listing, now, runsInEditor || running),
      mistake: entry.server && entry.mistake,
    };
    if (policy !== undefined && backups !== undefined) {
      const last = toLastRun(run, running, backups);
      const { key } = entry.judged;
      const deleted = prunesOnPlatform(entry) ? [] : deletedFromFolder(entry.backups);
      const facts = { ...last, deleted, lastScheduled: entry.observed?.lastScheduled };
      findings.policyStatus = policyStatusOf(policy, key, backups, now, facts);
      const runner = scheduleRunnerOf({ policy, key }, entry.observed?.runners, backups, now);
      findings.isRunnerUnknown = !runsInEditor && !running && runner?.state !== 'active';
      const hasAgent = isRunByAgent({ policy, key }, entry.observed?.runners, now);
      findings.needsEditor = (runsInEditor || runner?.state === 'active') && !hasAgent;
      if (hasAgent) findings.mistake = entry.mistake;
      if (findings.isRunnerUnknown && last.failure === undefined)
        findings.idle = detectIdleSchedules(policy, key, [...backups, ...deleted], now);
    }
    this.#cache.set(entry, findings);
    return findings;
  }
}

/** A machine's own clock has dated its backups and runs, so only that clock gives their age. */
function timeOn({ clockOffsetMs = 0 }: ClusterEntry): Date {
  return new Date(Date.now() + clockOffsetMs);
}

/**
 * Detects that nothing runs the schedules: an agent would have made the first backup at once, and caught up on a missed
 * one.
 */
function detectIdleSchedules(...args: Parameters<typeof backupDueOf>): IdleSchedules | undefined {
  const due = backupDueOf(...args);
  if (due === undefined) return undefined;
  if (due.missedSince !== undefined) return { since: due.missedSince };
  return due.missedFrom === undefined ? {} : undefined;
}

/** A failure counts until any good backup is made after it. */
function toLastRun(
  run: Activity | undefined,
  running: boolean,
  backups: readonly PolicyBackup[],
): LastRun {
  if (run === undefined || !hasFailed(run)) return { running };
  const since = Date.parse(run.started);
  if (backups.some(({ created, check }) => created > since && check === 'ok')) return { running };
  return { running, failure: run.error ?? INTERRUPTED_ERROR };
}

const INTERRUPTED_ERROR = {
  code: 'interrupted',
  message: 'Its process ended unexpectedly.',
  next: 'The next scheduled run tries again.',
};
