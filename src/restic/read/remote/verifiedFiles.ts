import { NOT_THE_FILE } from '../../../backupFolder/copies/data/copiedRepository';
import { checksumOf, type DataFile } from '../../../backupFolder/copies/data/fileLists';
import { openCopies } from '../../../backupFolder/copies/openCopies';
import { withCopyTimeouts } from '../../../backupFolder/copies/timeouts';
import { locationText } from '../../../core/copies/copyAddress';
import { hasCode } from '../../../core/errors';
import type { CopiedFile, CopyStore } from '../../../core/ports';
import { listLasting } from '../../storedFiles';

/** restic's largest pack has 128 MiB. */
const MAX_FILE_BYTES = 256 << 20;
/** restic reads a pack in several parts, and five packs of 16 MiB at a time. */
const CACHE_BYTES = 96 << 20;

/** A file of a repository, and where to look for it. */
export interface RemoteFile extends CopiedFile {
  /** Not always known for `config`, which restic authenticates itself. */
  sha256: DataFile['sha256'] | undefined;
  /** The IDs of the versions to try. Undefined stands for the current one. */
  versions: readonly (string | undefined)[];
}

/** Downloads the files of a remote repository into memory, and compares them with their checksums. Call `close`. */
export class VerifiedFiles {
  private readonly downloads = new Map<string, Promise<Buffer | undefined>>();
  /** The sizes of the finished downloads, in the order of their last use. */
  private readonly cached = new Map<string, number>();
  private readonly closing = new AbortController();

  constructor(
    private readonly store: Pick<CopyStore, 'read' | 'close'>,
    readonly files: ReadonlyMap<string, RemoteFile>,
    readonly where: string,
    private readonly signal: AbortSignal,
  ) {}

  /** @param known default: the current files */
  static async open(
    address: string,
    known: readonly RemoteFile[] | undefined,
    signal: AbortSignal,
  ): Promise<VerifiedFiles> {
    const where = locationText(address);
    const store = withCopyTimeouts(await openCopies(address), where);
    try {
      const files = known ?? (await listLasting(store, signal)).map(currentFile);
      return new VerifiedFiles(store, new Map(files.map((one) => [one.name, one])), where, signal);
    } catch (error) {
      store.close();
      throw error;
    }
  }

  list(folder: string): RemoteFile[] {
    return [...this.files.values()].filter(({ name }) => name.startsWith(`${folder}/`));
  }

  /** @returns undefined if no version of the file is intact */
  async read(name: string): Promise<Buffer | undefined> {
    const download = this.downloads.get(name) ?? this.download(name);
    this.downloads.set(name, download);
    const content = await download;
    this.keep(name, content?.length ?? 0);
    return content;
  }

  close(): void {
    this.closing.abort();
    this.store.close();
  }

  private keep(name: string, bytes: number): void {
    this.cached.delete(name);
    let total = [...this.cached.values()].reduce((sum, size) => sum + size, bytes);
    for (const [oldest, size] of this.cached) {
      if (total <= CACHE_BYTES) break;
      total -= size;
      this.cached.delete(oldest);
      this.downloads.delete(oldest);
    }
    this.cached.set(name, bytes);
  }

  private async download(name: string): Promise<Buffer | undefined> {
    const file = this.files.get(name);
    if (file === undefined || file.bytes > MAX_FILE_BYTES) return undefined;
    for (const version of file.versions) {
      try {
        const signal = AbortSignal.any([this.signal, this.closing.signal]);
        const stream = await this.store.read(name, signal, file.bytes, version);
        const content = Buffer.alloc(file.bytes);
        let done = 0;
        for await (const chunk of stream as AsyncIterable<Buffer>)
          done += chunk.copy(content, done);
        const isComplete = done === file.bytes;
        if (isComplete && (file.sha256 === undefined || file.sha256 === checksumOf(content)))
          return content;
      } catch (error) {
        if (!hasCode(error, NOT_THE_FILE)) throw error;
      }
    }
    return undefined;
  }
}

function currentFile({ name, bytes }: CopiedFile): RemoteFile {
  const sha256 = name === 'config' ? undefined : name.slice(-64);
  return { name, bytes, sha256, versions: [undefined] };
}
