/** The part of a stream that is still needed, addressed by positions in the stream. */
export class ByteWindow {
  readonly #chunks: Buffer[] = [];
  #start = 0;
  end = 0;

  push(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.end += chunk.length;
  }

  /** Copies only if the range spans chunks. */
  read(from: number, length: number): Buffer {
    const parts = [];
    let at = from - this.#start;
    for (const chunk of this.#chunks) {
      if (at >= 0 && at + length <= chunk.length) return chunk.subarray(at, at + length);
      if (at + length <= 0) break;
      if (at < chunk.length) parts.push(chunk.subarray(Math.max(at, 0), at + length));
      at -= chunk.length;
    }
    return Buffer.concat(parts);
  }

  dropBefore(position: number): void {
    while (this.#start + (this.#chunks[0]?.length ?? Infinity) <= position)
      this.#start += this.#chunks.shift()?.length ?? 0;
  }
}
