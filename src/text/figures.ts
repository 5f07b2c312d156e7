/* Formats sizes, durations, ages and counts, in the same way for the tree, pages, the command line and plans. */

const SIZE_UNITS = ['B', 'kB', 'MB', 'GB', 'TB', 'PB'];

/** Bytes in powers of ten, three digits: `36.4 kB`. */
export function bytesText(bytes: number): string {
  let value = bytes;
  let unit = 0;
  // 999.95 would round to 1000.
  while (value >= 999.5 && unit < SIZE_UNITS.length - 1) {
    value /= 1000;
    unit++;
  }
  const digits = unit === 0 || value >= 99.95 ? 0 : value >= 9.995 ? 1 : 2;
  return `${value.toFixed(digits)} ${SIZE_UNITS[unit] ?? ''}`;
}

const DAY_SECONDS = 86_400;
/** For each unit: its length in seconds, and the smallest count for which it is used. */
const TIME_UNITS: readonly [size: number, from: number, name: string][] = [
  [365.25 * DAY_SECONDS, 2, 'year'],
  [30.44 * DAY_SECONDS, 2, 'month'],
  [DAY_SECONDS, 1, 'day'],
  [3600, 1, 'hour'],
  [60, 1, 'minute'],
  [1, 1, 'second'],
];

/** A duration in one unit, rounded down: `3 days`, `45 days`, `13 months`. @param seconds 0 or more */
export function spanText(seconds: number): string {
  const span = TIME_UNITS.find(([size, from]) => seconds >= size * from);
  return span === undefined
    ? 'less than a second'
    : counted(Math.floor(seconds / span[0]), span[2]);
}

/** How long ago a time was: `just now`, `3 days ago`. A future time is described as ahead of this machine's clock. */
export function ageText(time: string | number | Date, now: Date | number = Date.now()): string {
  const seconds = (Number(now) - new Date(time).getTime()) / 1000;
  if (Number.isNaN(seconds)) return '';
  if (seconds < -60) return `${spanText(-seconds)} ahead of this machine’s clock`;
  return seconds < 60 ? 'just now' : `${spanText(seconds)} ago`;
}

/** Progress: `48.2 MB of 112 MB`, `45%`, `1,200 of 3,000`. Empty if it is unknown. */
export function amountText({
  done,
  total,
  unit,
}: {
  done?: number | undefined;
  total?: number | undefined;
  unit?: string | undefined;
}): string {
  if (done === undefined) return '';
  if (unit === 'percent') return `${Math.floor(done)}%`;
  const text = unit === 'bytes' ? bytesText : countText;
  // A total may be an estimate.
  return total === undefined || done > total ? text(done) : `${text(done)} of ${text(total)}`;
}

/** `200,000`. */
export function countText(count: number): string {
  // The first call of `toLocaleString` takes 25 ms.
  return String(Math.round(count)).replace(/\B(?=(\d{3})+$)/g, ',');
}

/** `1 key`, `1,200 keys`. @param plural for irregular plurals */
export function counted(count: number, noun: string, plural = `${noun}s`): string {
  return `${countText(count)} ${count === 1 ? noun : plural}`;
}

/** The files that a search skipped: `3 binary files, 1 file over 256 MiB`. Empty if there are none. */
export function skippedFilesText({ binary, large }: { binary: number; large: number }): string {
  return [
    ...(binary > 0 ? [counted(binary, 'binary file')] : []),
    ...(large > 0 ? [`${counted(large, 'file')} over 256 MiB`] : []),
  ].join(', ');
}

/**
 * The copies that a location should have, including missing ones:
 * `s3://box: 12 copies expected now, 3.40 GB; up to 5.10 GB within the year. …`.
 *
 * @param own the location has its own retention
 * @param span `year`
 */
export function copiesText({ place, own, count, bytes, most }: CopyFigures, span: string): string {
  const now = `${counted(count, 'copy', 'copies')} expected now, ${bytesText(bytes)}`;
  const rule = own
    ? 'This location has its own “keep” setting. Copies of backups that are no longer in the backup folder are not counted.'
    : 'Copies are kept as long as the backups in the backup folder.';
  return `${place}: ${now}; up to ${bytesText(most)} within the ${span}. ${rule}`;
}

interface CopyFigures {
  place: string;
  own: boolean;
  count: number;
  bytes: number;
  most: number;
}

/** `a`, `a and b`, `a, b and c`. */
export function listText(names: readonly string[]): string {
  if (names.length < 2) return names.join('');
  return `${names.slice(0, -1).join(', ')} and ${names.at(-1) ?? ''}`;
}

export function pluralOf(noun: string): string {
  if (noun.endsWith('s')) return noun.endsWith('ss') ? `${noun}es` : noun;
  return /[^aeiou]y$/.test(noun) ? `${noun.slice(0, -1)}ies` : `${noun}s`;
}

/** The first names of a list, and how many more there are: "a, b and 3 more". */
export function truncatedListText(names: readonly string[], maxNames = 5): string {
  const more = names.length > maxNames ? ` and ${names.length - maxNames} more` : '';
  return names.slice(0, maxNames).join(', ') + more;
}

export function capitalised(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

export function storageText({ bytes, quota }: { bytes: number; quota?: number }): string {
  return `${bytesText(bytes)}${quota === undefined ? '' : ` of ${bytesText(quota)}`} used`;
}

/** `Backing up (12 MB of 40 MB)`. The details follow the amount. */
export function phaseText(
  update: Parameters<typeof amountText>[0] & { phase: string },
  details: string[] = [],
): string {
  const amount = amountText(update);
  return amount === '' ? update.phase : `${update.phase} (${[amount, ...details].join(', ')})`;
}
