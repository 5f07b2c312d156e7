import type { Readable } from 'node:stream';
import {
  type ErrorFactory,
  hasCode,
  isClusterBackupError,
  throwIfCancelled,
} from '../../../core/errors';
import type { RunContext } from '../../../core/ports';
import { defined } from '../../../core/util/defined';
import { HttpStatusError, type HttpUpload } from '../http/client';

/** Matches errors for a snapshot that the server rejected before changing anything (snapshot/snapshot.go `Read`). */
export const REJECTED_UNCHANGED =
  /failed to decompress|failed to read snapshot|failed checking integrity|unexpected file|hash check|unread uncompressed|temp snapshot|stale not allowed/i;

/** Matches errors for a restore that found no leader to start with, unlike a leader lost during the restore. */
export const NOT_STARTED = /No cluster leader|dial tcp|rpc error getting client/i;

interface SnapshotReceiver {
  where: string;
  send(
    upload: Required<Pick<HttpUpload, 'size' | 'onProgress' | 'signal'>> & { body: Readable },
  ): Promise<unknown>;
  statusError(failure: HttpStatusError): Error;
  /** The connection was closed early, so the cluster is unchanged. */
  notSent: ErrorFactory;
  /** The snapshot may or may not have been applied. */
  unconfirmed: ErrorFactory;
}

/** Uploads a snapshot once, with progress. Its errors say whether the cluster may have changed. */
export async function uploadSnapshot(
  receiver: SnapshotReceiver,
  { stream, size }: { stream: Readable; size: number | undefined },
  { signal, progress }: RunContext,
): Promise<void> {
  const { where } = receiver;
  const sent = { bytes: 0, isComplete: false };
  const onProgress = (bytes: number, isComplete: boolean) => {
    Object.assign(sent, { bytes, isComplete });
    progress(
      isComplete
        ? { phase: 'Waiting for the leader to apply the snapshot' }
        : {
            phase: 'Sending to the cluster',
            done: bytes,
            unit: 'bytes',
            ...defined({ total: size }),
          },
    );
  };
  try {
    await receiver.send({ body: stream, size, onProgress, signal });
  } catch (cause) {
    if (cause instanceof HttpStatusError) throw receiver.statusError(cause);
    if (!sent.isComplete) {
      throwIfCancelled(signal);
      if (sent.bytes === 0 || !hasCode(cause, /^http\.(reset|cut)$/)) throw cause;
      const message = `${where} closed the connection after ${sent.bytes} bytes of the snapshot.`;
      throw receiver.notSent({ message, cause });
    }
    const failed = isClusterBackupError(cause) ? `failed (${cause.message})` : 'failed';
    throw receiver.unconfirmed({
      message: `${where} received the complete snapshot, but waiting for its response ${signal.aborted ? 'was cancelled' : failed}. The snapshot may or may not have been applied.`,
      cause,
    });
  }
}
