import { basename } from 'node:path';
import * as vscode from 'vscode';
import { defined } from '../../core/defined';
import type {
  ContentsRows,
  FileAction,
  FileNotice,
  FileReply,
  FileState,
  RowsQuery,
  ShownError,
} from '../../app/messages/fileMessages';
import type { CallOptions } from '../../app/workers/operationsClient';
import { coreErrors, isCancellation, toErrorInfo } from '../../core/errors';
import type { ErrorInfo } from '../../core/errors';
import type { DecryptionSecrets } from '../../core/ports';
import { commands } from '../../ids';
import type { Inside } from '../commands/lookInside';
import { askDecryption, configuredDecryption } from '../decryption';
import { backupAt, ownerOf } from '../ownerOf';
import { runCommand } from '../run';
import type { Services } from '../services';
import { backupName } from '../tree/backupItem';
import { showBriefly } from '../progress';
import { FileWatch } from './fileWatch';

/** Rows that are asked for at first, and each time more are wanted. */
const FIRST_ROWS = 200;
const MORE_ROWS = 500;

/**
 * A backup's file that is open, whatever system's it is, apart from the panels that show it: where its reading stands, what
 * happens to it on the disk, what can be done with it, what is inside.
 */
export class BackupDocument implements vscode.CustomDocument, Inside {
  #state: FileState = { kind: 'reading' };
  #notice: FileNotice = { file: 'same' };
  #decryption: DecryptionSecrets | undefined;
  #reading: AbortController | undefined;
  /** The session in which its contents are open, or will be. */
  #contents: Promise<number> | undefined;
  #opening: AbortController | undefined;
  #finding: AbortController | undefined;
  #isDisposed = false;
  readonly #watch: FileWatch;
  readonly #told = new vscode.EventEmitter<FileReply>();
  /** What its pages are told. */
  readonly onDidTell = this.#told.event;

