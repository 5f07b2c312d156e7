import { buffer } from 'node:stream/consumers';
import { pack } from 'tar-stream';
import { type RawName, rawToText, type TextName } from '../../core/util/fileName';
import { snapshotErrors } from '../snapshotErrors';
import { INCOMPLETE_MARK } from './entryChecker';
import { TAR_BLOCK_BYTES, type TarEntry } from './tarHeaders';
import { TarReader } from './tarReader';

const ZEROS = Buffer.alloc(1 << 20);
const SLASH = 0x2f;

/** The last entry that an earlier attempt has reached. */
interface ResumePoint {
  path: RawName;
  /** It was output only in part or not at all, so the next attempt outputs it again. */
  isUnfinished: boolean;
}

/** The entry that is being read. */
interface CurrentEntry {
  path: RawName;
  /** The offset of its header in this attempt. */
  start: number;
  /**
   * What happens to its bytes.
   * - `skipped`: an earlier attempt has output the entry, so they are dropped.
   * - `heldBack`: only the header has arrived. If the file has disappeared, no content follows, and a header that was
   *   already output would have to be padded to a file of zeros.
   * - `passing`: they are output as they arrive.
   */
  state: 'skipped' | 'heldBack' | 'passing';
}

/**
 * Joins several attempts to read a volume into one valid tar. An engine aborts a tar if a file shrinks or disappears
 * while it is read (Go's archive/tar: "missed writing"), and the next attempt starts from the beginning. Entries that
 * were already output are then skipped, which works because the engine walks folders in name order (Go's
 * filepath.Walk). A truncated file is padded with zeros and appears again in full; unpacking keeps the later entry.
 */
export class JoinedTar {
  private readonly truncated = new Set<RawName>();
  private reader: TarReader;
  private resumePoint: ResumePoint | undefined;
  private entry: CurrentEntry | undefined;
  /** Bytes of this attempt that are not yet output, and their offset. */
  private pending: Buffer[] = [];
  private pendingOffset = 0;
  private out: Buffer[] = [];
  private isInOrder = true;

  /** @param what for messages: "The tar of volumes/node1/data" */
  constructor(private readonly what: string) {
    this.reader = this.newReader();
  }

  /** Files that were truncated and missing in the next attempt. They end in zeros. */
  get truncatedFiles(): TextName[] {
    return [...this.truncated].map(rawToText);
  }

  /** Identifies where the next attempt would resume. A changed value means progress. */
  get resumeKey(): string {
    return this.resumePoint === undefined
      ? ''
      : `${this.resumePoint.isUnfinished} ${this.resumePoint.path}`;
  }

  /**
   * Reads a chunk, and returns the bytes to output.
   *
   * @throws `snapshot.badTar`, `snapshot.trailingData`; `snapshot.truncated` if this attempt can't continue the
   *   previous one
   */
  push(chunk: Buffer): Buffer[] {
    this.pending.push(chunk);
    this.reader.push(chunk);
    return this.takeOutput();
  }

  /** Ends a successful attempt. @throws `snapshot.truncated` if the tar is incomplete */
  end(): Buffer[] {
    this.reader.finish();
    // The end marker was skipped together with the last entry.
    return this.entry?.state === 'skipped' ? [Buffer.alloc(2 * TAR_BLOCK_BYTES)] : [];
  }

  /** Ends an aborted attempt, and yields the padding for the current file. The next chunk starts a new attempt. */
  *abortAttempt(): Generator<Buffer> {
    yield* this.takeOutput();
    const { entry, reader } = this;
    if (entry !== undefined && entry.state !== 'skipped') {
      const { path, state } = entry;
      const isCut = state === 'passing' && reader.missingBytes > 0;
      this.resumePoint = { path, isUnfinished: isCut || state === 'heldBack' };
      if (isCut) {
        this.truncated.add(path);
        for (let left = reader.missingBytes; left > 0; left -= ZEROS.length) {
          yield ZEROS.subarray(0, left);
        }
      }
    }
    this.reader = this.newReader();
    this.entry = undefined;
    this.pending = [];
    this.pendingOffset = 0;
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
        if (this.entry?.state === 'heldBack') this.entry.state = 'passing';
      },
    };
    return new TarReader(listener, { what: this.what, allowTrailingZeros: true });
  }

  private begin({ rawPath, rawLink, type, stored }: TarEntry): void {
    const start = this.reader.entryStart;
    this.release(start);
    const path = normalizePath(rawPath);
    if (this.entry !== undefined && compareWalkOrder(path, this.entry.path) <= 0)
      this.isInOrder = false;
    const isNew = this.resumePoint === undefined || isAfterResumePoint(path, this.resumePoint);
    if (this.resumePoint !== undefined) {
      // It is unknown whether an earlier attempt included the target of this hard link.
      const isLost =
        isNew &&
        type === 'hardlink' &&
        !isAfterResumePoint(normalizePath(rawLink), this.resumePoint);
      if (isLost || !this.isInOrder) throw this.cannotResumeError(isLost);
    }
    if (!isNew) {
      this.entry = { path, start, state: 'skipped' };
      return;
    }
    this.truncated.delete(path);
    this.entry = { path, start, state: stored > 0 ? 'heldBack' : 'passing' };
  }

  private takeOutput(): Buffer[] {
    const { entry, reader } = this;
    this.release(entry?.state === 'heldBack' ? entry.start : reader.settledOffset);
    const { out } = this;
    this.out = [];
    return out;
  }

  /** Outputs or drops the pending bytes before an offset. They all belong to the current entry. */
  private release(end: number): void {
    while (this.pendingOffset < end) {
      const [first] = this.pending;
      if (first === undefined) return;
      const bytes = first.subarray(0, end - this.pendingOffset);
      this.pendingOffset += bytes.length;
      if (bytes.length === first.length) this.pending.shift();
      else this.pending[0] = first.subarray(bytes.length);
      if (this.entry?.state !== 'skipped') this.out.push(bytes);
    }
  }

  private cannotResumeError(isLost: boolean) {
    const reason = isLost
      ? 'it has hard links to files that were read before'
      : 'its files are not in a fixed order';
    return snapshotErrors.truncated({
      message: `${this.what} was interrupted and can't be continued: ${reason}.`,
    });
  }
}

function normalizePath(path: RawName): RawName {
  return path.replace(/^\.\/?/, '').replace(/\/$/, '');
}

function isAfterResumePoint(path: RawName, from: ResumePoint): boolean {
  const found = compareWalkOrder(path, from.path);
  return found > 0 || (found === 0 && from.isUnfinished);
}

/** Compares paths in the order of a sorted folder walk: the contents of a folder come before longer sibling names. */
export function compareWalkOrder(one: string, other: string): number {
  const length = Math.min(one.length, other.length);
  for (let i = 0; i < length; i++) {
    const a = one.charCodeAt(i);
    const b = other.charCodeAt(i);
    if (a === b) continue;
    if (a === SLASH) return -1;
    return b === SLASH ? 1 : a - b;
  }
  return one.length - other.length;
}
