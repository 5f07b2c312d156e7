import { buffer } from 'node:stream/consumers';
import { pack } from 'tar-stream';
import { snapshotErrors } from '../snapshotErrors';
import { INCOMPLETE_MARK } from './entryChecker';
import { BLOCK, type TarEntry } from './tarHeaders';
import { TarReader } from './tarReader';

const ZEROS = Buffer.alloc(1 << 20);
const SLASH = 0x2f;

/** The entry at which the next attempt resumes. With `again`, that entry is included. */
interface Place {
  path: string;
  again: boolean;
}

/**
 * Joins several attempts to read a volume into one valid tar. An engine aborts a tar if a file shrinks or disappears
 * while it is read (Go's archive/tar: "missed writing"), and the next attempt starts from the beginning. Entries that
 * were already output are then skipped, which works because the engine walks folders in name order (Go's
 * filepath.Walk). A truncated file is padded with zeros and appears again in full; unpacking keeps the later entry.
 */
export class JoinedTar {
  /** Files that were truncated and missing in the next attempt. They end in zeros. */
  readonly torn = new Set<string>();
  private reader: TarReader;
  private from: Place | undefined;
  private entry: (Place & { start: number; passes: boolean; waits: boolean }) | undefined;
  /** Bytes of this attempt that are not yet output, and their offset. */
  private held: Buffer[] = [];
  private heldFrom = 0;
  private out: Buffer[] = [];
  private isInOrder = true;

  /** @param what for messages: "The tar of volumes/node1/data" */
  constructor(private readonly what: string) {
    this.reader = this.newReader();
  }

  /** Identifies where the next attempt would resume. A changed value means progress. */
  get place(): string {
    return this.from === undefined ? '' : `${this.from.again} ${this.from.path}`;
  }

  /**
   * Reads a chunk, and returns the bytes to output.
   *
   * @throws `snapshot.badTar`, `snapshot.trailingData`; `snapshot.truncated` if this attempt can't continue the
   *   previous one
   */
  push(chunk: Buffer): Buffer[] {
    this.held.push(chunk);
    this.reader.push(chunk);
    return this.passed();
  }

  /** Ends a successful attempt. @throws `snapshot.truncated` if the tar is incomplete */
  end(): Buffer[] {
    this.reader.finish();
    // The end marker was skipped together with the last entry.
    return this.entry?.passes === false ? [Buffer.alloc(2 * BLOCK)] : [];
  }

  /** Ends an aborted attempt, and yields the padding for the current file. The next chunk starts a new attempt. */
  *cut(): Generator<Buffer> {
    yield* this.passed();
    const { entry, reader } = this;
    if (entry?.passes === true) {
      const { path, waits } = entry;
      this.from = { path, again: waits || reader.missing > 0 };
      if (!waits && reader.missing > 0) {
        this.torn.add(path);
        for (let left = reader.missing; left > 0; left -= ZEROS.length) {
          yield ZEROS.subarray(0, left);
        }
      }
    }
    this.reader = this.newReader();
    this.entry = undefined;
    this.held = [];
    this.heldFrom = 0;
  }

  /** Returns the end of a tar that can't be completed, with an entry that marks it as incomplete. */
  async giveUp(): Promise<Buffer> {
    const mark = pack();
    mark.entry({ name: INCOMPLETE_MARK, type: 'character-device', devmajor: 1, devminor: 3 });
    mark.finalize();
    return buffer(mark);
  }

  private newReader(): TarReader {
    const listener = {
      entry: (entry: TarEntry) => this.begin(entry),
      data: () => {
        if (this.entry !== undefined) this.entry.waits = false;
      },
    };
    return new TarReader(listener, { what: this.what, filled: true });
  }

  private begin({ rawPath, rawLink, type, stored }: TarEntry): void {
    const start = this.reader.entryStart;
    this.release(start);
    const path = plain(rawPath);
    if (this.entry !== undefined && order(path, this.entry.path) <= 0) this.isInOrder = false;
    const passes = this.from === undefined || isBehind(path, this.from);
    if (this.from !== undefined) {
      // It is unknown whether an earlier attempt included the target of this hard link.
      const isLost = passes && type === 'hardlink' && !isBehind(plain(rawLink), this.from);
      if (isLost || !this.isInOrder) throw this.apart(isLost);
    }
    if (passes) this.torn.delete(path);
    // The header waits for the first content byte, so that a file that disappears before that leaves no entry.
    this.entry = { path, again: false, start, passes, waits: stored > 0 };
  }

  private passed(): Buffer[] {
    const { entry, reader } = this;
    this.release(entry?.waits === true ? entry.start : reader.settled);
    const { out } = this;
    this.out = [];
    return out;
  }

  private release(end: number): void {
    while (this.heldFrom < end) {
      const [first] = this.held;
      if (first === undefined) return;
      const bytes = first.subarray(0, end - this.heldFrom);
      this.heldFrom += bytes.length;
      if (bytes.length === first.length) this.held.shift();
      else this.held[0] = first.subarray(bytes.length);
      if (this.entry?.passes !== false) this.out.push(bytes);
    }
  }

  private apart(isLost: boolean) {
    const why = isLost
      ? 'it has hard links to files that were read before'
      : 'its files are not in a fixed order';
    return snapshotErrors.truncated({
      message: `${this.what} was interrupted and can't be continued: ${why}.`,
    });
  }
}

function plain(path: string): string {
  return path.replace(/^\.\/?/, '').replace(/\/$/, '');
}

function isBehind(path: string, from: Place): boolean {
  const found = order(path, from.path);
  return found > 0 || (found === 0 && from.again);
}

/** Compares paths in the order of a sorted folder walk: the contents of a folder come before longer sibling names. */
function order(one: string, other: string): number {
  const length = Math.min(one.length, other.length);
  for (let i = 0; i < length; i++) {
    const [a, b] = [one.charCodeAt(i), other.charCodeAt(i)];
    if (a !== b) return a === SLASH ? -1 : b === SLASH ? 1 : a - b;
  }
  return one.length - other.length;
}
