import { existsSync } from 'node:fs';
import { realpath } from 'node:fs/promises';
import { resolve } from 'node:path';
import { agentErrors } from '../../core/agent/clusterProblem';
import type {
  AgentCluster,
  AgentEvent,
  AgentDependencies,
  AgentState,
} from '../../core/agent/ports';
import { failureOf } from '../../core/agent/runs';
import { withVerdict } from '../../core/agent/verdictTracker';
import type { VerdictReport } from '../../core/verdict/verdictReport';

/**
 * How often to check that the program file exists. It must be missing twice in a row, because an update takes a moment.
 */
const CHECK_INTERVAL_MS = 20_000;

/** Returns the real path of the running script, resolving links such as a package's `bin`. */
export function programFile(): Promise<string> {
  return realpath(resolve(process.argv[1] ?? ''));
}

/** Watches whether the program file still exists. Without the file the agent keeps running, but can't be restarted. */
export class ProgramFileWatcher {
  private missingError: AgentState['programGone'];
  private missedChecks = 0;
  private readonly timer: NodeJS.Timeout;

  /** @param clusters returns the clusters whose notification targets are notified */
  constructor(
    private readonly program: string,
    private readonly deps: Pick<AgentDependencies, 'hooks' | 'log' | 'clock'>,
    private readonly clusters: () => Promise<
      (AgentCluster & { verdict?: VerdictReport | undefined })[]
    >,
    intervalMs = CHECK_INTERVAL_MS,
  ) {
    this.timer = setInterval(() => this.check(), intervalMs);
    this.timer.unref();
  }

  state(): Pick<AgentState, 'programGone'> {
    return this.missingError === undefined ? {} : { programGone: this.missingError };
  }

  stop(): void {
    clearInterval(this.timer);
  }

  private check(): void {
    const { log } = this.deps;
    if (existsSync(this.program)) {
      this.missedChecks = 0;
      if (this.missingError === undefined) return;
      this.missingError = undefined;
      const text = 'The program file of the agent is back.';
      log.info(text);
      void this.notify({ kind: 'recovered', text, solves: ['programGone'] });
      return;
    }
    this.missedChecks += 1;
    if (this.missedChecks !== 2) return;
    const message = `The program file of this agent, ${this.program}, no longer exists, probably because of an update. The agent keeps running, but can't be restarted from this path.`;
    const error = failureOf(agentErrors.programGone({ message }));
    this.missingError = error;
    log.error(`${message} ${error.next} [${error.code}]`);
    void this.notify({ kind: 'programGone', text: message, error });
  }

  /** Notifies once for all clusters that have the same notification targets. */
  private async notify(event: Omit<AgentEvent, 'cluster' | 'at'>): Promise<void> {
    const { hooks, clock } = this.deps;
    const clusters = await this.clusters().catch(() => []);
    const targets = new Map(
      clusters.map((cluster) => [JSON.stringify(cluster.policy.notices), cluster]),
    );
    const at = clock.now().toISOString();
    for (const cluster of targets.values()) {
      const notice = { ...event, cluster: cluster.name, at };
      void hooks.notice(cluster, cluster.verdict ? withVerdict(notice, cluster.verdict) : notice);
    }
  }
}
