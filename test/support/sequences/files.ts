/**
 * The application's files with their sizes, such as `a/w3`. A listing shows the whole state. Each place has:
 *
 * - an empty file for each write: `w3` for the third version, `s…` for what it wrote when it was told to stop
 * - `log`, with one byte for each write
 * - `table3`, which each version replaces with a file of another size
 */
export type Files = Record<string, number>;

export const PLACES = ['a', 'b'] as const;

const TABLE_BYTES = 2 ** 20;
/** What a full disk has left: too little for a second table, or for a larger one. */
export const SPARE_BYTES = TABLE_BYTES / 2;

const tableBytesOf = (version: number) => TABLE_BYTES * (1 + (version % 2));

/** Returns the paths of the files that stand for writes. */
export function writesIn(files: Files): string[] {
  return Object.keys(files).filter((path) => /^.\/[ws][\da-f]+$/.test(path));
}

/** Returns 0 if nothing was written. */
export function versionOf(files: Files): number {
  const versions = Object.keys(files).filter((path) => path[2] === 'w');
  return Math.max(0, ...versions.map((path) => Number(path.slice(3))));
}

/** Returns the files after these writes. Like a database that recovers, the application makes a mix whole. */
export function withWrites(files: Files, ...added: string[]): Files {
  const names = new Set([...writesIn(files).map((path) => path.slice(2)), ...added]);
  const after: Files = {};
  for (const place of PLACES) {
    for (const name of names) after[`${place}/${name}`] = 0;
    const version = versionOf(after);
    after[`${place}/table${version}`] = tableBytesOf(version);
    after[`${place}/log`] = names.size;
  }
  return after;
}

/** Whether both places have all of one state, and nothing else. */
export function isWhole(files: Files): boolean {
  const version = versionOf(files);
  const names = [...new Set(writesIn(files).map((path) => path.slice(2)))];
  const hasAll = (place: string) =>
    files[`${place}/log`] === names.length &&
    files[`${place}/table${version}`] === tableBytesOf(version) &&
    names.every((name) => `${place}/${name}` in files);
  return Object.keys(files).length === PLACES.length * (names.length + 2) && PLACES.every(hasAll);
}

export function isMix(files: Files): boolean {
  return Object.keys(files).length > 0 && !isWhole(files);
}
