import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import type { DataPath, PlacedEntry } from '../../../core/ports';
import { resticErrors } from '../../errors';
import type { Repository } from '../../repository';
import { listEntries, splitOutput } from '../entries';
import { withRawPaths } from '../rawPaths';
import { listChildren } from '../trees';

export interface SavedEntry extends PlacedEntry {
  /** As `DataEntry.path`. */
  path: string;
  /** As `DataEntry.link`. */
  link: string;
}

/** restic cuts a run of zeros into chunks of this size, and restores them as holes. */
const HOLE_BYTES = 512 << 10;
const BATCH_ENTRIES = 1000;
/** Enough for about half a million entries. What does not fit is listed again. */
const MAX_CACHE_BYTES = 16 << 20;

/** Lists snapshots, and remembers the result: what a plan has listed does not make the programs' stop longer. */
export class SavedEntries {
  private readonly listings = new Map<string, Buffer[]>();
  private readonly holes = new Map<string, Map<string, number>>();
  private cachedBytes = 0;

  constructor(readonly repository: Repository) {}

  /** @throws if the path is no folder of the snapshot */
  async *list(at: DataPath, signal: AbortSignal): AsyncGenerator<SavedEntry, undefined> {
    const key = at.snapshot + at.path;
    const cached = this.listings.get(key);
    for (const batch of cached ?? [])
      yield* JSON.parse(String(inflateRawSync(batch))) as SavedEntry[];
    if (cached !== undefined) return;

    const batches: Buffer[] = [];
    for await (const entries of this.read(at, signal)) {
      yield* entries;
      if (this.cachedBytes > MAX_CACHE_BYTES) continue;
      const batch = deflateRawSync(JSON.stringify(entries), { level: 1 });
      this.cachedBytes += batch.length;
      batches.push(batch);
    }
    if (this.cachedBytes <= MAX_CACHE_BYTES) this.listings.set(key, batches);
  }

  /** Returns the bytes of a file that take no space if restic creates it. */
  async holesIn({ snapshot }: DataPath, file: SavedEntry, signal: AbortSignal): Promise<number> {
    if (file.size < HOLE_BYTES) return 0;
    const holes = this.holes.get(snapshot) ?? (await this.findHoles(snapshot, signal));
    this.holes.set(snapshot, holes);
    return Math.min(file.size, holes.get(file.path) ?? 0);
  }

  /** A listing has replaced the bytes of a link's target that are not UTF-8. */
  async exactLink(at: DataPath, { name, link }: SavedEntry, signal: AbortSignal): Promise<string> {
    if (!Buffer.from(link, 'latin1').includes('\uFFFD')) return link;
    for await (const child of listChildren(this.repository, at, posix.dirname(name), signal))
      if (child.name === posix.basename(name)) return child.link;
    return link;
  }

  private async *read(at: DataPath, signal: AbortSignal): AsyncGenerator<SavedEntry[]> {
    const { repository } = this;
    const start = Buffer.byteLength(at.path) + 1;
    const batch: SavedEntry[] = [];
    let isFolder = false;
    for await (const one of withRawPaths(
      listEntries(repository, at, signal),
      repository,
      at,
      signal,
    )) {
      const { path, type, size, mode, uid, gid, inode, links, link } = one;
      const name = (one.rawPath ?? Buffer.from(path).toString('latin1')).slice(start);
      const mtime = Math.floor(Date.parse(one.mtime) / 1000);
      isFolder ||= type === 'directory';
      batch.push({ name, path, type, size, mode, uid, gid, mtime, inode, links, link });
      if (batch.length === BATCH_ENTRIES) yield batch.splice(0);
    }
    if (!isFolder) throw noFolderError(at);
    yield batch;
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
