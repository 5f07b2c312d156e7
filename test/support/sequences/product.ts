import assert from 'node:assert/strict';
import { posix } from 'node:path';
import { Readable, Writable } from 'node:stream';
import * as z from 'zod';
import { backupFolderOptions } from '../../../src/runtime/storage/backupFolderOptions';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import { runCli } from '../../../src/cli/runCli';
import { createServices } from '../../../src/cli/services';
import { messageOf } from '../../../src/core/errors';
import type { RunContext } from '../../../src/core/ports';
import { temporaryFolder } from '../../programs/folders';
import { ClusterSite } from '../clusterSite';
import { PLACES, type Files } from './files';
import type { Platform } from './platform';
import type { Command, ListedBackup, Outcome, Setting } from './world';

export interface RunningCommand {
  outcome: Promise<Outcome>;
  /** Kills its process if it has one, and cancels it otherwise. */
  interrupt(): void;
}

type Paths = Pick<Platform, 'definition' | 'selector' | 'idsOf'>;

const problemsSchema = z.object({
  clusters: z.array(z.object({ problems: z.array(z.object({ commands: z.array(z.string()) })) })),
});

/** The product with an empty backup folder. */
export class Product extends ClusterSite {
  private readonly filesById = new Map<string, Files>();
  /** A backup has its places under the name that the host had then. */
  private readonly pathsById = new Map<string, [place: string, path: string][]>();

  private constructor(
    private readonly platform: Paths,
    folder: string,
    entry: object,
  ) {
    super(platform.definition, folder, entry, { PATH: process.env['PATH'] ?? '' });
  }

  static async make(platform: Paths, entry: object, policy: Setting['policy']): Promise<Product> {
    const product = new Product(platform, (await temporaryFolder('sequence')).path, entry);
    await product.configure({ system: platform.definition.id, policy });
    return product;
  }

  startProcess(command: Command): RunningCommand {
    const { child, result } = this.cli.start(this.argumentsOf(command));
    return {
      outcome: result.then(({ code, out, err }) => this.outcomeOf(code, out + err)),
      interrupt: () => void child.kill('SIGKILL'),
    };
  }

  /** Runs a command in this process, which saves loading the product. */
  start(command: Command): RunningCommand {
    const cancel = new AbortController();
    const { signal } = cancel;
    const clock = { now: () => new Date(Date.now() + (command.clockOffsetMs ?? 0)) };
    // A backup that reports a loss has a result, but the command's exit code is 4.
    const outcome =
      command.kind === 'backup' && command.advised === undefined
        ? this.backUp({}, { signal, clock })
            .then(() => undefined, messageOf)
            .then((error) => ({ error, shown: [] }))
        : this.runCommandLine(this.argumentsOf(command), { signal, clock }).then(({ code, text }) =>
            this.outcomeOf(command.kind === 'backup' && code === 4 ? 0 : code, text),
          );
    return { outcome, interrupt: () => cancel.abort() };
  }

  /** As `World.advice`. */
  async advice(): Promise<string[][]> {
    const { out } = await this.cli.run(['repair', 'prod', '--json']);
    return problemsSchema
      .parse(JSON.parse(out))
      .clusters.flatMap(({ problems }) => problems.flatMap(({ commands }) => commands))
      .map((command) => command.split(' ').slice(1));
  }

  async backups(): Promise<ListedBackup[]> {
    const folder = openBackupFolder(backupFolderOptions(this.cli.backupFolder, this.log));
    const listed: ListedBackup[] = [];
    for (const { manifest } of await folder.list('prod')) {
      const { id, origin, halfRestored } = manifest;
      const files = this.filesById.get(id) ?? (await this.readFiles(id));
      this.filesById.set(id, files);
      listed.push({
        id,
        files,
        isSafety: origin.kind === 'safety',
        isHalfRestored: halfRestored !== undefined,
      });
    }
    return listed;
  }

  /** Makes `backups` read them again, as is needed after data was deleted from a repository. */
  forgetFiles(): void {
    this.filesById.clear();
  }

  private get paths(): [place: string, path: string][] {
    return PLACES.flatMap((place) =>
      this.platform.idsOf(place).map((id): [string, string] => [place, id]),
    );
  }

  private async readFiles(id: string): Promise<Files> {
    const { operations, decryption } = this;
    const context = this.context();
    const source = { kind: 'backup', backupFolder: this.cli.backupFolder, id } as const;
    const session = await operations.contentsOpen({ source, decryption }, context);
    const files: Files = {};
    const paths = this.pathsById.get(id) ?? this.paths;
    this.pathsById.set(id, paths);
    for (const [place, placeId] of paths) {
      const folder = `${placeId}/`;
      const { entries } = await operations.contentsList(
        { session, path: folder, limit: 1000 },
        context,
      );
      for (const { path, size = 0 } of entries)
        if (path.length > folder.length) files[`${place}/${path.slice(folder.length)}`] = size;
    }
    await operations.contentsClose({ session }, context);
    return files;
  }

  private async runCommandLine(
    args: string[],
    { signal, clock }: Pick<RunContext, 'signal' | 'clock'>,
  ) {
    let text = '';
    const output = new Writable({
      write(chunk, _, done) {
        text += String(chunk);
        done();
      },
    });
    const terminal = {
      stdout: output,
      stderr: output,
      stdin: () => Readable.from([]),
      isTerminal: { stdin: false, stdout: false, stderr: false },
      columns: () => 120,
      env: this.cli.environment(),
      cwd: this.folder,
    };
    const code = await runCli(
      args,
      terminal,
      { ...createServices(terminal, { listener: undefined }), clock },
      signal,
    );
    return { code, text };
  }

  private outcomeOf(code: number | null, output: string): Outcome {
    const replaced = output.match(/^ {2}Replaces .*(\n {4}.*)*/gm)?.join() ?? '';
    // Going back names a place as its safety backup does, maybe with an earlier name of the host.
    const names = replaced.split(/[\s,;]+/).map((path) => posix.basename(path));
    const shown = this.paths.flatMap(([place, id]) =>
      names.includes(posix.basename(id)) ? place : [],
    );
    return { error: errorOf(code, output), shown };
  }

  private argumentsOf(command: Command): string[] {
    if (command.advised?.[0] === 'backup') return command.advised;
    if (command.advised) return [...command.advised, '--yes'];
    if (command.kind === 'acknowledge') assert.fail('Only advice names what is acknowledged.');
    if (command.kind === 'restore') {
      const conflict = command.replaces ? ['--conflict', 'replace'] : [];
      return ['restore', command.backup, '--only', this.platform.selector, ...conflict, '--yes'];
    }
    return {
      backup: ['backup', 'prod'],
      resume: ['repair', 'prod', '--clean-up'],
      finish: ['repair', 'prod', '--finish', '--yes'],
      goBack: ['repair', 'prod', '--go-back', '--yes'],
      prune: ['prune', 'prod', '--yes'],
    }[command.kind];
  }
}

function errorOf(code: number | null, output: string): string | undefined {
  if (code === null) return 'Killed.';
  return code === 0 ? undefined : `Exit code ${code}: ${output.replace(/\s+/g, ' ').slice(-1500)}`;
}
