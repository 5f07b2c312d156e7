import { messageOf } from '../../../core/errors';
import { BLOCK, giveBack } from '../../../core/lentBlocks';
import type { Log, Scratch } from '../../../core/ports';
import type { ContentWriter, SwarmArchiveWriter } from '../archive/archiveWriter';

/** How many bytes are read back at once. */
const PIECE = 1 << 16;

/** A content that is spooled and not yet in the archive. */
interface Held {
  writer: () => ContentWriter;
  /** The offset of its first byte in the spool. */
  from: number;
  end?: () => Promise<void>;
}

/**
 * Spools contents to a temporary file as fast as the engine sends them, and writes them to the archive later. So a
 * paused container never waits for the vault, verification or encryption.
 */
export class HeldContents {
  readonly #held: Held[] = [];
  /** Collects small chunks, to avoid many small writes. */
  readonly #gathered = Buffer.allocUnsafe(BLOCK);
  #filled = 0;
  #stored = 0;
  #isPaused: () => boolean = () => false;
  #isHolding = true;

  constructor(
    private readonly archive: Pick<SwarmArchiveWriter, 'content'>,
    private readonly scratch: Scratch,
  ) {}

  /** @returns undefined if there is no temporary file: contents then go straight into the archive */
  static open(
    archive: Pick<SwarmArchiveWriter, 'content'>,
    scratch: (() => Scratch) | undefined,
    log: Pick<Log, 'warn'>,
  ): HeldContents | undefined {
    if (scratch === undefined) return undefined;
    try {
      return new HeldContents(archive, scratch());
    } catch (error) {
      log.warn(`Pauses may take longer: ${messageOf(error)}`);
      return undefined;
    }
  }

  /** False once contents go straight into the archive. */
  get isHolding(): boolean {
    return this.#isHolding;
  }

  /** @returns this spool, or undefined if no container is paused */
  during(isPaused: () => boolean): HeldContents | undefined {
    this.#isPaused = isPaused;
    return isPaused() ? this : undefined;
  }

  /** Like `content` of the archive. While spooling, `end` resolves only after `flush`. */
  content(folder: string): ContentWriter {
    let opened: ContentWriter | undefined;
    const writer = () => (opened ??= this.archive.content(folder));
    const held: Held = { writer, from: this.#size };
    if (this.#isHolding) this.#held.push(held);
    return {
      write: async (chunk) => {
        if (this.#isHolding && this.#isPaused() && (await this.#keep(chunk))) return;
        await this.release();
        await writer().write(chunk);
      },
      end: (problem) => {
        if (!this.#isHolding) return writer().end(problem);
        return new Promise((resolve, reject) => {
          held.end = async () => {
            const ended = writer().end(problem);
            ended.then(resolve, reject);
            await ended;
          };
        });
      },
    };
  }

  /** Writes the spooled contents to the archive. Later data goes there directly. */
  async release(): Promise<void> {
    if (!this.#isHolding) return;
    this.#isHolding = false;
    for (const [index, { writer, from, end }] of this.#held.entries()) {
      const to = this.#held[index + 1]?.from ?? this.#size;
      for (let at = from; at < to;) {
        const piece = this.#read(at, to);
        await writer().write(piece);
        at += piece.length;
      }
      await end?.();
    }
  }

  close(): void {
    this.scratch.close();
  }

  get #size(): number {
    return this.#stored + this.#filled;
  }

  /** @returns false if there is no space for the chunk */
  async #keep(chunk: Uint8Array): Promise<boolean> {
    const bytes = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength);
    try {
      if (bytes.length >= PIECE || this.#filled + bytes.length > BLOCK) {
        const gathered = this.#filled;
        if (gathered > 0) await this.scratch.append(this.#gathered.subarray(0, gathered));
        this.#stored += gathered;
        this.#filled = 0;
      }
      if (bytes.length >= PIECE) {
        await this.scratch.append(bytes);
        this.#stored += bytes.length;
      } else {
        bytes.copy(this.#gathered, this.#filled);
        this.#filled += bytes.length;
      }
    } catch {
      return false;
    }
    giveBack(chunk);
    return true;
  }

  /** Reads the next contiguous range of bytes. */
  #read(from: number, to: number): Buffer {
    if (from >= this.#stored) {
      return this.#gathered.subarray(from - this.#stored, to - this.#stored);
    }
    const end = (Math.floor(from / PIECE) + 1) * PIECE;
    return this.scratch.read(from, Math.min(to, this.#stored, end) - from);
  }
}
