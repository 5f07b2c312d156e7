import { createHash, hash, type Hash } from 'node:crypto';
import type { AddRecord } from '../../../core/contents/objectRecords';
import { pathName } from '../../../core/contents/pathName';
import type { FileListener } from '../../../core/ports';
import type { TarEntry } from './tarHeaders';
import { TarReader } from './tarReader';

/** Indexes each file of a streamed tar, with the offset of its content. */
export class TarFileIndexer {
  private readonly reader: TarReader;
  private pushedBytes = 0;
  private entry: TarEntry | undefined;
  private contentOffset: number | undefined;
  private hash: Hash = createHash('sha256');
  /** The most recent folder, until an entry inside it arrives. */
  private emptyFolder: TarEntry | undefined;

  /**
   * @param what for messages, as in `TarReader`
   * @param folder the prefix for all paths, including its slash
   */
  constructor(
    private readonly add: AddRecord,
    what: string,
    private readonly folder = '',
    private readonly listener?: FileListener,
  ) {
    this.reader = new TarReader(
      {
        entry: (entry) => this.begin(entry),
        data: (buffer, start, end) => {
          this.contentOffset ??= this.pushedBytes + start;
          this.hash.update(buffer.subarray(start, end));
          this.listener?.data(buffer.subarray(start, end));
        },
        entryEnd: () => this.end(),
      },
      { what, allowTrailingZeros: true },
    );
  }

  push(bytes: Buffer): void {
    this.reader.push(bytes);
    this.pushedBytes += bytes.length;
  }

  finish(): void {
    this.indexEmptyFolder(undefined);
  }

  private begin(entry: TarEntry): void {
    this.indexEmptyFolder(entry);
    this.entry = entry;
    this.contentOffset = undefined;
    this.hash = createHash('sha256');
    if (entry.type === 'directory') this.emptyFolder = entry;
    this.listener?.begin({
      path: this.pathOf(entry.rawPath),
      size: entry.size,
      sparse: entry.sparse === true,
      ...(entry.type === 'hardlink' && { sameAs: this.pathOf(entry.rawLink) }),
    });
  }

  private end(): void {
    const { entry } = this;
    this.entry = undefined;
    this.listener?.end();
    if (entry !== undefined && entry.type !== 'directory') this.indexEntry(entry);
  }

  /** Only empty folders are indexed. Other folders are implied by their contents. */
  private indexEmptyFolder(next: TarEntry | undefined): void {
    const folder = this.emptyFolder;
    this.emptyFolder = undefined;
    if (folder === undefined || next?.rawPath.startsWith(folder.rawPath)) return;
    this.indexEntry(folder);
  }

  private indexEntry(entry: TarEntry): void {
    const { type, size, mode, uid, gid, mtime, linkname, sparse } = entry;
    const checksum = this.hash.digest('base64');
    this.add(this.pathOf(entry.rawPath), {
      kind: type,
      size,
      fingerprint: hash(
        'sha256',
        [type, checksum, size, mode, uid, gid, linkname].join(' '),
        'base64',
      ),
      facts: {
        mode: (mode & 0o7777).toString(8).padStart(4, '0'),
        owner: `${uid}:${gid}`,
        modified: new Date(mtime * 1000).toISOString(),
        ...(linkname !== '' && { link: linkname }),
      },
      // The stored bytes of a sparse file differ from its content.
      ...(this.contentOffset !== undefined && sparse !== true && { at: this.contentOffset }),
      ...(type === 'hardlink' && { sameAs: this.pathOf(entry.rawLink) }),
    });
  }

  private pathOf(raw: string): string {
    return this.folder + pathName(Buffer.from(raw.replace(/^(\.?\/)+/, ''), 'latin1'));
  }
}
