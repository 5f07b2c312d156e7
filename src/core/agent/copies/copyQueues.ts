import { defined } from '../../util/defined';
import { locationText } from '../../copies/copyAddress';
import { BackgroundQueue } from '../backgroundQueue';
import type { ClusterRunner } from '../clusterRunner';
import { copyLookJob } from './copyLookJob';
import { CopyVerificationJob } from './copyVerificationJob';
import type { AgentCluster, AgentClusterState, AgentDependencies } from '../ports';

/** The work at one location. Verifying has its own queue, so that a long download delays no copy. */
interface LocationQueues {
  copying: BackgroundQueue;
  verifying: BackgroundQueue;
  looking: BackgroundQueue;
  verification: CopyVerificationJob;
}

const queuesOf = ({ copying, verifying, looking }: LocationQueues) => [copying, verifying, looking];

/** Separate queues for each copy location, so that an unreachable location delays no other. */
export class CopyQueues {
  /** Each cluster is copied once to each location. */
  isOnce = false;
  private readonly queues = new Map<string, LocationQueues>();

  constructor(
    private readonly deps: AgentDependencies,
    private readonly stallTimeoutMs: number,
  ) {}

  get all(): BackgroundQueue[] {
    return [...this.queues.values()].flatMap(queuesOf);
  }

  /** Adds and removes queues to match the configuration. */
  update(clusters: readonly AgentCluster[]): void {
    const locations = new Set(
      clusters.flatMap(({ policy }) => policy.copies?.map(({ to }) => to) ?? []),
    );
    for (const [to, queues] of this.queues) {
      if (!locations.has(to) && queuesOf(queues).every(({ current }) => current === undefined))
        this.queues.delete(to);
    }
    for (const to of locations)
      if (!this.queues.has(to)) this.queues.set(to, this.createQueues(to));
  }

  /** Returns the state of each copy location of a cluster. */
  stateOf(run: ClusterRunner): Pick<AgentClusterState, 'copies'> {
    const { copies = [] } = run.cluster.policy;
    if (copies.length === 0) return {};
    return {
      copies: copies.map(({ to }) => {
        const queues = this.queues.get(to);
        const problem = queues?.copying.problemOf(run);
        const oldestCheck = queues?.verification.oldestCheckOf(run.cluster);
        return { to, ...defined({ problem, oldestCheck }) };
      }),
    };
  }

  private createQueues(to: string): LocationQueues {
    const copying = new BackgroundQueue(
      this.deps,
      {
        describe: (cluster) => `Copying the backups of "${cluster}" to ${locationText(to)}`,
        dueAt: (run, now) => run.copies.dueAt(to, now),
        work: (run, signal, reportProgress) => {
          run.copies.began(to, this.now());
          return this.deps.work.copy(run.cluster, to, signal, reportProgress, (report) => {
            // The notification must not call a copy damaged that was just made again.
            run.verdict.markOutdated();
            run.verdict.copiesCompared(report);
            run.copyLosses.compared(report);
          });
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
    // The copy run makes a lost copy again, and notifies it.
    const found = (run: ClusterRunner) => {
      run.copies.request(to);
      copying.allowAgain(run);
    };
    const verification = new CopyVerificationJob(this.deps, to, found);
    const look = copyLookJob(this.deps, to, found);
    const looking = new BackgroundQueue(this.deps, look, this.stallTimeoutMs);
    const verifying = new BackgroundQueue(this.deps, verification, this.stallTimeoutMs);
    copying.isOnce = verifying.isOnce = this.isOnce;
    return { copying, verifying, looking, verification };
  }

  private now(): number {
    return this.deps.clock.now().getTime();
  }
}
