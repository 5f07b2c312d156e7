import { structuredPatch } from 'diff';
import { printable } from '../../text/escape';
import { changeTexts, type ShownVersion, textOf } from './changeTexts';
import { formatValue } from './formatValue';

/** A line of a value or of a difference. A `gap` stands for unchanged lines. */
export interface Line {
  kind: 'same' | 'added' | 'removed' | 'gap';
  text: string;
  /** The part of the text that differs from the line that it replaces, or that replaces it. */
  changed?: [from: number, to: number];
}

export interface Excerpt {
  lines: Line[];
  /** The number of further lines. */
  more: number;
}

/** A version as a page shows it. Its size is limited, and its secrets are masked. */
export interface VersionLines {
  value: Excerpt;
  /** Absent if there is nothing to compare with, or if that would take too long. */
  difference?: Excerpt;
  isBinary: boolean;
  isMasked: boolean;
}

const MAX_LINES = 200;
const MAX_LINE_LENGTH = 400;
/** In a line that is cut, this many characters are kept before the change. */
const LEAD_LENGTH = 40;
/** The time for a difference grows with the square of its changed lines. */
const MAX_EDITS = 2000;

/** A side is undefined if the object did not exist. Without `change`, only the value is returned. */
export function versionLines(
  version: ShownVersion | undefined,
  change?: { before: ShownVersion | undefined },
): VersionLines {
  const before = withoutBinary(change?.before);
  const after = withoutBinary(version);
  const value = linesOf(textOf(after)).map((text): Line => ({ kind: 'same', text }));
  const difference = change && differenceOf(...changeTexts(before, after));
  const described = version ?? change?.before;
  return {
    value: excerptOf(value),
    ...(difference && { difference: excerptOf(difference) }),
    isBinary: described !== (version ? after : before),
    isMasked: described?.content?.masked === true,
  };
}

function withoutBinary(version: ShownVersion | undefined): ShownVersion | undefined {
  const isBinary =
    version?.content && formatValue(Buffer.from(version.content.bytes)).form === 'binary';
  return isBinary ? { ...version, content: undefined } : version;
}

function linesOf(text: string): string[] {
  return text === '' ? [] : text.replace(/\n$/, '').split('\n');
}

function differenceOf(before: string, after: string): Line[] | undefined {
  if (before === '') return linesOf(after).map((text) => ({ kind: 'added', text }));
  if (after === '') return linesOf(before).map((text) => ({ kind: 'removed', text }));
  const ended = (text: string) => (text.endsWith('\n') ? text : `${text}\n`);
  const options = { context: 2, maxEditLength: MAX_EDITS };
  const patch = structuredPatch('', '', ended(before), ended(after), '', '', options);
  return patch?.hunks.flatMap(({ lines, oldStart }): Line[] => {
    const kindOf = (line: string) =>
      line[0] === '+' ? 'added' : line[0] === '-' ? 'removed' : 'same';
    const hunk = lines.map((line): Line => ({ kind: kindOf(line), text: line.slice(1) }));
    markReplacements(hunk);
    return oldStart > 1 ? [{ kind: 'gap', text: '' }, ...hunk] : hunk;
  });
}

/** Pairs the removed lines with the added lines that follow them. */
function markReplacements(lines: readonly Line[]): void {
  let removed: Line[] = [];
  for (const line of lines) {
    if (line.kind === 'same') removed = [];
    else if (line.kind === 'removed') removed.push(line);
    else markDifference(removed.shift(), line);
  }
}

function markDifference(before: Line | undefined, after: Line): void {
  if (before === undefined) return;
  const was = before.text;
  const is = after.text;
  const shorter = Math.min(was.length, is.length);
  let start = 0;
  let end = 0;
  while (start < shorter && was[start] === is[start]) start++;
  while (end < shorter - start && was.at(-1 - end) === is.at(-1 - end)) end++;
  // Whole words are easier to read, and no character is split.
  const isInWord = (character = '') => /[\w\u0080-\uffff]/.test(character);
  for (let left = LEAD_LENGTH; left > 0 && isInWord(was[start - 1]); left--) start--;
  for (let left = LEAD_LENGTH; left > 0 && isInWord(was[was.length - end]); left--) end--;
  if (start + end === 0) return;
  for (const line of [before, after]) line.changed = [start, line.text.length - end];
}

function excerptOf(lines: readonly Line[]): Excerpt {
  return {
    lines: lines.slice(0, MAX_LINES).map(shownLine),
    more: Math.max(0, lines.length - MAX_LINES),
  };
}

/** Cuts a long line around its change, and makes control characters visible. */
function shownLine({ kind, text: whole, changed }: Line): Line {
  const text = whole.replace(/\r$/, '');
  const [from, to] = changed ?? [0, 0];
  const start = text.length > MAX_LINE_LENGTH ? Math.max(0, from - LEAD_LENGTH) : 0;
  const end = start + MAX_LINE_LENGTH;
  const lead = `${start > 0 ? '…' : ''}${printable(text.slice(start, from))}`;
  const middle = printable(text.slice(from, Math.min(to, end)));
  const rest = `${printable(text.slice(to, end))}${end < text.length ? '…' : ''}`;
  return {
    kind,
    text: lead + middle + rest,
    ...(changed && { changed: [lead.length, lead.length + middle.length] }),
  };
}
