import type { BackupList } from '../backups/backupList';
import type { PolicyBackup } from '../backups/policyBackup';
import { messageOf } from '../errors';
import type { AgentCluster, AgentDependencies } from './ports';

const INTERVAL_MS = 15 * 60_000;

/** Checks the health of a cluster whose backups depend on its keys, so that the verdict notices new keys. */
export class KeyWatch {
  private hasKeys = false;
  private checkedAt = -Infinity;

  constructor(private readonly deps: Pick<AgentDependencies, 'work' | 'clock' | 'log'>) {}

  listed({ observed }: BackupList<PolicyBackup>): void {
    this.hasKeys = observed?.keys !== undefined;
  }

  /** Returns whether a check was due, and the cluster has responded. Never throws. */
  async check(cluster: AgentCluster, signal: AbortSignal): Promise<boolean> {
    const { work, clock, log } = this.deps;
    const now = clock.now().getTime();
    if (!this.hasKeys || signal.aborted || Math.abs(now - this.checkedAt) < INTERVAL_MS)
      return false;
    this.checkedAt = now;
    try {
      await work.checkHealth?.(cluster, signal);
      return true;
    } catch (error) {
      // The next backup reports a cluster that stays unreachable.
      log.debug(`${cluster.name}: its keys were not checked: ${messageOf(error)}`);
      return false;
    }
  }
}
