import { statfs } from 'node:fs/promises';
import { agentErrors } from '../../core/agent/problem';
import type { Failure } from '../../core/agent/noticeBook';
import { failureOf } from '../../core/agent/runs';

/** How long a vault on a share or a platform may take to list its backups. */
const LIMIT_MS = 60_000;

/** A location that does not respond: its error, and the number of calls that have not returned. */
interface Hanging {
  error: Failure;
  calls: number;
}

/**
 * Lists backups with a timeout. A call to an unresponsive share can't even be cancelled, so it is abandoned, and no
 * other call to that location starts until it returns. A vault is probed before it is listed, so that only one small
 * call hangs instead of one for each cluster. `watch` probes continuously.
 */
export class Listings {
  private readonly hanging = new Map<string, Hanging>();
  /** The running probes, by vault. */
  private readonly asked = new Map<string, Promise<unknown>>();
  private changed = (): void => undefined;

  /** @param probeServer must reach the vault's server: NFS answers most calls from its cache, but not `statfs` */
  constructor(
    private readonly limit = LIMIT_MS,
    private readonly ask: (vault: string) => Promise<unknown> = statfs,
  ) {}

  /**
   * @param location the vault's folder, or a name that identifies a platform
   * @throws `agent.vaultSilent`, or what the listing throws
   */
  async within<T>(place: string, list: (signal: AbortSignal) => Promise<T>): Promise<T> {
    this.refuseHanging(place);
    return this.limited(place, this.limit, 'did not list its backups', list);
  }

  /**
   * Resolves when the vault responds, even with an error.
   *
   * @throws `agent.vaultSilent`
   */
  async answers(vault: string): Promise<void> {
    this.refuseHanging(vault);
    let asked = this.asked.get(vault);
    if (asked === undefined) {
      const ask = () => this.ask(vault).catch(() => undefined);
      asked = this.limited(vault, this.limit / 2, 'did not respond', ask).finally(() =>
        this.asked.delete(vault),
      );
      this.asked.set(vault, asked);
    }
    await asked;
  }

  /**
   * Probes the vaults repeatedly. An unresponsive vault is detected within two thirds of the timeout.
   *
   * @param changed called when a vault stops responding, and when it responds again
   * @returns a function that stops the probing
   */
  watch(vaults: () => Iterable<string>, changed: () => void): () => void {
    this.changed = changed;
    const timer = setInterval(() => {
      for (const vault of vaults()) this.answers(vault).catch(() => undefined);
    }, this.limit / 6);
    timer.unref();
    return () => {
      clearInterval(timer);
      this.changed = () => undefined;
    };
  }

  /** Returns the error of a location that does not respond. */
  problemAt(place: string): Failure | undefined {
    return this.hanging.get(place)?.error;
  }

  /** @throws `agent.vaultSilent` while a call to the location hangs */
  refuseHanging(place: string): void {
    const error = this.problemAt(place);
    if (error !== undefined) throw agentErrors.vaultSilent(error);
  }

  private async limited<T>(
    place: string,
    limit: number,
    what: string,
    work: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const stop = new AbortController();
    let timer: NodeJS.Timeout | undefined;
    const working = work(stop.signal);
    const late = new Promise<never>((_, reject) => {
      timer = setTimeout(() => {
        const message = `${place} ${what} within ${limit / 1000} seconds.`;
        const error = agentErrors.vaultSilent({ message });
        this.leave(place, failureOf(error), working);
        stop.abort();
        reject(error);
      }, limit);
    });
    try {
      return await Promise.race([working, late]);
    } finally {
      clearTimeout(timer);
    }
  }

  /** Marks the location as unresponsive until the hanging call returns. */
  private leave(place: string, error: Failure, working: Promise<unknown>): void {
    const hanging = this.hanging.get(place) ?? { error, calls: 0 };
    this.hanging.set(place, hanging);
    hanging.calls += 1;
    if (hanging.calls === 1) this.changed();
    const free = () => {
      hanging.calls -= 1;
      if (hanging.calls > 0) return;
      this.hanging.delete(place);
      this.changed();
    };
    working.then(free, free);
  }
}
