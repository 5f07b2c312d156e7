import { EMPTY_NAME, type RawName } from '../../../core/util/fileName';
import { isAtOrBelow } from '../../../core/util/posixPaths';
import { isSettled } from '../../../core/incremental/settled';
import type { Pair } from './pairs';
import { hasSameAccess } from './sameListing';

interface Folder {
  name: RawName;
  /** The position of its pair in the listing. */
  start: number;
}

/**
 * Finds the largest folders in which nothing has changed since a snapshot. restic would set the attributes of all their
 * files again. That makes the stop longer, and changes each ctime, so that the next backup reads everything.
 */
export class UntouchedFolders {
  /** The entered folders without a change so far, outermost first. */
  private open: Folder[] = [];
  private found: (Folder & { entries: number })[] = [];
  private position = 0;

  /** @param savedAt when reading for the snapshot began, in milliseconds by the node's clock */
  constructor(
    private readonly savedAt: number,
    private readonly limit: number,
  ) {}

  add(pair: Pair): void {
    const { name, live } = pair;
    this.leaveFolders(name);
    if (!isUntouched(pair, this.savedAt)) this.open = [];
    else if (live?.type === 'directory' && name !== '')
      this.open.push({ name, start: this.position });
    this.position++;
  }

  /** Call it after the last pair. */
  names(): RawName[] {
    this.leaveFolders(EMPTY_NAME);
    return this.found.map(({ name }) => name);
  }

  private leaveFolders(next: RawName): void {
    for (let last; (last = this.open.at(-1)) && !isAtOrBelow(next, last.name);) {
      this.open.pop();
      const { name, start } = last;
      const outside = this.found.filter((folder) => folder.start < start);
      outside.push({ name, start, entries: this.position - start });
      this.found = outside.sort((a, b) => b.entries - a.entries).slice(0, this.limit);
    }
  }
}

/** Each change of an attribute sets ctime. restic links the names of a file only if it restores them together. */
function isUntouched({ live, saved }: Pair, savedAt: number): boolean {
  if (live === undefined || live.type !== saved?.type) return false;
  if (live.type !== 'directory' && live.links > 1) return false;
  // `Clearing` unlocks such a folder, and restic has to set its mode again.
  if (live.type === 'directory' && (live.mode & 0o200) === 0) return false;
  if (live.type === 'file' && live.size !== saved.size) return false;
  const hasSameTimes = live.mtime === saved.mtime && live.ctime === saved.ctime;
  // The number of a device can change when the machine starts.
  const hasSameInode = live.inode.split(':')[1] === saved.inode.split(':')[1];
  const isSame = hasSameTimes && hasSameInode && hasSameAccess(live, saved);
  return isSame && isSettled(saved.ctime * 1000, savedAt);
}
