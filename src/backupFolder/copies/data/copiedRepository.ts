import { basename } from 'node:path/posix';
import type { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { hasCode } from '../../../core/errors';
import type { Manifest } from '../../../core/model/model';
import { sha256Of } from '../../../core/operations/streams';
import type { CopyStore, FileVersion } from '../../../core/ports';
import { currentOf, isStoredVersion, type StoredVersion } from '../copyVersions';
import {
  checksumOf,
  type DataFile,
  isList,
  kindOf,
  listPrefix,
  MAX_LIST_BYTES,
  namedFile,
  parseList,
  snapshotsOf,
} from './fileLists';

/** The errors of a file that is gone, or longer than it was listed. */
export const NOT_THE_FILE = /^(copies\.notThere|verify\.)/;

/** What one copy needs of a repository. */
export interface Needs {
  /** With the list itself, and without the passwords. */
  files: DataFile[];
  /** The names of those that are missing or have the wrong size. */
  lost: string[];
  /** The version that hides one of the files, if there is one. */
  hiddenBy: FileVersion | undefined;
}

interface ReadList {
  files: DataFile[];
  written: number;
}

/** A repository at a location, as it was listed. */
export class CopiedRepository {
  readonly name: string;
  /** The versions of its files, by their names in the repository. */
  readonly files = new Map<string, FileVersion[]>();
  private readonly lists = new Map<string, Promise<ReadList | undefined>>();
  private readonly seen = new Map<string, DataFile>();

  /** @param folder at the location: `prod/restic/node1-01J…` */
  constructor(
    readonly store: CopyStore,
    readonly folder: string,
  ) {
    this.name = basename(folder);
  }

  pathOf(name: string): string {
    return `${this.folder}/${name}`;
  }

  namesOf(kind: string): string[] {
    return [...this.files.keys()].filter((name) => kindOf(name) === kind);
  }

  current(name: string): StoredVersion | undefined {
    return currentOf(this.files.get(name) ?? []);
  }

  /** Returns the versions that have a file's size, oldest first. */
  candidates({ name, bytes }: DataFile): StoredVersion[] {
    return this.stored(name).filter(({ content }) => content.bytes === bytes);
  }

  /**
   * Whether the current version is the one that was first written, as far as the listing shows.
   *
   * @param confirmed when a copy last made sure of the file. With SSE-KMS, the same bytes get another tag each time.
   */
  isVisible(file: DataFile, confirmed = -Infinity): boolean {
    const current = this.current(file.name);
    if (current?.content.bytes !== file.bytes) return false;
    const isSame = current.content.tag === this.candidates(file)[0]?.content.tag;
    return isSame || current.written <= confirmed;
  }

  /** The passwords are in no list, because they change with the passphrase. */
  passwords(): DataFile[] {
    return this.namesOf('passwords').flatMap((name) => {
      const bytes = this.stored(name)[0]?.content.bytes ?? 0;
      return bytes === 0 ? [] : namedFile({ name, bytes });
    });
  }

  /** Returns the names of a backup's lists, oldest first: an intruder can add a list, but not before ours. */
  listsOf(manifest: Manifest): string[] {
    const prefix = listPrefix(snapshotsOf(manifest, this.name));
    const written = (name: string) => this.stored(name)[0]?.written ?? 0;
    return [...this.files.keys()]
      .filter((name) => name.startsWith(prefix) && isList(name))
      .sort((a, b) => written(a) - written(b));
  }

  /** Returns the state of each intact list of a backup, oldest first. A locked bucket keeps those that were replaced. */
  async allNeedsOf(manifest: Manifest, signal: AbortSignal): Promise<Needs[]> {
    const all: Needs[] = [];
    for (const name of this.listsOf(manifest)) {
      const list = await this.readList(name, signal);
      if (list === undefined) continue;
      const absent = list.files.filter((file) => !this.isVisible(file, list.written));
      const lost = absent.flatMap((file) => (this.candidates(file).length > 0 ? [] : file.name));
      all.push({ files: list.files, lost, hiddenBy: this.latestChange(absent[0]) });
    }
    return all;
  }

  /** Returns the state of a backup's best list, or undefined if it has no intact list. */
  async needsOf(manifest: Manifest, signal: AbortSignal): Promise<Needs | undefined> {
    const all = await this.allNeedsOf(manifest, signal);
    return all.find(isComplete) ?? all.find(({ lost }) => lost.length === 0) ?? all[0];
  }

  latestChange(file: DataFile | undefined): FileVersion | undefined {
    const versions = file && this.files.get(file.name);
    return versions?.find(({ isCurrent }) => isCurrent) ?? versions?.at(-1);
  }

  /** Returns the indexes with another size than in the lists that were read. restic fails at any such file. */
  cutIndexes(): DataFile[] {
    return [...this.seen.values()].filter(
      (file) =>
        kindOf(file.name) === 'index' &&
        this.current(file.name) !== undefined &&
        this.candidates(file).length === 0,
    );
  }

  /** Reads the current version by default. */
  read({ name, bytes }: DataFile, signal: AbortSignal, version?: FileVersion): Promise<Readable> {
    const id = version?.isCurrent === false ? version.id : undefined;
    // Each stream adds a listener to its signal.
    return this.store.read(this.pathOf(name), AbortSignal.any([signal]), bytes, id);
  }

  async hasChecksum(file: DataFile, signal: AbortSignal): Promise<boolean> {
    try {
      return (await sha256Of(await this.read(file, signal), signal)) === file.sha256;
    } catch (error) {
      if (!hasCode(error, NOT_THE_FILE)) throw error;
      return false;
    }
  }

  /** Notes a file that was just written. */
  add({ name, bytes }: Omit<DataFile, 'sha256'>): void {
    const content = { bytes, tag: '' };
    this.files.set(name, [{ name, id: '', isCurrent: true, written: 0, content }]);
    this.lists.delete(name);
  }

  async remove(name: string, signal: AbortSignal): Promise<void> {
    await this.store.remove(this.pathOf(name), signal);
    this.files.delete(name);
  }

  /** @returns undefined if the list is damaged or gone */
  readList(name: string, signal: AbortSignal): Promise<ReadList | undefined> {
    const reading = this.lists.get(name) ?? this.download(name, signal);
    this.lists.set(name, reading);
    return reading;
  }

  private async download(name: string, signal: AbortSignal): Promise<ReadList | undefined> {
    for (const version of new Set([this.current(name), this.stored(name)[0]])) {
      if (version === undefined || version.content.bytes > MAX_LIST_BYTES) continue;
      const list = namedFile({ name, bytes: version.content.bytes });
      try {
        const bytes = await buffer(await this.read(list, signal, version));
        const files = checksumOf(bytes) === list.sha256 ? parseList(bytes, this.seen) : undefined;
        if (files !== undefined) return { files: [...files, list], written: version.written };
      } catch (error) {
        if (!hasCode(error, NOT_THE_FILE)) throw error;
      }
    }
    return undefined;
  }

  private stored(name: string): StoredVersion[] {
    return this.files.get(name)?.filter(isStoredVersion) ?? [];
  }
}

export const isComplete = ({ lost, hiddenBy }: Needs): boolean =>
  lost.length === 0 && hiddenBy === undefined;
