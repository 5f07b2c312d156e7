import type { PlacedEntry } from '../../../core/ports';
import type { Pair } from './pairs';

export function hasSameAccess(a: PlacedEntry, b: PlacedEntry): boolean {
  return a.mode === b.mode && a.uid === b.uid && a.gid === b.gid;
}

/** Returns a test for whether both sides of each pair are listed alike. Sockets and the times of folders do not count. */
export function sameListingTest(): (pair: Pair) => boolean {
  const firstLive = firstNames();
  const firstSaved = firstNames();
  let topChanged = Infinity;
  return ({ name, live, saved }) => {
    if (live === undefined || saved === undefined) return live?.type === 'socket';
    if (live.type !== saved.type || !hasSameAccess(live, saved)) return false;
    if (name === '') topChanged = live.ctime;
    // BusyBox reads no ACLs or capabilities, but setting them changes ctime alone. So does a restore, which ends with
    // the top folder.
    if (live.mtime === saved.mtime && live.ctime > Math.max(saved.ctime, topChanged)) return false;
    if (live.type === 'directory') return true;
    if (live.mtime !== saved.mtime || live.device !== saved.device) return false;
    return (
      live.type !== 'file' || (live.size === saved.size && firstLive(live) === firstSaved(saved))
    );
  };
}

/** Returns a function that gives the first name under which it has seen a file. It stores only hard links. */
export function firstNames(): (file: PlacedEntry) => string {
  const names = new Map<string, string>();
  return ({ name, inode, links }) => {
    if (links <= 1) return name;
    if (!names.has(inode)) names.set(inode, name);
    return names.get(inode) ?? name;
  };
}
