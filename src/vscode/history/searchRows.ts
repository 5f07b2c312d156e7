import { isRawPath } from '../../core/contents/rawRecords';
import type { HistoryQuery } from '../../core/search/historySearch';
import type {
  FoundMatches,
  HistoryMatch,
  NotSearched,
  Period,
} from '../../core/search/searchResults';
import type { DecryptionSecrets } from '../../core/ports';
import { applicableEntries } from '../../core/model/sheet';
import { CHANGE_ICONS, splitPath, versionTexts } from '../../sheets/versions';
import type { RowSheet } from '../../sheets/row';
import {
  newestText,
  notSearchedHint,
  notSearchedNames,
  notSearchedText,
} from '../../sheets/search';
import { capitalised, counted, countText } from '../../text/figures';
import { clockText, dayText, timeText } from '../../text/localTime';
import { type ClusterEntry, entryTitle } from '../../runtime/cluster/clusterEntry';

/** More rows below one row would make the view slow. */
const MAX_ROWS = 500;
/** What raw records are called here. */
const OTHER_DATA = 'other data in the backups';

export interface SearchedEntry {
  entry: ClusterEntry;
  decryption: DecryptionSecrets;
}

export interface SearchRow {
  id: string;
  sheet: RowSheet;
  children?: () => SearchRow[];
  isExpanded?: boolean;
  /** What a click opens. Without a path, the backup is locked, and its secret is asked for. */
  action?: { cluster: SearchedEntry; backupId: string; path?: string };
  /** The object whose history the row offers. Without an action, a click shows it. */
  history?: SearchedEntry & { path: string };
}

interface ShownMatch extends HistoryMatch {
  isFinal: boolean;
}

/** The results of one search so far, as rows. */
export class SearchResults {
  readonly abort = new AbortController();
  readonly notSearched: { name: string; part: NotSearched; cluster?: SearchedEntry }[] = [];
  state: 'running' | 'done' | 'cancelled' | 'failed' = 'running';
  /** For each cluster, by path. */
  readonly #matches: Record<'objects' | 'raw', Map<string, ShownMatch>>[];

  /** @param isEverything the search was started for all clusters */
  constructor(
    readonly clusters: readonly SearchedEntry[],
    readonly query: HistoryQuery,
    readonly isEverything: boolean,
  ) {
    this.#matches = clusters.map(() => ({ objects: new Map(), raw: new Map() }));
  }

  addMatches(at: number, { matches, isFinal }: FoundMatches): void {
    for (const match of matches) {
      const list = isRawPath(match.path) ? 'raw' : 'objects';
      this.#matches[at]?.[list].set(match.path, { ...match, isFinal });
    }
  }

  addNotSearched(at: number, parts: readonly NotSearched[]): void {
    const cluster = this.clusters[at];
    if (cluster === undefined) return;
    for (const part of parts)
      this.notSearched.push({ name: entryTitle(cluster.entry), part, cluster });
  }

  /** The line above the rows. It never contains a text that may be a password. */
  summary(): string {
    const { text, secrets } = this.query;
    const subject = secrets ? 'the hidden text' : `"${text}"`;
    const count = this.#matches.reduce((sum, { objects }) => sum + objects.size, 0);
    const objects = counted(count, 'object');
    if (this.state === 'running') return `Searching for ${subject}: ${objects} so far…`;
    if (this.state !== 'done') {
      const ending = this.state === 'failed' ? 'failed' : 'was cancelled';
      return `The search for ${subject} ${ending}. The results are incomplete.`;
    }
    const inNoObject = this.#matches.some(({ raw }) => raw.size > 0)
      ? `Found ${subject} in no object, but in ${OTHER_DATA}.`
      : `No matches for ${subject}${this.notSearched.length > 0 ? ' in what was searched' : ''}.`;
    const found = count > 0 ? `Found ${subject} in ${objects}.` : inNoObject;
    // Many matches push "Not searched" out of sight.
    const has = (reason: string) => this.notSearched.some(({ part }) => part.reason === reason);
    return applicableEntries([
      found,
      has('unreadable') && 'Some backups could not be read.',
      has('locked') && 'Some backups are locked. To unlock them, select them under "Not searched".',
    ]).join(' ');
  }

