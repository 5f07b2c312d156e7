import assert from 'node:assert/strict';
import { ContentsReader } from '../../../src/core/contents/contentsReader';
import { isClusterBackupError } from '../../../src/core/errors';
import type {
  Contents,
  EncryptedTempFile,
  ReadPlainRanges,
  SnapshotChecker,
  SnapshotFormat,
  SnapshotReport,
} from '../../../src/core/ports';
import { consulFormat } from '../../../src/systems/consul/snapshotFormat';

export interface ReadOutcome {
  report?: SnapshotReport;
  /** The error code, if the snapshot was rejected. */
  code?: string;
  message?: string;
  partial: SnapshotReport;
}

/**
 * Reads a snapshot in chunks that cycle through `sizes`, and asserts that the checker and the contents reader agree. A
 * rejection is returned, not thrown.
 */
export async function read(
  bytes: Uint8Array,
  sizes: readonly number[] = [65_536],
): Promise<ReadOutcome> {
  const checked = await readWith(consulFormat.checker(), bytes, sizes);
  const browsed = await readWith(memoryReader(consulFormat, bytes), bytes, sizes);
  assert.deepEqual(browsed, checked);
  return checked;
}

/** Returns the browsable contents of a snapshot. */
export async function contentsOf(
  bytes: Uint8Array,
  format: SnapshotFormat = consulFormat,
): Promise<Contents> {
  const reader = memoryReader(format, bytes);
  await reader.push(bytes);
  await reader.finish();
  return reader.contents();
}

/** Returns a reader for these bytes that needs no disk. */
export function memoryReader(
  format: SnapshotFormat,
  bytes: Uint8Array,
  keepsRaw = false,
): ContentsReader {
  const plain: ReadPlainRanges = async (ranges) => {
    for await (const { from, into } of ranges) into.set(bytes.subarray(from, from + into.length));
  };
  return new ContentsReader(format, memoryTempFile(), plain, { raw: keepsRaw });
}

/** An unencrypted in-memory replacement for the encrypted temporary file. */
export function memoryTempFile(): EncryptedTempFile {
  let all = Buffer.alloc(0);
  let size = 0;
  const write = (bytes: Buffer): void => {
    if (size + bytes.length > all.length) all = Buffer.concat([all], 2 * (size + bytes.length));
    size += bytes.copy(all, size);
  };
  return {
    write,
    append: (bytes) => {
      write(bytes);
      return Promise.resolve();
    },
    read: (offset, length) => all.subarray(offset, Math.min(size, offset + length)),
    close: () => undefined,
  };
}

async function readWith(
  checker: SnapshotChecker,
  bytes: Uint8Array,
  sizes: readonly number[],
): Promise<ReadOutcome> {
  try {
    for (let at = 0, i = 0; at < bytes.length; i++) {
      const size = sizes[i % sizes.length] ?? bytes.length;
      await checker.push(bytes.subarray(at, at + size));
      at += size;
    }
    const report = await checker.finish();
    return { report, partial: await checker.partial() };
  } catch (error) {
    if (!isClusterBackupError(error)) throw error;
    return { code: error.code, message: error.message, partial: await checker.partial() };
  } finally {
    checker.destroy();
  }
}
