import { throwIfCancelled } from '../../core/errors';
import type { RunContext } from '../../core/ports';

/** Takes the next part of a file in the caller's process. */
export type WriteBytes = (bytes: Uint8Array) => Promise<void>;

const PART_BYTES = 256 * 1024;
/** Waiting for each part would make the round trip the limit of the rate. */
const MAX_UNCONFIRMED_PARTS = 16;

/** Sends all that `produce` writes to the caller, in order and in limited memory. */
export async function sendBytes(
  write: WriteBytes,
  { signal, progress }: RunContext,
  produce: (write: WriteBytes) => Promise<void>,
): Promise<void> {
  const unconfirmed: Promise<void>[] = [];
  let done = 0;
  await produce(async (bytes) => {
    for (let at = 0; at < bytes.length; at += PART_BYTES) {
      throwIfCancelled(signal);
      const sent = write(bytes.subarray(at, at + PART_BYTES));
      sent.catch(() => undefined);
      if (unconfirmed.push(sent) > MAX_UNCONFIRMED_PARTS) await unconfirmed.shift();
    }
    done += bytes.length;
    progress({ phase: 'Downloading', done, unit: 'bytes' });
  });
  await Promise.all(unconfirmed);
}
