import { readFile } from 'node:fs/promises';
import { httpRequest } from '../../../programs/http';
import { freePort } from '../../../programs/ports';
import { type RunningProcess, startProcess } from '../../../programs/processes';
import { waitFor } from '../../../programs/wait';
import { CLI, type CliWorkspace } from '../../cli/support/cliWorkspace';

const HOOK_MS = 60_000;

/** A real agent in its own process, with its output. */
export class AgentProcess {
  /** @param lines collects the output across restarts */
  static async start(
    at: CliWorkspace,
    env: Record<string, string>,
    lines: string[] = [],
    wrap: readonly string[] = [],
  ): Promise<AgentProcess> {
    const port = await freePort();
    const [program = '', ...args] = [
      ...wrap,
      process.execPath,
      CLI,
      'agent',
      '--listen',
      `127.0.0.1:${port}`,
    ];
    const child = startProcess(program, args, {
      cwd: at.folder,
      env: at.environment(env),
      onLine: (line) => lines.push(line),
      stopTimeoutMs: HOOK_MS,
    });
    const agent = new AgentProcess(child, port, lines);
    await waitFor('the agent to answer', () => agent.isHealthy(), {
      timeoutMs: HOOK_MS,
      giveUp: () => (child.ended() ? child.output() : undefined),
    });
    return agent;
  }

  private constructor(
    readonly child: RunningProcess,
    readonly port: number,
    readonly lines: readonly string[],
  ) {}

  get pid(): number {
    return this.child.pid;
  }

  /** Kills the agent without warning, like a power cut. */
  async kill(): Promise<void> {
    process.kill(this.pid, 'SIGKILL');
    await this.child.end;
  }

  /** Sends SIGTERM and waits for the agent to exit. */
  stop(): Promise<void> {
    return this.child.stop('SIGTERM');
  }

  signal(signal: NodeJS.Signals): void {
    process.kill(this.pid, signal);
  }

  async isHealthy(): Promise<true | undefined> {
    const { status } = await httpRequest(`http://127.0.0.1:${this.port}/healthz`);
    return status === 200 ? true : undefined;
  }

  /** What Prometheus would read: values by name and labels, e.g. `cluster_backup_backups{cluster="prod"}`. */
  async metrics(): Promise<Map<string, number>> {
    const { status, body } = await httpRequest(`http://127.0.0.1:${this.port}/metrics`);
    if (status !== 200) throw new Error(`/metrics answered ${status}`);
    const values = new Map<string, number>();
    for (const line of body.toString().split('\n')) {
      if (line === '' || line.startsWith('#')) continue;
      const [, name, value] = /^([a-zA-Z_:][\w:]*(?:\{[^}]*\})?) (\S+)$/.exec(line) ?? [];
      if (name === undefined) throw new Error(`This is no metric: ${line}`);
      values.set(name, Number(value));
    }
    return values;
  }

  /** Resident memory in bytes, if the system reports it. */
  async memory(): Promise<number | undefined> {
    const status = await readFile(`/proc/${this.pid}/status`, 'utf8').catch(() => '');
    const kilobytes = /^VmRSS:\s+(\d+) kB$/m.exec(status)?.[1];
    return kilobytes === undefined ? undefined : Number(kilobytes) * 1024;
  }
}
