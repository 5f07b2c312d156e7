import { promisify } from 'node:util';
import { constants, crc32, deflateRaw, inflateRaw, inflateRawSync, type Zlib } from 'node:zlib';
import { snapshotErrors } from '../snapshotErrors';

/** The size of a piece before compression. The last piece of a content can be shorter. */
export const PIECE_BYTES = 1 << 20;
/** How many pieces are packed, are unpacked or wait for the consumer. Node has four threads for zlib and all files. */
export const MAX_PIECES_IN_FLIGHT = 3;

/*
 * A piece is one gzip member (RFC 1952), so joined pieces are a valid gzip file:
 *
 *   HEADER          always the same; it announces an extra field of four bytes
 *   extra field     the CRC-32 of all that follows
 *   deflate data
 *   trailer         the CRC-32 and the size of the uncompressed bytes
 *
 * gzip's own CRC does not cover the bits that deflate ignores. The extra field does, so no changed bit goes unnoticed.
 */
const HEADER = Buffer.from([0x1f, 0x8b, 8, 4, 0, 0, 0, 0, 0, 0xff, 8, 0, 0x43, 0x42, 4, 0]);
const DATA_AT = HEADER.length + 4;
const TRAILER_BYTES = 8;

/** The most that a piece may have as it is stored. Level 0 adds less than 200 bytes. */
export const MAX_GZIP_PIECE_BYTES = PIECE_BYTES + 1024;

/** Up to this size, the contents of an archive may shrink by any factor. */
const FREE_EXPANSION_BYTES = 64 * 2 ** 30;
/** The limit beyond that size. Level 1 shrinks zeros 227 times, and nothing more than that. */
const MAX_EXPANSION = 256;

/** A piece often contains many files, so each block of it is judged on its own. */
const BLOCK_BYTES = 32 << 10;
/** A prime, so that records of a fixed size are sampled in all their fields. */
const SAMPLE_STEP = 31;
/** How far equal bytes may be more or less frequent than by chance. Random blocks deviate by about 2%. */
const MAX_RANDOM_DEVIATION = 0.12;

const deflateAsync = promisify(deflateRaw);

/** The output buffer fits any result, so zlib needs only one turn on its thread. */
async function deflate(bytes: Buffer, isLast: boolean): Promise<Buffer> {
  const finishFlush = isLast ? constants.Z_FINISH : constants.Z_SYNC_FLUSH;
  const chunkSize = bytes.length + 1024;
  return takeOutput(await deflateAsync(bytes, { level: 1, finishFlush, chunkSize }), chunkSize);
}

/**
 * Moves a result out of zlib's buffer, without a copy. zlib's object keeps that buffer until V8 collects the whole heap,
 * which V8 then does for every few pieces.
 */
function takeOutput(output: Buffer, chunkSize: number): Buffer {
  const { buffer, byteOffset, length } = output;
  // A small result shares Node's pool.
  const isOwn = chunkSize > Buffer.poolSize && buffer.byteLength === chunkSize;
  return isOwn ? Buffer.from((buffer as ArrayBuffer).transfer(), byteOffset, length) : output;
}

/** Level 0 only puts a length before each block (RFC 1951, 3.2.4). zlib would copy all bytes twice for that. */
function storedBlocks(bytes: Buffer, isLast: boolean): Buffer[] {
  const block = bytes.subarray(0, 0xffff);
  const rest = bytes.subarray(block.length);
  const header = Buffer.of(isLast && rest.length === 0 ? 1 : 0, 0, 0, 0, 0);
  header.writeUInt16LE(block.length, 1);
  header.writeUInt16LE(block.length ^ 0xffff, 3);
  return [header, block, ...(rest.length > 0 ? storedBlocks(rest, isLast) : [])];
}

/**
 * Packs a piece: at level 0 where it looks random, and elsewhere at level 1, on another thread.
 *
 * @returns the parts of the gzip member, which may share memory with `bytes`
 */
export async function gzipPiece(bytes: Buffer, mayCompress: boolean): Promise<Buffer[]> {
  const runs = mayCompress ? runsOf(bytes) : [];
  let data: Buffer[] = [];
  for (const { start, end, level } of runs) {
    const run = bytes.subarray(start, end);
    const isLast = end >= bytes.length;
    data.push(...(level === 0 ? storedBlocks(run, isLast) : [await deflate(run, isLast)]));
  }
  const size = data.reduce((sum, { length }) => sum + length, 0);
  if (size === 0 || size >= bytes.length) data = storedBlocks(bytes, true);
  data.push(Buffer.concat([uint32(crc32(bytes)), uint32(bytes.length)]));
  return [
    Buffer.concat([HEADER, uint32(data.reduce((sum, part) => crc32(part, sum), 0))]),
    ...data,
  ];
}

/** Joins neighboring blocks that get the same level. */
function runsOf(bytes: Buffer) {
  const runs: { start: number; end: number; level: 0 | 1 }[] = [];
  for (let start = 0; start < bytes.length; start += BLOCK_BYTES) {
    const end = start + BLOCK_BYTES;
    const level = looksRandom(bytes.subarray(start, end)) ? 0 : 1;
    const last = runs.at(-1);
    if (last?.level === level) last.end = end;
    else runs.push({ start, end, level });
  }
  return runs;
}

