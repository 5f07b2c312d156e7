import { renamedEntry, type EntryNames } from './renamedEntry';
import { BLOCK, type TarEntry } from './tarHeaders';
import { TarReader } from './tarReader';

/**
 * Copies selected entries of a tar with their original headers. Writing new headers would lose any names, numbers and
 * attributes that the writer does not support.
 */
export class EntryPicker {
  private readonly reader: TarReader;
  /** Bytes that are not yet copied or skipped, and their offset in the tar. */
  private held: Buffer = Buffer.alloc(0);
  private heldFrom = 0;
  private out: Buffer[] = [];
  private passes = false;

  /**
   * @param choose returns whether to copy an entry, or its new names
   * @param what for messages: "The tar of volumes/node1/data"
   */
  constructor(
    private readonly choose: (entry: TarEntry) => boolean | EntryNames,
    what: string,
  ) {
    this.reader = new TarReader({ entry: (entry) => this.begin(entry) }, { what, filled: true });
  }

  /** @param chunk may be reused after the call @returns a copy of the selected bytes */
  push(chunk: Buffer): Buffer {
    this.held = this.held.length === 0 ? chunk : Buffer.concat([this.held, chunk]);
    this.reader.push(chunk);
    this.release(this.reader.settled);
    const out = Buffer.concat(this.out);
    this.out = [];
    this.held = Buffer.from(this.held);
    return out;
  }

  /** Returns the end marker of the new tar. Throws `snapshot.truncated` if the input is incomplete. */
  end(): Buffer {
    this.reader.finish();
    return Buffer.alloc(2 * BLOCK);
  }

  private begin(entry: TarEntry): void {
    this.release(this.reader.entryStart);
    const names = this.choose(entry);
    this.passes = names !== false;
    if (typeof names === 'boolean') return;
    const head = this.held.subarray(0, this.reader.headEnd - this.heldFrom);
    this.out.push(renamedEntry(head, names));
    this.skip(head.length);
  }

  /** Copies or skips the pending bytes up to an offset in the tar. */
  private release(end: number): void {
    const bytes = this.held.subarray(0, end - this.heldFrom);
    if (this.passes && bytes.length > 0) this.out.push(bytes);
    this.skip(bytes.length);
  }

  private skip(bytes: number): void {
    this.held = this.held.subarray(bytes);
    this.heldFrom += bytes;
  }
}
