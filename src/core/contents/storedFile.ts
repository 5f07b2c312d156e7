import { maskBytes } from '../masking/mask';
import { isSecretFile } from '../masking/names';
import type {
  Content,
  ContentsObject,
  GzipPiece,
  ReadPlainRanges,
  ReadRange,
  WalkedFile,
} from '../ports';
import { MASK } from '../util/redact';
import { contentsErrors } from './errors';
import { fingerprintOf } from './fingerprint';
import { maskedContent } from './maskedContent';
import { advise, terminalCommand } from '../advice';
import { includesText } from './textSearch';

/** Larger files are neither shown nor searched. */
export const MAX_FILE_BYTES = 256 * 1024 ** 2;
/** The size of the blocks in which a file is streamed. */
const BLOCK_BYTES = 1024 ** 2;

/** A part of a file that is stored in one piece. */
export interface Extent {
  /** Its position in the file. */
  from: number;
  length: number;
  /** Its position in the backup. Undefined for zeros that are not stored. */
  at: number | undefined;
  /** As in `FileVisitor.fileBytes`. */
  piece?: GzipPiece | undefined;
}

export interface FileRecord extends WalkedFile {
  /** In the order of the file. */
  extents: readonly Extent[];
}

/** The size counts too, because the checksum of a sparse file leaves out its holes. */
export function fileFingerprint({ kind, size, checksum, attributes }: WalkedFile): string {
  // All names of a file are equal. Which of them a tar stores as links is chance.
  return fingerprintOf(checksum, {
    type: kind === 'hardlink' ? 'file' : kind,
    size,
    ...attributes,
  });
}

/** @param entry `mtime` is in seconds */
export function fileMetadata(
  entry: Record<'mode' | 'uid' | 'gid' | 'mtime', number> & { linkname: string },
) {
  const { mode, uid, gid, mtime, linkname } = entry;
  const modified = new Date(mtime * 1000).toISOString();
  const permissions = {
    mode: (mode & 0o7777).toString(8).padStart(4, '0'),
    owner: `${uid}:${gid}`,
  };
  const link = linkname === '' ? undefined : { link: linkname };
  return {
    attributes: { ...permissions, ...link },
    facts: { ...permissions, modified, ...link },
    changed: modified,
  };
}

/** Adds the next bytes of a file. */
export function addExtent(extents: Extent[], next: Omit<Extent, 'from'>): void {
  const last = extents.at(-1);
  const lastEnd = last?.at === undefined ? undefined : last.at + last.length;
  const continues = next.at === lastEnd && next.piece?.at === last?.piece?.at;
  if (last !== undefined && continues) last.length += next.length;
  else extents.push({ from: last === undefined ? 0 : last.from + last.length, ...next });
}

/**
 * Returns the ranges of the backup that fill a buffer, and writes the zeros that are not stored.
 * @param from the position in the file
 */
export function rangesOf(extents: readonly Extent[], from: number, into: Buffer): ReadRange[] {
  const ranges: ReadRange[] = [];
  for (let done = 0, number = extentAt(extents, from); done < into.length; number++) {
    const extent = extents[number];
    if (extent === undefined) break;
    const skipped = from + done - extent.from;
    const part = into.subarray(done, done + extent.length - skipped);
    if (extent.at === undefined) part.fill(0);
    else ranges.push({ from: extent.at + skipped, into: part, piece: extent.piece });
    done += part.length;
  }
  return ranges;
}

/** A binary search, because a large file has thousands of extents, and is read in as many blocks. */
function extentAt(extents: readonly Extent[], position: number): number {
  let low = 0;
  let high = extents.length;
  while (high - low > 1) {
    const middle = (low + high) >>> 1;
    if ((extents[middle]?.from ?? Infinity) <= position) low = middle;
    else high = middle;
  }
  return low;
}

/** What is known about a file without its bytes. */
export function describeFile(file: Omit<WalkedFile, 'checksum'>) {
  const { path, kind, size, attributes, facts = {}, changed } = file;
  const contains = (text: Buffer) =>
    kind === 'symlink' && includesText(String(attributes?.['link'] ?? ''), text);
  const secret = isSecretFile(path, size);
  return { path, kind, size, attributes, facts, changed, secret, isVerbatim: true, contains };
}

export function fileObject(record: FileRecord, read: ReadPlainRanges): ContentsObject {
  const { path, size, extents } = record;
  const assertNotSparse = (): void => {
    if (size === 0 || record.isSparse !== true) return;
    throw contentsErrors.tooLarge({
      message: `${path} is a sparse file, stored without its empty parts.`,
    });
  };
  return {
    ...describeFile(record),
    get fingerprint() {
      return fileFingerprint(record);
    },
    async stream(take) {
      assertNotSparse();
      const block = Buffer.allocUnsafe(Math.min(size, BLOCK_BYTES));
      async function* blocks() {
        for (let from = 0; from < size; from += BLOCK_BYTES) {
          const into = block.subarray(0, Math.min(BLOCK_BYTES, size - from));
          yield* rangesOf(extents, from, into);
          // The buffer is full when the generator resumes.
          await take(into);
        }
      }
      if (size > 0) await read(blocks());
    },
    content: (secrets) =>
      fileContent(record, secrets, async (into) => {
        assertNotSparse();
        const ranges = rangesOf(extents, 0, into);
        if (ranges.length > 0) await read(ranges);
      }),
  };
}

/** As `ContentsObject.content`. @param fill reads the whole file */
export async function fileContent(
  { path, size, facts = {} }: Omit<WalkedFile, 'checksum'>,
  secrets: boolean,
  fill: (into: Buffer) => Promise<void>,
): Promise<Content> {
  if (size > MAX_FILE_BYTES) {
    throw contentsErrors.tooLarge({
      message: `${path} has ${size} bytes, which is too large to show.`,
      next: advise`To write it to a file, run ${terminalCommand('export', '--only')}.`,
    });
  }
  const bytes = Buffer.alloc(size);
  await fill(bytes);
  if (secrets) return { bytes, masked: false, facts };
  const shown = isSecretFile(path, size) ? Buffer.from(MASK) : maskBytes(bytes);
  return { ...maskedContent(bytes, shown), facts };
}
