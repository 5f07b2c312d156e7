// Formats the command line's output for a terminal.
import { countText, pluralOf } from './figures';

/** Indents each line. */
export function indentLines(text: string, by: number): string {
  return text
    .trimEnd()
    .split('\n')
    .map((line) => ' '.repeat(by) + line)
    .join('\n');
}

/** A time to the second, in UTC: `2026-11-21 16:00:05Z`. A text that is no time stays as it is. */
export function utcTimeText(time: string | number | Date): string {
  const date = new Date(time);
  if (Number.isNaN(date.getTime())) return String(time);
  return `${date.toISOString().slice(0, 19).replace('T', ' ')}Z`;
}

/** The end of a backup's ID, for a table that has no room for all of it. Commands accept it. */
export function shortIdText(id: string): string {
  return `…${id.slice(-6)}`;
}

/** The type of encryption, in one word. */
export function encryptionText({ kind }: { kind: 'none' | 'passphrase' | 'openpgp' }): string {
  return { none: 'no', passphrase: 'passphrase', openpgp: 'OpenPGP' }[kind];
}

/** Of more counts than this, a summary names only the first few. */
const MAX_LISTED_COUNTS = 12;
const FIRST_COUNTS = 4;

/** `2 volumes`, `1 ConfigMap`, `1 ACL policy`. @param title a plural that replaces the name */
export function countedObjects(count: number, name: string, title: string | undefined): string {
  const singular = title?.replace(/(ie)?s(?= of |$)/, (end) => (end === 'ies' ? 'y' : '')) ?? name;
  const noun = count === 1 ? singular : (title ?? pluralOf(name));
  return `${countText(count)} ${noun.replace(/^[A-Z][a-z]+(?= |$)/, (word) => word.toLowerCase())}`;
}

/** Summarizes a backup's contents by its counts. */
export function contentsSummaryText(
  counts: Readonly<Record<string, number>> | undefined,
  titles: Readonly<Record<string, string>> = {},
): string | undefined {
  const all = Object.entries(counts ?? {}).filter(([, count]) => count > 0);
  if (all.length === 0) return undefined;
  const texts = all.map(([name, count]) => countedObjects(count, name, titles[name]));
  if (all.length <= MAX_LISTED_COUNTS) return texts.join(', ');
  const others = all.slice(FIRST_COUNTS).reduce((sum, [, count]) => sum + count, 0);
  return `${texts.slice(0, FIRST_COUNTS).join(', ')}, and ${countText(others)} other objects`;
}
