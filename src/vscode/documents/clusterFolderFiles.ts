import * as vscode from 'vscode';
import { backupSourceOf, type OnMachine } from '../../runtime/cluster/clusterEntry';
import { coreErrors, isCancellation, toErrorInfo } from '../../core/errors';
import { SPECIAL_KINDS, fileNamesOf } from '../../core/history/fileNames';
import type { ContentsEntry, DecryptionSecrets } from '../../core/ports';
import { defined } from '../../core/util/defined';
import { commands } from '../../ids';
import { editorText } from '../../text/escape';
import { showCommandError } from '../commands/runCommand';
import { editorErrors } from '../editorErrors';
import { configuredDecryption } from '../secrets/decryption';
import type { Services } from '../services';
import { wasDismissed } from '../ui/dismissal';
import { fitDialog } from '../ui/messages/dialog';
import { readWithDecryption, withReadProgress } from './definitionContent';

/** The number of entries that are requested at once. The shared process answers other calls between two pages. */
const PAGE_SIZE = 5_000;
const ROOT: ContentsEntry = { path: '', kind: 'folder' };

/** Reads the files of the cluster folders. All methods reject with a `FileSystemError`. */
export class ClusterFolderFiles {
  readonly #folders = new Map<string, BackupFolder>();

  /** @param retry makes a folder that could not be opened start again */
  constructor(
    private readonly services: Services,
    private readonly retry: (uri: vscode.Uri) => Promise<void>,
  ) {}

  stat(uri: vscode.Uri): Promise<vscode.FileStat> {
    // VS Code waits for this while it starts, so the backup is not opened yet.
    if (namesOf(uri).length === 0) return Promise.resolve(statOf(ROOT));
    return this.#withEntry(uri, (_, entry) => Promise.resolve(statOf(entry)));
  }

  readDirectory(uri: vscode.Uri): Promise<[string, vscode.FileType][]> {
    return this.#withEntry(uri, async (folder, { kind, path }) => {
      if (kind !== 'folder') throw vscode.FileSystemError.FileNotADirectory(uri);
      return [...(await folder.list(path))].map(([name, entry]) => [name, statOf(entry).type]);
    });
  }

  readFile(uri: vscode.Uri): Promise<Uint8Array> {
    return this.#withEntry(uri, (folder, entry) => {
      if (entry.kind === 'folder') throw vscode.FileSystemError.FileIsADirectory(uri);
      return folder.read(entry);
    });
  }

  objectOf(uri: vscode.Uri) {
    return this.#withEntry(uri, async (folder, { path }) => ({ ...(await folder.origin()), path }));
  }

  forget({ authority }: vscode.Uri): void {
    this.#folders.get(authority)?.close();
    this.#folders.delete(authority);
  }

  async #withEntry<T>(
    uri: vscode.Uri,
    use: (folder: BackupFolder, entry: ContentsEntry) => Promise<T>,
  ): Promise<T> {
    const names = namesOf(uri);
    // No name at the top starts with a dot, so the search for `.vscode` or `.git` opens no backup.
    if (names[0]?.startsWith('.') === true) throw vscode.FileSystemError.FileNotFound(uri);
    try {
      if (!vscode.workspace.isTrusted) {
        throw editorErrors.untrusted({
          message: 'This workspace is not trusted, so the backup was not read.',
        });
      }

      const folder =
        this.#folders.get(uri.authority) ??
        new BackupFolder(this.services, backupOfFolder(uri), () => this.retry(uri));
      this.#folders.set(uri.authority, folder);
      let entry = ROOT;
      for (const name of names) {
        const child = entry.kind === 'folder' && (await folder.list(entry.path)).get(name);
        if (!child) throw vscode.FileSystemError.FileNotFound(uri);
        entry = child;
      }
      return await use(folder, entry);
    } catch (error) {
      if (error instanceof vscode.FileSystemError) throw error;
      const { message, next } = toErrorInfo(error);
      throw vscode.FileSystemError.Unavailable(editorText(`${message} ${next}`));
    }
  }
}

/** See `clusterFolderUri`. */
function backupOfFolder({ authority }: vscode.Uri): OnMachine & { id: string } {
  const [id = '', server] = authority.split('.');
  return { id: id.toUpperCase(), server: server && Buffer.from(server, 'hex').toString() };
}

/** Returns the names below the folder itself. */
function namesOf({ path }: vscode.Uri): string[] {
  return path
    .split('/')
    .filter((name) => name !== '')
    .slice(1);
}

function statOf({ kind, size = 0 }: ContentsEntry): vscode.FileStat {
  const type = kind === 'folder' ? vscode.FileType.Directory : vscode.FileType.File;
  return { type, size, ctime: 0, mtime: 0 };
}

