import { renameTarEntry, type EntryNames } from './renamedEntry';
import { TAR_BLOCK_BYTES, type TarEntry } from './tarHeaders';
import { TarReader } from './tarReader';

/**
 * Copies selected entries of a tar with their original headers. Writing new headers would lose any names, numbers and
 * attributes that the writer does not support.
 */
export class EntryPicker {
  private readonly reader: TarReader;
  /** Bytes that are not yet copied or skipped, and their offset in the tar. */
  private pending: Buffer = Buffer.alloc(0);
  private pendingOffset = 0;
  private out: Buffer[] = [];
  private isSelected = false;

  /**
   * @param choose returns whether to copy an entry, or its new names
   * @param what for messages: "The tar of volumes/node1/data"
   */
  constructor(
    private readonly choose: (entry: TarEntry) => boolean | EntryNames,
    what: string,
  ) {
    this.reader = new TarReader(
      { entry: (entry) => this.begin(entry) },
      { what, allowTrailingZeros: true },
    );
  }

  /** @param chunk may be reused after the call @returns a copy of the selected bytes */
  push(chunk: Buffer): Buffer {
    return Buffer.concat(this.pushShared(chunk));
  }

  /** As `push`, but the result shares memory with `chunk`. */
  pushShared(chunk: Buffer): Buffer[] {
    this.pending = this.pending.length === 0 ? chunk : Buffer.concat([this.pending, chunk]);
    this.reader.push(chunk);
    const { settledOffset, endMarkBytes } = this.reader;
    // The end of the input is not a part of its last entry, and the caller may add entries.
    if (this.isSelected && endMarkBytes > 0) {
      this.release(settledOffset - endMarkBytes);
      this.isSelected = false;
    }
    this.release(settledOffset);
    const { out } = this;
    this.out = [];
    this.pending = Buffer.from(this.pending);
    return out;
  }

  /** Returns the end marker of the new tar. Throws `snapshot.truncated` if the input is incomplete. */
  end(): Buffer {
    this.reader.finish();
    return Buffer.alloc(2 * TAR_BLOCK_BYTES);
  }

  private begin(entry: TarEntry): void {
    this.release(this.reader.entryStart);
    const names = this.choose(entry);
    this.isSelected = names !== false;
    if (typeof names === 'boolean') return;
    const head = this.pending.subarray(0, this.reader.headEnd - this.pendingOffset);
    this.out.push(renameTarEntry(head, names));
    this.skip(head.length);
  }

  /** Copies or skips the pending bytes up to an offset in the tar. */
  private release(end: number): void {
    const bytes = this.pending.subarray(0, end - this.pendingOffset);
    if (this.isSelected && bytes.length > 0) this.out.push(bytes);
    this.skip(bytes.length);
  }

  private skip(bytes: number): void {
    this.pending = this.pending.subarray(bytes);
    this.pendingOffset += bytes;
  }
}
