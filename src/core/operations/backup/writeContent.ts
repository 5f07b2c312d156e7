import { PassThrough, Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { BackgroundHash } from '../../util/backgroundHash';
import { defined } from '../../util/defined';
import { coreErrors, hasCode, rewordError, throwIfCancelled } from '../../errors';
import type { IndexUpdate } from '../../index/updateIndex';
import {
  AS_STORED,
  type BackupFolderWriter,
  type BackupSource,
  type ClusterDependencies,
  type ProgressUpdate,
  type RunContext,
  type SnapshotChecker,
  type SnapshotReport,
} from '../../ports';
import { pipeToWriter, readAhead } from '../streams';

/** What is known about a backup once its bytes are in the backup folder. */
export interface WrittenContent {
  report: SnapshotReport;
  /** Of the plain content. `AS_STORED` if the file is not encrypted. */
  contentSha256: string;
  /** The public keys that the file is encrypted for. */
  keyIds: string[];
}

/** How long the encryption waits for the request to the cluster. By then it is sent, and the cluster makes its snapshot. */
const REQUEST_HEAD_START_MS = 400;
/** How far the writing of a pre-encrypted backup may be ahead of its verification. */
const MAX_AHEAD_BYTES = 1 << 20;

/** Verifies the incoming bytes, encrypts them as configured, and writes them. The caller commits. */
export async function writePlain(
  deps: ClusterDependencies,
  pendingSource: Promise<BackupSource>,
  writer: BackupFolderWriter,
  index: IndexUpdate,
  context: RunContext,
): Promise<WrittenContent> {
  const { encryptor, encryption } = deps;
  let checker: SnapshotChecker | undefined;
  // Unencrypted content has the checksum of the stored file, so it needs no second hash.
  const contentHash = encryption.kind === 'none' ? undefined : new BackgroundHash('sha256');
  let report: SnapshotReport | undefined;
  let receivedBytes = 0;

  // The stream ends only after the verification, so that a damaged backup never looks complete.
  async function* verifiedChunks(): AsyncGenerator<Uint8Array> {
    const source = await pendingSource;
    checker = index.listAlong(source.checker ?? deps.format.checker());
    for await (const chunk of readAhead(source.stream) as AsyncIterable<Uint8Array>) {
      throwIfCancelled(context.signal);
      receivedBytes += chunk.length;
      await Promise.all([checker.push(chunk), contentHash?.update(chunk)]);
      context.progress(progressOf(source, receivedBytes));
      yield chunk;
    }
    throwIfCancelled(context.signal);
    report = await checker.finish().catch((error: unknown) => {
      throw withDamageAdvice(error, source);
    });
  }

  try {
    const plain = Readable.from(verifiedChunks());
    let keyIds: string[] = [];
    if (encryption.kind === 'none') {
      await pipeToWriter(plain, writer, context.signal);
    } else {
      // Deriving a key blocks the processor for a moment, so let the request to the cluster go out first.
      await Promise.race([pendingSource.catch(() => undefined), sleep(REQUEST_HEAD_START_MS)]);
      const encrypted = await encryptor.encrypt(plain, encryption);
      keyIds = encrypted.keyIds;
      await pipeToWriter(encrypted.stream, writer, context.signal);
    }
    if (report === undefined) {
      throw coreErrors.unexpected({ message: 'The snapshot ended before it was verified.' });
    }
    return {
      report,
      contentSha256: (await contentHash?.digest()) ?? AS_STORED,
      keyIds,
    };
  } finally {
    checker?.destroy();
  }
}

/**
 * Stores a backup that the cluster has encrypted itself. Its bytes are written unchanged, and a copy of them is
 * decrypted at the same time, because every backup is verified before it counts.
 *
 * @throws `core.needsPassphrase`, `openpgp.*`, `snapshot.*`
 */
export async function writePreEncrypted(
  deps: ClusterDependencies,
  source: BackupSource,
  writer: BackupFolderWriter,
  index: IndexUpdate,
  context: RunContext,
): Promise<WrittenContent> {
  const checker = index.listAlong(source.checker ?? deps.format.checker());
  const contentHash = new BackgroundHash('sha256');
  const toDecrypt = new PassThrough({ highWaterMark: MAX_AHEAD_BYTES });
  // The decryption may end before everything is written. `verification` reports its errors.
  toDecrypt.on('error', () => undefined);
  let onDrain = (): void => undefined;
  for (const event of ['drain', 'close']) toDecrypt.on(event, () => onDrain());
  const waitForRoom = () =>
    new Promise<void>((resolve) => {
      onDrain = resolve;
      if (toDecrypt.destroyed || !toDecrypt.writableNeedDrain) resolve();
    });
  const verify = async (): Promise<SnapshotReport> => {
    try {
      const plain = await deps.encryptor.decrypt(toDecrypt, deps.decryption);
      for await (const chunk of plain as AsyncIterable<Uint8Array>) {
        await Promise.all([checker.push(chunk), contentHash.update(chunk)]);
      }
      return await checker.finish();
    } finally {
      toDecrypt.destroy();
    }
  };
  let cancel: () => void = () => undefined;
  const cancelled = new Promise<void>((resolve) => {
    cancel = resolve;
  });
  // A stuck verification must not delay a cancellation.
  const verification = Promise.race([
    verify(),
    cancelled.then((): never => {
      throw coreErrors.cancelled({ message: 'Cancelled.' });
    }),
  ]);
  // `copiedChunks` awaits it later. Until then, a failure must not count as unhandled.
  verification.catch(() => undefined);
  let receivedBytes = 0;
  async function* copiedChunks(): AsyncGenerator<Uint8Array> {
    for await (const chunk of readAhead(source.stream) as AsyncIterable<Uint8Array>) {
      throwIfCancelled(context.signal);
      receivedBytes += chunk.length;
      if (!toDecrypt.destroyed) toDecrypt.write(chunk);
      await waitForRoom();
      // `toDecrypt` is destroyed early only if the verification has failed. This throws its error.
      if (toDecrypt.destroyed) await verification;
      context.progress(progressOf(source, receivedBytes));
      yield chunk;
    }
    throwIfCancelled(context.signal);
    toDecrypt.end();
    // The stream ends only after the verification.
    await verification;
  }
  const stop = () => {
    cancel();
    toDecrypt.destroy();
  };
  context.signal.addEventListener('abort', stop, { once: true });
  try {
    await pipeToWriter(Readable.from(copiedChunks()), writer, context.signal);
    return { report: await verification, contentSha256: await contentHash.digest(), keyIds: [] };
  } finally {
    context.signal.removeEventListener('abort', stop);
    toDecrypt.destroy();
    checker.destroy();
  }
}

/** Gives damaged content the next step that its cluster type knows. */
function withDamageAdvice(error: unknown, { damageAdvice }: BackupSource): unknown {
  if (!damageAdvice || !hasCode(error, /^snapshot\./)) return error;
  return rewordError(error, () => ({ next: damageAdvice }));
}

function progressOf(source: BackupSource, receivedBytes: number): ProgressUpdate {
  const { size, phase, uncompressedBytes: done = receivedBytes } = source;
  // `size` can be an estimate without the dumps. Once it is exceeded, no total is shown.
  const total = size !== undefined && done <= size ? size : undefined;
  return { phase: phase ?? 'Backing up', done, unit: 'bytes', ...defined({ total }) };
}
