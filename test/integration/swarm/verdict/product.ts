import assert from 'node:assert/strict';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { judgedCluster, verdictSourcesOf } from '../../../../src/runtime/cluster/verdictSources';
import { renderMetrics } from '../../../../src/cli/agent/metrics';
import { prepareAgent } from '../../../../src/cli/agent/prepareAgent';
import { agentHealth } from '../../../../src/cli/agent/server';
import { type Cli, createCli } from '../../../../src/cli/cli';
import { runCli } from '../../../../src/cli/runCli';
import { createServices } from '../../../../src/cli/services';
import type { Terminal } from '../../../../src/cli/terminal/terminal';
import { createAgent } from '../../../../src/core/agent/agent';
import type { AgentEvent } from '../../../../src/core/agent/ports';
import { verdictOf } from '../../../../src/core/verdict/verdict';
import type { VerdictReport } from '../../../../src/core/verdict/verdictReport';
import { clusterState, verdictDisplay } from '../../../../src/sheets/clusterState';
import { systemById } from '../../../../src/systems/registry';
import { statusBarContent } from '../../../../src/vscode/status/statusBarText';
import type { CliWorkspace } from '../../cli/support/cliWorkspace';

type Shown = Pick<VerdictReport, 'state' | 'backupId'>;

interface ClustersDocument {
  clusters: { name: string; verdict: Shown }[];
}

const { signal } = new AbortController();

/** The command line in this process, because a trial runs hundreds of commands. */
export class Product {
  constructor(private readonly at: CliWorkspace) {}

  async run(...args: string[]): Promise<{ code: number; out: string; err: string }> {
    const stdout = new PassThrough();
    const stderr = new PassThrough();
    const texts = Promise.all([text(stdout), text(stderr)]);
    const terminal = this.terminal(stdout, stderr);
    const code = await runCli(
      args,
      terminal,
      createServices(terminal, { listener: undefined }),
      signal,
    );
    stdout.end();
    stderr.end();
    const [out, err] = await texts;
    return { code, out, err };
  }

  async succeed(...args: string[]): Promise<string> {
    const { code, out, err } = await this.run(...args);
    assert.equal(code, 0, `${args.join(' ')}: ${out}${err}`);
    return out;
  }

  /** Does what the editor does with a file that is dropped on the cluster. */
  async import(path: string): Promise<void> {
    const cli = this.cli();
    const cluster = { name: 'prod', system: 'swarm' };
    const { backupFolder } = this.at;
    await (await cli.operations()).importFile({ backupFolder, cluster, path }, cli.context);
  }

  /** Returns the verdicts for "prod" that follow from the records, without a look at the copies. */
  async recordedVerdicts(): Promise<Record<string, Shown>> {
    const { clusters } = await this.json<ClustersDocument>('status', '--offline');
    const sheet = await this.succeed('manage', 'sheet', 'prod');
    return statesAndBackups({
      offline: clusters.find(({ name }) => name === 'prod')?.verdict,
      sheet: parseWords(/Verdict when this page was printed\W*(.*)/.exec(sheet)?.[1]),
      ...(await this.agentVerdicts()),
      ...(await this.editorVerdicts()),
    });
  }

  /** Returns the verdicts for "prod" of the commands that also look whether its copies still exist. */
  async liveVerdicts(): Promise<Record<string, Shown>> {
    const { clusters } = await this.json<ClustersDocument>('status', 'prod');
    const { checks } = await this.json<{ checks: { verdict?: Shown }[] }>('status', '--deep');
    return statesAndBackups({
      status: clusters[0]?.verdict,
      deep: checks.find(({ verdict }) => verdict !== undefined)?.verdict,
    });
  }

  private async json<T>(...args: string[]): Promise<T> {
    const { out } = await this.run(...args, '--json');
    return JSON.parse(out) as T;
  }

  /** The agent only looks, so that the trial decides when to prune and to copy. */
  private async agentVerdicts(): Promise<Record<string, Shown | undefined>> {
    const deps = (await prepareAgent(this.cli())).deps('once');
    const events: AgentEvent[] = [];
    const agent = createAgent({
      ...deps,
      work: {
        ...deps.work,
        prune: () => Promise.resolve({ removed: [], frees: 0 }),
        copy: () => Promise.resolve(true),
      },
      hooks: { ...deps.hooks, notice: (_, event) => Promise.resolve(void events.push(event)) },
    });
    await agent.runOnce(signal);
    const { text: metrics } = await renderMetrics(agent.state());
    const state = /^cluster_backup_verdict\{.*state="(\w+)"\} 1$/m.exec(
      metrics,
    )?.[1] as Shown['state'];
    const backupId = /^cluster_backup_verdict_backup_info\{.*backup="(\w+)"/m.exec(metrics)?.[1];
    return {
      metrics: { state, ...(backupId !== undefined && { backupId }) },
      healthz: agentHealth(agent.state(), new Date()).body.verdicts['prod'],
      ...Object.fromEntries(events.map(({ kind, verdict }) => [`notification ${kind}`, verdict])),
    };
  }

  /** The words of the cluster's row and of the status bar, from the list that the editor asks for. */
  private async editorVerdicts(): Promise<Record<string, Shown | undefined>> {
    const cli = this.cli();
    const [config = assert.fail()] = (await cli.configuration()).clusters;
    const sources = await verdictSourcesOf(config, () => assert.fail());
    const list = await (await cli.operations()).verdictBackups(sources, cli.context);
    const now = new Date();
    const verdict = verdictOf(list, judgedCluster(config, systemById(config.system)), now);
    const state = clusterState({ health: { state: 'unknown' } }, { verdict });
    const id = state.verdict?.backup?.id ?? '';
    const statusBar = statusBarContent([{ name: 'prod', state }], 0, now)?.text;
    return {
      row: parseWords(`${verdictDisplay(state, now).label} ${id}`),
      statusBar: parseWords(`${statusBar?.replace('prod: ', '') ?? ''} ${id}`),
    };
  }

  private cli(): Cli {
    const terminal = this.terminal(new PassThrough().resume(), new PassThrough().resume());
    return createCli(terminal, createServices(terminal, { listener: undefined }), {}, signal);
  }

  private terminal(stdout: PassThrough, stderr: PassThrough): Terminal {
    return {
      stdout,
      stderr,
      stdin: () => Readable.from([]),
      isTerminal: { stdin: false, stdout: false, stderr: false },
      columns: () => 200,
      env: this.at.environment(),
      cwd: this.at.folder,
    };
  }
}

function statesAndBackups(verdicts: Record<string, Shown | undefined>): Record<string, Shown> {
  return Object.fromEntries(
    Object.entries(verdicts).map(([source, shown = assert.fail(`${source} shows no verdict`)]) => [
      source,
      { state: shown.state, ...(shown.backupId !== undefined && { backupId: shown.backupId }) },
    ]),
  );
}

const WORDS = [
  [/^Restorable/, 'restorable'],
  [/^At risk/, 'atRisk'],
  [/^(Not restorable|No backup)/, 'notRestorable'],
  [/^Unknown/, 'unknown'],
] as const;

function parseWords(words = ''): Shown | undefined {
  const state = WORDS.find(([pattern]) => pattern.test(words))?.[1];
  const backupId = /^(?:Restorable|At risk).*?\b([0-9A-Z]{26})\b/.exec(words)?.[1];
  return state && { state, ...(backupId !== undefined && { backupId }) };
}
