import type { Readable } from 'node:stream';
import { setImmediate as pause } from 'node:timers/promises';
import type { EncryptedTempFile } from '../../../core/ports';
import { tryParse } from '../../../core/util/catchErrors';
import { snapshotErrors } from '../../../archives/snapshotErrors';
import { type KeyValue, parseKeyValue } from './keyValue';
import { type Snapshot, SnapshotReader } from './snapshotReader';

/** So that a cancellation is noticed. */
const KEYS_BETWEEN_PAUSES = 1000;
const PIECE_BYTES = 4 << 20;
/** So that a search finds a text on the border of two pieces. */
const OVERLAP_BYTES = 64 << 10;

/** Reads the values of a snapshot. Only its end shows which values are current, so they wait in a temporary file. */
export class KeyReader extends SnapshotReader {
  #snapshot: Snapshot | undefined;

  constructor(private readonly file: EncryptedTempFile) {
    super((chunk) => file.write(chunk));
  }

  /** Replaces `finish`. */
  async *keys(): AsyncGenerator<KeyValue> {
    this.#snapshot = await this.finish();
    for (const [index, { at, size }] of this.#snapshot.keys.entries()) {
      if (index % KEYS_BETWEEN_PAUSES === 0) await pause();
      // A copy, so that a kept key does not keep a page of the file.
      const bytes = Buffer.from(this.file.read(at, size));
      const keyValue = tryParse(() => parseKeyValue(bytes));
      if (keyValue === undefined)
        throw snapshotErrors.badRecord({ message: `The key at byte ${at} can't be decoded.` });
      yield keyValue;
    }
  }

  /** After `keys`: yields all other bytes in pieces. They have earlier revisions, deleted values, users and members. */
  async *rest(): AsyncGenerator<Buffer> {
    const { keys = [], size: end = 0 } = this.#snapshot ?? {};
    let parts: Buffer[] = [];
    let bytes = 0;
    let from = 0;
    for (const { at, size } of [...keys.toSorted((a, b) => a.at - b.at), { at: end, size: 0 }]) {
      for (; from < at; from += PIECE_BYTES) {
        const part = Buffer.from(this.file.read(from, Math.min(PIECE_BYTES, at - from)));
        parts.push(part);
        if ((bytes += part.length) < PIECE_BYTES) continue;
        const piece = Buffer.concat(parts);
        yield piece;
        [parts, bytes] = [[piece.subarray(-OVERLAP_BYTES)], 0];
        await pause();
      }
      from = at + size;
    }
    if (bytes > 0) yield Buffer.concat(parts);
  }

  override destroy(): void {
    super.destroy();
    this.file.close();
  }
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
