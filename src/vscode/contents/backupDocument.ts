import { basename } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import * as vscode from 'vscode';
import type {
  ContentsRows,
  FilePage,
  FileReply,
  FileState,
  RowsQuery,
  ShownError,
} from '../../runtime/messages/fileMessages';
import { backupSourceOf, type ClusterEntry } from '../../runtime/cluster/clusterEntry';
import type { CallOptions } from '../../servers/workers/caller';
import { locationText } from '../../core/copies/copyAddress';
import {
  coreErrors,
  type ErrorInfo,
  isCancellation,
  throwIfCancelled,
  toErrorInfo,
} from '../../core/errors';
import type { DecryptionSecrets } from '../../core/ports';
import type { BrowsableContents } from '../documents/openContents';
import { findClusterByPath } from '../store/findByPath';
import type { Services } from '../services';
import type { ListedBackup } from '../store/clusterStore';
import { backupName } from '../tree/backupItem';
import { editorAdvice } from '../ui/messages/errorMessage';
import { flashStatusMessage } from '../ui/progress';
import { clusterSections } from './clusterSections';
import { ShownFile } from './shownFile';
import type { RestoreChoices } from '../../core/model/model';

/** The number of rows in the first page, and in each later page. */
const FIRST_ROWS = 200;
const MORE_ROWS = 500;
/** A larger copy is downloaded only on request, because a click on its row is enough to open the page. */
const MAX_AUTOMATIC_DOWNLOAD_BYTES = 20e6;

/** A plain file that belongs to no cluster needs no secret. */
const loadDecryption = () => import('../secrets/decryption');

/**
 * An open backup of any system, independent of the panels that show it. Tracks the reading state, and provides the
 * backup's actions and contents.
 */
export class BackupDocument implements vscode.CustomDocument, BrowsableContents {
  #page: Pick<FilePage, 'state' | 'busy'> = { state: { kind: 'reading' } };
  /** Whether the backup folder recorded damage when that was last looked at. */
  #wasDamaged = false;
  #decryption: DecryptionSecrets | undefined;
  #reading: AbortController | undefined;
  /** The contents session, which may still be opening. */
  #contents: Promise<number> | undefined;
  #opening: AbortController | undefined;
  #searching: AbortController | undefined;
  #isDisposed = false;
  readonly #file: ShownFile;
  readonly #clusterListener: vscode.Disposable;
  #summary: FilePage['summary'];
  readonly #messages = new vscode.EventEmitter<FileReply>();
  /** Fires with each message for the document's pages. */
  readonly onMessage = this.#messages.event;

  /** @param viewType the editor, whose format is used if neither the file's bytes nor its name identify one */
  constructor(
    readonly uri: vscode.Uri,
    private readonly services: Services,
    private readonly viewType: string,
  ) {
    this.#file = new ShownFile(uri, services.store, {
      onReplaced: () => {
        // The new file may have another passphrase.
        this.#decryption = undefined;
        void this.start();
      },
      onChanged: () => {
        if (this.#isOutdated()) void this.start();
        else this.#update({});
      },
    });
    const summarize = (entry?: ClusterEntry) => {
      const { owner } = this;
      if (entry && owner && entry.key !== owner.entry.key) return;
      // Also if the summary is the same: no comparison starts while an earlier one runs.
      if (owner) services.changes.open(owner.entry);
      const summary = owner && clusterSections(services, owner);
      if (isDeepStrictEqual(summary, this.#summary)) return;
      this.#summary = summary;
      this.#update({});
    };
    const isSilent = () => services.store.mirrorOf(this)?.silence !== undefined;
    let wasSilent = isSilent();
    const readAfterSilence = () => {
      const { state } = this.#page;
      const isBack = wasSilent && !isSilent();
      wasSilent = isSilent();
      if (isBack && state.kind === 'failed' && state.error.code.startsWith('server.'))
        void this.start();
    };
    this.#clusterListener = vscode.Disposable.from(
      services.store.onDidChange(readAfterSilence),
      services.store.onDidChange(summarize),
      services.changes.onDidChange(summarize),
    );
    summarize();
  }

  get server(): string | undefined {
    return this.#file.server;
  }

  get file(): string {
    return this.#file.path;
  }

  /** The backup's name in the tree, or else the file name. */
  get name(): string {
    const { listed } = this.#file;
    return listed ? backupName(listed.backup) : basename(this.file || this.uri.path);
  }

  /** Undefined for a file that belongs to no cluster. */
  get owner(): ListedBackup | undefined {
    return this.#file.listed;
  }

  /** The secrets that decrypted the file. */
  get decryption(): DecryptionSecrets {
    return this.#decryption ?? {};
  }

  get stateMessage(): Extract<FileReply, { type: 'state' }> {
    const { listed, state: file } = this.#file;
    const intactCopy = listed?.backup.intactCopy;
    return {
      type: 'state',
      name: this.name,
      file,
      ...this.#page,
      listed: listed?.file,
      summary: this.#summary,
      intactCopy: intactCopy && locationText(intactCopy),
      canReplace: listed?.backup.canReplace,
    };
  }

