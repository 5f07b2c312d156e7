import type { ErrorInfo } from '../../core/errors';
import type { Action, Column, Notice, Row, Table } from '../../core/model/sheet';
import { FACT } from '../../core/model/backupFacts';

/** Returns a figure for a sheet, or undefined if the count is zero. */
export function figure(count: number | undefined, singular: string, plural = `${singular}s`) {
  return count ? ([count, count === 1 ? singular : plural] as const) : undefined;
}

export function verifiedNotice(text: string): Notice {
  return { tone: 'good', title: 'Verified', coversFact: FACT.verified, text };
}

/** For an incremental backup. */
export const FILE_VERIFIED: Notice = {
  tone: 'info',
  title: 'File verified',
  coversFact: FACT.fileVerified,
  text: 'Its file is intact. Its data is in repositories, and was not read now: verify the backup to read it.',
};

/** @param readable how much of the backup could be read */
export function damagedNotice(error: ErrorInfo, readable?: string, title = 'Damaged'): Notice {
  const { message: text, next, code } = error;
  return { tone: 'bad', title, text, next, code, facts: [['What can still be read', readable]] };
}

/** Builds a notice from the groups that have lines, or returns undefined if none has. */
export function listNotice(
  tone: Notice['tone'],
  title: string,
  all: readonly { title?: string; lines: readonly string[] }[],
): Notice | undefined {
  const groups = all.filter(({ lines }) => lines.length > 0);
  return groups.length === 0 ? undefined : { tone, title, groups };
}

/** A table of objects of one kind: `service` gives the title "Services". */
export function tableOf(noun: string, columns: (string | Column)[], rows: readonly Row[]): Table {
  const id = `${noun}s`;
  return {
    id,
    title: id.charAt(0).toUpperCase() + id.slice(1),
    noun: [noun, id],
    columns: columns.map((column) => (typeof column === 'string' ? { title: column } : column)),
    rows,
  };
}

/** Rows of a name, a count and a size, with their total. */
export function sizeTable(noun: string, [name, count]: [string, string], rows: Row[]): Table {
  const size: Column = { title: 'Size', figures: 'bytes' };
  return { ...tableOf(noun, [name, { title: count, figures: 'count' }, size], rows), total: true };
}

/** Shows a folder in the contents on the backup's page. */
export function browseAction(name: string, folder: string): Action {
  return { id: 'browse', on: `${folder}/`, icon: 'search', title: `Find the files of ${name}` };
}

export function restoreOnlyAction(name: string, selector: string): Action {
  return {
    id: 'restoreOnly',
    on: selector,
    icon: 'history',
    title: `Restore Only ${name}…`,
    hint: 'Plans to bring back what is missing. Nothing is replaced until you confirm it in the plan.',
  };
}
