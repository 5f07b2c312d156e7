import { Readable, Writable } from 'node:stream';
import { backupFolderOptions } from '../../../src/runtime/storage/backupFolderOptions';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import { runCli } from '../../../src/cli/runCli';
import { createServices } from '../../../src/cli/services';
import { messageOf } from '../../../src/core/errors';
import { temporaryFolder } from '../../programs/folders';
import { ClusterSite } from '../clusterSite';
import { PLACES, type Files } from './files';
import type { Platform } from './platform';
import { POLICY, type Command, type ListedBackup } from './world';

export interface RunningCommand {
  /** As `World.run`. */
  error: Promise<string | undefined>;
  /** Kills its process if it has one, and cancels it otherwise. */
  interrupt(): void;
}

/** The product with an empty backup folder. */
export class Product extends ClusterSite {
  private readonly filesById = new Map<string, Files>();

  private constructor(
    private readonly platform: Platform,
    folder: string,
    entry: object,
  ) {
    super(platform.definition, folder, entry, { PATH: process.env['PATH'] ?? '' });
  }

  static async make(platform: Platform, entry: object): Promise<Product> {
    const product = new Product(platform, (await temporaryFolder('sequence')).path, entry);
    await product.configure({ system: platform.definition.id, policy: POLICY });
    return product;
  }

  startProcess(command: Command): RunningCommand {
    const { child, result } = this.cli.start(this.argumentsOf(command));
    return {
      error: result.then(({ code, out, err }) => errorOf(code, out + err)),
      interrupt: () => void child.kill('SIGKILL'),
    };
  }

  /** Runs a command in this process, which saves loading the product. */
  start(command: Command): RunningCommand {
    const cancel = new AbortController();
    const { signal } = cancel;
    const error =
      command.kind === 'backup'
        ? this.backUp({}, { signal }).then(() => undefined, messageOf)
        : this.runCommandLine(this.argumentsOf(command), signal);
    return { error, interrupt: () => cancel.abort() };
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

  private async readFiles(id: string): Promise<Files> {
    const { operations, decryption } = this;
    const context = this.context();
    const source = { kind: 'backup', backupFolder: this.cli.backupFolder, id } as const;
    const session = await operations.contentsOpen({ source, decryption }, context);
    const files: Files = {};
    for (const place of PLACES) {
      const folder = `${this.platform.idOf(place)}/`;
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

  private async runCommandLine(args: string[], signal: AbortSignal): Promise<string | undefined> {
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
      createServices(terminal, { listener: undefined }),
      signal,
    );
    return errorOf(code, text);
  }

  private argumentsOf(command: Command): string[] {
    if (command.kind === 'restore') {
      const conflict = command.replaces ? ['--conflict', 'replace'] : [];
      return ['restore', command.backup, '--only', this.platform.selector, ...conflict, '--yes'];
    }
    return {
      backup: ['create', 'prod'],
      resume: ['resume', 'prod'],
      finish: ['resume', 'prod', '--finish', '--yes'],
      goBack: ['resume', 'prod', '--go-back', '--yes'],
      prune: ['prune', 'prod', '--yes'],
    }[command.kind];
  }
}

function errorOf(code: number | null, output: string): string | undefined {
  if (code === null) return 'Killed.';
  return code === 0 ? undefined : `Exit code ${code}: ${output.replace(/\s+/g, ' ').slice(-1500)}`;
}
