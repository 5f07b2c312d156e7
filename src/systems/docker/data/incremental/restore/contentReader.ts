import { posix } from 'node:path';
import {
  childName,
  EMPTY_NAME,
  type RawName,
  rawToText,
  type TextName,
  textToRaw,
} from '../../../../../core/util/fileName';
import type { DataContent } from '../../../../../core/model/incrementalData';
import type { DataChild, DataEntry, DataPath, DataReader } from '../../../../../core/ports';
import type { TarEntry } from '../../../../../archives/tar/tarHeaders';
import { TarReader } from '../../../../../archives/tar/tarReader';
import { type DataItem, type DataItems, legiblePart, mismatchError } from './dataItem';

/** A folder above the current entry. */
interface OpenFolder {
  name: RawName;
  /** Its pipes and devices that are still to come, last one first. */
  special?: DataChild[];
}

const isSpecial = ({ type }: Pick<DataEntry, 'type'>): boolean =>
  type === 'fifo' || type === 'character' || type === 'block';

const PARENT = textToRaw('..');
const COUNTS = ['files', 'directories', 'links', 'special', 'bytes'] as const;

/** Reads one content from its snapshot. Names are as in `DataItem`, and must be UTF-8 unless noted. */
export class ContentReader {
  constructor(
    private readonly reader: DataReader,
    readonly content: DataContent,
    private readonly signal: AbortSignal,
  ) {}

  /** Reads all of a volume or folder, and compares it with the recorded counts. */
  async *whole(): DataItems {
    const found = { files: 0, directories: 0, links: 0, special: 0, bytes: 0 };
    const root = this.childrenNamed(PARENT, [textToRaw(posix.basename(this.content.path))]);
    // It is awaited with the first entry.
    root.catch(() => undefined);
    for await (const item of this.folder(EMPTY_NAME, async () => (await root)[0]?.xattrs)) {
      if (Buffer.isBuffer(item)) found.bytes += item.length;
      else if (item.type === 'file') found.files++;
      else if (item.type === 'directory') found.directories++;
      else found[isSpecial(item) ? 'special' : 'links']++;
      yield item;
    }
    const wrong = COUNTS.find((key) => found[key] !== this.content[key]);
    if (wrong !== undefined)
      throw this.mismatch(`${found[wrong]} instead of ${this.content[wrong]} ${wrong}`);
  }

  /** Reads a content that is a mounted file. */
  async *singleFile(): DataItems {
    const { path, bytes } = this.content;
    const [item] = await this.childrenNamed(PARENT, [textToRaw(posix.basename(path))]);
    if (item?.type !== 'file' || item.size !== bytes) throw this.mismatch('the file is missing');
    yield item;
    yield* this.bytes(EMPTY_NAME, bytes);
  }

  async *bytes(name: RawName, size: number): AsyncGenerator<Buffer> {
    let read = 0;
    for await (const chunk of this.reader.dump(this.at(name), this.signal)) {
      read += chunk.length;
      if (read > size) break;
      yield chunk;
    }
    if (read !== size) throw this.mismatch(`${read} instead of ${size} bytes`);
  }

  /** Lists a path and everything below it. The names are not exact if they are not UTF-8. */
  async *list(name: RawName): AsyncGenerator<DataItem> {
    for await (const entry of this.reader.entries(this.at(name), this.signal))
      yield { ...entry, name: this.nameOf(entry.path) };
  }

  /** Lists the folders below the root down to this one, as far as they exist. */
  async foldersDownTo(name: RawName): Promise<DataItem[]> {
    if (name === '') return [];
    const rest = { type: 'directory', size: 0, inode: '', links: 0, link: EMPTY_NAME } as const;
    return (await this.reader.foldersDownTo(this.at(name), this.signal))
      .map((one) => ({ ...one, ...rest, name: this.nameOf(one.path) }))
      .filter((one) => one.name !== '');
  }

  /** Looks up several names with one start of restic. */
  async childrenNamed(folder: RawName, names: readonly RawName[]): Promise<DataChild[]> {
    const found: DataChild[] = [];
    for await (const child of this.reader.children(this.content, folder, this.signal))
      if (names.includes(child.name) && found.push(child) === names.length) break;
    return found;
  }

