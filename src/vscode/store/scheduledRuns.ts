import type { Activity, ActivityStore } from '../../core/operations/activity';
import { Observable } from './observable';

/** A run writes its progress often; the journal is not read anew for each line. */
const REST_MS = 1_000;

/**
 * The last scheduled backup of each cluster, as the journal tells it: whoever ran it, in whatever window.
 * Fires when a run starts or ends.
 */
export class ScheduledRuns extends Observable {
  /** Newest first. */
  #runs: Activity[] = [];

  constructor(private readonly journal: Pick<ActivityStore, 'list' | 'watch'>) {
    super();
    const watcher = journal.watch(() => {
      this.timer ??= setTimeout(() => {
        this.timer = undefined;
        void this.refresh();
      }, REST_MS);
    });
    this.subscriptions.push(watcher);
  }

  /** The last one of a cluster that has ended, and was not cancelled. */
  of(cluster: string): Activity | undefined {
    return this.#runsOf(cluster).find(({ state }) => state !== 'running' && state !== 'cancelled');
  }

  /** The last one of a cluster that went well: all since then have failed. */
  lastGood(cluster: string): Activity | undefined {
    return this.#runsOf(cluster).find(({ state }) => state === 'done');
  }

  /** Whether one of a cluster runs now. */
  isRunning(cluster: string): boolean {
    return this.#runsOf(cluster).some(({ state }) => state === 'running');
  }

  /** Reads the journal. Never rejects: without one, nothing is known. */
  async refresh(): Promise<void> {
    const activities = await this.journal.list().catch((): Activity[] => []);
    const states = () => this.#runs.map(({ id, state }) => id + state).join();
    const before = states();
    this.#runs = activities.filter(({ scheduled, kind }) => scheduled && kind === 'backup');
    if (states() !== before) this.changed.fire();
  }

  #runsOf(name: string): Activity[] {
    return this.#runs.filter(({ cluster }) => cluster === name);
  }
}
