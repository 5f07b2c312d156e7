import * as vscode from 'vscode';
import type { Activity } from '../../core/operations/activity';
import { policyBackup } from '../../core/policy/policyBackup';
import type { PolicyBackup } from '../../core/policy/policyBackup';
import { policyKey } from '../../core/policy/effective';
import { standingOf } from '../../core/policy/standing';
import type { LastRun, Standing } from '../../core/policy/standing';
import { dueOf } from '../../core/schedule/planned';
import { decide } from '../../core/retention/decide';
import type { RetentionDecision } from '../../core/retention/decide';
import { clusterState, hasFailed } from '../../sheets/clusterState';
import type { ClusterState, Idle } from '../../sheets/clusterState';
import { prunesOnPlatform } from '../prunes';
import { runSchedules } from '../settings';
import type { ClusterEntry, ClusterStore } from './clusterStore';
import type { HostedPolicyBackups } from './hostedPolicyBackups';
import type { ScheduledRuns } from './scheduledRuns';
import { Observable } from './observable';

/** How long a computed status is valid. A backup can become missed without any file changing. */
const TICK_MS = 60_000;

/** A cluster's computed status and its inputs, so that the same inputs are evaluated only once a minute. */
interface Known {
  backups: readonly PolicyBackup[];
  facts: readonly unknown[];
  standing: Standing;
  idle: Idle | undefined;
  decisions?: ReadonlyMap<string, RetentionDecision>;
}

/**
 * The current policy status of each cluster. Fires with the entry whose status changed, or undefined if the list of
 * clusters changed.
 */
export class StandingStore extends Observable<ClusterEntry | undefined> {
  readonly #known = new WeakMap<ClusterEntry, Known>();
  /** By the cluster's key: the state at the last event. */
  readonly #reported = new Map<string, string>();

  constructor(
    private readonly store: Pick<ClusterStore, 'entries' | 'onDidChange'>,
    private readonly runs: Pick<ScheduledRuns, 'of' | 'isRunning' | 'onDidChange'>,
    private readonly hosted: Pick<HostedPolicyBackups, 'of' | 'onDidChange'>,
  ) {
    super();
    this.subscriptions.push(
      store.onDidChange((entry) => (entry === undefined ? this.#reset() : this.#look(entry))),
      runs.onDidChange(() => this.tick()),
      hosted.onDidChange((entry) => this.#look(entry)),
      vscode.workspace.onDidChangeConfiguration(() => this.tick()),
    );
    this.everyMinute(() => this.tick());
  }

  of(entry: ClusterEntry): ClusterState {
    const known = this.#knownOf(entry);
    return clusterState(entry, known?.standing, known?.idle);
  }

  /** Returns the policy's current decision for a backup in the vault, or undefined if no policy applies to it. */
  decisionOf(entry: ClusterEntry, id: string): RetentionDecision | undefined {
    const { policy } = entry.config;
    if (policy === undefined || prunesOnPlatform(entry)) return undefined;
    const known = this.#knownOf(entry);
    if (known === undefined) return undefined;
    known.decisions ??= new Map(
      decide(policy, known.backups, new Date()).decisions.map((one) => [one.id, one]),
    );
    return known.decisions.get(id);
  }

  /** Fires for every cluster whose status has changed. */
  tick(): void {
    for (const entry of this.store.entries) this.#look(entry);
  }

  #reset(): void {
    this.#reported.clear();
    for (const entry of this.store.entries) this.#reported.set(entry.key, this.#text(entry));
    this.changed.fire(undefined);
  }

  #look(entry: ClusterEntry): void {
    // The configuration was reloaded, and this entry was replaced.
    if (!this.store.entries.includes(entry)) return;
    const text = this.#text(entry);
    if (this.#reported.get(entry.key) === text) return;
    this.#reported.set(entry.key, text);
    this.changed.fire(entry);
  }

  #text(entry: ClusterEntry): string {
    return JSON.stringify(this.of(entry));
  }

  #knownOf(entry: ClusterEntry): Known | undefined {
    const { policy, vault, name } = entry.config;
    const isHosted = prunesOnPlatform(entry);
    const isListed = entry.listed === true && entry.vaultError === undefined;
    const source = isHosted ? this.hosted.of(entry) : isListed ? entry.backups : undefined;
    if (source === undefined) return undefined;
    const now = new Date();
    const run = policy && this.runs.of(name);
    const running = this.runs.isRunning(name);
    const isHere = runSchedules();
    const minute = Math.floor(now.getTime() / TICK_MS);
    const facts = [source, policy, minute, run?.id, running, isHere];
    let known = this.#known.get(entry);
    if (known?.facts.every((fact, at) => fact === facts[at]) !== true) {
      const backups = isHosted ? (this.hosted.of(entry) ?? []) : entry.backups.map(policyBackup);
      const last = toLastRun(run, running, backups);
      const key = policyKey({ vault, name });
      const standing = standingOf(policy, key, backups, now, last);
      const isRun = isHere || running || last.failure !== undefined;
      const idle = isRun || policy === undefined ? undefined : idleOf(policy, key, backups, now);
      known = { backups, facts, standing, idle };
      this.#known.set(entry, known);
    }
    return known;
  }
}

/**
 * Detects that nothing runs the schedules: an agent would have made the first backup at once, and caught up on a missed
 * one.
 */
function idleOf(...of: Parameters<typeof dueOf>): Idle | undefined {
  const due = dueOf(...of);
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
  return { running, failure: run.error ?? CUT_OFF };
}

const CUT_OFF = {
  code: 'interrupted',
  message: 'The run was interrupted: its process ended unexpectedly.',
  next: 'The next scheduled run tries again.',
};