  /** Lists the pipes and devices in a folder of any name. */
  async specialIn(folder: RawName): Promise<DataChild[]> {
    const found: DataChild[] = [];
    for await (const child of this.reader.children(this.content, folder, this.signal))
      if (isSpecial(child)) found.push(child);
    return found;
  }

  /**
   * Reads a folder by joining two outputs of restic. Only its tar has the bytes, exact names and attributes. Only its
   * listing has the folder itself, hard links, pipes and devices.
   *
   * @param rootAttributes neither output has them
   */
  async *folder(root: RawName, rootAttributes: () => Promise<DataItem['xattrs']>): DataItems {
    const stop = new AbortController();
    const signal = AbortSignal.any([this.signal, stop.signal]);
    const parts = tarParts(this.reader.dump(this.at(root), signal), this.content.id);
    const prefixLength = textToRaw(this.content.path).length;
    const nameIn = ({ rawPath }: TarEntry) => rawPath.slice(prefixLength).replace(/\/$/, '');
    const open: OpenFolder[] = [];
    let next = parts.next();
    // Both programs start at once. An error is thrown when the part is needed.
    next.catch(() => undefined);
    const advance = async () => (await (next = parts.next())).value;
    try {
      for await (const listed of this.list(root)) {
        const depth = listed.name === '' ? 0 : listed.name.split('/').length;
        const header = (await next).value as TarEntry | undefined;
        if (listed.name === root) {
          open[depth] = { name: root };
          yield { ...listed, xattrs: await rootAttributes() };
        } else if (isSpecial(listed)) {
          const item = await this.nextSpecial(open[depth - 1]);
          if (header?.size === 0 && nameIn(header) === item.name) await advance();
          yield item;
        } else {
          if (header === undefined || !isSameEntry(listed, header, nameIn(header)))
            throw this.mismatch(`${JSON.stringify(rawToText(listed.name))} is missing`);
          const name = nameIn(header);
          if (listed.type === 'directory') open[depth] = { name };
          yield { ...listed, name, link: header.rawLink, xattrs: header.xattrs };
          for (let part = await advance(); Buffer.isBuffer(part); part = await advance())
            yield part;
        }
      }
      if ((await next).done !== true) throw this.mismatch('its listing is incomplete');
    } finally {
      stop.abort();
      await parts.return(undefined);
    }
  }

  private async nextSpecial(folder: OpenFolder | undefined): Promise<DataItem> {
    if (folder !== undefined) {
      folder.special ??= (await this.specialIn(folder.name)).reverse();
      const child = folder.special.pop();
      if (child !== undefined) return { ...child, name: childName(folder.name, child.name) };
    }
    throw this.mismatch('a pipe or a device is missing');
  }

  private at(name: RawName): DataPath {
    return { ...this.content, path: posix.join(this.content.path, rawToText(name)) };
  }

  private nameOf(path: TextName): RawName {
    return textToRaw(path.slice(this.content.path.length + 1));
  }

  private mismatch(problem: string): Error {
    return mismatchError(this.content.id, problem);
  }
}

function isSameEntry(listed: DataItem, { type, stored }: TarEntry, name: RawName): boolean {
  if (type !== listed.type || (type === 'file' && stored !== listed.size)) return false;
  return legiblePart(rawToText(name)) === legiblePart(rawToText(listed.name));
}

/** Yields each header of a tar, followed by its bytes. */
async function* tarParts(
  tar: AsyncIterable<Buffer>,
  id: string,
): AsyncGenerator<TarEntry | Buffer, undefined> {
  const parts: (TarEntry | Buffer)[] = [];
  const reader = new TarReader(
    {
      entry: (entry) => parts.push(entry),
      data: (buffer, start, end) => parts.push(buffer.subarray(start, end)),
    },
    { what: `restic's tar of ${id}`, allowTrailingZeros: true },
  );
  for await (const chunk of tar) {
    reader.push(chunk);
    yield* parts.splice(0);
  }
  if (!reader.ended) throw mismatchError(id, 'its end is missing');
}
