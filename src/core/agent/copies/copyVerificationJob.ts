import { locationText } from '../../copies/copyAddress';
import { fromErrorInfo } from '../../errors';
import type { CopyResult, CopyVerificationReport } from '../../operations/verify/verifyCopies';
import { type CopySchedule, copyScheduleOf } from '../../schedule/copyVerificationDue';
import type { BackgroundJob } from '../backgroundQueue';
import type { Failure } from '../clusterNotifier';
import type { ClusterRunner } from '../clusterRunner';
import type { AgentCluster, AgentDependencies } from '../ports';

/** Verifies the copies at one location, for each cluster that has some there. */
export class CopyVerificationJob implements BackgroundJob {
  /** By the cluster's key. It is only a cache: what is due is decided from the backup folder. */
  private readonly latest = new Map<string, { settings: string; report: CopyVerificationReport }>();

  /** @param found called for a copy that is damaged or missing */
  constructor(
    private readonly deps: AgentDependencies,
    private readonly to: string,
    private readonly found: (run: ClusterRunner) => void,
  ) {}

  describe(cluster: string): string {
    return `Verifying the copies of "${cluster}" at ${locationText(this.to)}`;
  }

  dueAt(run: ClusterRunner, now: number): number {
    const schedule = run.verifySchedule && this.scheduleOf(run.cluster);
    if (schedule === undefined || run.backups.every(({ hosted }) => hosted)) return Infinity;
    const latest = this.latest.get(run.cluster.key);
    if (latest?.settings !== JSON.stringify(schedule) || latest.report.error) return now;
    return latest.report.nextAt ?? Infinity;
  }

  async work(run: ClusterRunner, signal: AbortSignal, reportProgress: () => void) {
    const { deps, to } = this;
    const { cluster } = run;
    const schedule = this.scheduleOf(cluster);
    if (schedule === undefined) return false;
    const onResult = ({ file, result, error }: CopyResult) => {
      const intact = `verified the copy ${file} at ${locationText(to)}: it is intact`;
      deps.log.info(`${cluster.name}: ${error ? `${file}: ${error.message}` : intact}`);
      if (result === 'damaged' || result === 'missing') this.found(run);
    };
    const request = { to, schedule, onResult };
    const report = await deps.work.verifyCopies(cluster, request, signal, reportProgress);
    this.latest.set(cluster.key, { settings: JSON.stringify(schedule), report });
    if (report.error === undefined) return true;
    if (report.error.code === 'vault.locked') return false;
    throw fromErrorInfo({ ...report.error, category: 'failed' });
  }

  failed(run: ClusterRunner, error: Failure): void {
    run.notices.copyCheckFailed(this.to, error);
  }

  done(run: ClusterRunner): void {
    run.notices.copiesChecked(this.to);
  }

  /** See `CopyVerificationReport.oldestCheck`. */
  oldestCheckOf(cluster: AgentCluster): number | undefined {
    return this.scheduleOf(cluster) && this.latest.get(cluster.key)?.report.oldestCheck;
  }

  private scheduleOf({ policy }: AgentCluster): CopySchedule | undefined {
    const target = policy.copies?.find(({ to }) => to === this.to);
    return target && copyScheduleOf(policy, target);
  }
}
