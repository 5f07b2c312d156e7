import { PassThrough, type Readable } from 'node:stream';
import { asError } from '../../../../core/util/catchErrors';
import { HELPER_MOUNT } from '../../helperContainers/helperContainers';
import { TopFolderRenamer } from './topFolderRenamer';

/** Gets a signal, because a request that starts after a failure would wait for its body. */
export type SendTar = (body: Readable, failed: AbortSignal) => Promise<void>;

/** Streams one tar to a helper container. After a failure it discards its input, and `end` throws. */
export class TarRequest {
  private readonly body = new PassThrough({ highWaterMark: 1 << 18 });
  private readonly stop = new AbortController();
  private readonly renamer: TopFolderRenamer;
  private readonly sending: Promise<void>;
  private failure: Error | undefined;
  /** Called when the body has room again, or has been closed. */
  private resumeWriting = (): void => undefined;

  /** @param subject for messages: "The content of volume/node1/data" */
  constructor(subject: string, send: SendTar) {
    this.renamer = new TopFolderRenamer(HELPER_MOUNT, subject);
    // The request that sends the body reports the error.
    this.body.on('error', () => undefined);
    for (const event of ['drain', 'close']) this.body.on(event, () => this.resumeWriting());
    this.sending = send(this.body, this.stop.signal).catch((error: unknown) => this.fail(error));
  }

  async write(chunk: Buffer): Promise<void> {
    if (this.body.destroyed || chunk.length === 0) return;
    try {
      // Joined, because small files have hundreds of headers in a chunk, and each write is sent on its own.
      if (!this.body.write(Buffer.concat(this.renamer.push(chunk))))
        await new Promise<void>((resolve) => (this.resumeWriting = resolve));
    } catch (error) {
      this.fail(error);
    }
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
