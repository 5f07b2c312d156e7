import { createHash, type Hash } from 'node:crypto';
import { type RawName, rawToShown } from '../../core/util/fileName';
import { fileMetadata } from '../../core/contents/storedFile';
import type { FileVisitor, GzipPiece } from '../../core/ports';
import type { TarEntry } from './tarHeaders';
import { TarReader } from './tarReader';

/** Reports the entries of a tar that its caller parses. */
export class TarFileReporter {
  private entry: TarEntry | undefined;
  private hash: Hash = createHash('sha256');
  /** The most recent folder, until an entry inside it arrives. */
  private emptyFolder: TarEntry | undefined;

  /** @param folder the prefix for all paths, including its slash */
  constructor(
    private readonly visitor: FileVisitor,
    private readonly folder = '',
  ) {}

  fileBytes(bytes: Buffer, at: number | undefined, piece?: GzipPiece): void {
    this.hash.update(bytes);
    this.visitor.fileBytes(bytes, at, piece);
  }

  finish(): void {
    this.reportEmptyFolder(undefined);
  }

  begin(entry: TarEntry): void {
    this.reportEmptyFolder(entry);
    this.entry = entry;
    this.hash = createHash('sha256');
    if (entry.type === 'directory') this.emptyFolder = entry;
    if (entry.xattrs === undefined || this.visitor.raw === undefined) return;
    // With SELinux, each file has a label.
    const lines = [...entry.xattrs]
      .filter(([name]) => name !== 'security.selinux')
      .flatMap(([name, value]) => [Buffer.from(`${name}=`), value, Buffer.from('\n')]);
    this.visitor.raw({ path: this.pathOf(entry.rawPath), value: Buffer.concat(lines) });
  }

  end(): void {
    const { entry } = this;
    this.entry = undefined;
    if (entry !== undefined && entry.type !== 'directory') this.report(entry);
  }

  /** Only empty folders are reported. Other folders are implied by their contents. */
  private reportEmptyFolder(next: TarEntry | undefined): void {
    const folder = this.emptyFolder;
    this.emptyFolder = undefined;
    if (folder === undefined || next?.rawPath.startsWith(folder.rawPath)) return;
    this.report(folder);
  }

  private report(entry: TarEntry): void {
    const { type, size, sparse } = entry;
    const checksum = this.hash.digest('base64');
    this.visitor.file({
      path: this.pathOf(entry.rawPath),
      kind: type,
      size,
      checksum,
      ...fileMetadata(entry),
      ...(sparse === true && { isSparse: true }),
      ...(type === 'hardlink' && { sameAs: this.pathOf(entry.rawLink) }),
    });
  }

  private pathOf(raw: RawName): string {
    return this.folder + rawToShown(raw.replace(/^(\.?\/)+/, ''));
  }
}

interface ContentWalker {
  /** The position is as in `FileVisitor.fileBytes`. */
  push(bytes: Buffer, at: number, piece?: GzipPiece): void;
  finish(): void;
}

/**
 * Reports each file of a streamed tar.
 *
 * @param what for messages, as in `TarReader`
 */
export function tarWalker(visitor: FileVisitor, what: string, folder?: string): ContentWalker {
  const files = new TarFileReporter(visitor, folder);
  let position: { at: number; piece?: GzipPiece | undefined } = { at: 0 };
  const reader = new TarReader(
    {
      entry: (entry) => files.begin(entry),
      data: (buffer, start, end) =>
        files.fileBytes(buffer.subarray(start, end), position.at + start, position.piece),
      entryEnd: () => files.end(),
    },
    { what, allowTrailingZeros: true },
  );
  return {
    push(bytes, at, piece) {
      position = { at, piece };
      reader.push(bytes);
    },
    finish: () => files.finish(),
  };
}

/** A dump is a single file. */
export function dumpWalker(visitor: FileVisitor, path: string): ContentWalker {
  const hash = createHash('sha256');
  let size = 0;
  return {
    push(bytes, at, piece) {
      hash.update(bytes);
      size += bytes.length;
      visitor.fileBytes(bytes, at, piece);
    },
    finish: () => visitor.file({ path, kind: 'file', size, checksum: hash.digest('base64') }),
  };
}
