/**
 * Decides what happens to a place before restic writes to it. On its own, restic 0.18 deletes last, waits forever at a
 * pipe that has a file's name, fills the holes of a file that exists, and loses the unchanged parts of a changed file
 * that has several names.
 */
import { EMPTY_NAME, parentFolders, type RawName } from '../../../core/util/fileName';
import type { UnpackRequest } from '../../../core/ports';
import { isAtOrBelow } from '../../../core/util/posixPaths';
import { BLOCK_BYTES, inBlocks } from './helperFiles';
import { InodeMap } from './inodeMap';
import type { LiveEntry } from './liveEntries';
import type { Pair } from './pairs';
import { hasSameAccess, sameListingTest } from './sameListing';
import type { SavedEntry } from './packedEntries';

export type Step =
  /** `leaveOut`: restic must not write it. `unlock`: only root could change this folder. */
  | { action: 'delete' | 'leaveOut' | 'unlock'; name: RawName }
  /** `compare`: it looks unchanged, but has to be deleted if its bytes differ. `compareLink` is only for surveys. */
  | { action: 'shorten' | 'compare' | 'compareLink'; name: RawName; saved: SavedEntry };

/** A smaller file is hardly more than one chunk, so restic would write all of it anyway. */
const MIN_PATCHED_BYTES = 1 << 20;

export class Clearing {
  /** As `Space.growth`. All space is freed first, so the end is the worst moment. */
  growth = 0;
  inodeGrowth = 0;
  /** As `Survey.obstacle`. */
  obstacle: RawName | undefined;
  /** Whether the listings show no difference. */
  looksSame = true;
  /** The entered folders that are deleted after their content, unless something in them stays. */
  private readonly doomed: { live: LiveEntry; isInTheWay: boolean }[] = [];
  private readonly above: ReadonlySet<RawName>;
  private readonly isListedAlike = sameListingTest();
  /** These count the names of files that have several. */
  private readonly savedNames = new InodeMap();
  private readonly reusedNames = new InodeMap();
  private readonly deletedNames = new InodeMap();
  private skipped: RawName | undefined;

  constructor(
    private readonly request: UnpackRequest,
    private readonly holesIn: (file: SavedEntry) => Promise<number>,
    private readonly onStep: (step: Step) => Promise<void> | void,
  ) {
    this.above = new Set(request.include?.flatMap(parentFolders));
  }

  async run(pairs: AsyncIterable<Pair>, onPair?: (pair: Pair) => void): Promise<this> {
    for await (const pair of pairs) {
      onPair?.(pair);
      if (!this.isSelected(pair)) continue;
      await this.leaveFolders(pair.name);
      await (this.stays(pair) ? this.keep(pair) : this.clear(pair));
    }
    await this.leaveFolders(EMPTY_NAME);
    return this;
  }

  private isSelected({ name, saved }: Pair): boolean {
    if (this.skipped !== undefined && isAtOrBelow(name, this.skipped)) return false;
    if (this.above.has(name) && saved?.type === 'directory') return true;
    return this.request.include?.some((one) => isAtOrBelow(name, one)) ?? true;
  }

  private stays({ name, live, saved }: Pair): boolean {
    const { exclude, neverDeleted, isLeftAlone } = this.request;
    if (name === '') return false;
    if (saved === undefined && (live?.mount !== undefined || neverDeleted?.includes(name)))
      return true;
    return exclude?.includes(name) === true || isLeftAlone?.(name, live, saved) === true;
  }

  private async keep({ name, live, saved }: Pair): Promise<void> {
    this.skipped = name;
    if (saved) await this.onStep({ action: 'leaveOut', name });
    if (live) this.obstacle ??= this.doomed.find(({ isInTheWay }) => isInTheWay)?.live.name;
    if (live) this.doomed.length = 0;
  }

  private async leaveFolders(next: RawName): Promise<void> {
    for (let last; (last = this.doomed.at(-1)) && !isAtOrBelow(next, last.live.name);) {
      this.doomed.pop();
      this.looksSame = false;
      await this.delete(last.live);
    }
  }

  private async clear({ name, live, saved }: Pair): Promise<void> {
    // A newer folder is no difference if it stays for something in it.
    if (saved !== undefined || live?.type !== 'directory')
      this.looksSame &&= this.isListedAlike({ name, live, saved });
    if (this.looksSame && saved?.type === 'symlink')
      await this.onStep({ action: 'compareLink', name, saved });
    // restic always creates the other hard links of a file again.
    const file =
      saved?.type === 'file' && (saved.links <= 1 || this.savedNames.count(saved.inode) === 1)
        ? saved
        : undefined;
    if (live?.mount === 'point' && live.type !== saved?.type) this.obstacle ??= name;
    if (live?.type === 'directory') {
      if (name !== '' && (live.mode & 0o200) === 0) await this.onStep({ action: 'unlock', name });
      if (saved?.type === 'directory') return;
      this.doomed.push({ live, isInTheWay: saved !== undefined });
    } else if (live !== undefined) {
      if (live.type === 'file' && file && (await this.reuse(live, file))) return;
      if (live.type === saved?.type && live.type !== 'file') return;
      await this.delete(live);
    }
    if (file || (saved && saved.type !== 'file')) this.inodeGrowth++;
    if (saved?.type === 'directory') this.growth += BLOCK_BYTES;
    const bytes = file ? file.size - (await this.holesIn(file)) : 0;
    this.growth += inBlocks(bytes);
  }

  /** Returns whether restic can keep a file, or write the chunks that differ into it. */
  private async reuse(live: LiveEntry, saved: SavedEntry): Promise<boolean> {
    const { name } = live;
    if (live.mount === 'point') return true;
    if (live.size === saved.size && live.mtime === saved.mtime) {
      const isShared = live.links > 1;
      // Hard links share their owner and mode, so restoring this name would change the file's other names too.
      if (isShared && !(hasSameAccess(live, saved) && this.reusedNames.count(live.inode) === 1))
        return false;
      if (isShared || live.allocated + BLOCK_BYTES < live.size)
        await this.onStep({ action: 'compare', name, saved });
      return true;
    }
    if (live.links > 1 || saved.size < MIN_PATCHED_BYTES || (live.mode & 0o200) === 0) return false;
    if ((await this.holesIn(saved)) > 0) return false;
    if (live.size > saved.size) await this.onStep({ action: 'shorten', name, saved });
    this.growth += inBlocks(saved.size) - Math.min(live.allocated, inBlocks(live.size));
    return true;
  }

  private async delete({ name, type, inode, links, allocated }: LiveEntry): Promise<void> {
    await this.onStep({ action: 'delete', name });
    if (type === 'directory' || links <= 1 || this.deletedNames.count(inode) >= links) {
      this.growth -= allocated;
      this.inodeGrowth--;
    }
  }
}
