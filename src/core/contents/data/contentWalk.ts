import { hash } from 'node:crypto';
import type { DataEntry, WalkedContent } from '../../ports';
import { bytesToShown, rawToBytes, rawToText } from '../../util/fileName';
import { fileMetadata, type FileRecord } from '../storedFile';
import type { DataRecord } from './dataObject';

const EMPTY_CHECKSUM = hash('sha256', '', 'base64');

/** Returns the path of an object, from the bytes of its path in the snapshot. */
export function objectPathOf({ name, stored }: WalkedContent, inSnapshot: Buffer): string {
  return name + bytesToShown(inSnapshot.subarray(Buffer.byteLength(stored.path)));
}

/** Turns the entries of one content into the same objects as its tar would have. */
export class ContentWalk {
  #hasEntries = false;
  /** The most recent folder, until an entry inside it arrives. Other folders are implied by their contents. */
  #emptyFolder: DataEntry | undefined;
  /** The first name of each file that has several, by inode. */
  readonly #firstNames = new Map<string, string>();

  constructor(
    readonly content: WalkedContent,
    private readonly report: (record: FileRecord | DataRecord) => void,
  ) {}

  add(entry: DataEntry): void {
    this.#hasEntries = true;
    if (this.content.isLeftOut?.(entry) === true) return;
    const folder = this.#emptyFolder;
    if (folder !== undefined && !entry.path.startsWith(`${folder.path}/`)) this.#report(folder);
    this.#emptyFolder = entry.type === 'directory' ? entry : undefined;
    if (entry.type !== 'directory') this.#report(entry);
  }

  /** @returns false if the snapshot lacks the content, although the backup has counted entries in it */
  finish(): boolean {
    if (this.#emptyFolder !== undefined) this.#report(this.#emptyFolder);
    const { files, directories, links, special } = this.content.stored;
    return this.#hasEntries || files + directories + links + special === 0;
  }

  #report(entry: DataEntry): void {
    const { content } = this;
    const { type, rawPath } = entry;
    const name = rawPath === undefined ? Buffer.from(entry.path) : rawToBytes(rawPath);
    const firstName = this.#earlierNameOf(entry);
    const { facts, ...metadata } = fileMetadata({
      ...entry,
      // As in the engine's tar.
      mtime: Math.floor(Date.parse(entry.mtime) / 1000) || 0,
      linkname: rawToText(entry.link),
    });
    const file = {
      path: objectPathOf(content, name) + (type === 'directory' ? '/' : ''),
      kind: firstName === undefined ? type : 'hardlink',
      size: type === 'file' ? entry.size : 0,
      ...(content.form !== 'stream' && {
        ...metadata,
        facts: firstName === undefined ? facts : { ...facts, link: firstName },
      }),
    };
    this.report(
      file.size === 0
        ? { ...file, checksum: EMPTY_CHECKSUM, extents: [] }
        : { ...file, source: { content: content.stored.id, path: entry.path } },
    );
  }

  #earlierNameOf({ type, links, inode, path }: DataEntry): string | undefined {
    if (type !== 'file' || links < 2) return undefined;
    const first = this.#firstNames.get(inode);
    this.#firstNames.set(inode, first ?? `.${path.slice(this.content.stored.path.length)}`);
    return first;
  }
}
