import type { ChildProcess } from 'node:child_process';
import { request } from 'node:http';
import { once } from 'node:events';
import { waitFor } from '../../../programs/wait';
import { parseMetrics } from '../../../unit/cli/agent/exposition';
import type { CliWorkspace } from '../../cli/support/cliWorkspace';

/** Generous, because other tests run at the same time. */
export const AGENT_WAIT = { timeoutMs: 150_000 };

/** A running `cluster-backup agent`. */
export interface RunningAgent {
  child: ChildProcess;
  /** Returns the output so far. */
  output(): string;
  /** Waits for a match on stderr. */
  waitForOutput(pattern: RegExp): Promise<RegExpExecArray>;
  /** Sends an HTTP request to the agent. */
  request(path: string): Promise<{ status: number; text: string }>;
  metric(name: string, labels?: string): Promise<number | undefined>;
  /** Stops the agent and returns its exit code. */
  end(signal?: NodeJS.Signals): Promise<number | null>;
}

/** Starts an agent for the workspace, listening on a free port. */
export function startAgent(
  at: CliWorkspace,
  options: { env?: Record<string, string>; args?: string[] } = {},
): RunningAgent {
  const args = ['agent', ...(options.args ?? ['--listen', '127.0.0.1:0'])];
  const { child, result } = at.start(args, { env: options.env ?? {} });
  let text = '';
  child.stderr?.on('data', (chunk: string) => (text += chunk));
  const ended = () => child.exitCode !== null || child.signalCode !== null;
  const says = (pattern: RegExp) =>
    waitFor(`the agent to say ${String(pattern)}`, () => pattern.exec(text) ?? undefined, {
      ...AGENT_WAIT,
      giveUp: () => (ended() ? `it has ended:\n${text}` : undefined),
    }).catch((error: unknown) => {
      throw new Error(`${String(error)}\nIt said:\n${text}`);
    });
  const agent: RunningAgent = {
    child,
    output: () => text,
    waitForOutput: says,
    async request(path) {
      const [, address = ''] = await says(/Metrics and health: (http:\S+)/);
      const sent = request(`${address}${path}`, { agent: false });
      sent.end();
      const [reply] = (await once(sent, 'response')) as [import('node:http').IncomingMessage];
      let body = '';
      for await (const chunk of reply.setEncoding('utf8')) body += chunk as string;
      return { status: reply.statusCode ?? 0, text: body };
    },
    async metric(name, labels = '{cluster="prod"}') {
      const { text: metrics } = await agent.request('/metrics');
      return parseMetrics(metrics).samples.get(`cluster_backup_${name}${labels}`);
    },
    async end(signal = 'SIGTERM') {
      if (!ended()) child.kill(signal);
      return (await result).code;
    },
  };
  return agent;
}