/** The contents of one backup. */
class BackupFolder {
  /** The Explorer lists its folders whenever the window gets the focus, which must not read the backup again. */
  readonly #listings = new Map<string, Promise<Map<string, ContentsEntry>>>();
  /** A failure is kept until the user tries again, so that the Explorer does not repeat a prompt. */
  #session: Promise<number> | undefined;
  #decryption: DecryptionSecrets | undefined;
  #refusesSecrets: Promise<boolean> | undefined;

  constructor(
    private readonly services: Services,
    private readonly shown: OnMachine & { id: string },
    private readonly retry: () => Promise<void>,
  ) {}

  list(path: string): Promise<Map<string, ContentsEntry>> {
    const listing = this.#listings.get(path) ?? this.#readListing(path);
    this.#listings.set(path, listing);
    listing.catch(() => this.#listings.delete(path));
    return listing;
  }

  /** Returns the real content, never a mask: the file may be copied. Asks before the first secret. */
  async read({ path, kind }: ContentsEntry): Promise<Uint8Array> {
    const read = (secrets: boolean) =>
      this.#withSession((session) =>
        this.services.machines.of(this.shown).call('contentsRead', { session, path, secrets }),
      );
    const { bytes, masked, facts } = await read(false);
    if (SPECIAL_KINDS.has(kind)) return Buffer.from(`${JSON.stringify(facts, null, 2)}\n`);
    if (masked !== true) return bytes;
    // Files that are copied together share one dialog.
    this.#refusesSecrets ??= wasDismissed(
      this.services.ui.confirm({
        ...fitDialog(
          'Show and copy secrets from this folder?',
          [`${path} contains secrets.`, 'The files of this folder are never masked.'],
          ['Your answer applies until you close the folder or reload the window.'],
        ),
        accept: 'Allow Secrets',
      }),
    );
    if (!(await this.#refusesSecrets)) return (await read(true)).bytes;
    this.#refusesSecrets = undefined;
    throw vscode.FileSystemError.NoPermissions(
      editorText(`${path} contains secrets. Try again, and select Allow Secrets.`),
    );
  }

  /** Returns the backup's cluster, and the secrets that have opened the backup. */
  async origin() {
    const { entry } = await this.#findBackup();
    return { entry, ...defined({ decryption: this.#decryption }) };
  }

  close(): void {
    // The session may already have ended with its process.
    this.#session
      ?.then((session) => this.services.machines.of(this.shown).call('contentsClose', { session }))
      .catch(() => undefined);
  }

  async #readListing(path: string): Promise<Map<string, ContentsEntry>> {
    const entries: ContentsEntry[] = [];
    let from: string | undefined;
    do {
      const query = { path, from, limit: PAGE_SIZE };
      const page = await this.#withSession((session) =>
        this.services.machines.of(this.shown).call('contentsList', { session, ...query }),
      );
      entries.push(...page.entries);
      from = page.next;
    } while (from !== undefined);
    return fileNamesOf(path, entries);
  }

  /** Opens the session on first use, and again after its process has exited. */
  async #withSession<T>(query: (session: number) => Promise<T>): Promise<T> {
    const opening = (this.#session ??= this.#open());
    const session = await opening;
    try {
      return await query(session);
    } catch (error) {
      if (toErrorInfo(error).code !== 'core.unknownBackup') throw error;
      if (this.#session === opening) this.#session = this.#open();
      return query(await this.#session);
    }
  }

  async #open(): Promise<number> {
    const { services } = this;
    try {
      const { entry, backup } = await this.#findBackup();
      const source = backupSourceOf(entry, this.shown.id);
      const open = async (decryption: DecryptionSecrets) => {
        const session = await withReadProgress(backup.files[0].path, (options) =>
          services.machines.of(this.shown).call('contentsOpen', { source, decryption }, options),
        );
        this.#decryption = decryption;
        return session;
      };
      const known = this.#decryption ?? (await configuredDecryption(services, entry));
      return await readWithDecryption(services, this.shown, backup.files[0].path, open, known);
    } catch (cause) {
      const error = isCancellation(cause)
        ? coreErrors.cancelled({
            message: "Reading the backup was cancelled, so the folder can't show its files.",
            next: 'Try again, or close the folder.',
          })
        : cause;
      void showCommandError(services, commands.openAtTime, toErrorInfo(error), this.retry);
      throw error;
    }
  }

  /** Only backups of configured clusters are found, whatever the URI says. */
  async #findBackup() {
    const { store } = this.services;
    // After a window reload, the Explorer asks before the backups are listed.
    if (!store.findBackup(this.shown, this.shown.id)) await store.reload(this.shown);
    if (!store.findBackup(this.shown, this.shown.id)) await store.refreshCopies(this.shown);
    const found = store.findBackup(this.shown, this.shown.id);
    if (found !== undefined) return found;
    throw coreErrors.unknownBackup({
      message: `The folder shows backup ${this.shown.id}, which is not in the backup folder of a configured cluster.`,
      next: 'Close the folder, and run "Open Cluster at a Time…" again.',
    });
  }
}
