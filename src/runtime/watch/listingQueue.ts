/** How long a caller waits for one cluster while others have responded. */
const PATIENCE_MS = 5_000;

interface Listings {
  running?: Promise<void> | undefined;
  /** The listing that starts after the running one. All callers in the meantime share it. */
  queued?: Promise<void> | undefined;
  /** The running listing, or else the last one, has taken too long to wait for it. */
  isSlow?: boolean;
}

/**
 * Lists each cluster on its own, one listing at a time. So a listing never overwrites a newer one, and a cluster that
 * does not respond collects no calls.
 */
export class ListingQueue {
  readonly #listings = new Map<string, Listings>();

  constructor(
    private readonly list: (key: string) => Promise<void>,
    private readonly patienceMs = PATIENCE_MS,
  ) {}

  /** Resolves after a listing that has started at this call or later. */
  run(key: string): Promise<void> {
    const listings = this.#listings.get(key) ?? {};
    this.#listings.set(key, listings);
    const start = () => {
      const started = performance.now();
      listings.queued = undefined;
      return (listings.running = this.list(key).finally(() => {
        listings.running = undefined;
        if (performance.now() - started < this.patienceMs) listings.isSlow = false;
      }));
    };
    if (listings.running === undefined) return listings.queued ?? start();
    return (listings.queued ??= listings.running.then(start, start));
  }

  /**
   * Lists several clusters. Once one is done, it does not wait for those that are slow.
   *
   * @param onListed is also called for these, when they are done
   */
  async runAll(keys: readonly string[], onListed?: (key: string) => void): Promise<void> {
    if (keys.length === 0) return;
    const pending = new Set(keys);
    const runs = keys.map(async (key) => {
      await this.run(key).finally(() => pending.delete(key));
      onListed?.(key);
    });
    await Promise.race(runs);
    const awaited = runs.filter((_, at) => this.#listings.get(keys[at] ?? '')?.isSlow !== true);
    let timer: NodeJS.Timeout | undefined;
    const isLate = await Promise.race([
      Promise.all(awaited.map((run) => run.then(() => timer?.refresh()))).then(() => false),
      new Promise<boolean>((resolve) => (timer = setTimeout(resolve, this.patienceMs, true))),
    ]).finally(() => {
      clearTimeout(timer);
      timer = undefined;
    });
    for (const [key, listings] of this.#listings) listings.isSlow ||= isLate && pending.has(key);
  }
}
