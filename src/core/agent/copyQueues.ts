import { defined } from '../util/defined';
import { locationText } from '../copies/copyAddress';
import { BackgroundQueue } from './backgroundQueue';
import type { ClusterRunner } from './clusterRunner';
import type { AgentCluster, AgentClusterState, AgentDependencies } from './ports';

/** One queue for each copy location, so that an unreachable location delays no other. */
export class CopyQueues {
  /** Each cluster is copied once to each location. */
  isOnce = false;
  private readonly queues = new Map<string, BackgroundQueue>();

  constructor(
    private readonly deps: AgentDependencies,
    private readonly stallTimeoutMs: number,
  ) {}

  get all(): BackgroundQueue[] {
    return [...this.queues.values()];
  }

  /** Adds and removes queues to match the configuration. */
  update(clusters: readonly AgentCluster[]): void {
    const locations = new Set(
      clusters.flatMap(({ policy }) => policy.copies?.map(({ to }) => to) ?? []),
    );
    for (const [to, { current }] of this.queues) {
      if (!locations.has(to) && current === undefined) this.queues.delete(to);
    }
    for (const to of locations) if (!this.queues.has(to)) this.queues.set(to, this.createQueue(to));
  }

  /** Returns the state of each copy location of a cluster. */
  stateOf(run: ClusterRunner): Pick<AgentClusterState, 'copies'> {
    const { copies = [] } = run.cluster.policy;
    if (copies.length === 0) return {};
    return {
      copies: copies.map(({ to }) => {
        const problem = this.queues.get(to)?.problemOf(run);
        return { to, ...defined({ problem }) };
      }),
    };
  }

  private createQueue(to: string): BackgroundQueue {
    const queue = new BackgroundQueue(
      this.deps,
      {
        describe: (cluster) => `Copying the backups of "${cluster}" to ${locationText(to)}`,
        dueAt: (run, now) => run.copies.dueAt(to, now),
        work: (run, signal, reportProgress) => {
          run.copies.began(to, this.now());
          return this.deps.work.copy(run.cluster, to, signal, reportProgress, (report) =>
            run.notices.copiesCompared(report),
          );
        },
        failed: (run, error) => {
          run.copies.ended(to, this.now(), 'failed');
          run.notices.copyFailed(to, error);
        },
        done: (run) => {
          run.copies.ended(to, this.now(), 'done');
          run.notices.copied(to);
        },
      },
      this.stallTimeoutMs,
    );
    queue.isOnce = this.isOnce;
    return queue;
  }

  private now(): number {
    return this.deps.clock.now().getTime();
  }
}
