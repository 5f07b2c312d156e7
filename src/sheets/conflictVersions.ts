import type { UndoChange, UndoVersion } from '../core/model/changeTypes';
import { applicableEntries, type Fact } from '../core/model/sheet';
import { pageText } from '../text/escape';
import { bytesText } from '../text/figures';

/** The three versions of a conflict, with their titles. */
const VERSIONS = [
  ['from', 'Before the change'],
  ['to', 'After the change'],
  ['now', 'Now'],
] as const;

const MAX_VALUE_LINES = 40;
const MAX_PREVIEW_LINES = 6;
const MAX_PREVIEW_LENGTH = 300;

/** The versions of a conflict for a terminal. */
export function versionGroups({ conflict }: UndoChange) {
  if (conflict === undefined) return [];
  return VERSIONS.map(([side, title]) => ({ title, lines: versionLines(conflict[side]) }));
}

/** A page shows only their beginnings, because it can open a comparison. */
export function versionFacts({ conflict }: UndoChange): Fact[] {
  return VERSIONS.map(([side, title]) => versionFact(title, conflict?.[side]));
}

function versionFact(title: string, version: UndoVersion | undefined): Fact {
  const lines = versionLines(version).map(pageText);
  if (version?.text === undefined) return [title, lines.join(' ')];
  const preview = lines.slice(0, MAX_PREVIEW_LINES).join('\n').slice(0, MAX_PREVIEW_LENGTH);
  const isCut = preview !== lines.join('\n');
  const remarks = applicableEntries([
    isCut && 'Shortened. A comparison shows the whole value.',
    version.masked && 'Secrets are masked.',
  ]);
  const detail = remarks.join(' ') || undefined;
  return [title, isCut ? `${preview}…` : preview, { as: 'code', detail }];
}

/** Shows a version of a conflict. Remarks are in parentheses. */
function versionLines(version: UndoVersion | undefined): string[] {
  if (version === undefined) return ['(does not exist)'];
  const { text, size, truncated, facts } = version;
  const lines = text ? text.replace(/\n$/, '').split('\n') : [];
  const isCut = truncated === true || lines.length > MAX_VALUE_LINES;
  return applicableEntries([
    ...lines.slice(0, MAX_VALUE_LINES),
    text === '' && '(empty)',
    text === undefined && `(${bytesText(size)}, not shown)`,
    isCut && `(shortened from ${bytesText(size)})`,
    facts['Flags'] !== undefined && `(flags: ${facts['Flags']})`,
  ]);
}
