import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { CliWorkspace, type RunningCli } from '../../integration/cli/support/cliWorkspace';
import { temporaryFolder } from '../../programs/folders';
import { recordBackups, recordConfiguration } from './files';
import { changesOnly, combineRecorders, type Recorder, type Shown } from './watch';

/** A running cluster with bystanders. */
export interface Subject {
  /** Its entry in the configuration. */
  entry: Record<string, unknown>;
  env?: Record<string, string>;
  /** All clusters with this entry would have the same backups, so there is no `prod-2`. */
  isPlatform?: boolean;
  record: Recorder;
  stop: () => Promise<unknown>;
}

/**
 * The command line for a subject, as the cluster `prod`. The cluster `prod-2` and some text files are bystanders in its
 * backup folder and its location.
 */
export class Scene {
  readonly record: Recorder;
  private readonly copies: string;

  private constructor(
    private readonly subject: Subject,
    private readonly cli: CliWorkspace,
    private readonly removeFolder: () => Promise<void>,
  ) {
    this.copies = join(cli.folder, 'copies');
    this.record = combineRecorders(
      subject.record,
      () => recordBackups('backup', cli.backupFolder),
      () => recordBackups('copy', this.copies),
      () => recordConfiguration(cli.config),
    );
  }

  /** Call `remove` at the end. */
  static async make(subject: Subject): Promise<Scene> {
    const folder = await temporaryFolder('bystanders');
    const scene = new Scene(subject, new CliWorkspace(folder.path, subject.env), folder.remove);
    await scene.configure();
    return scene;
  }

  get folder(): string {
    return this.cli.folder;
  }

  /** @param fields for `prod` only */
  configure(fields: object = {}): Promise<void> {
    const entry = { ...this.subject.entry, copies: [this.copies] };
    const others = this.subject.isPlatform ? {} : { 'prod-2': entry };
    return this.cli.configure({ prod: { ...entry, ...fields }, ...others });
  }

  async addTextFiles(): Promise<void> {
    for (const folder of [this.cli.backupFolder, this.copies]) {
      await mkdir(join(folder, 'prod'), { recursive: true });
      await writeFile(join(folder, 'readme.txt'), 'mine');
      await writeFile(join(folder, 'prod', 'runbook.txt'), 'mine');
    }
  }

  /** Runs a command that must end with one of these exit codes, and returns its JSON. */
  async run<Printed>(args: readonly string[], codes = [0]): Promise<Printed> {
    const { code, out, err } = await this.cli.run([...args, '--json']);
    assert.ok(
      codes.includes(code ?? -1),
      `${args.join(' ')} ended with ${code}: ${err}${out.slice(-2000)}`,
    );
    return JSON.parse(out || '{}') as Printed;
  }

  /** Like `run`, but fails if the command changes more than was shown. */
  async watch<Printed>(shown: Shown, args: readonly string[], codes?: number[]) {
    let printed: Printed | undefined;
    const changed = await changesOnly(shown, this.record, async () => {
      printed = await this.run<Printed>(args, codes);
    });
    return { printed: printed ?? assert.fail(), changed };
  }

  start(args: string[]): RunningCli {
    return this.cli.start(args);
  }

  /** Returns what a command's dry run prints. The dry run must change nothing. */
  async dryRun<Printed>(args: readonly string[]): Promise<Printed> {
    return (await this.watch<Printed>({}, [...args, '--dry-run'])).printed;
  }

  async remove(): Promise<void> {
    await this.subject.stop();
    await this.removeFolder();
  }
}
