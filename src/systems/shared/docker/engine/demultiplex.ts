import { Transform } from 'node:stream';
import type { TransformCallback } from 'node:stream';
import { dockerErrors } from './errors';

const HEADER_BYTES = 8;
/** The engine usually writes frames of up to 32 KiB. A length above this limit is not a real frame. */
const MAX_FRAME_BYTES = 16 * 1024 * 1024;
const HIGH_WATER_MARK = 1024 * 1024;
const BLOCK_BYTES = 256 * 1024;
/** How long a partial block waits for more output. */
const FLUSH_AFTER_MS = 100;
const MAX_ERROR_LENGTH = 2000;

const STDIN = 0;
const STDERR = 2;
/** The stream type for errors of the engine itself. */
const SYSTEM = 3;

/**
 * Splits the output of a container without a TTY (moby pkg/stdcopy). Each frame has an eight-byte header with the
 * stream type in the first byte and the length in the last four. Emits standard output with back-pressure. Small frames
 * are joined, because copying costs less than processing each one downstream.
 */
export class Demultiplexer extends Transform {
  readonly #header = Buffer.alloc(HEADER_BYTES);
  #headerBytes = 0;
  #kind = 0;
  #remainingBytes = 0;
  #engineError = '';
  #block: Buffer | undefined;
  #filled = 0;
  #timer: NodeJS.Timeout | undefined;

  /**
   * @param where the engine, for messages
   * @param stderr called with what the container writes to standard error
   */
  constructor(
    private readonly where: string,
    private readonly stderr: (chunk: Buffer) => void,
  ) {
    super({ readableHighWaterMark: HIGH_WATER_MARK, writableHighWaterMark: HIGH_WATER_MARK });
  }

  override _transform(chunk: Buffer, _: BufferEncoding, done: TransformCallback): void {
    try {
      for (let at = 0; at < chunk.length;) {
        at += this.#remainingBytes > 0 ? this.#readPayload(chunk, at) : this.#readHeader(chunk, at);
      }
      done();
    } catch (error) {
      done(error as Error);
    }
  }

  override _flush(done: TransformCallback): void {
    const isComplete = this.#remainingBytes === 0 && this.#headerBytes === 0;
    this.#flushBlock();
    done(isComplete ? null : this.#badOutputError('output that ends in the middle of a frame'));
  }

  #readPayload(chunk: Buffer, at: number): number {
    const part = chunk.subarray(at, at + this.#remainingBytes);
    this.#remainingBytes -= part.length;
    if (this.#kind === STDERR) this.stderr(part);
    else if (this.#kind !== SYSTEM) this.#appendToBlock(part);
    else {
      this.#engineError += part
        .toString('utf8')
        .slice(0, MAX_ERROR_LENGTH - this.#engineError.length);
      if (this.#remainingBytes === 0) {
        const message = this.#engineError.replace(/\s+/g, ' ').trim();
        throw this.#badOutputError(`a failure in the middle of the output: ${message}`);
      }
    }
    return part.length;
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    clearTimeout(this.#timer);
    done(error);
  }

  #appendToBlock(part: Buffer): void {
    for (let at = 0; at < part.length;) {
      this.#block ??= Buffer.allocUnsafeSlow(BLOCK_BYTES);
      // Flush slow output too, so that progress is visible.
      this.#timer ??= setTimeout(() => this.#flushBlock(), FLUSH_AFTER_MS);
      const bytes = part.copy(this.#block, this.#filled, at);
      at += bytes;
      this.#filled += bytes;
      if (this.#filled === BLOCK_BYTES) this.#flushBlock();
    }
  }

  #flushBlock(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const block = this.#block?.subarray(0, this.#filled);
    this.#block = undefined;
    this.#filled = 0;
    if (block !== undefined && !this.destroyed) this.push(block);
  }

  #readHeader(chunk: Buffer, at: number): number {
    const bytes = chunk.copy(
      this.#header,
      this.#headerBytes,
      at,
      at + HEADER_BYTES - this.#headerBytes,
    );
    this.#headerBytes += bytes;
    if (this.#headerBytes < HEADER_BYTES) return bytes;
    this.#headerBytes = 0;
    this.#kind = this.#header.readUInt8(0);
    this.#remainingBytes = this.#header.readUInt32BE(4);
    const padding = this.#header.readUIntBE(1, 3);
    if (
      this.#kind < STDIN ||
      this.#kind > SYSTEM ||
      padding !== 0 ||
      this.#remainingBytes > MAX_FRAME_BYTES
    ) {
      throw this.#badOutputError('output that is not in frames');
    }
    return bytes;
  }

  #badOutputError(what: string) {
    return dockerErrors.badAnswer({ message: `The engine at ${this.where} gives ${what}.` });
  }
}
