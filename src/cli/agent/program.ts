import { existsSync } from 'node:fs';
import { realpath } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { agentErrors } from '../../core/agent/problem';
import type { AgentCluster, AgentEvent, AgentParts, AgentState } from '../../core/agent/ports';
import { failureOf } from '../../core/agent/runs';

/**
 * How often to check that the program file exists. It must be missing twice in a row, because an update takes a moment.
 */
const LOOK_MS = 20_000;

/** Returns the real path of the running script, resolving links such as a package's `bin`. */
export function programFile(): Promise<string> {
  return realpath(resolve(process.argv[1] ?? ''));
}

/**
 * Loads all modules that the packaged program would load lazily, because an update of the extension deletes the
 * program's folder while the agent runs. An unbundled test build has no list of such modules.
 */
export async function loadWhole(program: string): Promise<void> {
  const list = join(dirname(program), 'late.js');
  if (existsSync(list)) await import(list);
}

/** Watches whether the program file still exists. Without the file the agent keeps running, but can't be restarted. */
export class ProgramWatch {
  private gone: AgentState['programGone'];
  private missed = 0;
  private readonly timer: NodeJS.Timeout;

  /** @param clusters returns the clusters whose notification targets are notified */
  constructor(
    private readonly program: string,
    private readonly parts: Pick<AgentParts, 'tells' | 'log' | 'clock'>,
    private readonly clusters: () => Promise<AgentCluster[]>,
    interval = LOOK_MS,
  ) {
    this.timer = setInterval(() => this.look(), interval);
    this.timer.unref();
  }

  state(): Pick<AgentState, 'programGone'> {
    return this.gone === undefined ? {} : { programGone: this.gone };
  }

  end(): void {
    clearInterval(this.timer);
  }

  private look(): void {
    const { log } = this.parts;
    if (existsSync(this.program)) {
      this.missed = 0;
      if (this.gone === undefined) return;
      this.gone = undefined;
      const text = 'The program file of the agent is back.';
      log.info(text);
      void this.tell({ kind: 'recovered', text });
      return;
    }
    this.missed += 1;
    if (this.missed !== 2) return;
    const message = `The program file of this agent, ${this.program}, no longer exists, probably because of an update. The agent keeps running, but can't be restarted from this path.`;
    const error = failureOf(agentErrors.programGone({ message }));
    this.gone = error;
    log.error(`${message} ${error.next} [${error.code}]`);
    void this.tell({ kind: 'programGone', text: message, error });
  }

  /** Notifies once for all clusters that have the same notification targets. */
  private async tell(event: Omit<AgentEvent, 'cluster' | 'at'>): Promise<void> {
    const { tells, clock } = this.parts;
    const clusters = await this.clusters().catch(() => []);
    const targets = new Map(
      clusters.map((cluster) => [JSON.stringify(cluster.policy.notices), cluster]),
    );
    const at = clock.now().toISOString();
    for (const cluster of targets.values()) {
      void tells.notice(cluster, { ...event, cluster: cluster.name, at });
    }
  }
}
