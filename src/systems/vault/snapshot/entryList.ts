const MAX_ENTRIES = 5000;
const MAX_PATH_LENGTH = 300;

/** A hash or an encrypted name, as in the paths of tokens, leases and KV 2 secrets. */
const UNREADABLE = /(^|\/)[0-9A-Za-z]{40,}(\/|$)/;

export function shortPath(key: string): string {
  // A slice would keep the whole key in memory.
  return key.length > MAX_PATH_LENGTH
    ? `${Buffer.from(key).toString('utf8', 0, MAX_PATH_LENGTH)}…`
    : key;
}

/** Collects the paths that mean something to a person. */
export class EntryList {
  readonly entries: { path: string; size: number }[] = [];
  /** The number of further readable paths. */
  leftOut = 0;

  add(key: string, size: number): void {
    if (UNREADABLE.test(key)) return;
    if (this.entries.length === MAX_ENTRIES) {
      this.leftOut++;
      return;
    }
    this.entries.push({ path: shortPath(key), size });
  }
}