  /** Whether a cluster's backup was repaired, or was found damaged, since it was read. */
  #isOutdated(): boolean {
    const { listed, state: file } = this.#file;
    const { state } = this.#page;
    const isDamaged = listed?.file.manifest.verification?.result === 'damaged';
    const isNews = isDamaged !== this.#wasDamaged;
    this.#wasDamaged = isDamaged;
    if (listed === undefined || state.kind === 'cancelled') return false;
    if (file === 'changed') return true;
    // Damaged data is no error of the file.
    if (listed.file.manifest.incremental) return isNews && state.kind === 'shown';
    return isNews && state.kind === 'shown' && isDamaged !== (state.shown.error !== undefined);
  }

  /** Reads the file, unless that would be a large download. */
  async start(): Promise<void> {
    const { isRemote, listed } = this.#file;
    const bytes = listed?.file.manifest.bytes ?? 0;
    if (!isRemote || bytes <= MAX_AUTOMATIC_DOWNLOAD_BYTES) return this.read();
    this.#release();
    await this.#file.markAsRead();
    this.#update({ state: { kind: 'remote', bytes } });
  }

  /** Reads the file from the start and discards earlier results. Never rejects: errors become part of the state. */
  async read(decryption?: DecryptionSecrets): Promise<void> {
    this.#release();
    const reading = (this.#reading = new AbortController());
    const show = (state: FileState): void => {
      if (this.#reading === reading) this.#update({ state });
    };
    show({ kind: 'reading' });
    let secrets = decryption ?? this.#decryption;
    try {
      await this.#file.markAsRead();
      throwIfCancelled(reading.signal);
      const owner = findClusterByPath(this.services.store, this, this.file);
      if (owner)
        secrets ??= await (await loadDecryption()).configuredDecryption(this.services, owner);
      const { error, ...file } = await this.services.machines.of(this).call(
        'inspect',
        {
          source: this.#file.source,
          editor: this.viewType,
          decryption: secrets ?? {},
        },
        { signal: reading.signal, progress: (progress) => show({ kind: 'reading', progress }) },
      );
      if (this.#reading === reading) this.#decryption = secrets;
      show({ kind: 'shown', shown: { ...file, error: error && toShownError(error) } });
      this.#tellStore(error !== undefined, secrets ?? {});
    } catch (error) {
      show(this.#stateForError(error, secrets));
    }
    if (this.#reading === reading) this.#reading = undefined;
  }

  /** The tree has to show what reading the file has found. Damage in the backup folder arrives by its watcher. */
  #tellStore(isDamaged: boolean, decryption: DecryptionSecrets): void {
    const { store, machines, log } = this.services;
    const found = this.owner;
    if (found === undefined) return;
    const { entry, backup } = found;
    if (isDamaged) void store.refreshCopies(entry);
    else if (backup.undated && backup.check === 'none' && backup.copyOnly === undefined) {
      // An encrypted import gets its time only when it is verified.
      machines
        .of(this)
        .call('verify', { source: backupSourceOf(entry, backup.id), decryption }, { own: true })
        .catch((error: unknown) => log.warn(`${this.file}: ${toErrorInfo(error).message}`));
    }
  }

  /** Cancels all reading. The page then offers to start again. */
  cancel(): void {
    this.#reading?.abort();
    this.#opening?.abort();
    this.#searching?.abort();
  }

  /** Asks for the passphrase or key until the file opens or the user cancels. */
  async unlock(): Promise<void> {
    const { askDecryption } = await loadDecryption();
    while (this.#page.state.kind === 'locked' && !this.#isDisposed) {
      const { by, wrong } = this.#page.state;
      const secrets = await askDecryption(this.services, this, this.file, by, wrong);
      await this.read(secrets);
    }
  }

  async verify(): Promise<void> {
    const { verifyFile } = await import('../backup/verifyBackup');
    const { verification } = await verifyFile(this.services, this, this.file, this.decryption);
    const { state } = this.#page;
    if (state.kind !== 'shown') return;
    const hasData = verification.dataRead !== undefined;
    if (hasData || verification.code !== state.shown.verification?.code) await this.read();
    else this.#update({ state: { ...state, shown: { ...state.shown, verification } } });
  }

  async restore(choices?: RestoreChoices): Promise<void> {
    const { restoreFile } = await import('../restore/restoreFile');
    await restoreFile(this.services, this, this.file, this.decryption, choices && { choices });
  }

  async saveTable(path: string): Promise<void> {
    const { chooseFileTarget } = await import('../restore/restoreFile');
    const { saveTable } = await import('../restore/saveTable');
    const { state } = this.#page;
    const placeHolder = 'Select a cluster to start the temporary database in';
    const chosen = await chooseFileTarget(this.services, this, this.file, this.decryption, {
      placeHolder,
    });
    if (state.kind === 'shown') await saveTable(this.services, chosen, state.shown, path);
  }

  /** Puts what `consul snapshot inspect -format=json -kvdetails` prints on the clipboard. */
  async copyJson(): Promise<void> {
    const keys = { depth: 2, filter: '' };
    const request = { source: this.#file.source, decryption: this.decryption, keys };
    const { vendor } = await this.services.machines.of(this).call('inspect', request);
    await vscode.env.clipboard.writeText(vendor?.json ?? '');
    flashStatusMessage('check', 'JSON copied');
  }

  /** Runs a slow action, unless another one is running. */
  async runExclusive(action: 'verify' | 'restore' | 'copyJson'): Promise<void> {
    const { busy, state } = this.#page;
    if (busy || (state.kind !== 'shown' && state.kind !== 'remote')) return;
    this.#update({ busy: true });
    await this[action]().finally(() => this.#update({ busy: false }));
  }

  /** Returns a page of a folder's entries or search results. Cancels a search that is still running. */
  async loadRows({ folder, text, sort, from, files }: RowsQuery): Promise<ContentsRows> {
    this.#searching?.abort();
    const { machines } = this.services;
    const page = from === undefined ? { limit: FIRST_ROWS } : { limit: MORE_ROWS, from };
    if (text === '') {
      const query = { path: folder, sort, facts: true, ...page };
      return this.withSession((session) =>
        machines.of(this).call('contentsList', { session, ...query }),
      );
    }
    const { signal } = (this.#searching = new AbortController());
    const query = { text, below: folder, secrets: false, ...page };
    const operation = files ? 'contentsFindInFiles' : 'contentsFind';
    const { found: entries, ...rest } = await this.withSession((session) =>
      machines.of(this).call(operation, { session, ...query }, this.#callOptions(signal)),
    );
    // Files are searched only after the last page of the other matches.
    if ('files' in rest && rest.next !== undefined) delete rest.files;
    return { entries, ...rest };
  }

  /**
   * Runs a query on the contents session. The session opens on first use, and again if its process has exited, which
   * happens after some idle time.
   */
  async withSession<T>(query: (session: number) => Promise<T>): Promise<T> {
    await this.#file.check();
    if (this.#file.state === 'changed') {
      throw coreErrors.unknownBackup({
        message: 'The file has changed since it was read.',
        next: 'Select Read Again.',
      });
    }
    const contents = this.#openSession();
    try {
      return await query(await contents);
    } catch (error) {
      if (toErrorInfo(error).code !== 'core.unknownBackup') throw error;
      if (this.#contents === contents) this.#contents = undefined;
      return query(await this.#openSession());
    }
  }

  dispose(): void {
    this.#isDisposed = true;
    this.#release();
    this.#clusterListener.dispose();
    this.#file.dispose();
    this.#messages.dispose();
  }

  #openSession(): Promise<number> {
    if (this.#contents !== undefined) return this.#contents;
    const { signal } = (this.#opening = new AbortController());
    const contents = this.services.machines
      .of(this)
      .call(
        'contentsOpen',
        { source: this.#file.source, decryption: this.decryption, damaged: true },
        this.#callOptions(signal),
      );
    this.#contents = contents;
    contents.catch(() => {
      if (this.#contents === contents) this.#contents = undefined;
    });
    return contents;
  }

  /** Returns options that forward progress to the pages until the call is aborted. */
  #callOptions(signal: AbortSignal): CallOptions {
    return {
      signal,
      progress: (progress) => {
        if (!signal.aborted) this.#messages.fire({ type: 'contentsProgress', progress });
      },
    };
  }

  #stateForError(error: unknown, secrets: DecryptionSecrets | undefined): FileState {
    if (isCancellation(error)) return { kind: 'cancelled' };
    const info = toErrorInfo(error);
    const hasSecrets = secrets?.passphrase !== undefined || secrets?.privateKeys !== undefined;
    switch (info.code) {
      case 'core.needsPassphrase':
        return { kind: 'locked', by: 'passphrase', wrong: hasSecrets };
      case 'core.needsKey':
        return { kind: 'locked', by: 'openpgp', wrong: hasSecrets };
      case 'openpgp.wrongPassphrase':
      case 'openpgp.badPrivateKey': {
        const by = secrets?.privateKeys === undefined ? 'passphrase' : 'openpgp';
        return { kind: 'locked', by, wrong: true };
      }
    }
    const { log } = this.services;
    log.error(`${locationText(this.file)}: ${info.code}: ${info.message}`);
    if (info.detail !== undefined) log.debug(info.detail);
    return { kind: 'failed', error: toShownError(info) };
  }

  #update(change: Partial<Pick<FilePage, 'state' | 'busy'>>): void {
    this.#page = { ...this.#page, ...change };
    if (!this.#isDisposed) this.#messages.fire(this.stateMessage);
  }

  #release(): void {
    this.cancel();
    this.#reading = undefined;
    const contents = this.#contents;
    this.#contents = undefined;
    // The session may already have ended with its process.
    contents
      ?.then((session) => this.services.machines.of(this).call('contentsClose', { session }))
      .catch(() => undefined);
  }
}

/** Removes the details that are only for the log. */
function toShownError({ code, category, message, next, advice }: ErrorInfo): ShownError {
  return { code, category, message, next: editorAdvice({ next, advice }) };
}
