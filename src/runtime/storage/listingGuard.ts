import { statfs } from 'node:fs/promises';
import { agentErrors } from '../../core/agent/clusterProblem';
import type { Failure } from '../../core/agent/clusterNotifier';
import { failureOf } from '../../core/agent/runs';

/** How long a backup folder on a share or a platform may take to list its backups. */
const LISTING_TIMEOUT_MS = 60_000;

/** A location that does not respond: its error, and the number of calls that have not returned. */
interface HangingLocation {
  error: Failure;
  calls: number;
}

/**
 * Lists backups with a timeout. A call to an unresponsive share can't even be cancelled, so it is abandoned, and no
 * other call to that location starts until it returns. A backup folder is probed before it is listed, so that only one
 * small call hangs instead of one for each cluster. `watch` probes continuously.
 */
export class ListingGuard {
  private readonly hanging = new Map<string, HangingLocation>();
  /** The running probes, by backup folder. */
  private readonly probes = new Map<string, Promise<unknown>>();
  private changed = (): void => undefined;

  /**
   * @param probeServer must reach the backup folder's server: NFS answers most calls from its cache, but not `statfs`
   */
  constructor(
    private readonly timeoutMs = LISTING_TIMEOUT_MS,
    private readonly probeServer: (backupFolder: string) => Promise<unknown> = statfs,
  ) {}

  /**
   * @param location the backup folder, or a name that identifies a platform
   * @throws `agent.vaultSilent`, or what the listing throws
   */
  async listWithTimeout<T>(
    location: string,
    list: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    this.assertResponsive(location);
    return this.runWithTimeout(location, this.timeoutMs, 'did not list its backups', list);
  }

  /**
   * Resolves when the backup folder responds, even with an error.
   *
   * @throws `agent.vaultSilent`
   */
  async probe(backupFolder: string): Promise<void> {
    this.assertResponsive(backupFolder);
    let probing = this.probes.get(backupFolder);
    if (probing === undefined) {
      const ask = () => this.probeServer(backupFolder).catch(() => undefined);
      probing = this.runWithTimeout(
        backupFolder,
        this.timeoutMs / 2,
        'did not respond',
        ask,
      ).finally(() => this.probes.delete(backupFolder));
      this.probes.set(backupFolder, probing);
    }
    await probing;
  }

  /**
   * Probes the backup folders repeatedly. An unresponsive backup folder is detected within two thirds of the timeout.
   *
   * @param changed called when a backup folder stops responding, and when it responds again
   * @returns a function that stops the probing
   */
  watch(backupFolders: () => Iterable<string>, changed: () => void): () => void {
    this.changed = changed;
    const timer = setInterval(() => {
      for (const backupFolder of backupFolders()) this.probe(backupFolder).catch(() => undefined);
    }, this.timeoutMs / 6);
    timer.unref();
    return () => {
      clearInterval(timer);
      this.changed = () => undefined;
    };
  }

  /** Returns the error of a location that does not respond. */
  problemAt(location: string): Failure | undefined {
    return this.hanging.get(location)?.error;
  }

  /** @throws `agent.vaultSilent` while a call to the location hangs */
  assertResponsive(location: string): void {
    const error = this.problemAt(location);
    if (error !== undefined) throw agentErrors.vaultSilent(error);
  }

  private async runWithTimeout<T>(
    location: string,
    limit: number,
    failureText: string,
    work: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const stop = new AbortController();
    let timer: NodeJS.Timeout | undefined;
    const working = work(stop.signal);
    const timedOut = new Promise<never>((_, reject) => {
      timer = setTimeout(() => {
        const message = `${location} ${failureText} within ${limit / 1000} seconds.`;
        const error = agentErrors.vaultSilent({ message });
        this.abandon(location, failureOf(error), working);
        stop.abort();
        reject(error);
      }, limit);
    });
    try {
      return await Promise.race([working, timedOut]);
    } finally {
      clearTimeout(timer);
    }
  }

  /** Marks the location as unresponsive until the hanging call returns. */
  private abandon(location: string, error: Failure, working: Promise<unknown>): void {
    const hanging = this.hanging.get(location) ?? { error, calls: 0 };
    this.hanging.set(location, hanging);
    hanging.calls += 1;
    if (hanging.calls === 1) this.changed();
    const free = () => {
      hanging.calls -= 1;
      if (hanging.calls > 0) return;
      this.hanging.delete(location);
      this.changed();
    };
    working.then(free, free);
  }
}
