import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { LAST_SCHEDULED_FILE } from '../../../src/backupFolder/names';
import type { RecordedRestore } from '../../../src/core/model/recordedRestore';
import { textAt } from '../../../src/systems/shared/jsonValues';
import {
  type CliResult,
  CliWorkspace,
  type RunningCli,
} from '../../integration/cli/support/cliWorkspace';
import { temporaryFolder } from '../../programs/folders';
import type { StepHooks } from './stepProxy';
import { type Name, NAMES, type RestoreKind, type State, type Subject } from './subject';

export const BACKED_UP: State = {
  first: 'backup',
  second: 'backup',
  lost: 'backup',
  steady: 'backup',
  added: undefined,
  other: 'backup',
};

/** The process is killed at the first request that `matches`: before the server gets it, or before the response arrives. */
export interface KillPoint {
  moment: 'before' | 'after';
  /** @param record that of this restore, if it is written */
  matches: (line: string, record: RecordedRestore | undefined) => boolean;
}

/** The command line for a subject, as the cluster `prod` with one backup. */
export class RestoreScene {
  backupId = '';
  #changes = 0;

  private constructor(
    readonly subject: Subject,
    readonly kind: RestoreKind,
    private readonly cli: CliWorkspace,
    private readonly removeFolder: () => Promise<void>,
  ) {}

  /** Call `remove` at the end. */
  static async make(subject: Subject, kind: RestoreKind): Promise<RestoreScene> {
    const { path, remove } = await temporaryFolder('killed-restores');
    const cli = new CliWorkspace(path, subject.env);
    await cli.configure({ prod: subject.entry });
    return new RestoreScene(subject, kind, cli, remove);
  }

  async backUp(): Promise<void> {
    await this.set(BACKED_UP);
    const printed = await this.cli.json(['backup', 'prod', '--yes']);
    const id = textAt(printed, 'hosted', 'id') ?? textAt(printed, 'backup', 'manifest', 'id');
    this.backupId = id ?? assert.fail('The backup has no ID.');
  }

  async read(): Promise<State> {
    const state = { ...BACKED_UP };
    for (const name of NAMES) state[name] = await this.subject.read(name);
    return state;
  }

  async set(values: Partial<State>): Promise<void> {
    for (const [name, value] of Object.entries(values) as [Name, string | undefined][]) {
      if ((await this.subject.read(name)) === value) continue;
      await (value === undefined ? this.subject.remove(name) : this.subject.write(name, value));
    }
  }

  /** Gives the objects values that no backup has, and returns those. */
  async change(more: Partial<State> = {}): Promise<State> {
    const value = `live-${++this.#changes}`;
    const changed = { first: value, second: value, added: value, other: value };
    const state = { ...BACKED_UP, ...changed, ...more };
    await this.set(state);
    return state;
  }

  /** @param conflict null leaves the option out */
  restoreArgs(conflict: string | null = 'replace'): string[] {
    const { replaces, args = [], wayOutArgs = [] } = this.kind;
    const policy = replaces === 'objects' && conflict !== null ? ['--conflict', conflict] : [];
    const platform = replaces === 'onPlatform' ? ['--to', 'prod', '--platform'] : [];
    return ['restore', this.backupId, ...platform, ...args, ...wayOutArgs, ...policy, '--yes'];
  }

  /** Runs a command that must end with this exit code, and returns all that it has printed. */
  async run(args: readonly string[], code = 0, hooks: StepHooks = {}): Promise<string> {
    this.subject.proxy.hooks = hooks;
    const result = await this.#runToEnd([...args]).finally(() => (this.subject.proxy.hooks = {}));
    assert.equal(result.code, code, endText(args, result));
    return result.out + result.err;
  }

  /** Runs the restore as a process. Returns the request at which it was killed, or undefined if it has succeeded before. */
  async killRestore({ moment, matches }: KillPoint): Promise<string | undefined> {
    const earlier = (await this.newestRecord())?.id;
    const { child, result } = this.#start(this.restoreArgs());
    let killedAt: string | undefined;
    const hook = async (line: string) => {
      const record = await this.newestRecord();
      if (killedAt === undefined && matches(line, record?.id === earlier ? undefined : record)) {
        killedAt = line;
        child.kill('SIGKILL');
      }
      if (killedAt === undefined) return undefined;
      await result;
      throw new Error('The client was killed.');
    };
    this.subject.proxy.hooks = { [moment]: hook };
    const ended = await result;
    this.subject.proxy.hooks = {};
    if (killedAt === undefined) assert.equal(ended.code, 0, endText(this.restoreArgs(), ended));
    await this.subject.settle?.();
    return killedAt;
  }

  async newestRecord(): Promise<RecordedRestore | undefined> {
    const path = join(this.cli.backupFolder, 'prod', `${LAST_SCHEDULED_FILE}.restores`);
    const stored = await readFile(path, 'utf8').catch(() => '[]');
    return (JSON.parse(stored) as RecordedRestore[]).at(-1);
  }

  async status(): Promise<{ isUnfinished: boolean; code: number | null; text: string }> {
    const { code, out, err } = await this.#runToEnd(['status', 'prod']);
    const isUnfinished = /restore.* unfinished|unfinished restore/i.test(out + err);
    return { isUnfinished, code, text: out + err };
  }

  /** Returns the ID of the backup that `restore prod` takes. */
  async newestRestorable(): Promise<string | undefined> {
    const platform = this.kind.replaces === 'onPlatform' ? ['--platform'] : [];
    // The plan may be blocked, but it still names its backup.
    const { out, err } = await this.cli.run([
      'restore',
      'prod',
      ...platform,
      '--dry-run',
      '--json',
    ]);
    assert.notEqual(out, '', err);
    const printed: unknown = JSON.parse(out);
    return textAt(printed, 'source', 'backupId') ?? textAt(printed, 'plan', 'backup', 'id');
  }

  /** Keeps a failed test from failing the next one. */
  async endUnfinished(): Promise<void> {
    await this.cli.run(['repair', 'prod', '--keep', '--yes']);
  }

  async remove(): Promise<void> {
    this.subject.proxy.close();
    await this.subject.stop();
    await this.removeFolder();
  }

  #runToEnd(args: string[]): Promise<CliResult> {
    return this.subject.network === undefined ? this.cli.run(args) : this.#start(args).result;
  }

  #start(args: string[]): RunningCli {
    const { cli, subject } = this;
    if (subject.network === undefined) return cli.start(args);
    const command = ['-t', String(subject.network), '--net', process.execPath, cli.script, ...args];
    const child = spawn('nsenter', command, {
      cwd: cli.folder,
      env: cli.environment({ PATH: process.env['PATH'] ?? '' }),
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const ended = Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
    return { child, result: ended.then(([out, err]) => ({ code: child.exitCode, out, err })) };
  }
}

function endText(args: readonly string[], { code, out, err }: CliResult): string {
  return `${args.join(' ')} ended with ${code}:\n${out.slice(-2000)}${err.slice(-2000)}`;
}
