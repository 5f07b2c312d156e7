import type { GzipPiece } from '../../core/ports';
import {
  assertExpansion,
  gunzipInBackground,
  gunzipPiece,
  MAX_GZIP_PIECE_BYTES,
  MAX_PIECES_IN_FLIGHT,
} from './gzipPiece';

interface StoredPiece {
  name: string;
  number: number;
  position: GzipPiece;
}

/** Unpacks pieces on other threads while the next ones are read. They are passed on in order, and only during a call. */
export class PieceQueue {
  /** Without it, `add` passes its own piece on. */
  readsAhead = true;
  /** The bytes of the pieces that this process has just packed, by name. These pieces are not unpacked again. */
  readonly justPacked = new Map<string, Buffer>();
  readonly #waiting: { piece: StoredPiece; unpacking: Promise<Buffer> | Buffer }[] = [];
  readonly #buffers: Buffer[] = [];
  #turn = 0;
  #storedBytes = 0;
  #unpackedBytes = 0;

  constructor(private readonly take: (piece: StoredPiece, bytes: Buffer) => void) {}

  /** Returns room to collect the next piece. No thread reads it any more. */
  nextBuffer(length: number): Buffer {
    return (this.#buffers[this.#turn] ??= Buffer.alloc(MAX_GZIP_PIECE_BYTES)).subarray(0, length);
  }

  /** @throws `snapshot.*`, also for an earlier piece */
  async add(piece: StoredPiece, stored: Buffer): Promise<void> {
    const unpack = this.readsAhead ? gunzipInBackground : gunzipPiece;
    const unpacking = this.justPacked.get(piece.name) ?? unpack(piece.name, stored);
    this.justPacked.delete(piece.name);
    // The error is thrown in its turn.
    Promise.resolve(unpacking).catch(() => undefined);
    this.#waiting.push({ piece, unpacking });
    const limit = this.readsAhead ? MAX_PIECES_IN_FLIGHT : 1;
    this.#turn = (this.#turn + 1) % limit;
    await this.drain(limit - 1);
  }

  /** Passes on all but the last `kept` pieces. Nothing follows a damaged piece. */
  async drain(kept = 0): Promise<void> {
    try {
      for (const { piece, unpacking } of this.#waiting.splice(0, this.#waiting.length - kept)) {
        const bytes = await unpacking;
        this.#storedBytes += piece.position.length;
        this.#unpackedBytes += bytes.length;
        assertExpansion(this.#storedBytes, this.#unpackedBytes);
        this.take(piece, bytes);
      }
    } catch (error) {
      this.#waiting.length = 0;
      throw error;
    }
  }
}
