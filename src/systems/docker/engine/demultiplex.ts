import { Transform, type TransformCallback } from 'node:stream';
import { dockerErrors } from './errors';

const HEADER_BYTES = 8;
/** The engine usually writes frames of up to 32 KiB. A length above this limit is not a real frame. */
const MAX_FRAME_BYTES = 16 * 1024 * 1024;
const HIGH_WATER_MARK = 1024 * 1024;
/** Copying such frames would cost more than passing on each. */
const LARGE_FRAME_BYTES = 8192;
const MAX_ERROR_LENGTH = 2000;

const STDIN = 0;
const STDERR = 2;
/** The stream type for errors of the engine itself. */
const SYSTEM = 3;

/**
 * Splits the output of a container without a TTY (moby pkg/stdcopy). Each frame has an eight-byte header with the
 * stream type in the first byte and the length in the last four. Emits standard output with back-pressure. Small frames
 * of one chunk are joined, because a command that writes line by line makes very many.
 */
export class Demultiplexer extends Transform {
  readonly #header = Buffer.alloc(HEADER_BYTES);
  #headerBytes = 0;
  #kind = 0;
  #remainingBytes = 0;
  #engineError = '';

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
    const output: Buffer[] = [];
    try {
      for (let at = 0; at < chunk.length;) {
        const rest = chunk.subarray(at);
        at += this.#remainingBytes > 0 ? this.#readPayload(rest, output) : this.#readHeader(rest);
      }
      const areLarge = chunk.length >= output.length * LARGE_FRAME_BYTES;
      for (const part of areLarge ? output : [Buffer.concat(output)]) this.push(part);
      done();
    } catch (error) {
      done(error as Error);
    }
  }

  override _flush(done: TransformCallback): void {
    const isComplete = this.#remainingBytes === 0 && this.#headerBytes === 0;
    done(isComplete ? null : this.#badOutputError('output that ends in the middle of a frame'));
  }

  #readPayload(chunk: Buffer, output: Buffer[]): number {
    const part = chunk.subarray(0, this.#remainingBytes);
    this.#remainingBytes -= part.length;
    if (this.#kind === STDERR) this.stderr(part);
    else if (this.#kind !== SYSTEM) output.push(part);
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

  #readHeader(chunk: Buffer): number {
    const bytes = chunk.copy(this.#header, this.#headerBytes);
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
