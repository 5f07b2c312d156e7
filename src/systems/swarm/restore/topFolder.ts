import { snapshotErrors } from '../../shared/snapshotErrors';
import { BLOCK, isEmptyBlock, numberField, paddingOf, sign } from '../../shared/tar/tarHeaders';

const NAME = 0;
const LINK_NAME = 157;
const PREFIX = 345;
const DOT = 0x2e;
const SLASH = 0x2f;
const EXTENSIONS = new Set(['x', 'g', 'L', 'K']);
/** The pax records that contain the entry's path. */
const PATHS = new Set(['path', 'GNU.sparse.name']);

/**
 * Renames the entries of a volume's tar from `./…` to `v/…`, so that it can be extracted at `/` in a container that
 * mounts the volume at `/v`. If it is extracted at `/v`, the engine ignores the entry for the volume's own folder,
 * rejects symbolic links that point outside it, and loses the set-uid bit of hard links (moby pkg/archive Unpack,
 * handleLChmod). Both names have the same length, so only header bytes change and contents are not copied.
 *
 * Accepts only tars that have passed `TarReader`.
 */
export class TopFolderRenamer {
  private block = Buffer.allocUnsafe(BLOCK);
  private fill = 0;
  /** Extended headers with their bodies, buffered until the type of their entry is known. */
  private held: { block: Buffer; type: string; body: Buffer }[] = [];
  /** The remaining bytes of content and padding, which pass through unchanged. */
  private passing = 0;
  /** The remaining bytes of an extended header's body. */
  private extension = 0;
  private sparse = false;
  /** The size from an extended header, for sizes that do not fit in the field. */
  private paxSize: number | undefined;

  /** @param letter the name of the mount point: one ASCII letter */
  constructor(
    private readonly letter: string,
    private readonly what: string,
  ) {}

  /** Returns the output for a chunk. The chunk is not modified, and the output may include slices of it. */
  push(chunk: Buffer): Buffer[] {
    const out: Buffer[] = [];
    for (let at = 0; at < chunk.length;) {
      if (this.passing > 0) {
        const slice = chunk.subarray(at, at + this.passing);
        this.passing -= slice.length;
        at += slice.length;
        out.push(slice);
      } else if (this.extension > 0) {
        const last = this.held[this.held.length - 1];
        const slice = chunk.subarray(at, at + this.extension);
        if (last !== undefined) slice.copy(last.body, last.body.length - this.extension);
        this.extension -= slice.length;
        at += slice.length;
      } else {
        const n = chunk.copy(this.block, this.fill, at);
        this.fill += n;
        at += n;
        if (this.fill === BLOCK) this.header(out);
      }
    }
    return out;
  }

  private header(out: Buffer[]): void {
    const block = this.block;
    this.block = Buffer.allocUnsafe(BLOCK);
    this.fill = 0;
    if (this.sparse) {
      // A continuation block of a sparse file's map. Its flag shows whether another follows.
      this.sparse = block[504] === 1;
      out.push(block);
      return;
    }
    if (isEmptyBlock(block)) {
      out.push(block);
      return;
    }
    const type = String.fromCharCode(block[156] ?? 0);
    const size = numberField(block, 124, 12) ?? 0;
    if (EXTENSIONS.has(type)) {
      const length = size + paddingOf(size);
      this.held.push({ block, type, body: Buffer.allocUnsafe(length) });
      this.extension = length;
      return;
    }
    this.entry(block, type, out);
    this.sparse = type === 'S' && block[482] === 1;
    const hasContent = type === '0' || type === '\0' || type === '7' || type === 'S';
    const stored = hasContent ? (this.paxSize ?? size) : 0;
    this.passing = stored + paddingOf(stored);
  }

  private entry(block: Buffer, type: string, out: Buffer[]): void {
    const isHardLink = type === '1';
    let named = false;
    let linked = false;
    this.paxSize = undefined;
    for (const extension of this.held) {
      const { body } = extension;
      if (extension.type === 'L') {
        this.move(body, 0);
        named = true;
      } else if (extension.type === 'K') {
        if (isHardLink) this.move(body, 0);
        linked = true;
      } else if (extension.type === 'x') {
        for (const { key, at, end } of records(extension.block, body)) {
          if (PATHS.has(key)) {
            this.move(body, at);
            named = true;
          } else if (key === 'linkpath') {
            if (isHardLink) this.move(body, at);
            linked = true;
          } else if (key === 'size') this.paxSize = Number(body.toString('latin1', at, end));
        }
      }
      out.push(extension.block, body);
    }
    this.held = [];
    const isUstar = block.toString('latin1', 257, 263) === 'ustar\0';
    // If an extended header has the name, this field is only for old readers.
    if (!named) this.move(block, isUstar && block[PREFIX] !== 0 ? PREFIX : NAME);
    if (isHardLink && !linked) this.move(block, LINK_NAME);
    sign(block);
    out.push(block);
  }

  private move(bytes: Buffer, at: number): void {
    const next = bytes[at + 1];
    const isOwn = bytes[at] === DOT && (next === SLASH || next === 0 || next === 0x0a);
    if (!isOwn) {
      throw snapshotErrors.badTar({
        message: `${this.what} has an entry that does not begin with "./", as those of an engine do.`,
      });
    }
    bytes.write(this.letter, at, 'latin1');
  }
}

/** Yields the records of a pax header, with the offsets of their values. */
function* records(
  block: Buffer,
  body: Buffer,
): Generator<{ key: string; at: number; end: number }> {
  const size = numberField(block, 124, 12) ?? 0;
  for (let start = 0; start < size;) {
    const space = body.indexOf(0x20, start);
    const length = Number(body.toString('latin1', start, space));
    const equals = body.indexOf(0x3d, space);
    if (space < 0 || equals < 0 || !(length > 0)) return;
    yield {
      key: body.toString('utf8', space + 1, equals),
      at: equals + 1,
      end: start + length - 1,
    };
    start += length;
  }
}
