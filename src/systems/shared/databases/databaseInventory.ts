import type { DatabaseEntry, DatabaseState, FoundInventory } from '../../../core/inventory';
import { defined } from '../../../core/util/defined';
import { truncatedListText } from '../../../text/figures';
import { isDataPath, pathInPlace } from './dataFiles';
import { SQLITE, type NoticedDatabase } from './noticedDatabases';
import type { StoredDatabase } from './record';
import { databaseTypeOf } from './types';

const MAX_PROBLEM_CHARS = 600;
const NOT_FOUND =
  'No server uses these files, or its container has no shell. An upgrade can leave such files behind.';

interface Databases {
  noticed: readonly NoticedDatabase[];
  /** Our own dumps. One that has failed makes the backup incomplete, so it counts too. */
  dumps: readonly StoredDatabase[];
  /** The running servers that could not be dumped, with the IDs of the places that may have their files. */
  undumped: readonly { places: readonly string[]; problem: string }[];
  /** Whether the field `databases` is on. */
  areDumpsOn: boolean;
  /** Says how a database without a dump of ours was read. */
  stateOf(database: NoticedDatabase): {
    state: DatabaseState;
    problem?: string | undefined;
    hasCrashed?: boolean;
  };
}

/** Lists the databases of a backup, with a lack for each place in which one was only read live. */
export function databaseInventory(
  from: Databases,
): Required<Pick<FoundInventory, 'databases' | 'lacking'>> {
  const { noticed, dumps, undumped, areDumpsOn } = from;
  const isDumped = ({ place, path }: NoticedDatabase) =>
    dumps.some((dump) => dump.place === place && isDumpOf(dump, path));
  const judge = (one: NoticedDatabase) => {
    const { state, problem, hasCrashed } = from.stateOf(one);
    const refused = undumped.find(({ places }) => places.includes(one.place));
    const why = [refused?.problem, problem].filter(Boolean).join(' ') || NOT_FOUND;
    // Without a dump, nothing shows that the server can start on its files.
    const isCrashed = areDumpsOn && hasCrashed && refused === undefined && one.title !== SQLITE;
    return { id: one.place, title: one.title, path: one.path, state, why, isCrashed };
  };
  const seen = noticed.filter((one) => !isDumped(one)).map(judge);
  const explained = seen.filter(({ title, state }) => title !== SQLITE || state === 'live');
  // Not every server has a marker.
  const unseen = undumped
    .filter(({ places }) => !explained.some(({ id }) => places.includes(id)))
    .flatMap(({ places }) => places.slice(0, 1))
    .map((place) => judge({ place, title: 'Database', path: '', bytes: 0 }));
  const files = [...seen, ...unseen];
  const live = files.filter(({ state, isCrashed }) => state === 'live' && !isCrashed);
  const lacking = [...new Set(live.map(({ id }) => id))].map((id) => {
    const own = live.filter((one) => one.id === id);
    const detail = truncatedListText(own.map(databaseText), 3);
    const problem = [...new Set(own.map(({ why }) => why))].join(' ').slice(0, MAX_PROBLEM_CHARS);
    return areDumpsOn
      ? { id, cause: 'databaseNotDumped' as const, detail, problem }
      : { id, cause: 'liveDatabase' as const, detail };
  });
  const databases = files.map(({ id, title, path, state }) => entryOf(id, title, path, state));
  const crashed = files
    .filter(({ isCrashed }) => isCrashed)
    .map((one) => ({ id: one.id, cause: 'databaseCrashed' as const, detail: databaseText(one) }));
  const inexact = dumps.flatMap(({ place: id, caveat: detail, hasFiles }) =>
    detail === undefined || hasFiles ? [] : { id, cause: 'dumpInexact' as const, detail },
  );
  return {
    databases: [...dumps.map(dumpedEntry), ...databases],
    lacking: [...lacking, ...crashed, ...inexact],
  };
}

export function dumpedEntry(dump: StoredDatabase): DatabaseEntry {
  return entryOf(dump.place, databaseTypeOf(dump).title, pathInPlace(dump), 'dumped');
}

function entryOf(id: string, title: string, path: string, state: DatabaseState): DatabaseEntry {
  return { id, title, ...defined({ path: path || undefined }), state };
}

/** Other files in the data folder are the user's, and may be another database. */
function isDumpOf(dump: StoredDatabase, path: string): boolean {
  const folder = pathInPlace(dump);
  return (
    (path === folder && databaseTypeOf(dump).title !== SQLITE) || isDataPath(dump, folder, path)
  );
}

function databaseText({ title, path }: { title: string; path: string }): string {
  return path === '' ? title : `${title} in ${path}`;
}
