import type { DatabaseState } from '../core/model/inventory';
import type { ListedDatabase } from '../core/ports';
import type { Table, Tone } from '../core/model/sheet';
import { truncatedListText } from '../text/figures';

const STATES: Readonly<Record<string, { text: string; tone: Tone }>> = {
  logged: { text: 'files and log', tone: 'good' },
  paused: { text: 'files, in a short pause', tone: 'good' },
  dumped: { text: 'dump', tone: 'good' },
  ownDump: { text: 'your dump command', tone: 'good' },
  quiet: { text: 'files, while nothing wrote', tone: 'good' },
  live: { text: 'files, read live', tone: 'warning' },
  declined: { text: 'files, as you have set', tone: 'info' },
} satisfies Record<DatabaseState, { text: string; tone: Tone }>;

export function foundDatabasesTable(databases: readonly ListedDatabase[]): Table {
  return {
    id: 'databases',
    title: '',
    noun: ['database', 'databases'],
    columns: [
      { title: 'Database' },
      { title: 'Backed up as' },
      { title: 'Container', dropOrder: 1 },
      { title: 'Data in' },
    ],
    rows: databases.map(({ id, title, path, owner = '-', state }) => ({
      cells: [title, STATES[state] ?? state, owner, path === undefined ? id : `${id}/${path}`],
    })),
  };
}

/** `PostgreSQL in shop-db-1 and Redis in shop-cache-1`. */
export function foundDatabasesText(databases: readonly ListedDatabase[]): string {
  return truncatedListText(databases.map(({ title, owner, id }) => `${title} in ${owner ?? id}`));
}

/** Returns a sentence for each database that has a problem. */
export function databaseProblems(databases: readonly ListedDatabase[]): string[] {
  const texts = databases.flatMap(({ title, owner, id, problem }) =>
    problem === undefined ? [] : `${title} in ${owner ?? id}: ${problem}`,
  );
  return [...new Set(texts)];
}
