import { deflateRawSync, inflateRawSync } from 'node:zlib';
import type { RawName } from '../../../core/util/fileName';
import type { DataPath, PlacedEntry } from '../../../core/ports';

export interface SavedEntry extends PlacedEntry {
  /** As `DataEntry.path`. */
  path: string;
  /** As `DataEntry.link`. */
  link: RawName;
}

/** The keys and the usual path would take most of the space and time. What rarely differs stands together. */
function rowOf(entry: SavedEntry, at: DataPath) {
  const { name, size, mtime, ctime, type, mode, uid, gid, links, link, device, inode } = entry;
  const path = entry.path === `${at.path}/${name}` ? '' : entry.path;
  return [
    name,
    size,
    mtime,
    ctime,
    type,
    mode,
    uid,
    gid,
    links,
    link,
    device,
    path,
    inode,
  ] as const;
}

export function packEntries(entries: readonly SavedEntry[], at: DataPath): Buffer {
  const rows = entries.map((entry) => rowOf(entry, at));
  // zlib's result is part of a larger buffer, and so would be a copy from Node's pool.
  return Buffer.from(new Uint8Array(deflateRawSync(JSON.stringify(rows), { level: 1 })).buffer);
}

export function unpackEntries(packed: Buffer, at: DataPath): SavedEntry[] {
  const rows = JSON.parse(String(inflateRawSync(packed))) as ReturnType<typeof rowOf>[];
  return rows.map((row) => {
    const [name, size, mtime, ctime, type, mode, uid, gid, links, link, device, own, inode] = row;
    const path = own || `${at.path}/${name}`;
    return { device, name, path, type, size, mode, uid, gid, mtime, ctime, inode, links, link };
  });
}
