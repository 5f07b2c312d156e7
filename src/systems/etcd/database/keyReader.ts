import type { Readable } from 'node:stream';
import { setImmediate as pause } from 'node:timers/promises';
import type { EncryptedTempFile } from '../../../core/ports';
import { tryParse } from '../../../core/util/catchErrors';
import { snapshotErrors } from '../../shared/snapshotErrors';
import { parseKeyValue } from './keyValue';
import type { KeyValue } from './keyValue';
import { SnapshotReader } from './snapshotReader';

/** So that a cancellation is noticed. */
const KEYS_BETWEEN_PAUSES = 1000;

/** Reads the values of a snapshot. Only its end shows which values are current, so they wait in a temporary file. */
export class KeyReader extends SnapshotReader {
  constructor(private readonly file: EncryptedTempFile) {
    super((chunk) => file.write(chunk));
  }

  /** Replaces `finish`. */
  async *keys(): AsyncGenerator<KeyValue> {
    for (const [index, { at, size }] of (await this.finish()).keys.entries()) {
      if (index % KEYS_BETWEEN_PAUSES === 0) await pause();
      // A copy, so that a kept key does not keep a page of the file.
      const bytes = Buffer.from(this.file.read(at, size));
      const keyValue = tryParse(() => parseKeyValue(bytes));
      if (keyValue === undefined)
        throw snapshotErrors.badRecord({ message: `The key at byte ${at} can't be decoded.` });
      yield keyValue;
    }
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
