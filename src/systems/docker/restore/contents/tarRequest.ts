import { PassThrough, type Readable } from 'node:stream';
import { concatRaw, type RawName, textToRaw } from '../../../../core/util/fileName';
import { asError } from '../../../../core/util/catchErrors';
import { snapshotErrors } from '../../../../archives/snapshotErrors';
import type { EntryNames } from '../../../../archives/tar/renamedEntry';
import type { TarEntry } from '../../../../archives/tar/tarHeaders';
import { HELPER_MOUNT } from '../../helperContainers/helperContainers';

const RAW_MOUNT = textToRaw(HELPER_MOUNT);

/** Gets a signal, because a request that starts after a failure would wait for its body. */
export type SendTar = (body: Readable, failed: AbortSignal) => Promise<void>;

/**
 * Turns an entry's `./…` into `v/…`, because a tar is extracted at `/`. At `/v`, the engine would ignore the entry for the
 * root, reject symbolic links that point outside it, and lose the set-uid bit of hard links (moby pkg/archive Unpack,
 * handleLChmod).
 *
 * @param subject for messages: "The content of volume/node1/data"
 */
export function namesInHelper(
  subject: string,
  entry: TarEntry,
  { path = entry.rawPath, link = entry.rawLink }: EntryNames = {},
): EntryNames {
  const mounted = (name: RawName) => {
    if (name === '.' || name.startsWith('./')) return concatRaw(RAW_MOUNT, name.slice(1));
    throw snapshotErrors.badTar({
      message: `${subject} has an entry that does not begin with "./", as those of an engine do.`,
    });
  };
  return { path: mounted(path), ...(entry.type === 'hardlink' && { link: mounted(link) }) };
}

/** While the engine creates small files, this much of what follows is decrypted and unpacked. */
const AHEAD_BYTES = 4 << 20;

/** Streams one tar to a helper container. After a failure it discards its input, and `end` throws. */
export class TarRequest {
  private readonly body = new PassThrough({ readableHighWaterMark: AHEAD_BYTES });
  private readonly stop = new AbortController();
  private readonly sending: Promise<void>;
  private failure: Error | undefined;
  /** Called when the body has room again, or has been closed. */
  private resumeWriting = (): void => undefined;

  constructor(send: SendTar) {
    // The request that sends the body reports the error.
    this.body.on('error', () => undefined);
    for (const event of ['drain', 'close']) this.body.on(event, () => this.resumeWriting());
    this.sending = send(this.body, this.stop.signal).catch((error: unknown) => this.fail(error));
  }

  async write(chunk: Buffer): Promise<void> {
    if (this.body.destroyed || chunk.length === 0) return;
    if (!this.body.write(chunk))
      await new Promise<void>((resolve) => (this.resumeWriting = resolve));
  }

  /** Waits until the engine has written everything. @throws the first failure */
  async end(): Promise<void> {
    if (!this.body.destroyed) this.body.end();
    await this.sending;
    if (this.failure !== undefined) throw this.failure;
  }

  /** Ends the request. @returns the first failure */
  async abort(error: Error): Promise<Error> {
    this.fail(error);
    await this.sending;
    return this.failure ?? error;
  }

  private fail(error: unknown): void {
    this.failure ??= asError(error);
    this.stop.abort();
    this.body.destroy(this.failure);
  }
}
