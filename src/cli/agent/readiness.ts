import type { AgentState } from '../../core/agent/ports';
import type { ClusterConfig } from '../../core/config/parse';
import type { Check } from '../doctor/check';

const CHECK_INTERVAL_MS = 5 * 60_000;
/** An older result is ignored, e.g. because the next check hangs on a disconnected share. */
const MAX_RESULT_AGE_MS = 3 * CHECK_INTERVAL_MS;
export const SEVERITY = { ok: 0, warning: 1, bad: 2, unknown: 3 };

/** The results of `status --deep` for a cluster, without the messages, which contain paths and addresses. */
export interface Readiness {
  state: keyof typeof SEVERITY;
  checked?: string;
  checks: Omit<Check, 'of' | 'message' | 'next' | 'verdict'>[];
}

export type ReportedState = AgentState & { readiness?: Record<string, Readiness> };

export function worstState(checks: Readiness['checks']): Check['state'] {
  return (
    (['bad', 'warning'] as const).find((one) => checks.some(({ state }) => state === one)) ?? 'ok'
  );
}

/** Runs the checks in the background. Neither a request nor a backup waits for them. */
export class ReadinessMonitor {
  private readonly results = new Map<string, Required<Readiness>>();
  private readonly busyBackupFolders = new Set<string>();
  // The first check is delayed, so that the backups that are due at startup run first.
  private timer = setTimeout(() => this.refresh(), 60_000).unref();

  /** @param check yields the results for each of the clusters, which share one backup folder */
  constructor(
    private readonly clusters: () => ClusterConfig[],
    private readonly check: (
      backupFolder: string,
      clusters: ClusterConfig[],
    ) => AsyncIterable<[string, Check[]]>,
    private readonly onError: (error: unknown) => void,
  ) {}

  state(now: Date): Record<string, Readiness> {
    return Object.fromEntries(
      this.clusters().map(({ name }): [string, Readiness] => {
        const found = this.results.get(name);
        const isValid =
          found !== undefined && now.getTime() - Date.parse(found.checked) < MAX_RESULT_AGE_MS;
        return [name, isValid ? found : { state: 'unknown', checks: [] }];
      }),
    );
  }

  refresh(): void {
    this.stop();
    this.timer = setTimeout(() => this.refresh(), CHECK_INTERVAL_MS).unref();
    for (const { backupFolder } of this.clusters()) {
      if (this.busyBackupFolders.has(backupFolder)) continue;
      this.busyBackupFolders.add(backupFolder);
      void this.checkClustersOfBackupFolder(backupFolder)
        .catch(this.onError)
        .finally(() => this.busyBackupFolders.delete(backupFolder));
    }
  }

  stop(): void {
    clearTimeout(this.timer);
  }

  private async checkClustersOfBackupFolder(backupFolder: string): Promise<void> {
    const clusters = this.clusters().filter((one) => one.backupFolder === backupFolder);
    for await (const [name, found] of this.check(backupFolder, clusters)) {
      const checks = found.map(({ what, state, backup, at, seconds, freeBytes, runner }) => ({
        what,
        state,
        backup,
        at,
        seconds,
        freeBytes,
        runner,
      }));
      this.results.set(name, {
        state: worstState(checks),
        checked: new Date().toISOString(),
        checks,
      });
    }
  }
}
