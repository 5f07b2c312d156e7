import type { ServerConnection } from '../../../serverConnection';
import type { Load, LoadRequest } from '../../../liveEngine';
import { findTable, readCatalog, type Catalog } from './catalog';
import { withExactLabels } from './exactLabels';
import {
  readContents,
  type Contents,
  type ForeignKey,
  type Program,
  type SavedTable,
  type Table,
} from './format';
import { migrationOf, type Migration } from './migration';
import { runSession, step } from './session';
import { literal, quoted, STAGE } from './sql';

/** One table that is loaded. */
export interface Job {
  saved: SavedTable;
  /** On the target. */
  name: string;
  present: Table | undefined;
  /** All tables of a whole database are created. */
  mode: Load['mode'];
  isCopy: boolean;
  /** As in `Load`. */
  isRelated: boolean;
  /** A created table has the saved columns. */
  migration: Migration;
  /** The name of a real table that no program uses. */
  stage: string;
  /** The quoted name of a temporary table for the saved rows. */
  temporary: string;
}

/** A request, with what its extract and its target contain. */
export interface PreparedLoad extends LoadRequest {
  isWhole: boolean;
  contents: Contents;
  catalog: Catalog;
  jobs: Job[];
  /** Where temporary tables are. */
  home: string;
  /** Those of the extract that are created, with definers that the target accepts. */
  programs: Program[];
  /** Those that the target has afterwards. */
  foreignKeys: (ForeignKey & { isInBackup: boolean })[];
}

export async function prepareLoad(
  to: ServerConnection,
  request: LoadRequest,
): Promise<PreparedLoad> {
  const { extract, database, loads } = request;
  const contents = await readContents(extract);
  const names = loads.flatMap(({ table, copyAs }) => copyAs ?? table ?? []);
  const isWhole = names.length === 0;
  const catalog = await readCatalog(to, database, isWhole && request.save ? 'all' : names);
  const home = catalog.collation === undefined ? 'mysql' : database;
  const ofTables = isWhole
    ? contents.tables.map(({ name }): Load => ({ table: name, mode: 'create' }))
    : loads;
  const jobs: Job[] = [];
  for (const [at, { table = '', mode, copyAs, isRelated = false }] of ofTables.entries()) {
    const saved = findTable(contents.tables, table, catalog.isSame);
    const name = copyAs ?? saved.name;
    const present = catalog.tables.find((other) => catalog.isSame(other.name, name));
    const isKept = present !== undefined && mode !== 'create';
    const shape = isKept
      ? await withExactLabels({ server: to, database, catalog }, present)
      : saved;
    jobs.push({
      saved,
      name,
      present,
      mode: present ? mode : 'create',
      isCopy: copyAs !== undefined,
      isRelated,
      migration: migrationOf(saved, shape),
      stage: `${STAGE}_${at}`,
      temporary: quoted(home, `${STAGE}_rows_${at}`),
    });
  }
  const work = { ...request, isWhole, contents, catalog, jobs, home };
  return { ...work, programs: await programsOf(to, work), foreignKeys: foreignKeysOf(work) };
}

type Base = Omit<PreparedLoad, 'programs' | 'foreignKeys'>;

export function jobAt(
  { catalog, database, jobs }: Base,
  end: { database: string; table: string },
): Job | undefined {
  if (!catalog.isSame(end.database, database)) return undefined;
  return jobs.find(({ name }) => catalog.isSame(name, end.table));
}

function isDefinedAnew(job: Job | undefined): boolean {
  return job?.mode === 'create' && !job.isCopy;
}

/** Triggers and events run by themselves. Any other program reaches the original database only by naming it. */
function mayReachOriginal({ kind, statement }: Program, { contents, extract }: Base): boolean {
  if (kind === 'TRIGGER' || kind === 'EVENT') return true;
  const plain = (text: string) =>
    text
      .toLowerCase()
      .replace(/[`"]/g, '')
      .replace(/\s*\.\s*/g, '.');
  const text = plain(statement);
  const prefix = `${plain(extract.database)}.`;
  // A view writes the name of a table before each column, and a table may have the name of its database.
  const names = kind === 'VIEW' ? [...contents.tables, ...contents.programs] : [{ name: '' }];
  return names.some(({ name }) =>
    text
      .split(prefix + plain(name))
      .slice(0, -1)
      .some((before) => !/[\w$]$/.test(before)),
  );
}

async function programsOf(to: ServerConnection, work: Base): Promise<Program[]> {
  const { contents, catalog, database, extract, isWhole } = work;
  const keepsName = catalog.isSame(database, extract.database);
  const programs = contents.programs
    .filter(({ table }) => isWhole || isDefinedAnew(jobAt(work, { database, table })))
    .filter((program) => keepsName || !mayReachOriginal(program, work));
  // Privileges on the original database do not count for a copy.
  const mayRead = `CAST(select_priv AS BINARY) = 'Y'
    OR (user, host) IN (SELECT user, host FROM mysql.db WHERE ${literal(database)} LIKE db)`;
  const steps = [
    step(
      `SELECT 'account', CONCAT(user, '@', host) FROM mysql.user WHERE ${keepsName} OR ${mayRead}`,
    ),
  ];
  const accounts =
    catalog.isSuperuser && programs.length > 0
      ? (await runSession(to, { steps })).all('account')
      : [];
  return programs.map((program) =>
    accounts.includes(program.definer) ? program : { ...program, definer: catalog.user },
  );
}

function foreignKeysOf(work: Base): PreparedLoad['foreignKeys'] {
  const { contents, catalog, database, extract, isWhole } = work;
  const moved = (end: ForeignKey['child']) =>
    end.database === extract.database ? { ...end, database } : end;
  const saved = contents.foreignKeys
    .filter(({ child }) => child.database === extract.database)
    .map((key) => ({ ...key, child: moved(key.child), parent: moved(key.parent) }));
  const endsOf = ({ child, parent }: ForeignKey) => JSON.stringify([child, parent]);
  const savedEnds = new Set(saved.map(endsOf));
  return [
    ...saved.filter(({ child }) => isDefinedAnew(jobAt(work, child))),
    ...catalog.foreignKeys.filter(
      ({ child }) => !isWhole || !catalog.isSame(child.database, database),
    ),
  ].map((key) => ({ ...key, isInBackup: savedEnds.has(endsOf(key)) }));
}
