import { openpgpErrors } from './errors';

/** The maximum that is decrypted at once. Each stage of the pipeline may buffer one chunk. */
export const MAX_DECRYPT_CHUNK_BYTES = 1 << 18;

/** Reads bytes from chunks of any size, and copies only when necessary. */
export class ByteSource {
  private buffered: Buffer = Buffer.alloc(0);
  /** Thrown at each later read, because the first reader may be a decompression that has already ended. */
  private failure: { error: unknown } | undefined;
  private readonly chunks: AsyncIterator<Uint8Array>;

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.chunks = chunks[Symbol.asyncIterator]();
  }

  /** Returns the next bytes without consuming them. Returns fewer than `count` only at the end. */
  async peek(count: number): Promise<Buffer> {
    await this.fill(count);
    return this.buffered.subarray(0, count);
  }

  /** @throws `openpgp.damaged` if fewer bytes are left */
  async readExactly(count: number): Promise<Buffer> {
    await this.fill(count);
    if (this.buffered.length < count) throw endsEarlyError();
    return this.take(count);
  }

  /** @throws `openpgp.damaged` at the end */
  async readByte(): Promise<number> {
    return (await this.readExactly(1)).readUInt8(0);
  }

  /** Reads up to `limit` bytes. Returns undefined at the end. */
  async readSome(limit: number): Promise<Buffer | undefined> {
    await this.fill(1);
    return this.buffered.length === 0
      ? undefined
      : this.take(Math.min(limit, this.buffered.length));
  }

  /** Yields the remaining bytes, in chunks of at most `limit` bytes. */
  async *readRest(limit = Infinity): AsyncGenerator<Buffer, void, undefined> {
    for (;;) {
      const chunk = await this.readSome(limit);
      if (chunk === undefined) return;
      yield chunk;
    }
  }

  async close(): Promise<void> {
    await this.chunks.return?.();
  }

  private take(count: number): Buffer {
    const taken = this.buffered.subarray(0, count);
    this.buffered = this.buffered.subarray(count);
    return taken;
  }

  private async fill(count: number): Promise<void> {
    while (this.buffered.length < count) {
      let next;
      try {
        next = await this.chunks.next();
      } catch (error) {
        this.failure = { error };
      }
      if (this.failure !== undefined) throw this.failure.error;
      if (next?.done !== false) return;
      const { buffer, byteOffset, byteLength } = next.value;
      const chunk = Buffer.from(buffer, byteOffset, byteLength);
      this.buffered = this.buffered.length === 0 ? chunk : Buffer.concat([this.buffered, chunk]);
    }
  }
}

export function endsEarlyError() {
  return openpgpErrors.damaged({ message: 'The encrypted file is incomplete: it ends too early.' });
}