  rows(): SearchRow[] {
    const rows = this.clusters.flatMap((cluster, at): SearchRow[] => {
      const matches = this.#matches[at];
      if (matches === undefined || matches.objects.size + matches.raw.size === 0) return [];
      const { objects, raw } = matches;
      const { key } = cluster.entry;
      const sheet = {
        icon: 'server',
        title: entryTitle(cluster.entry),
        words: [counted(objects.size, 'object')],
      };
      const rowsOf = (id: string, list: typeof objects) =>
        limitedRows(id, list.values(), list.size, (match) => this.#matchRow(cluster, match));
      const children = () => [
        ...rowsOf(key, objects),
        ...(raw.size === 0 ? [] : [otherDataRow(key, raw.size, (id) => rowsOf(id, raw))]),
      ];
      return [{ id: key, sheet, children, isExpanded: true }];
    });
    if (this.notSearched.length === 0) return rows;
    const children = () =>
      this.notSearched.map((one, at) => notSearchedRow(`notSearched ${at}`, one));
    const sheet = { tone: 'info', title: 'Not searched' } as const;
    return [...rows, { id: 'notSearched', sheet, children, isExpanded: true }];
  }

  #matchRow(cluster: SearchedEntry, match: ShownMatch): SearchRow {
    const { path, by, periods, changes, isFinal } = match;
    // The quotes keep the ID apart from those of the rows below another path.
    const id = `${cluster.entry.key} ${JSON.stringify(path)}`;
    const pending = this.state === 'running' ? 'Still searching' : 'Not fully searched';
    // The side bar would cut off the longer text.
    const newest = match.inNewest === null ? 'Newest backup: unknown' : newestText(match);
    const state = isFinal ? capitalised(newest) : pending;
    const periodRow = (period: Period): SearchRow => ({
      id: `${id} ${period.first.id}`,
      sheet: {
        icon: 'calendar',
        title: periodText(period, isFinal),
        facts: [
          ['First backup', period.first.created, { as: 'time' }],
          ['Last backup', period.last.created, { as: 'time' }],
        ],
        screenReaderHint: `opens ${path} in the last of these backups`,
      },
      action: { cluster, path, backupId: period.last.id },
    });
    const periodRows = periods.map(periodRow).reverse();
    const action = periodRows[0]?.action;
    const history = { ...cluster, path };
    const stateRow = { id: `${id} state`, sheet: { icon: stateIcon(match), title: state } };
    // Every version matches by its path, so the periods would hide the changes.
    const changesRow = changes &&
      isFinal && { id: `${id} changes`, sheet: changesSheet(changes), history };
    const isNewestUnknown = match.inNewest === null;
    const { name, folder } = isRawPath(path) ? { name: path, folder: '' } : splitPath(path);
    return {
      id,
      sheet: {
        icon: 'file',
        // The side bar cuts off the end of a row, so the name comes before its folder.
        title: name,
        words: [folder],
        screenReaderTitle: path,
        facts: [
          ['Path', path, { as: 'code' }],
          ['Found in', `its ${by}`],
        ],
      },
      children: () =>
        changesRow
          ? applicableEntries([changesRow, isNewestUnknown && stateRow])
          : [...periodRows, stateRow],
      // The record of a deletion is "still in the newest backup", which would seem to be said of the deleted object.
      isExpanded: !isRawPath(path),
      ...(!isRawPath(path) && { history }),
      ...(action !== undefined && { action }),
    };
  }
}

function otherDataRow(
  clusterKey: string,
  count: number,
  rowsOf: (id: string) => SearchRow[],
): SearchRow {
  const id = `${clusterKey} raw`;
  const explanation =
    'The cluster also stores data about its objects, such as earlier settings and the names of deleted keys.';
  const sheet: RowSheet = {
    icon: 'ellipsis',
    title: capitalised(OTHER_DATA),
    words: [counted(count, 'match', 'matches')],
    notices: [{ tone: 'info', title: explanation }],
    screenReaderHint: explanation,
  };
  return { id, sheet, children: () => rowsOf(id) };
}

