import { unwatchFile, watchFile } from 'node:fs';
import { stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import * as vscode from 'vscode';
import type { OnMachine } from '../../runtime/cluster/clusterEntry';
import type { SourceRef } from '../../runtime/storage/sourceRef';
import type { FilePage } from '../../runtime/messages/fileMessages';
import { isRemote } from '../../core/copies/copyAddress';
import { coreErrors } from '../../core/errors';
import type { BackupFile } from '../../core/model/model';
import { samePath } from '../../core/util/paths';
import type { ClusterStore, ListedBackup } from '../store/clusterStore';
import { findBackupByPath, sourceOfPath } from '../store/findByPath';
import { pageTargetOf } from '../documents/pageUri';
import { pathOnDisk } from '../documents/pathOnDisk';

type ListedFile = ListedBackup & { file: BackupFile };

export interface FileListener {
  /** Another file has taken the place of the one that was read. */
  onReplaced(): void;
  /** The file on disk, or what the backup folder records about it, may have changed. */
  onChanged(): void;
}

/** The file that a page shows. For a cluster's backup, it follows re-encryptions, repairs, and the move to a copy. */
export class ShownFile implements vscode.Disposable, OnMachine {
  readonly server: string | undefined;
  /** Undefined for a file that belongs to no cluster, and for a backup that was deleted. */
  listed: ListedFile | undefined;
  /** A path on disk, or the address of a copy. Empty until a page's backup is listed. */
  path: string;
  /** What happened to the file since `markAsRead`. */
  state: FilePage['file'] = 'same';
  #backup: { cluster: string; id: string } | undefined;
  #stamp: string | undefined;
  #watcher: vscode.Disposable | undefined;
  readonly #storeListener: vscode.Disposable;

  constructor(
    private readonly uri: vscode.Uri,
    private readonly store: ClusterStore,
    private readonly listener: FileListener,
  ) {
    const target = pageTargetOf(uri);
    this.#backup = target;
    this.server = target?.server;
    this.path = this.#backup === undefined ? uri.fsPath : '';
    this.#locate();
    this.#watch();
    this.#storeListener = store.onDidChange(() => this.#onStoreChange());
  }

  get isRemote(): boolean {
    return isRemote(this.path);
  }

  /** @throws `core.unsupported` for a version from git, and `core.unknownBackup` */
  get source(): SourceRef {
    if (this.#backup === undefined) return { kind: 'file', path: pathOnDisk(this.uri) };
    if (this.path !== '') return sourceOfPath(this.store, this, this.path);
    throw coreErrors.unknownBackup({
      message: 'This backup was not found.',
      next: 'Select a backup in the Clusters view.',
    });
  }

  /** Remembers the version that is about to be read. */
  async markAsRead(): Promise<void> {
    if (this.path === '') {
      // VS Code restores its tabs before the backups are listed.
      await this.store.reload(this);
      if (this.listed === undefined) await this.store.refreshCopies(this);
    }
    this.#stamp = await this.#readStamp();
    this.state = 'same';
  }

  /** Updates `state` from the file itself, because watchers report false changes and miss changes on a share. */
  async check(): Promise<void> {
    const stamp = await this.#readStamp();
    const state = stamp === undefined ? 'deleted' : stamp === this.#stamp ? 'same' : 'changed';
    if (state === this.state) return;
    this.state = state;
    this.listener.onChanged();
  }

  dispose(): void {
    this.#storeListener.dispose();
    this.#watcher?.dispose();
  }

  async #readStamp(): Promise<string | undefined> {
    if (this.isRemote) return this.listed && this.path;
    // A server reports the changes of its files.
    if (this.server !== undefined)
      return this.listed?.file.state === 'present'
        ? this.listed.file.manifest.sha256.stored
        : undefined;
    const info = await stat(this.path).catch(() => undefined);
    return info && `${info.size} ${info.mtimeMs}`;
  }

  #onStoreChange(): void {
    const { path, listed } = this;
    this.#locate();
    if (this.path !== path) {
      this.#watch();
      this.listener.onReplaced();
    } else if (recordsOf(this.listed) !== recordsOf(listed)) {
      this.listener.onChanged();
      void this.check();
    }
  }

  #locate(): void {
    const found = this.#findBackup();
    this.listed = undefined;
    if (found === undefined) return;
    const { entry, backup } = found;
    const present = backup.files.filter(({ state }) => state === 'present');
    // A file that was opened by its path is shown for as long as it exists.
    const opened = present.find(({ path }) => samePath(path, this.uri.fsPath));
    const file = opened ?? present[0] ?? backup.files[0];
    this.#backup = { cluster: entry.key, id: backup.id };
    this.listed = { entry, backup, file };
    if (!samePath(file.path, this.path)) this.path = file.path;
  }

  #findBackup(): ListedBackup | undefined {
    if (this.#backup === undefined)
      return this.uri.scheme === 'file' ? findBackupByPath(this.store, this, this.path) : undefined;
    const { cluster, id } = this.#backup;
    const entry = this.store.entriesOn(this).find(({ key }) => key === cluster);
    const backup = entry?.backups.find(({ ids }) => ids.includes(id));
    return entry && backup ? { entry, backup } : findBackupByPath(this.store, this, this.path);
  }

  #watch(): void {
    this.#watcher?.dispose();
    if (this.path === '' || this.isRemote || this.server !== undefined) return;
    // Watch the folder, because a file name may contain glob characters.
    const pattern = new vscode.RelativePattern(vscode.Uri.file(dirname(this.path)), '*');
    const watcher = vscode.workspace.createFileSystemWatcher(pattern);
    // The editor's watcher takes a while to start, and a share may send no events. So the file is also polled.
    const { path } = this;
    const check = () => void this.check();
    watchFile(path, { persistent: false }, check);
    this.#watcher = vscode.Disposable.from(watcher, { dispose: () => unwatchFile(path, check) });
    for (const event of ['onDidChange', 'onDidCreate', 'onDidDelete'] as const) {
      watcher[event](({ fsPath }) => samePath(fsPath, this.path) && this.check());
    }
  }
}

function recordsOf(listed: ListedFile | undefined): string {
  return JSON.stringify([listed?.file, listed?.backup.intactCopy, listed?.backup.canReplace]);
}
