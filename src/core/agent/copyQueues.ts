import { defined } from '../defined';
import { placeText } from '../copyAddress';
import { BackgroundQueue } from './backgroundQueue';
import type { ClusterRun } from './clusterRun';
import type { AgentCluster, AgentClusterState, AgentParts } from './ports';

/** One queue for each copy location, so that an unreachable location delays no other. */
export class CopyQueues {
  /** Each cluster is copied once to each location. */
  isOnce = false;
  private readonly queues = new Map<string, BackgroundQueue>();

  constructor(
    private readonly parts: AgentParts,
    private readonly silenceLimit: number,
  ) {}

  get all(): BackgroundQueue[] {
    return [...this.queues.values()];
  }

  /** Adds and removes queues to match the configuration. */
  update(clusters: readonly AgentCluster[]): void {
    const wanted = new Set(
      clusters.flatMap(({ policy }) => policy.copies?.map(({ to }) => to) ?? []),
    );
    for (const [to, { current }] of this.queues) {
      if (!wanted.has(to) && current === undefined) this.queues.delete(to);
    }
    for (const to of wanted) if (!this.queues.has(to)) this.queues.set(to, this.queueOf(to));
  }

  /** Returns the state of each copy location of a cluster. */
  stateOf(run: ClusterRun): Pick<AgentClusterState, 'copies'> {
    const { copies = [] } = run.cluster.policy;
    if (copies.length === 0) return {};
    return {
      copies: copies.map(({ to }) => {
        const problem = this.queues.get(to)?.problemOf(run);
        return { to, ...defined({ problem }) };
      }),
    };
  }

  private queueOf(to: string): BackgroundQueue {
    const queue = new BackgroundQueue(
      this.parts,
      {
        what: (cluster) => `Copying the backups of "${cluster}" to ${placeText(to)}`,
        isDue: (run) => run.lacksCopyAt(to),
        work: (cluster, signal, heard) => this.parts.work.copy(cluster, to, signal, heard),
        failed: (run, error) => run.notices.copyFailed(to, error),
        done: (run) => run.notices.copied(to),
      },
      this.silenceLimit,
    );
    queue.isOnce = this.isOnce;
    return queue;
  }
}
