import { posix } from 'node:path';
import type { Readable } from 'node:stream';
import { type RawName, rawToText } from '../../../../../core/util/fileName';
import { isHardwareDevice } from '../../../../../archives/tar/entryChecker';
import { EntryPicker } from '../../../../../archives/tar/entryPicker';
import { JoinedTar } from '../../../../../archives/tar/joinedTar';
import type { TarEntry } from '../../../../../archives/tar/tarHeaders';
import { isLeftOutOf } from '../../../objects/folders/pathRules';
import type { PathTest } from '../../../../shared/pathPatterns';
import { entryPathOf, type FolderSource } from './folderSource';

const KEY_NAME = /\.(key|pem|env|p12|pfx)$|^id_(rsa|dsa|ecdsa|ed25519)(_sk)?$/i;
const MAX_KEY_FILES = 1000;
const VOLUME: FolderSource['folder'] = { Name: '', Type: 'folder', Exclude: [], Without: [] };

/** Removes from the tar of a folder or volume what its content lacks on purpose, and devices, which no restore would accept. */
export class FolderFilter {
  /** The paths of the files that look like keys. */
  readonly keyFiles: string[] = [];
  readonly #isLeftOut: PathTest;
  readonly #picker: EntryPicker;
  /** Hard links whose content came under a name that is left out. */
  readonly #orphans = new Set<RawName>();

  /** @param isAlsoLeftOut for names in the tar */
  constructor(
    private readonly folder: FolderSource['folder'] = VOLUME,
    isAlsoLeftOut?: (name: string, isFolder: boolean) => boolean,
  ) {
    const isLeftOut = isLeftOutOf(folder);
    this.#isLeftOut = (path, isFolder) =>
      isLeftOut(path, isFolder) ||
      isAlsoLeftOut?.(posix.relative(`/${folder.Name}`, path), isFolder) === true;
    this.#picker = new EntryPicker((entry) => this.#keeps(entry), `The tar of /${folder.Name}`);
  }

  /** Returns the bytes to store, without the end of the tar. */
  push(chunk: Buffer): Buffer {
    return this.#picker.push(chunk);
  }

  get hasOrphans(): boolean {
    return this.#orphans.size > 0;
  }

  /** Yields the hard links that need a content of their own. @param read returns undefined if the file is gone */
  async *orphans(
    read: (rawPath: RawName) => Promise<Readable | undefined>,
  ): AsyncGenerator<Buffer> {
    for (const rawPath of this.#orphans) {
      const body = await read(rawPath);
      if (body !== undefined) yield* renamedFile(body, rawPath);
    }
  }

  /** Returns the end of the tar. */
  end(): Buffer {
    return this.#picker.end();
  }

  #keeps(entry: TarEntry): boolean {
    const { type } = entry;
    if (isHardwareDevice(entry)) return false;
    // The folder around a single file belongs to the helper container.
    if (this.folder.Type === 'file' && type === 'directory') return false;
    const path = entryPathOf(this.folder, entry.path);
    if (this.#isLeftOut(path, type === 'directory')) return false;
    const isKey = this.folder !== VOLUME && type === 'file' && KEY_NAME.test(posix.basename(path));
    if (isKey && this.keyFiles.length < MAX_KEY_FILES) this.keyFiles.push(path);
    if (type !== 'hardlink' || !this.#isLeftOut(entryPathOf(this.folder, entry.linkname), false)) {
      return true;
    }
    this.#orphans.add(entry.rawPath);
    return false;
  }
}

/** Yields a whole entry even if the transfer fails, so that the tar stays valid. */
export async function* renamedFile(body: Readable, path: RawName): AsyncGenerator<Buffer> {
  const what = `The tar of ${rawToText(path)}`;
  const tar = new JoinedTar(what);
  const isFile = (entry: TarEntry) => entry.type === 'file' || entry.type === 'symlink';
  const picker = new EntryPicker((entry) => isFile(entry) && { path }, what);
  try {
    for await (const chunk of body as AsyncIterable<Buffer>) {
      for (const part of tar.push(chunk)) yield picker.push(part);
    }
    tar.end();
  } catch (error) {
    for (const zeros of tar.abortAttempt()) yield picker.push(zeros);
    throw error;
  }
}
