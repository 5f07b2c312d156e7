import { createHash } from 'node:crypto';
import { type RawName, rawPosix, rawToBytes, textToRaw } from '../../../core/util/fileName';
import type { DataPath } from '../../../core/ports';
import { resticErrors } from '../../errors';
import type { Repository } from '../../repository';
import { listEntries, splitOutput } from '../entries';
import { withRawPaths } from '../rawPaths';
import { listChildren } from '../trees';
import type { ComparedFiles } from './comparedFiles';
import { packEntries, unpackEntries, type SavedEntry } from './packedEntries';

/** restic cuts a run of zeros into chunks of this size, and restores them as holes. */
const HOLE_BYTES = 512 << 10;
const BATCH_ENTRIES = 1000;
/** Enough for about a million entries. What does not fit is listed again. */
const MAX_CACHE_BYTES = 32 << 20;

const SHARED_MS = 60_000;

export const keyOf = ({ snapshot, path }: DataPath): string => snapshot + path;
const secondsOf = (time: string) => Math.floor(Date.parse(time) / 1000);

interface Cache {
  listings: Map<string, Buffer[]>;
  holes: Map<string, Map<string, number>>;
  bytes: number;
}

let recent: Cache | undefined;

/** A restore follows its plan, but has a reader of its own. A snapshot's ID is its checksum, so nothing gets stale. */
function recentCache(): Cache {
  if (recent === undefined) setTimeout(() => (recent = undefined), SHARED_MS).unref();
  return (recent ??= { listings: new Map(), holes: new Map(), bytes: 0 });
}

/** Lists snapshots, and remembers the result: what a plan has listed does not make the programs' stop longer. */
export class SavedEntries {
  /** By `keyOf`. */
  readonly compared = new Map<string, ComparedFiles>();
  /** The folders whose data was read completely, by `keyOf`. */
  readonly verified = new Set<string>();
  private cache: Cache | undefined;
  /** The running searches for holes, by snapshot. */
  private readonly searches = new Map<string, Promise<Map<string, number>>>();

  constructor(readonly repository: Repository) {}

  isListed(at: DataPath): boolean {
    return this.cache?.listings.has(keyOf(at)) === true;
  }

  /** @throws if the path is no folder of the snapshot */
  async *list(at: DataPath, signal: AbortSignal): AsyncGenerator<SavedEntry, undefined> {
    const cache = (this.cache ??= recentCache());
    const key = keyOf(at);
    const cached = cache.listings.get(key);
    for (const batch of cached ?? []) yield* unpackEntries(batch, at);
    if (cached !== undefined) return;

    const batches: Buffer[] = [];
    for await (const entries of this.read(at, signal)) {
      yield* entries;
      if (cache.bytes > MAX_CACHE_BYTES) continue;
      const batch = packEntries(entries, at);
      cache.bytes += batch.length;
      batches.push(batch);
    }
    if (cache.bytes <= MAX_CACHE_BYTES) cache.listings.set(key, batches);
  }

  /** Returns the bytes of a file that take no space if restic creates it. */
  async holesIn(at: DataPath, file: SavedEntry, signal: AbortSignal): Promise<number> {
    if (file.size < HOLE_BYTES) return 0;
    return Math.min(file.size, (await this.holesOf(at, signal)).get(file.path) ?? 0);
  }

  /** The same for all files of a snapshot, by their paths. */
  async holesOf({ snapshot }: DataPath, signal: AbortSignal): Promise<Map<string, number>> {
    const cache = (this.cache ??= recentCache());
    const cached = cache.holes.get(snapshot);
    if (cached !== undefined) return cached;
    const search = this.searches.get(snapshot) ?? this.findHoles(snapshot, signal);
    this.searches.set(snapshot, search);
    const holes = await search.finally(() => this.searches.delete(snapshot));
    cache.holes.set(snapshot, holes);
    return holes;
  }

  /** A listing has replaced the bytes of a link's target that are not UTF-8. */
  async exactLink(at: DataPath, { name, link }: SavedEntry, signal: AbortSignal): Promise<RawName> {
    if (!rawToBytes(link).includes('\uFFFD')) return link;
    for await (const child of listChildren(this.repository, at, rawPosix.dirname(name), signal))
      if (child.name === rawPosix.basename(name)) return child.link;
    return link;
  }

  private async *read(at: DataPath, signal: AbortSignal): AsyncGenerator<SavedEntry[]> {
    const { repository } = this;
    const start = Buffer.byteLength(at.path) + 1;
    const batch: SavedEntry[] = [];
    const devices = new Map<RawName, string>();
    let isFolder = false;
    for await (const one of withRawPaths(
      listEntries(repository, at, signal),
      repository,
      at,
      signal,
    )) {
      const { path, type, size, mode, uid, gid, inode, links, link } = one;
      const name = (one.rawPath ?? textToRaw(path)).slice(start);
      isFolder ||= type === 'directory';
      if (type === 'character' && !devices.has(name))
        await this.addDevices(devices, at, rawPosix.dirname(name), signal);
      batch.push({
        device: devices.get(name) ?? '',
        name,
        path,
        type,
        size,
        mode,
        uid,
        gid,
        mtime: secondsOf(one.mtime),
        ctime: secondsOf(one.ctime),
        inode,
        links,
        link,
      });
      if (batch.length === BATCH_ENTRIES) yield batch.splice(0);
    }
    if (!isFolder) throw noFolderError(at);
    yield batch;
  }

  /** Only the listing of a single folder has the numbers of devices. */
  private async addDevices(
    devices: Map<RawName, string>,
    at: DataPath,
    folder: RawName,
    signal: AbortSignal,
  ) {
    for await (const { name, type, device } of listChildren(this.repository, at, folder, signal))
      if (type === 'character') devices.set(rawPosix.join(folder, name), device);
  }

  /** `find` reports a file once for each use of a chunk. */
  private async findHoles(snapshot: string, signal: AbortSignal): Promise<Map<string, number>> {
    const zeros = createHash('sha256').update(Buffer.alloc(HOLE_BYTES)).digest('hex');
    const args = ['find', '--no-lock', `--snapshot=${snapshot}`, '--blob', zeros];
    const output = this.repository.stream(args, { purpose: 'list a snapshot of', signal });
    const holes = new Map<string, number>();
    for await (const texts of splitOutput(output, ',"path":"')) {
      for (const text of texts) {
        const [, quoted] = /^((?:[^"\\]|\\.)*)","parent_tree"/.exec(text) ?? [];
        if (quoted === undefined) continue;
        const path = String(JSON.parse(`"${quoted}"`));
        holes.set(path, (holes.get(path) ?? 0) + HOLE_BYTES);
      }
    }
    return holes;
  }
}

export function noFolderError({ snapshot, path }: DataPath): Error {
  return resticErrors.failed({
    message: `Snapshot ${snapshot.slice(0, 8)} has no folder ${path}.`,
  });
}
