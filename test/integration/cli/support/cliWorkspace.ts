import { type ChildProcess, spawn, type StdioOptions } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { repositoryRoot } from '../../../programs/folders';
import { plainEnvironment } from '../../../programs/processes';
import { testsAllCrashes } from '../../../support/crash/points';
import {
  type CliResult,
  isCommandRunning,
  runInThisProcess,
  testEnvironment,
} from './inThisProcess';

export type { CliResult };

/** The bundled command line, as installed. */
export const CLI = join(repositoryRoot, 'dist', 'cli.js');

export interface RunningCli {
  child: ChildProcess;
  result: Promise<CliResult>;
}

/** A separate folder for each test, with a configuration, a backup folder and an activity log. */
export class CliWorkspace {
  readonly config: string;
  readonly backupFolder: string;
  /** Whether each command is a process, made from the files that users get. */
  usesProcesses: boolean;

  constructor(
    readonly folder: string,
    readonly env: Record<string, string> = {},
    readonly script = CLI,
  ) {
    this.config = join(folder, 'clusters.jsonc');
    this.backupFolder = join(folder, 'vault');
    this.usesProcesses = script !== CLI || testsAllCrashes();
  }

  /** Writes the configuration; `encryption` and so on as in the file. */
  async configure(clusters: Record<string, Record<string, unknown>>): Promise<void> {
    await mkdir(this.folder, { recursive: true });
    await writeFile(
      this.config,
      `// Made by a test.\n${JSON.stringify({ backupFolder: './vault', clusters }, null, 2)}`,
    );
  }

  /** Starts the command line as a process. */
  start(
    args: string[],
    options: { env?: Record<string, string>; stdio?: StdioOptions; cwd?: string } = {},
  ): RunningCli {
    const child = spawn(process.execPath, [this.script, ...args], {
      cwd: options.cwd ?? this.folder,
      stdio: options.stdio ?? ['ignore', 'pipe', 'pipe'],
      env: this.environment(options.env),
    });
    return { child, result: waitForResult(child) };
  }

  /** Runs a command to its end: in this process, if it needs none of its own. */
  run(args: string[], env: Record<string, string> = {}): Promise<CliResult> {
    return this.needsProcess(args, env)
      ? this.start(args, { env }).result
      : runInThisProcess(this.script, args, { env: this.environment(env), cwd: this.folder });
  }

  private needsProcess(args: string[], env: Record<string, string>): boolean {
    // Node.js reads its own variables only at its start, and the agent sets one of them.
    const setsUpNode =
      args.includes('agent') ||
      Object.keys({ ...this.env, ...env }).some((name) => name.startsWith('NODE_'));
    return this.usesProcesses || setsUpNode || isCommandRunning();
  }

  /** Like `run` with --json. Returns the parsed stdout. */
  async json(args: string[], env: Record<string, string> = {}): Promise<unknown> {
    const { code, out, err } = await this.run([...args, '--json'], env);
    if (code !== 0) throw new Error(`${args.join(' ')} ended with ${code}: ${err}`);
    return JSON.parse(out);
  }

  environment(env: Record<string, string> = {}): Record<string, string | undefined> {
    return {
      ...plainEnvironment(testEnvironment()),
      // Node.js would parse these certificates at each start, and tests reach only their own servers.
      NODE_EXTRA_CA_CERTS: undefined,
      CLUSTER_BACKUP_HOME: join(this.folder, 'home'),
      CLUSTER_BACKUP_CONFIG: this.config,
      KUBECONFIG: join(this.folder, 'no-kubeconfig'),
      KUBERNETES_SERVICE_HOST: undefined,
      ...this.env,
      ...env,
    };
  }

  /** Lists the backup folder's backups, manifests and leftover files. */
  async backupFolderFiles(): Promise<string[]> {
    const all = await readdir(this.backupFolder, { recursive: true, withFileTypes: true }).catch(
      () => [],
    );
    return all
      .filter((e) => e.isFile() && !e.name.startsWith('.'))
      .map((e) => e.name)
      .sort();
  }
}

async function waitForResult(child: ChildProcess): Promise<CliResult> {
  const result = { out: '', err: '' };
  child.stdout?.setEncoding('utf8').on('data', (text: string) => (result.out += text));
  child.stderr?.setEncoding('utf8').on('data', (text: string) => (result.err += text));
  const [code] = (await once(child, 'close')) as [number | null];
  return { code, ...result };
}
