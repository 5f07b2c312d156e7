import * as vscode from 'vscode';
import { setTimeout as delay } from 'node:timers/promises';
import { isStored } from '../../core/backups/backup';
import { userFolders } from '../../runtime/environment/userFolders';
import type { UserFolders } from '../../runtime/environment/userFolders';
import type { ResolvedCluster } from '../../runtime/cluster/resolvedCluster';
import type { SecretLookup } from '../../core/config/secrets';
import { coreErrors, toErrorInfo } from '../../core/errors';
import type { ClusterConfig } from '../../core/config/parse';
import type { LocalBackupFolder } from '../../backupFolder/backupFolder';
import type { OperationsClient } from '../../runtime/workers/operationsClient';
import { markSharedMinutes } from '../../sheets/rows/backupTime';
import type { SecretStore } from '../secrets/secretStore';
import {
  backupFolderErrorOf,
  createClusterEntry,
  isSameCluster,
} from '../../runtime/cluster/clusterEntry';
import type { ClusterEntry, ListedBackup } from '../../runtime/cluster/clusterEntry';
import { NO_CONFIG, configFiles, readClusters, watchConfigFiles } from './workspaceConfig';
import type { FileProblem } from './workspaceConfig';
import { FolderProbes } from './folderProbes';
import { ListingQueue } from './listingQueue';
import { LocationListings } from './locationListings';
import { Observable } from './observable';
import type { FolderWatch } from '../../backupFolder/watch';

export type { ClusterEntry, ListedBackup } from '../../runtime/cluster/clusterEntry';

/** Loaded when the configuration is first read, so that it does not slow down activation. */
const loadDependencies = () => import('./lazyDependencies');

/** How long a change in a backup folder waits for a running operation to end. */
const OPERATION_END_MS = 2_000;

/** Other processes change the locations too, so a health check lists them again after this time. */
const MAX_COPIES_AGE_MS = 15 * 60_000;

export type StoreState = 'loading' | 'empty' | 'untrusted' | 'ready';

/**
 * The clusters of all configuration files, with their health and backups. The views listen to it. Nothing is read in an
 * untrusted workspace.
 *
 * Fires with the entry that changed, or undefined for all.
 */
export class ClusterStore extends Observable<ClusterEntry | undefined> {
  readonly #checked = new vscode.EventEmitter<ClusterEntry>();
  /** Fires after each health check, whatever its result. */
  readonly onDidCheck = this.#checked.event;
  readonly folders: UserFolders;
  #entries: ClusterEntry[] = [];
  #config = NO_CONFIG;
  #state: StoreState = 'loading';
  #checksHealth = false;
  /** The open backup folders and their watchers, by folder. */
  readonly #backupFolders = new Map<
    string,
    { backupFolder: LocalBackupFolder; watcher: FolderWatch }
  >();
  #loading: Promise<void> | undefined;
  /** The reload that starts after the running one. All callers in the meantime share it. */
  #queuedReload: Promise<void> | undefined;
  #listings = 0;
  #operations = 0;
  readonly #locations: LocationListings;
  readonly #queue = new ListingQueue((key) => this.#list(key));
  readonly probes = new FolderProbes(() => void this.refreshBackups());
  /** The entries whose newest restorable backup may be a copy, or whose copies another process may make again. */
  readonly #needCopies = new WeakSet<ClusterEntry>();

  /** The watchers of the configuration files, created on the first load. */
  #watchers: vscode.Disposable | undefined;

