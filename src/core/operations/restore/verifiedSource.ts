import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import { coreErrors, throwIfCancelled } from '../../errors';
import type { RestorePlan } from '../../model/plan';
import type { ClusterDependencies, ItemisedRequest, RunContext, SnapshotReport } from '../../ports';
import { openHead, openPlain, type StoredSource } from '../storedSource';
import { hashStored } from '../verifySource';

/* A restore writes only the bytes that its plan has verified. The plan's `fingerprint` identifies them. */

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
): Promise<Readable> {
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
  return stream.once('close', () => plain.stream.destroy());
}

/** Opens a backup for an adapter that restores it, and closes what the adapter leaves open. */
export class SourceStreams {
  readonly #opened: Readable[] = [];

  constructor(
    private readonly source: StoredSource,
    private readonly deps: ClusterDependencies,
    private readonly plan: RestorePlan,
    private readonly context: RunContext,
  ) {}

  readonly open: ItemisedRequest['open'] = async (forWriting) => {
    const stream = await this.#streamFor(forWriting);
    this.#opened.push(stream);
    return stream;
  };

  close(): void {
    for (const stream of this.#opened.splice(0)) stream.destroy();
  }

  async #streamFor(forWriting: Parameters<ItemisedRequest['open']>[0]): Promise<Readable> {
    const { source, deps, plan, context } = this;
    if (forWriting === undefined) return openHead(source, deps, context);
    if (forWriting === 'verified') return openVerifiedStream(source, deps, plan, context);
    const { encryptor, decryption } = deps;
    return (await openPlain(source, encryptor, decryption, context, 'Restoring', false)).stream;
  }
}