  /** @param assumed id of the format that it is read as where neither its bytes nor its name tell */
  constructor(
    readonly uri: vscode.Uri,
    private readonly services: Services,
    private readonly assumed: string,
  ) {
    this.#watch = new FileWatch(uri, (file) => {
      this.#tell({ file });
    });
  }

  get file(): string {
    return this.uri.fsPath;
  }

  /** A backup's name in the tree, else the file's own. */
  get name(): string {
    const known = backupAt(this.services.store, this.file);
    return known === undefined ? basename(this.file) : backupName(known.backup);
  }

  /** What opened the file. */
  get decryption(): DecryptionSecrets {
    return this.#decryption ?? {};
  }

  get shown(): Extract<FileReply, { type: 'state' }> {
    return { type: 'state', name: this.name, state: this.#state, notice: this.#notice };
  }

  /** Reads the file from its beginning; what came before is let go. Never rejects: the state tells. */
  async read(decryption?: DecryptionSecrets): Promise<void> {
    this.#letGo();
    const reading = (this.#reading = new AbortController());
    this.#set({ kind: 'reading' });
    this.#tell({ file: 'same' });
    let secrets = decryption ?? this.#decryption;
    try {
      await this.#watch.remember();
      const owner = ownerOf(this.services.store, this.file);
      secrets ??= owner && (await configuredDecryption(this.services, owner));
      const { error, ...opened } = await this.services.client.call(
        'summary',
        { path: this.file, assumed: this.assumed, decryption: secrets ?? {} },
        {
          signal: reading.signal,
          progress: (progress) => {
            if (this.#reading !== reading) return;
            this.#state = { kind: 'reading', progress };
            this.#told.fire({ type: 'progress', progress });
          },
        },
      );
      if (this.#reading !== reading) return;
      this.#decryption = secrets;
      const shown = { ...opened, ...(error !== undefined && { error: shownError(error) }) };
      this.#set({ kind: 'shown', shown });
    } catch (error) {
      if (this.#reading === reading) this.#set(this.#failure(error, secrets));
    } finally {
      if (this.#reading === reading) this.#reading = undefined;
    }
  }

  /** Stops what is being read; the page offers to begin again. */
  cancel(): void {
    this.#reading?.abort();
    this.#opening?.abort();
    this.#finding?.abort();
  }

  /** Asks for what opens the file until it opens or the person gives up. */
  async unlock(): Promise<void> {
    while (this.#state.kind === 'locked' && !this.#isDisposed) {
      const { by, wrong } = this.#state;
      const secrets = await askDecryption(this.services, this.file, by, wrong);
      if (secrets === undefined) return;
      await this.read(secrets);
    }
  }

  verify(): Promise<void> {
    return this.#act('verify', async () => {
      const result = await runCommand(this.services, commands.verifyFile, async () =>
        (await import('../commands/verifyBackup')).verifyFile(
          this.services,
          this.file,
          this.decryption,
        ),
      );
      if (result === undefined || this.#state.kind !== 'shown') return;
      const { verification } = result;
      const { shown } = this.#state;
      if (verification.code !== shown.verification.code) await this.read();
      else this.#set({ kind: 'shown', shown: { ...shown, verification } });
    });
  }

  restore(): Promise<void> {
    return this.#act('restore', async () => {
      await runCommand(this.services, commands.restoreFile, async () =>
        (await import('../commands/restoreBackup')).restoreFile(
          this.services,
          this.file,
          this.decryption,
        ),
      );
    });
  }

  /** Puts what `consul snapshot inspect -format=json -kvdetails` prints on the clipboard. */
  copyJson(): Promise<void> {
    return this.#act('copyJson', async () => {
      const { client } = this.services;
      const source = { kind: 'file', path: this.file } as const;
      const keys = { depth: 2, filter: '' };
      const request = { source, decryption: this.decryption, keys };
      const { vendor } = await client.call('inspect', request);
      await vscode.env.clipboard.writeText(vendor?.json ?? '');
      showBriefly('check', 'JSON copied');
    });
  }

  /** A page of a folder, or of what was found in it; a search that still runs ends. */
  async rows({ folder, text, sort, from, files }: RowsQuery): Promise<ContentsRows> {
    this.#finding?.abort();
    const { client } = this.services;
    const page = from === undefined ? { limit: FIRST_ROWS } : { limit: MORE_ROWS, from };
    if (text === '') {
      const query = { path: folder, sort, facts: true, ...page };
      return this.ask((session) => client.call('contentsList', { session, ...query }));
    }
    const { signal } = (this.#finding = new AbortController());
    const query = { text, below: folder, secrets: false, ...page };
    if (files) {
      const { found, ...rest } = await this.ask((session) =>
        client.call('contentsFindInFiles', { session, ...query }, this.#telling(signal)),
      );
      return { entries: found, ...rest };
    }
    const {
      found,
      next,
      files: bytes,
    } = await this.ask((session) => client.call('contentsFind', { session, ...query }, { signal }));
    if (next !== undefined) return { entries: found, next };
    return { entries: found, ...defined({ files: bytes }) };
  }

  /**
   * Asks about what is inside. The file is read for that when first asked; and once more when its process has ended
   * meanwhile, as it does when it has rested for a while.
   */
  async ask<T>(question: (session: number) => Promise<T>): Promise<T> {
    await this.#watch.look();
    if (this.#notice.file === 'changed') {
      throw coreErrors.unknownBackup({
        message: 'The file has changed since it was read.',
        next: 'Select Read Again.',
      });
    }
    const contents = this.#inside();
    try {
      return await question(await contents);
    } catch (error) {
      if (toErrorInfo(error).code !== 'core.unknownBackup') throw error;
      if (this.#contents === contents) this.#contents = undefined;
      return question(await this.#inside());
    }
  }

  dispose(): void {
    this.#isDisposed = true;
    this.#letGo();
    this.#watch.dispose();
    this.#told.dispose();
  }

  #inside(): Promise<number> {
    if (this.#contents !== undefined) return this.#contents;
    const { signal } = (this.#opening = new AbortController());
    const source = { kind: 'file', path: this.file } as const;
    const contents = this.services.client.call(
      'contentsOpen',
      { source, decryption: this.decryption, damaged: true },
      this.#telling(signal),
    );
    this.#contents = contents;
    contents.catch(() => {
      if (this.#contents === contents) this.#contents = undefined;
    });
    return contents;
  }

  /** The pages are told how far it is, as long as it goes on. */
  #telling(signal: AbortSignal): CallOptions {
    return {
      signal,
      progress: (progress) => {
        if (!signal.aborted) this.#told.fire({ type: 'contentsProgress', progress });
      },
    };
  }

  /** Runs an action of the head; one at a time. */
  async #act(busy: FileAction, run: () => Promise<void>): Promise<void> {
    if (this.#notice.busy !== undefined || this.#state.kind !== 'shown') return;
    this.#tell({ busy });
    try {
      await run();
    } finally {
      this.#tell({ busy: undefined });
    }
  }

  #failure(error: unknown, secrets: DecryptionSecrets | undefined): FileState {
    if (isCancellation(error)) return { kind: 'cancelled' };
    const info = toErrorInfo(error);
    const isGiven = secrets?.passphrase !== undefined || secrets?.privateKeys !== undefined;
    switch (info.code) {
      case 'core.needsPassphrase':
        return { kind: 'locked', by: 'passphrase', wrong: isGiven };
      case 'core.needsKey':
        return { kind: 'locked', by: 'openpgp', wrong: isGiven };
      case 'openpgp.wrongPassphrase':
      case 'openpgp.badPrivateKey': {
        const by = secrets?.privateKeys === undefined ? 'passphrase' : 'openpgp';
        return { kind: 'locked', by, wrong: true };
      }
    }
    const { log } = this.services;
    log.error(`${this.file}: ${info.code}: ${info.message}`);
    if (info.detail !== undefined) log.debug(info.detail);
    return { kind: 'failed', error: shownError(info) };
  }

  #set(state: FileState): void {
    this.#state = state;
    if (!this.#isDisposed) this.#told.fire(this.shown);
  }

  #tell(change: { file?: FileNotice['file']; busy?: FileAction | undefined }): void {
    const { file, busy } = { ...this.#notice, ...change };
    if (file === this.#notice.file && busy === this.#notice.busy) return;
    this.#notice = { file, ...defined({ busy }) };
    if (!this.#isDisposed) this.#told.fire({ type: 'notice', notice: this.#notice });
  }

  #letGo(): void {
    this.cancel();
    this.#reading = undefined;
    const contents = this.#contents;
    this.#contents = undefined;
    // Gone already with its process, as may be.
    contents
      ?.then((session) => this.services.client.call('contentsClose', { session }))
      .catch(() => undefined);
  }
}

/** An error without what is only for the log. */
export function shownError({ code, category, message, next }: ErrorInfo): ShownError {
  return { code, category, message, next };
}