  constructor(
    private readonly client: OperationsClient,
    private readonly secrets: SecretStore,
    private readonly log: vscode.LogOutputChannel,
    private readonly env: Readonly<Record<string, string | undefined>>,
  ) {
    super();
    this.folders = userFolders(env);
    this.#locations = new LocationListings(client, (cluster) => this.#onLocationResponse(cluster));
    const reload = () => void this.reload();
    this.subscriptions.push(
      { dispose: () => this.#closeBackupFolders([]) },
      { dispose: () => void this.#watchers?.dispose() },
      this.#checked,
      this.onDidCheck(({ config }) => this.#locations.refresh(config, MAX_COPIES_AGE_MS)),
      vscode.workspace.onDidGrantWorkspaceTrust(reload),
      vscode.workspace.onDidChangeWorkspaceFolders(reload),
      secrets.onDidChange(() => void this.refreshHealth()),
    );
    this.everyMinute(() => this.#config.isRenaming && void this.reload());
  }

  get state(): StoreState {
    return this.#state;
  }

  get entries(): readonly ClusterEntry[] {
    return this.#entries;
  }

  get problems(): readonly FileProblem[] {
    return this.#config.problems;
  }

  /** Whether some entries are as they were before a mistake was made in the configuration. */
  get usesLastValid(): boolean {
    return this.#config.usesLastValid;
  }

  /** Returns the configuration files of the workspace folders, then the user's. */
  configFiles(): string[] {
    return configFiles(this.folders.configFile);
  }

  /** Called when the clusters are first shown. No health is checked before that. */
  enableHealthChecks(): void {
    if (this.#checksHealth) return;
    this.#checksHealth = true;
    void this.refreshHealth();
  }

  /** Reloads the configuration as of this call or later, then the backups. Health is checked in the background. */
  reload(): Promise<void> {
    if (this.#loading === undefined) {
      this.#loading = this.#load().finally(() => (this.#loading = undefined));
      return this.#loading;
    }
    // The running load may have read the file before the caller wrote it.
    this.#queuedReload ??= this.#loading
      .catch(() => undefined)
      .then(() => {
        this.#queuedReload = undefined;
        return this.reload();
      });
    return this.#queuedReload;
  }

  async #load(): Promise<void> {
    if (!vscode.workspace.isTrusted) {
      this.#entries = [];
      this.#config = NO_CONFIG;
      this.#setState('untrusted');
      return;
    }
    const parts = await loadDependencies();
    await parts.migrateFromSnap(this.env, this.log);
    this.#watchers ??= vscode.Disposable.from(
      ...watchConfigFiles(this.folders.configFile, () => void this.reload()),
    );
    this.#config = await readClusters(
      this.configFiles(),
      this.folders.backupFolder,
      parts,
      this.#config,
    );
    const { clusters, problems } = this.#config;
    const entries = clusters
      .map((config) => createClusterEntry(config, parts, this.#entries))
      .filter((entry) => entry !== undefined);
    this.#entries = entries;
    this.#closeBackupFolders(entries);
    this.#setState(entries.length + problems.length === 0 ? 'empty' : 'ready');
    if (this.#checksHealth) void this.refreshHealth();
    await this.refreshBackups();
    void this.#cleanUpBackupFolders();
  }

  /** Refreshes the backups after an operation, whether or not it succeeds. */
  async refreshAfter<T>(operation: Promise<T>): Promise<T> {
    this.#operations += 1;
    try {
      return await operation;
    } finally {
      await this.refreshBackups().finally(() => (this.#operations -= 1));
    }
  }

  /** Lists the backups of every cluster again. Resolves when the backup folders that respond are listed; the locations follow. */
  async refreshBackups(): Promise<void> {
    await this.#listAll(false, (entry) => void this.refreshCopies(entry));
  }

  /** Lists the locations of one cluster or all. */
  async refreshCopies(only?: ClusterEntry): Promise<void> {
    const targets = only === undefined ? this.#entries : [only];
    await Promise.all(targets.map(({ config }) => this.#locations.refresh(config)));
  }

  /**
   * @param onlyChanged skips the clusters whose folders have not changed, because they may have thousands of backups
   */
  async #listAll(onlyChanged = false, onListed?: (entry: ClusterEntry) => void): Promise<void> {
    const watched = [...this.#backupFolders].map(
      async ([folder, { watcher }]) => [folder, await watcher.beforeListing()] as const,
    );
    const changes = new Map(await Promise.all(watched));
    this.#listings += 1;
    const all = this.#entries;
    const entries = all.filter(
      ({ config }) => !onlyChanged || changes.get(config.backupFolder)?.(config.name) !== false,
    );
    await this.#queue.runAll(entries.map(listingKeyOf), (key) => {
      const entry = this.#entryToList(key);
      if (entry !== undefined) onListed?.(entry);
    });
    // The configuration was reloaded meanwhile, and its new entries may have outdated lists.
    if (all !== this.#entries) await this.#listAll();
  }

  #entryToList(key: string): ClusterEntry | undefined {
    return this.#entries.find((entry) => listingKeyOf(entry) === key);
  }

  /** Lists a cluster's backup folder, and adds what the locations responded last. */
  async #list(key: string): Promise<void> {
    const entry = this.#entryToList(key);
    if (entry === undefined) return;
    const { config } = entry;
    const { backupsOfCluster } = await loadDependencies();
    const copies = { areNeeded: false, areAwaited: false };
    const context = {
      signal: new AbortController().signal,
      clock: { now: () => new Date() },
      log: this.log,
    };
    const list = await backupsOfCluster(config, 'always', context, {
      backupFolder: await this.#backupFolderToList(entry),
      listLocation: (at, { isNeeded }) => {
        copies.areNeeded = isNeeded;
        copies.areAwaited = this.#locations.areAwaited(config, isNeeded);
        return this.#locations.last(config, at);
      },
    });
    const backups = markSharedMinutes(list.backups.filter(isStored));
    const goneCopies = this.#locations.goneCopies(config);
    const awaitsCopies = copies.areAwaited;
    Object.assign(entry, list, { backups, goneCopies, listed: true, awaitsCopies });
    if (copies.areNeeded || goneCopies.size > 0) this.#needCopies.add(entry);
    else this.#needCopies.delete(entry);
    // Fire for each entry: while the whole tree is redrawn, commands on its rows are lost.
    if (this.#entries.includes(entry)) this.changed.fire(entry);
  }

  /** The listing of a backup folder that does not respond fails without another call to it. */
  async #backupFolderToList(entry: ClusterEntry): Promise<LocalBackupFolder> {
    const folder = entry.config.backupFolder;
    if (await this.probes.responds(folder)) return this.backupFolderOf(entry);
    const { openBackupFolder, backupFolderOptions, backupFolderErrors } = await loadDependencies();
    const error = backupFolderErrors.ioFailed({
      message: `The backup folder ${folder} does not respond, perhaps because it is on a disconnected network share.`,
    });
    const fail = () => Promise.reject(error);
    const backupFolder = openBackupFolder(backupFolderOptions(folder, this.log));
    return { ...backupFolder, waitingFiles: fail, list: fail };
  }

  async #onLocationResponse(cluster: Pick<ClusterConfig, 'name' | 'backupFolder'>): Promise<void> {
    const entries = this.#entries.filter(
      ({ config }) => config.name === cluster.name && config.backupFolder === cluster.backupFolder,
    );
    await Promise.all(entries.map((entry) => this.#queue.run(listingKeyOf(entry))));
  }

  /** Checks the health of one cluster or all. Never prompts for a secret. */
  async refreshHealth(only?: ClusterEntry): Promise<void> {
    const targets = only === undefined ? this.#entries : [only];
    await Promise.all(
      targets.map(async (entry) => {
        const health = await this.#checkHealth(entry);
        // The configuration may have been reloaded meanwhile, so update the current entry.
        const current = this.#entries.find((other) => isSameCluster(other, entry)) ?? entry;
        current.health = health;
        this.changed.fire(current);
        this.#checked.fire(current);
      }),
    );
  }

  async #checkHealth(entry: ClusterEntry): Promise<ClusterEntry['health']> {
    try {
      const cluster = await this.resolve(entry, this.secrets.stored);
      const status = await this.client.call('status', { cluster });
      return { state: 'known', status, at: new Date() };
    } catch (error) {
      const info = toErrorInfo(error);
      this.log.debug(`Health of ${entry.config.name}: ${info.code} ${info.message}`);
      return { state: 'unreachable', error: info, at: new Date() };
    }
  }

  /** Returns a cluster with its secrets, which come from `lookup`. */
  async resolve(entry: ClusterEntry, lookup: SecretLookup): Promise<ResolvedCluster> {
    const { resolveCluster } = await loadDependencies();
    return resolveCluster(entry.config, entry.definition, lookup);
  }

  async backupFolderOf(entry: ClusterEntry): Promise<LocalBackupFolder> {
    const { openBackupFolder, backupFolderOptions } = await loadDependencies();
    const folder = entry.config.backupFolder;
    const existing = this.#backupFolders.get(folder);
    if (existing !== undefined) return existing.backupFolder;
    const backupFolder = openBackupFolder(backupFolderOptions(folder, this.log));
    const watcher = backupFolder.watch(
      (isUnlisted) => void this.#onBackupFolderChanged(isUnlisted),
    );
    this.#backupFolders.set(folder, { backupFolder, watcher });
    return backupFolder;
  }

  #closeBackupFolders(except: readonly ClusterEntry[]): void {
    for (const [folder, { watcher }] of this.#backupFolders) {
      if (except.some(({ config }) => config.backupFolder === folder)) continue;
      watcher.dispose();
      this.#backupFolders.delete(folder);
    }
  }

  /** Returns a backup and its cluster, by any ID that the backup has had. */
  findBackup(id: string): ListedBackup | undefined {
    for (const entry of this.#entries) {
      const backup = entry.backups.find(({ ids }) => ids.includes(id));
      if (backup !== undefined) return { entry, backup };
    }
    return undefined;
  }

  /** Like `findBackup`. @throws `core.unknownBackup` */
  entryOfBackup(id: string): ListedBackup {
    const found = this.findBackup(id);
    if (found !== undefined) return found;
    throw coreErrors.unknownBackup({ message: `There is no backup ${id} any more.` });
  }

  async #onBackupFolderChanged(isUnlisted: boolean): Promise<void> {
    const hasFailed = this.#entries.some(backupFolderErrorOf);
    const listings = this.#listings;
    // Most likely the operation made this change, and is about to list the backup folder.
    if (this.#operations > 0) await delay(OPERATION_END_MS);
    if ((isUnlisted || hasFailed) && listings === this.#listings) {
      await this.#listAll(!hasFailed, (entry) => {
        if (this.#needCopies.has(entry)) void this.refreshCopies(entry);
      });
    }
    // Wait until changes stop, because a file may still be being copied in.
    clearTimeout(this.timer);
    this.timer = setTimeout(() => void this.#cleanUpBackupFolders(), 3_000);
  }

  /** Imports files that were dropped into the backup folders, and cleans up after crashes. */
  async #cleanUpBackupFolders(): Promise<void> {
    const folders = new Set(this.#entries.map(({ config }) => config.backupFolder));
    await Promise.all([...folders].map((folder) => this.#cleanUp(folder)));
  }

  async #cleanUp(backupFolder: string): Promise<void> {
    const { client, log } = this;
    if (!(await this.probes.responds(backupFolder))) return;
    const clusters = this.#entries
      .filter(({ config }) => config.backupFolder === backupFolder)
      .map(({ config: { name, system } }) => ({ name, system }));
    if (clusters.length === 0) return;
    try {
      const request = { backupFolder, clusters };
      const { adopted, removed } = await client.call('cleanUpBackupFolder', request);
      for (const path of adopted) log.info(`Imported ${path}.`);
      for (const path of removed) log.info(`Removed a file that a crash left behind: ${path}.`);
      if (adopted.length > 0) await this.#listAll();
    } catch (error) {
      log.warn(`Cleaning up ${backupFolder}: ${toErrorInfo(error).message}`);
    }
  }

  #setState(state: StoreState): void {
    this.#state = state;
    this.changed.fire(undefined);
  }
}

/** A cluster that gets another backup folder does not wait for its previous one. */
function listingKeyOf({ key, config }: ClusterEntry): string {
  return `${key}\n${config.backupFolder}`;
}
