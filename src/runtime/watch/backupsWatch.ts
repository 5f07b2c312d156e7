import { isDeepStrictEqual } from 'node:util';
import type { LocalBackupFolder } from '../../backupFolder/backupFolder';
import { backupFolderErrors } from '../../host/fs/errors';
import type { FolderWatch } from '../../backupFolder/watch';
import { isStored } from '../../core/backups/backup';
import type { BackupList } from '../../core/backups/backupList';
import type { ClusterConfig } from '../../core/config/parse';
import { type ErrorInfo, messageOf, toErrorInfo } from '../../core/errors';
import type { RunContext } from '../../core/ports';
import { applicableEntries } from '../../core/model/sheet';
import { backupsOfCluster } from '../cluster/clusterBackups';
import { backupFolderErrorOf } from '../cluster/clusterEntry';
import { readObservations } from '../cluster/observations';
import { FolderProbes } from './folderProbes';
import { SentList } from './listChanges';
import { ListingQueue } from './listingQueue';
import { ListingTurns } from './listingTurns';
import { type ListLocation, LocationListings } from './locationListings';
import { type MachineUpdate, type SentBackup, listingKeyOf, toSentBackup } from './updates';
import { thisMachine } from '../../host/environment/thisMachine';
/** Other processes change the locations too, so a health check lists them again after this time. */
const MAX_COPIES_AGE_MS = 15 * 60_000;
/** A file may still be being copied into a backup folder, so the clean-up waits until the changes stop. */
const QUIET_MS = 3_000;
/** A larger message would stall the editor. */
const BACKUPS_PER_UPDATE = 100;

export interface BackupsWatchParts {
  /** Resolves when the mirror has the update. Never rejects. */
  send: (update: MachineUpdate) => Promise<void>;
  openFolder: (folder: string) => LocalBackupFolder;
  listLocation: ListLocation;
  cleanUp: (request: {
    backupFolder: string;
    clusters: ClusterConfig[];
  }) => Promise<{ adopted: string[]; removed: string[] }>;
}

interface WatchedCluster {
  config: ClusterConfig;
  sent: SentList<SentBackup>;
  list?: BackupList;
  /** Its newest restorable backup may be a copy, or another process may make its copies again. */
  needsCopies?: boolean;
}

/** Watches the backup folders and locations of a machine's clusters, and sends what changes, until the context is aborted. */
export class BackupsWatch {
  /** By `listingKeyOf`. */
  #clusters = new Map<string, WatchedCluster>();
  readonly #folders = new Map<string, { backupFolder: LocalBackupFolder; watcher: FolderWatch }>();
  readonly #locations: LocationListings;
  readonly #queue = new ListingQueue((key) => this.#listInTurn(key));
  /** By backup folder, so that a slow share delays no other folder. */
  readonly #turns = new Map<string | undefined, ListingTurns>();
  readonly #probes = new FolderProbes(() => void this.refresh());
  #quiet: NodeJS.Timeout | undefined;

  constructor(
    private readonly parts: BackupsWatchParts,
    private readonly context: RunContext,
  ) {
    this.#locations = new LocationListings(parts.listLocation, async ({ name, backupFolder }) => {
      const clusters = this.#configsIn(backupFolder).filter((config) => config.name === name);
      await Promise.all(clusters.map((config) => this.#queue.run(listingKeyOf(config))));
    });
    context.signal.addEventListener('abort', () => this.setClusters([]));
  }

  setClusters(configs: readonly ClusterConfig[]): void {
    const before = this.#clusters;
    this.#clusters = new Map();
    for (const config of this.context.signal.aborted ? [] : configs) {
      const key = listingKeyOf(config);
      this.#clusters.set(key, { sent: new SentList(), ...before.get(key), config });
    }
    for (const [folder, { watcher }] of this.#folders) {
      if (this.#configsIn(folder).length > 0) continue;
      watcher.dispose();
      this.#folders.delete(folder);
    }
  }

  /**
   * Resolves when the backup folders that respond are listed. The locations follow.
   *
   * @param only the other clusters are listed only if their folders have changed
   */
  refresh(only?: string): Promise<void> {
    const isKnown = only !== undefined && this.#clusters.has(only);
    return this.#listAll(
      (key) => isKnown && key !== only,
      (key) => void this.refreshCopies(key),
    );
  }

  async refreshCopies(only?: string, maxAgeMs = 0): Promise<void> {
    await Promise.all(
      this.#select(only).map(({ config }) => this.#locations.refresh(config, maxAgeMs)),
    );
  }

  async refreshAfterHealthCheck(only?: string): Promise<void> {
    await Promise.all([this.readRecords(only), this.refreshCopies(only, MAX_COPIES_AGE_MS)]);
  }