/** `Changed after 3 May 10:00`, or `Unchanged since 1 May 10:00`. The side bar has room for one time. */
function changesSheet({ count, last }: NonNullable<HistoryMatch['changes']>): RowSheet {
  const screenReaderHint = 'shows the history';
  if (last.undated) return { icon: 'question', title: 'At an unknown time', screenReaderHint };
  const { after, created, change } = last;
  if (count === 0 || after === undefined)
    return { icon: 'dash', title: `Unchanged since ${timeText(created)}`, screenReaderHint };
  const { title, when } = versionTexts(last);
  // Otherwise the object would seem to be in no earlier backup.
  const again = change === 'added' && count > 1 ? ' again' : '';
  return {
    icon: CHANGE_ICONS[change],
    title: `${title}${again} after ${timeText(after.created)}`,
    facts: [
      [title, when],
      ['Changes in all backups', count],
    ],
    screenReaderHint,
  };
}

function stateIcon({ isFinal, inNewest }: ShownMatch): string {
  if (!isFinal || inNewest === null) return 'question';
  return inNewest ? 'circle-filled' : 'circle-outline';
}

/** `3 May to 9 May`, or `3 May 10:00 to 14:00`. The tooltip has the whole times. */
function periodText({ first, last }: Period, isFinal: boolean): string {
  if (first.undated) return 'At an unknown time';
  if (first.id === last.id) return `${isFinal ? 'Only ' : ''}${timeText(first.created)}`;
  const from = dayText(first.created);
  const to = dayText(last.created);
  return from === to
    ? `${timeText(first.created)} to ${clockText(last.created)}`
    : `${from} to ${to}`;
}

function notSearchedRow(
  id: string,
  { name, part, cluster }: SearchResults['notSearched'][number],
): SearchRow {
  const title = `${name}: ${notSearchedText(part)}`;
  const names = notSearchedNames(part);
  if ('error' in part) {
    const backupId = names.at(-1) ?? cluster?.entry.backups[0]?.id;
    const action = part.reason === 'locked' &&
      cluster &&
      backupId !== undefined && { cluster, backupId };
    const next = action ? 'To enter the passphrase or key, select this row.' : part.error.next;
    const sheet: RowSheet = {
      tone: 'warning',
      title,
      words: [action ? 'select to unlock' : part.error.message],
      facts: [['Backups', names.slice(0, 10).join(', ') || undefined]],
      notices: [{ tone: 'warning', title: part.error.message, next }],
    };
    return { id, sheet, ...(action && { action }) };
  }
  const next =
    part.reason === 'masked'
      ? 'To search them, search again and select "Search Secrets Too".'
      : notSearchedHint(part);
  const sheet: RowSheet = {
    icon: 'circle-slash',
    title,
    notices: [next !== undefined && { tone: 'info', title: next }],
  };
  const pathRow = (path: string) => ({ id: `${id} ${path}`, sheet: { icon: 'file', title: path } });
  return {
    id,
    sheet,
    ...(names.length > 0 && { children: () => limitedRows(id, names, names.length, pathRow) }),
  };
}

/** Returns the rows of the first items, and a row that counts the others. */
function limitedRows<T>(
  id: string,
  items: Iterable<T>,
  count: number,
  rowOf: (item: T) => SearchRow,
): SearchRow[] {
  const rows: SearchRow[] = [];
  for (const item of items) if (rows.push(rowOf(item)) === MAX_ROWS) break;
  if (count === rows.length) return rows;
  const words = ['"cluster-backup find --all --json" lists all of them'];
  const sheet = {
    icon: 'ellipsis',
    title: `${countText(count - rows.length)} more are not listed`,
    words,
  };
  return [...rows, { id: `more ${id}`, sheet }];
}
