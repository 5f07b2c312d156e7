import { platformPartOf, type Backup } from '../../core/backups/backup';
import { isRefused } from '../../core/backups/platformBackups';
import { applicableEntries } from '../../core/model/sheet';
import { defined } from '../../core/util/defined';
import { dayText } from '../../text/localTime';
import type { BackupNode, SheetNode } from './nodes';

type Row = BackupNode | SheetNode;

/** How many backups are shown at first, so that the rows below them stay in sight. */
const NEWEST_COUNT = 10;
/** How many older backups are shown at once. */
const PAGE_SIZE = 200;
const MORE_SAFETY = 'More safety backups';

/** Returns the newest backups, followed by rows that contain further safety backups and the older backups. */
export function newestAndOlder(
  parent: string,
  entry: BackupNode['entry'],
  backups: readonly Backup[],
): Row[] {
  const all = backups.map((backup): BackupNode => ({ kind: 'backup', entry, backup }));
  // Each restore makes a safety backup, so these don't count: a few restores would hide all other backups.
  const last = all.filter(({ backup }) => !backup.safety)[NEWEST_COUNT - 1];
  const end = last === undefined ? all.length : all.indexOf(last) + 1;
  const [newest, older] = [all.slice(0, end), all.slice(end)];
  const safety = newest.filter(({ backup }) => backup.safety);
  // The newest one reverts the last restore. A row that contains only one backup would save no room.
  const folded = new Set(safety.length > 2 ? safety.slice(1) : []);
  const folder = (id: string, title: string, rows: Row[], spoken?: string) =>
    rows.length === 0
      ? []
      : [pageNode(`older:${id}`, title, rows, () => paginate(id, rows), spoken)];
  return [
    ...newest.filter((row) => !folded.has(row)),
    ...folder(`safety:${parent}`, MORE_SAFETY, [...folded], MORE_SAFETY),
    ...folder(parent, 'Older', older),
  ];
}

/** `1 damaged`, `2 failed`: what a collapsed row must not hide. */
export function problemCounts(backups: readonly Backup[]): string[] {
  const counts = {
    damaged: backups.filter(({ check, hosted }) => check === 'damaged' && !hosted),
    missing: backups.filter(({ missing, copyOnly }) => missing && !copyOnly),
    failed: backups.filter(({ failed, busy }) => failed && !busy),
    'not restorable': backups.flatMap((backup) => platformPartOf(backup) ?? []).filter(isRefused),
    'in progress': backups.filter((backup) => platformPartOf(backup)?.state === 'inProgress'),
  };
  return Object.entries(counts).flatMap(([word, { length }]) =>
    length > 0 ? `${length} ${word}` : [],
  );
}

function paginate(parent: string, older: readonly Row[]): Row[] {
  const rows = older.slice(0, PAGE_SIZE);
  for (let from = PAGE_SIZE; from < older.length; from += PAGE_SIZE) {
    const page = older.slice(from, from + PAGE_SIZE);
    const days = applicableEntries([page.at(-1), page[0]].map((row) => row && timeOf(row)));
    const title = [...new Set(days.map((time) => dayText(time)))].join(' – ') || 'Older';
    rows.push(pageNode(`page:${parent}:${from}`, title, page, () => page));
  }
  return rows;
}

function pageNode(
  id: string,
  title: string,
  rows: readonly Row[],
  children: () => Row[],
  screenReaderTitle = `${title} backups`,
) {
  const words = () => [
    String(rows.length),
    ...problemCounts(rows.flatMap(({ backup }) => backup ?? [])),
  ];
  return {
    ...defined({ entry: rows[0]?.entry }),
    kind: 'backupPage',
    id,
    sheet: () => ({
      title,
      icon: 'history',
      screenReaderTitle,
      words: words(),
    }),
    children,
  } satisfies SheetNode;
}

function timeOf({ backup }: Row): number | undefined {
  return backup?.undated ? undefined : backup?.created;
}
