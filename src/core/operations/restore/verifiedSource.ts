import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import { coreErrors, throwIfCancelled } from '../../errors';
import type { RestorePlan } from '../../model/plan';
import type { ClusterDependencies, RunContext, SnapshotReport } from '../../ports';
import { openPlain, type StoredSource } from '../storedSource';
import { hashStored } from '../verifySource';

/* A restore writes only the bytes that its plan has verified. The plan's `fingerprint` identifies them. */

/** A backup's plain bytes. If they are not those of the plan, the stream fails instead of ending. */
export interface VerifiedStream {
  stream: Readable;
  close: () => void;
}

/** Identifies the exact bytes and the cluster of a plan. */
export function planFingerprint(
  storedSha256: string,
  content: SnapshotReport,
  deps: ClusterDependencies,
): string {
  return createHash('sha256')
    .update(JSON.stringify([storedSha256, content.identity.id, content.totalSize, deps.name]))
    .digest('hex');
}

/** Compares the checksum of the whole backup with the plan, which has verified the rest. */
export async function assertSourceUnchanged(
  source: StoredSource,
  deps: ClusterDependencies,
  plan: RestorePlan,
  context: RunContext,
): Promise<void> {
  const { sha256 } = await hashStored(source, 'Verifying', context);
  if (planFingerprint(sha256, plan.content, deps) === plan.fingerprint) return;
  throw coreErrors.planChanged({
    message: `${source.name} has changed since the plan was made. Nothing was changed.`,
    next: 'Restore again, which verifies the backup and makes a new plan.',
  });
}

/**
 * Streams the backup's plain bytes. The stream ends only if they match the plan. Their format was verified when the
 * plan was made.
 */
export async function openVerifiedStream(
  source: StoredSource,
  deps: ClusterDependencies,
  plan: RestorePlan,
  context: RunContext,
): Promise<VerifiedStream> {
  const plain = await openPlain(source, deps.encryptor, deps.decryption, context, 'Restoring');

  async function* verifiedChunks(): AsyncGenerator<Uint8Array> {
    // Hold back one chunk, so that the last one is sent only after the comparison.
    let lastChunk: Uint8Array | undefined;
    for await (const chunk of plain.stream as AsyncIterable<Uint8Array>) {
      throwIfCancelled(context.signal);
      if (lastChunk !== undefined) yield lastChunk;
      lastChunk = chunk;
    }
    if (planFingerprint(await plain.storedSha256(), plan.content, deps) !== plan.fingerprint) {
      throw coreErrors.planChanged({
        message: `${source.name} has changed since the plan was made, so the restore was stopped.`,
      });
    }
    throwIfCancelled(context.signal);
    if (lastChunk !== undefined) yield lastChunk;
  }

  // Keep the buffer small: long-lived buffers cause full collections in V8.
  const stream = Readable.from(verifiedChunks(), { objectMode: false, highWaterMark: 1 << 18 });
  const close = (): void => {
    stream.destroy();
    plain.stream.destroy();
  };
  return { stream, close };
}

/** As `openVerifiedStream` without the checksum, for an adapter with `comparesContent`. */
export async function openPlainStream(
  source: StoredSource,
  { encryptor, decryption }: ClusterDependencies,
  context: RunContext,
): Promise<VerifiedStream> {
  const { stream } = await openPlain(source, encryptor, decryption, context, 'Restoring', false);
  return { stream, close: () => stream.destroy() };
}
