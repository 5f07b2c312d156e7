import type { Activity, ActivityStore } from '../../core/operations/activity';
import { Observable } from './observable';

/** A run writes its progress often, so the activity log is read at most once in this time. */
const THROTTLE_MS = 1_000;

/**
 * The backups of each cluster from the activity log, whichever window or agent ran them. Fires when a run
 * starts or ends.
 */
export class ScheduledRuns extends Observable {
  /** Newest first. */
  #runs: Activity[] = [];

  constructor(private readonly activityLog: Pick<ActivityStore, 'list' | 'watch'>) {
    super();
    const watcher = activityLog.watch(() => {
      this.timer ??= setTimeout(() => {
        this.timer = undefined;
        void this.refresh();
      }, THROTTLE_MS);
    });
    this.subscriptions.push(watcher);
  }

  /** Returns a cluster's last finished run that was not cancelled. */
  lastFinished(cluster: string): Activity | undefined {
    return this.#runsOf(cluster).find(({ state }) => state !== 'running' && state !== 'cancelled');
  }

  /** Returns a cluster's last successful run. */
  lastSuccessful(cluster: string): Activity | undefined {
    return this.#runsOf(cluster).find(({ state }) => state === 'done');
  }

  isRunning(cluster: string): boolean {
    return this.#runsOf(cluster).some(({ state }) => state === 'running');
  }

  /** Also by hand. */
  isBackingUp(name: string): boolean {
    return this.#runs.some(({ cluster, state }) => cluster === name && state === 'running');
  }

  /** Reads the activity log. Never rejects: an unreadable log counts as empty. */
  async refresh(): Promise<void> {
    const activities = await this.activityLog.list().catch((): Activity[] => []);
    const states = () => this.#runs.map(({ id, state }) => id + state).join();
    const before = states();
    this.#runs = activities.filter(
      ({ scheduled, state, kind }) => kind === 'backup' && (scheduled ?? state === 'running'),
    );
    if (states() !== before) this.changed.fire();
  }

  #runsOf(name: string): Activity[] {
    return this.#runs.filter(({ cluster, scheduled }) => scheduled && cluster === name);
  }
}
