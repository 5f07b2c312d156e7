import type { ClusterEntry } from '../cluster/clusterEntry';
import { locationsOf } from '../../core/copies/copyAddress';
import type { BackupSources } from '../../core/backups/backupList';
import { type ErrorInfo, fromErrorInfo, toErrorInfo } from '../../core/errors';

type Cluster = Pick<ClusterEntry['config'], 'name' | 'backupFolder' | 'policy'>;
type Copies = Awaited<ReturnType<BackupSources['listLocation']>>;

export type ListLocation = (request: {
  backupFolder: string;
  cluster: string;
  at: string;
}) => Promise<Copies>;

interface Listing {
  /** Undefined until the location has responded once. */
  last?: { copies: Copies & { gone?: string[]; isOnSameDisk?: boolean } } | { error: ErrorInfo };
  /** When the last request ended, in milliseconds since 1970. */
  ended?: number;
  /** The cluster's verdict depends on the location. */
  isNeeded?: boolean;
  /** It has responded since then. */
  isCurrent?: boolean;
  running?: Promise<void> | undefined;
  /** The request that starts after the running one. All callers in the meantime share it. */
  queued?: Promise<void> | undefined;
}

/** The last response of each location for copies. Requests run in the background. */
export class LocationListings {
  readonly #listings = new Map<string, Listing>();

  /** @param onResponse called after each request, whatever its result */
  constructor(
    private readonly list: ListLocation,
    private readonly onResponse: (cluster: Cluster) => Promise<void>,
  ) {}

  /** Returns at once what a location responded last: no copies if it has not responded yet. */
  last(cluster: Cluster, at: string): Promise<Copies> {
    const { last = { copies: { files: [], problems: [] } } } = this.#listingOf(cluster, at);
    return 'error' in last
      ? Promise.reject(fromErrorInfo(last.error))
      : Promise.resolve(last.copies);
  }

  /** See `ClusterEntry.goneCopies`. */
  goneCopies(cluster: Cluster): Map<string, string[]> {
    return new Map(
      locationsOf(cluster).flatMap((at) => {
        const { last } = this.#listingOf(cluster, at);
        const gone = last && 'copies' in last ? (last.copies.gone ?? []) : [];
        return gone.length === 0 ? [] : [[at, gone]];
      }),
    );
  }

  /** See `ClusterEntry.sameDisk`. */
  sameDisk(cluster: Cluster): string[] {
    return locationsOf(cluster).filter((at) => {
      const { last } = this.#listingOf(cluster, at);
      return last && 'copies' in last && last.copies.isOnSameDisk;
    });
  }

  /** Whether a verdict has to wait for a location. A response from before the verdict depended on it may lack copies. */
  areAwaited(cluster: Cluster, isNeeded: boolean): boolean {
    const listings = locationsOf(cluster).map((at) => this.#listingOf(cluster, at));
    const outdated = listings.filter((one) => isNeeded && !one.isNeeded && one.last !== undefined);
    for (const listing of listings) listing.isNeeded = isNeeded;
    for (const listing of outdated) listing.isCurrent = false;
    if (outdated.length > 0) void this.refresh(cluster);
    return isNeeded && listings.some(({ isCurrent }) => !isCurrent);
  }

  /** Lists a cluster's locations again, except those that have responded within `maxAgeMs`. Never rejects. */
  async refresh(cluster: Cluster, maxAgeMs = 0): Promise<void> {
    await Promise.all(
      locationsOf(cluster).map(async (at) => {
        const listing = this.#listingOf(cluster, at);
        if (Math.abs(Date.now() - (listing.ended ?? 0)) < maxAgeMs) return;
        const start = () => {
          listing.queued = undefined;
          listing.running = this.#request(cluster, at, listing);
          return listing.running;
        };
        if (listing.running === undefined) await (listing.queued ?? start());
        // The location may have changed since the running request began.
        else if (maxAgeMs === 0) await (listing.queued ??= listing.running.then(start));
      }),
    );
  }

  async #request(cluster: Cluster, at: string, listing: Listing): Promise<void> {
    const { name, backupFolder } = cluster;
    try {
      const copies = await this.list({ backupFolder, cluster: name, at });
      listing.last = { copies };
    } catch (error) {
      listing.last = { error: toErrorInfo(error) };
    }
    listing.ended = Date.now();
    listing.isCurrent = true;
    listing.running = undefined;
    await this.onResponse(cluster);
  }

  #listingOf({ backupFolder, name }: Cluster, at: string): Listing {
    const key = JSON.stringify([backupFolder, name, at]);
    const listing = this.#listings.get(key) ?? {};
    this.#listings.set(key, listing);
    return listing;
  }
}
