import { PassThrough, Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { BackgroundSha256 } from '../../util/backgroundSha256';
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
  /** SHA-256 of the plain content. */
  content: string;
  keyIds: string[];
}

/** By this time the request has been sent, and the cluster is making its snapshot. */
const REQUEST_HEAD_START_MS = 400;
/** How far writing may be ahead of verifying. */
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
  const content = encryption.kind === 'none' ? undefined : new BackgroundSha256();
  let report: SnapshotReport | undefined;
  let receivedBytes = 0;

  // The stream ends only after the verification, so that a damaged backup never looks complete.
  async function* verifiedChunks(): AsyncGenerator<Uint8Array> {
    const source = await pendingSource;
    checker = index.listAlong(source.checker ?? deps.format.checker());
    for await (const chunk of readAhead(source.stream) as AsyncIterable<Uint8Array>) {
      throwIfCancelled(context.signal);
      receivedBytes += chunk.length;
      await Promise.all([checker.push(chunk), content?.update(chunk)]);
      context.progress(progressOf(source, receivedBytes));
      yield chunk;
    }
    throwIfCancelled(context.signal);
    report = await checker.finish().catch((error: unknown) => {
      const { damageAdvice: next } = source;
      throw next && hasCode(error, /^snapshot\./) ? rewordError(error, () => ({ next })) : error;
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
      content: (await content?.digest()) ?? AS_STORED,
      keyIds,
    };
  } finally {
    checker?.destroy();
  }
}

/**
 * Stores an OpenPGP message unchanged, and decrypts it in parallel: every backup is verified before it counts.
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
  const content = new BackgroundSha256();
  const message = new PassThrough({ highWaterMark: MAX_AHEAD_BYTES });
  // The decryption may end before everything is written. `reading` reports its errors.
  message.on('error', () => undefined);
  let onDrain = (): void => undefined;
  for (const event of ['drain', 'close']) message.on(event, () => onDrain());
  const read = async (): Promise<SnapshotReport> => {
    try {
      const plain = await deps.encryptor.decrypt(message, deps.decryption);
      for await (const chunk of plain as AsyncIterable<Uint8Array>) {
        await Promise.all([checker.push(chunk), content.update(chunk)]);
      }
      return await checker.finish();
    } finally {
      message.destroy();
    }
  };
  let cancel: () => void = () => undefined;
  const cancelled = new Promise<void>((resolve) => (cancel = resolve));
  // A stuck verification must not delay a cancellation.
  const reading = Promise.race([
    read(),
    cancelled.then((): never => {
      throw coreErrors.cancelled({ message: 'Cancelled.' });
    }),
  ]);
  reading.catch(() => undefined);
  let receivedBytes = 0;
  async function* teedChunks(): AsyncGenerator<Uint8Array> {
    for await (const chunk of readAhead(source.stream) as AsyncIterable<Uint8Array>) {
      throwIfCancelled(context.signal);
      receivedBytes += chunk.length;
      if (!message.destroyed && !message.write(chunk)) {
        await new Promise<void>((resolve) => {
          onDrain = resolve;
          if (message.destroyed || !message.writableNeedDrain) resolve();
        });
      }
      // The message is destroyed early only if it can't be decrypted or is damaged.
      if (message.destroyed) await reading;
      context.progress(progressOf(source, receivedBytes));
      yield chunk;
    }
    throwIfCancelled(context.signal);
    message.end();
    // The stream ends only after the verification.
    await reading;
  }
  const stop = () => {
    cancel();
    message.destroy();
  };
  context.signal.addEventListener('abort', stop, { once: true });
  try {
    await pipeToWriter(Readable.from(teedChunks()), writer, context.signal);
    return { report: await reading, content: await content.digest(), keyIds: [] };
  } finally {
    context.signal.removeEventListener('abort', stop);
    message.destroy();
    checker.destroy();
  }
}

function progressOf(source: BackupSource, receivedBytes: number): ProgressUpdate {
  const { size, phase, uncompressedBytes: done = receivedBytes } = source;
  // The size can be an estimate, which lacks the dumps.
  const total = size !== undefined && done <= size ? size : undefined;
  return { phase: phase ?? 'Backing up', done, unit: 'bytes', ...defined({ total }) };
}
