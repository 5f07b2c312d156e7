const SLOWEST = 1024;

/**
 * Detects a stalled transfer. Occasional bytes, which some proxies send to keep a connection open, do not count as
 * progress. Time is counted in checks, so that a busy process does not blame the server.
 */
export class Pace {
  readonly every: number;
  readonly #enough: number;
  #bytes = 0;
  #looks = 0;

  /**
   * @param idle milliseconds that a stall may last, or `Infinity`
   * @param minBytesPerSecond 0 makes any byte count as progress
   */
  constructor(
    private readonly idle: number,
    slowest = SLOWEST,
  ) {
    this.every = Math.max(10, Math.min(1000, idle / 4));
    this.#enough = slowest === 0 ? 0 : (slowest * idle) / 1000;
  }

  /** Call this for each chunk. */
  received(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes >= this.#enough) this.restart();
  }

  /** Call this when the reader resumes, because back-pressure must not count against the server. */
  restart(): void {
    this.#bytes = 0;
    this.#looks = 0;
  }

  /** Call this every `checkIntervalMs` while the reader is waiting for data. */
  hasStalled(): boolean {
    return ++this.#looks * this.every > this.idle;
  }
}
