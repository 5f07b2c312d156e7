const MIN_BYTES_PER_SECOND = 1024;

/**
 * Detects a stalled transfer. Occasional bytes, which some proxies send to keep a connection open, do not count as
 * progress. Time is counted in checks, so that a busy process does not blame the server.
 */
export class StallDetector {
  readonly checkIntervalMs: number;
  readonly #minBytes: number;
  #bytes = 0;
  #checks = 0;

  /**
   * @param idle milliseconds that a stall may last, or `Infinity`
   * @param minBytesPerSecond 0 makes any byte count as progress
   */
  constructor(
    private readonly idle: number,
    minBytesPerSecond = MIN_BYTES_PER_SECOND,
  ) {
    this.checkIntervalMs = Math.max(10, Math.min(1000, idle / 4));
    this.#minBytes = minBytesPerSecond === 0 ? 0 : (minBytesPerSecond * idle) / 1000;
  }

  /** Call this for each chunk. */
  received(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes >= this.#minBytes) this.restart();
  }

  /** Call this when the reader resumes, because back-pressure must not count against the server. */
  restart(): void {
    this.#bytes = 0;
    this.#checks = 0;
  }

  /** Call this every `checkIntervalMs` while the reader is waiting for data. */
  hasStalled(): boolean {
    return ++this.#checks * this.checkIntervalMs > this.idle;
  }
}