/** Compressed and encrypted data has all byte values equally often. Deflate is slowest on it, and gains nothing. */
function looksRandom(block: Buffer): boolean {
  const counts = new Uint16Array(256);
  let samples = 0;
  let equalPairs = 0;
  for (let at = 0; at < block.length; at += SAMPLE_STEP, samples++) {
    const value = block[at] ?? 0;
    const earlier = counts[value] ?? 0;
    equalPairs += earlier;
    counts[value] = earlier + 1;
  }
  const byChance = (samples * (samples - 1)) / 2 / counts.length;
  return Math.abs(equalPairs / byChance - 1) < MAX_RANDOM_DEVIATION;
}

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32LE(value);
  return bytes;
}

/**
 * Unpacks a piece into a new buffer of up to `PIECE_BYTES`.
 *
 * @param name the member's name, for messages
 * @throws `snapshot.badGzip`, `snapshot.badChecksum`, `snapshot.tooLarge`, `snapshot.trailingData`
 */
export function gunzipPiece(name: string, stored: Buffer): Buffer {
  const piece = checkStoredPiece(name, stored);
  let result: unknown;
  try {
    result = inflateRawSync(piece.data, inflateOptions(piece));
  } catch (cause) {
    throw inflateError(piece, cause);
  }
  return checkInflated(piece, result);
}

/** As `gunzipPiece`, on another thread. Do not change `stored` meanwhile. */
export async function gunzipInBackground(name: string, stored: Buffer): Promise<Buffer> {
  const piece = checkStoredPiece(name, stored);
  const inflating = promisify(inflateRaw)(piece.data, inflateOptions(piece));
  const result = await inflating.catch((cause: unknown) => {
    throw inflateError(piece, cause);
  });
  return checkInflated(piece, result);
}

/** Notices any changed bit of a piece, without unpacking it. */
export function checkStoredPiece(name: string, stored: Buffer) {
  const trailerAt = stored.length - TRAILER_BYTES;
  if (trailerAt <= DATA_AT || !stored.subarray(0, HEADER.length).equals(HEADER)) {
    throw snapshotErrors.badGzip({ message: `${name} does not have the gzip header of a piece.` });
  }
  if (stored.readUInt32LE(HEADER.length) !== crc32(stored.subarray(DATA_AT)))
    throw checksumError(name);
  const size = stored.readUInt32LE(trailerAt + 4);
  if (size === 0 || size > PIECE_BYTES) {
    throw snapshotErrors.tooLarge({
      message: `${name} states ${size} bytes; it may have 1 to ${PIECE_BYTES}.`,
    });
  }
  const data = stored.subarray(DATA_AT, trailerAt);
  return { name, data, size, crc: stored.readUInt32LE(trailerAt) };
}

type CheckedPiece = ReturnType<typeof checkStoredPiece>;

function inflateOptions({ size }: CheckedPiece) {
  return { maxOutputLength: size, chunkSize: size + 64, info: true };
}

function checkInflated(piece: CheckedPiece, result: unknown): Buffer {
  const { name, data, size, crc } = piece;
  // Node's types do not know that `info` changes the result.
  const { buffer, engine } = result as { buffer: Buffer; engine: Zlib };
  if (engine.bytesWritten < data.length) {
    throw snapshotErrors.trailingData({ message: `There is extra data after the end of ${name}.` });
  }
  if (buffer.length !== size || crc32(buffer) !== crc) throw checksumError(name);
  return takeOutput(buffer, inflateOptions(piece).chunkSize);
}

function inflateError({ name, size }: CheckedPiece, cause: unknown) {
  const message = `${name} does not unpack to the ${size} bytes that it states.`;
  return snapshotErrors.badGzip({ message, cause });
}

function checksumError(name: string) {
  return snapshotErrors.badChecksum({ message: `${name} does not match its checksum.` });
}

/** Throws `snapshot.bomb` if the pieces of an archive unpack to more than any backup of their size. */
export function assertExpansion(storedBytes: number, unpackedBytes: number): void {
  if (unpackedBytes <= Math.max(FREE_EXPANSION_BYTES, storedBytes * MAX_EXPANSION)) return;
  throw snapshotErrors.bomb({
    message: `${storedBytes} bytes of the backup unpack to ${unpackedBytes}, over ${MAX_EXPANSION} times as many.`,
  });
}

/** Cuts a stream into pieces, and returns the parts of each as `gzipPiece` does. */
export async function* gzipPieces(bytes: AsyncIterable<Buffer>): AsyncGenerator<Buffer[]> {
  const inFlight: Promise<Buffer[]>[] = [];
  let piece = Buffer.allocUnsafe(PIECE_BYTES);
  let fill = 0;
  for await (const chunk of bytes) {
    for (let at = 0; at < chunk.length;) {
      const copied = chunk.copy(piece, fill, at);
      at += copied;
      if ((fill += copied) < PIECE_BYTES) continue;
      if (inFlight.push(gzipPiece(piece, true)) === MAX_PIECES_IN_FLIGHT)
        yield* await Promise.all(inFlight.splice(0, 1));
      [piece, fill] = [Buffer.allocUnsafe(PIECE_BYTES), 0];
    }
  }
  if (fill > 0) inFlight.push(gzipPiece(piece.subarray(0, fill), true));
  yield* await Promise.all(inFlight);
}

/** How much is parsed at once. It can unpack to 1,000 times as much. */
const STEP_BYTES = 16 << 10;

export async function* inSmallSteps(
  stream: AsyncIterable<Buffer>,
): AsyncGenerator<Buffer, undefined> {
  for await (const chunk of stream)
    for (let at = 0; at < chunk.length; at += STEP_BYTES) yield chunk.subarray(at, at + STEP_BYTES);
}