  /** Reads what other processes have recorded, which no watcher reports. */
  async readRecords(only?: string): Promise<void> {
    const read = async ({ config, list }: WatchedCluster) => {
      if (list === undefined || backupFolderErrorOf(list) !== undefined) return;
      if (!(await this.#probes.responds(config.backupFolder))) return;
      const cluster = listingKeyOf(config);
      const observed = await readObservations(config, list.backups, new Date());
      // A listing in the meantime has read the records too.
      if (list !== this.#clusters.get(cluster)?.list || isDeepStrictEqual(observed, list.observed))
        return;
      list.observed = observed;
      await this.parts.send({ type: 'observed', cluster, observed });
    };
    await Promise.all(this.#select(only).map(read));
  }

  /** Imports files that were dropped into the backup folders, and cleans up after crashes. */
  cleanUp(): void {
    for (const folder of this.#folders.keys()) void this.#cleanUp(folder);
  }

  #select(only?: string): WatchedCluster[] {
    return only === undefined
      ? [...this.#clusters.values()]
      : applicableEntries([this.#clusters.get(only)]);
  }

  #configsIn(folder: string): ClusterConfig[] {
    return this.#select().flatMap(({ config }) => (config.backupFolder === folder ? config : []));
  }

  /** @param maySkip whether a cluster is skipped if its folder has not changed. It may have thousands of backups. */
  async #listAll(
    maySkip?: (key: string) => boolean,
    onListed?: (key: string) => void,
  ): Promise<void> {
    const watched = [...this.#folders].map(
      async ([folder, { watcher }]) => [folder, await watcher.beforeListing()] as const,
    );
    const changes = new Map(await Promise.all(watched));
    const all = this.#clusters;
    const keys = [...all].flatMap(([key, { config }]) =>
      maySkip?.(key) && changes.get(config.backupFolder)?.(config.name) === false ? [] : key,
    );
    await this.#queue.runAll(keys, onListed);
    // The configuration was reloaded meanwhile, so these listings were not sent.
    if (all !== this.#clusters) await this.#listAll();
  }

  #listInTurn(key: string): Promise<void> {
    const folder = this.#clusters.get(key)?.config.backupFolder;
    const turns = this.#turns.get(folder) ?? new ListingTurns();
    this.#turns.set(folder, turns);
    return turns.run(() => this.#list(key));
  }

  /** Lists a cluster's backup folder, and adds what the locations responded last. */
  async #list(key: string): Promise<void> {
    const cluster = this.#clusters.get(key);
    if (cluster === undefined) return;
    const { config } = cluster;
    const copies = { areNeeded: false, areAwaited: false };
    // Most listings have no caller that could take a cancellation.
    const context = { ...this.context, signal: new AbortController().signal };
    const list = await backupsOfCluster(config, 'always', context, {
      backupFolder: await this.#folderToList(config.backupFolder),
      listLocation: (at, { isNeeded }) => {
        copies.areNeeded = isNeeded;
        copies.areAwaited = this.#locations.areAwaited(config, isNeeded);
        return this.#locations.last(config, at);
      },
    });
    if (cluster !== this.#clusters.get(key)) return;
    const goneCopies = this.#locations.goneCopies(config);
    cluster.list = list;
    cluster.needsCopies = copies.areNeeded || goneCopies.size > 0;
    const { backups, ...found } = list;
    const { changed, order } = cluster.sent.changesTo(backups.filter(isStored).map(toSentBackup));
    const update = { type: 'backups', cluster: key } as const;
    while (changed.length > BACKUPS_PER_UPDATE)
      void this.parts.send({ ...update, changed: changed.splice(0, BACKUPS_PER_UPDATE) });
    const unknown = found.unknown.map((part) => ({ ...part, error: plainErrorOf(part.error) }));
    const sameDisk = this.#locations.sameDisk(config);
    const facts = {
      otherLines: [],
      ...found,
      unknown,
      goneCopies,
      sameDisk,
      awaitsCopies: copies.areAwaited,
    };
    await this.parts.send({ ...update, changed, order, facts });
  }

  /** The listing of a backup folder that does not respond fails without another call to it. */
  async #folderToList(folder: string): Promise<LocalBackupFolder> {
    if (await this.#probes.responds(folder))
      return this.#folders.get(folder)?.backupFolder ?? this.#watch(folder);
    const error = backupFolderErrors.ioFailed({
      message: `The backup folder ${folder} does not respond, perhaps because it is on a disconnected network share.`,
    });
    const fail = () => Promise.reject(error);
    const lineage = () => Promise.resolve({ machine: thisMachine(), folderIds: [], continues: [] });
    const opened = this.parts.openFolder(folder);
    const records = { ...opened.records, lineage: { read: lineage } };
    return { ...opened, waitingFiles: fail, list: fail, records };
  }

  #watch(folder: string): LocalBackupFolder {
    const backupFolder = this.parts.openFolder(folder);
    // Its last cluster may have been removed during the probe.
    if (this.#configsIn(folder).length === 0) return backupFolder;
    const watcher = backupFolder.watch((isUnlisted) => void this.#onChange(isUnlisted));
    this.#folders.set(folder, { backupFolder, watcher });
    return backupFolder;
  }

  async #onChange(isUnlisted: boolean): Promise<void> {
    const hasFailed = this.#select().some(({ list }) => list && backupFolderErrorOf(list));
    if (isUnlisted || hasFailed) {
      await this.#listAll(
        () => !hasFailed,
        (key) => {
          if (this.#clusters.get(key)?.needsCopies) void this.refreshCopies(key);
        },
      );
    }
    clearTimeout(this.#quiet);
    this.#quiet = setTimeout(() => this.cleanUp(), QUIET_MS).unref();
  }

  async #cleanUp(backupFolder: string): Promise<void> {
    const { log } = this.context;
    if (!(await this.#probes.responds(backupFolder))) return;
    const clusters = this.#configsIn(backupFolder);
    if (clusters.length === 0) return;
    try {
      const { adopted, removed } = await this.parts.cleanUp({ backupFolder, clusters });
      for (const path of adopted) log.info(`Imported ${path}.`);
      for (const path of removed) log.info(`Removed a file that a crash left behind: ${path}.`);
      if (adopted.length > 0) await this.#listAll();
    } catch (error) {
      log.warn(`Cleaning up ${backupFolder}: ${messageOf(error)}`);
    }
  }
}

/** An `Error` would lose its code on the way to another process. */
function plainErrorOf(error: ErrorInfo): ErrorInfo {
  return error instanceof Error ? toErrorInfo(error) : error;
}
