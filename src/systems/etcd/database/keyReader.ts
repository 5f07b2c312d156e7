import type { Readable } from 'node:stream';
import { setImmediate as pause } from 'node:timers/promises';
import type { EncryptedTempFile } from '../../../core/ports';
import { tryParse } from '../../../core/util/catchErrors';
import { snapshotErrors } from '../../../archives/snapshotErrors';
import { type KeyValue, parseKeyValue } from './keyValue';
import { type Snapshot, SnapshotReader } from './snapshotReader';

/** So that a cancellation is noticed. */
const KEYS_BETWEEN_PAUSES = 1000;
/** Of `otherBytes`. A piece ends as soon as it has this many new bytes. */
const PIECE_BYTES = 4 << 20;
/** So that a search finds a text on the border of two pieces. */
const OVERLAP_BYTES = 64 << 10;

/** Reads the values of a snapshot. Only its end shows which values are current, so they wait in a temporary file. */
export class KeyReader extends SnapshotReader {
  #snapshot: Snapshot | undefined;

  constructor(private readonly file: EncryptedTempFile) {
    super((chunk) => file.write(chunk));
  }

  /** Call it instead of `finish`, after the last `push`. Yields the current revision of each key. */
  async *keys(): AsyncGenerator<KeyValue> {
    this.#snapshot = await this.finish();
    for (const [index, { at, size }] of this.#snapshot.keys.entries()) {
      if (index % KEYS_BETWEEN_PAUSES === 0) await pause();
      const bytes = this.#copyOf(at, size);
      const keyValue = tryParse(() => parseKeyValue(bytes));
      if (keyValue === undefined)
        throw snapshotErrors.badRecord({ message: `The key at byte ${at} can't be decoded.` });
      yield keyValue;
    }
  }

  /**
   * After `keys`: yields all other bytes of the database, which have earlier revisions, deleted values, users and
   * members. They are joined to pieces for a search, and each piece begins with the end of the previous one.
   */
  async *otherBytes(): AsyncGenerator<Buffer> {
    if (this.#snapshot === undefined) return;
    let parts: Buffer[] = [];
    let newBytes = 0;
    for (const { at, size } of rangesBetweenKeys(this.#snapshot)) {
      parts.push(this.#copyOf(at, size));
      newBytes += size;
      if (newBytes < PIECE_BYTES) continue;
      const piece = Buffer.concat(parts);
      yield piece;
      parts = [piece.subarray(-OVERLAP_BYTES)];
      newBytes = 0;
      await pause();
    }
    if (newBytes > 0) yield Buffer.concat(parts);
  }

  override destroy(): void {
    super.destroy();
    this.file.close();
  }

  /** A few bytes that stay in memory must not keep a whole page of the file there. */
  #copyOf(at: number, size: number): Buffer {
    return Buffer.from(this.file.read(at, size));
  }
}

interface ByteRange {
  at: number;
  size: number;
}

/** Yields the ranges of the database that no current key occupies, in their order. */
function* rangesBetweenKeys({ keys, size }: Snapshot): Generator<ByteRange> {
  let previousEnd = 0;
  for (const key of keys.toSorted((a, b) => a.at - b.at)) {
    yield* rangesUpToPieceSize(previousEnd, key.at);
    previousEnd = key.at + key.size;
  }
  yield* rangesUpToPieceSize(previousEnd, size);
}

function* rangesUpToPieceSize(start: number, end: number): Generator<ByteRange> {
  for (let at = start; at < end; at += PIECE_BYTES)
    yield { at, size: Math.min(PIECE_BYTES, end - at) };
}

/** Verifies a snapshot, and then returns its keys. It closes the stream and the file. */
export async function* readKeys(
  snapshot: Readable,
  file: EncryptedTempFile,
): AsyncGenerator<KeyValue> {
  const reader = new KeyReader(file);
  try {
    for await (const chunk of snapshot as AsyncIterable<Buffer>) await reader.push(chunk);
    yield* reader.keys();
  } finally {
    reader.destroy();
  }
}
