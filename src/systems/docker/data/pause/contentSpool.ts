import { messageOf } from '../../../../core/errors';
import type { Log, EncryptedTempFile } from '../../../../core/ports';
import type { ContentWriter, SwarmArchiveWriter } from '../../archive/archiveWriter';

/** How many bytes are read back at once. */
const CHUNK_BYTES = 1 << 16;

/** A content that is spooled and not yet in the archive. */
interface SpooledContent {
  writer: () => ContentWriter;
  /** The offset of its first byte in the spool. */
  from: number;
  end?: () => Promise<void>;
}

/**
 * Spools contents to a temporary file as fast as the engine sends them, and writes them to the archive later. So a
 * paused container never waits for the backup folder, verification or encryption.
 */
export class ContentSpool {
  readonly #spooled: SpooledContent[] = [];
  #size = 0;
  #isPaused: () => boolean = () => false;
  #isSpooling = true;

  constructor(
    private readonly archive: Pick<SwarmArchiveWriter, 'content'>,
    private readonly tempFile: EncryptedTempFile,
  ) {}

  /** @returns undefined if there is no temporary file: contents then go straight into the archive */
  static open(
    archive: Pick<SwarmArchiveWriter, 'content'>,
    tempFile: (() => EncryptedTempFile) | undefined,
    log: Pick<Log, 'warn'>,
  ): ContentSpool | undefined {
    if (tempFile === undefined) return undefined;
    try {
      return new ContentSpool(archive, tempFile());
    } catch (error) {
      log.warn(`Pauses may take longer: ${messageOf(error)}`);
      return undefined;
    }
  }

  /** False once contents go straight into the archive. */
  get isSpooling(): boolean {
    return this.#isSpooling;
  }

  /** @returns this spool, or undefined if no container is paused */
  whilePaused(isPaused: () => boolean): ContentSpool | undefined {
    this.#isPaused = isPaused;
    return isPaused() ? this : undefined;
  }

  /** Like `content` of the archive. While spooling, `end` resolves only after `flush`. */
  content(folder: string): ContentWriter {
    let opened: ContentWriter | undefined;
    const writer = () => (opened ??= this.archive.content(folder));
    const spooled: SpooledContent = { writer, from: this.#size };
    if (this.#isSpooling) this.#spooled.push(spooled);
    return {
      write: async (chunk) => {
        if (this.#isSpooling && this.#isPaused() && (await this.#spool(chunk))) return;
        await this.flush();
        await writer().write(chunk);
      },
      end: (problem) => {
        if (!this.#isSpooling) return writer().end(problem);
        return new Promise((resolve, reject) => {
          spooled.end = async () => {
            const ended = writer().end(problem);
            ended.then(resolve, reject);
            await ended;
          };
        });
      },
    };
  }

  /** Writes the spooled contents to the archive. Later data goes there directly. */
  async flush(): Promise<void> {
    if (!this.#isSpooling) return;
    this.#isSpooling = false;
    for (const [index, { writer, from, end }] of this.#spooled.entries()) {
      const to = this.#spooled[index + 1]?.from ?? this.#size;
      for (let at = from; at < to; at += CHUNK_BYTES) {
        await writer().write(this.tempFile.read(at, Math.min(CHUNK_BYTES, to - at)));
      }
      await end?.();
    }
  }

  close(): void {
    this.tempFile.close();
  }

  /** @returns false if there is no space for the chunk */
  async #spool(chunk: Uint8Array): Promise<boolean> {
    try {
      await this.tempFile.append(Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength));
    } catch {
      return false;
    }
    this.#size += chunk.length;
    return true;
  }
}
