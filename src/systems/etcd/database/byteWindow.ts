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

  /** One character for each byte. A snapshot has millions of texts, so this avoids a Buffer for each. */
  text(from: number, length: number): string {
    let at = from - this.#start;
    for (const chunk of this.#chunks) {
      if (at < 0) break;
      if (at + length <= chunk.length) return chunk.toString('latin1', at, at + length);
      at -= chunk.length;
    }
    return this.read(from, length).toString('latin1');
  }

  dropBefore(position: number): void {
    while (this.#start + (this.#chunks[0]?.length ?? Infinity) <= position)
      this.#start += this.#chunks.shift()?.length ?? 0;
  }
}
