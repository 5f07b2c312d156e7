/**
 * Moves a whole database. Its extract has two pieces: `contents` is a script of pg_dump, and `database` describes the
 * rest in JSON. It is loaded under a temporary name, and gets its own only when it is complete.
 */
import { createHash, randomBytes } from 'node:crypto';
import { json, text } from 'node:stream/consumers';
import * as z from 'zod';
import { hasCode, messageOf } from '../../../../core/errors';
import { defined } from '../../../../core/util/defined';
import { truncatedListText } from '../../../../text/figures';
import { scannedDump } from '../../../dumpContents';
import { databaseErrors } from '../../../errors';
import type { ServerConnection } from '../../../serverConnection';
import type { Extract, Finding, Loaded, LoadRequest, StorePiece } from '../../../liveEngine';
import { rowsOf } from '../../../scripts';
import countRowsSql from '../countRows.sql';
import { postgres } from '../postgres';
import { databaseChecksums, differingColumns, summedTable } from './checksums';
import { Client, given, identifier, literal, outcomeOf, refusalOf, variable } from './client';
import configureDatabase from './configureDatabase.sql';
import { contentsOf } from './contents';
import contentsSql from './contents.sql';
import describeDatabase from './describeDatabase.sql';
import describeServer from './describeServer.sql';
import dropSubscriptions from './dropSubscriptions.sql';
import { keepSequences } from './keepSequences';
import { assertNoObstacles, lacks, listNotes, nameObstacles, roleNotes, STANDBY } from './remarks';
import roles from './roles.sql';
import { runAlone, runAloneWhenSaved } from './runAlone';
import session from './session.sql';

/** From here, the other databases are created, renamed and dropped. */
const MAINTENANCE = 'template1';
/** pg_cron can't be installed under another database name, and TimescaleDB has its own procedure. */
const SERVER_EXTENSIONS = ['pg_cron', 'timescaledb'];
/** A slot that nobody reads would fill the disk. */
const DROP_SLOTS =
  'SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE database = current_database();';

const names = z.array(z.string());
/** Only the SQL files read the other fields. */
const databaseSchema = z.looseObject({
  version: z.number(),
  /** For CREATE DATABASE. */
  options: z.string(),
  /** For ALTER DATABASE. */
  properties: z.string(),
  settings: z.array(z.unknown()),
  roles: z.array(z.looseObject({ name: z.string() })),
  tables: names,
  extensions: names,
  /** An earlier release has not stored them. */
  publications: names.optional(),
  subscriptions: names,
  slots: names,
});
const savedSchema = databaseSchema.extend({
  rows: z.number(),
  /** An earlier release has stored none. */
  checksums: z.array(summedTable).optional(),
});
const serverSchema = z.object({
  version: z.number(),
  isStandby: z.boolean(),
  roles: names,
  extensions: names,
  leftovers: names,
});

export async function extractDatabase(client: Client, store: StorePiece) {
  const described = await client.askIfExists(databaseSchema, [describeDatabase]);
  if (described === null)
    throw databaseErrors.notFound({ message: `The server has no database ${client.database}.` });
  let tables: { name: string; rows: number }[] = [];
  const dump = scannedDump(postgres, client.call('dump_contents'), (contents) => {
    tables = contents.tables.map(({ name, rows }) => ({ name, rows }));
  });
  await store('contents', dump);
  const rows = tables.reduce((sum, table) => sum + table.rows, 0);
  const checksums = await databaseChecksums(client);
  const database = { ...described, access: [], rows, checksums };
  await store('database', [Buffer.from(JSON.stringify(database))]);
  return tables;
}

async function countRows(client: Client): Promise<number> {
  const tables = rowsOf(await text(client.run([countRowsSql])));
  return tables.reduce((sum, [, , rows]) => sum + Number(rows), 0);
}

/** A damaged table must not keep its database from being replaced. */
async function presentRows(client: Client): Promise<{ now: number; remarks: string[] }> {
  try {
    return { now: await countRows(client), remarks: [] };
  } catch (error) {
    const remark = `Its present rows can't be read, so their number is an estimate: ${refusalOf(error)}.`;
    const estimate =
      'SELECT jsonb_build_array(coalesce(sum(greatest(reltuples::bigint, n_live_tup)), 0)) FROM pg_stat_user_tables JOIN pg_class ON oid = relid;';
    const [now] = await client.ask(z.tuple([z.number()]), [estimate]);
    return { now, remarks: [remark] };
  }
}

async function surveyServer(to: ServerConnection, request: LoadRequest) {
  const { extract, database, lockSeconds } = request;
  const stored = await json(extract.read('database').chunks);
  const { checksums = [], ...saved } = savedSchema.parse(stored);
  const prefix = `cluster_backup_${createHash('sha256').update(database).digest('hex').slice(0, 8)}`;
  const admin = new Client(to, MAINTENANCE, lockSeconds);
  const server = await admin.ask(serverSchema, [variable('prefix', prefix), describeServer]);
  const present = await new Client(to, database).askIfExists(databaseSchema, [describeDatabase]);

  const missing = saved.extensions.filter((name) => !server.extensions.includes(name));
  const tied = saved.extensions.filter((name) => SERVER_EXTENSIONS.includes(name));
  const reasons = listNotes("This server's image lacks these extensions", missing);
  if (database === MAINTENANCE) reasons.push(`${MAINTENANCE} is restored only with its server.`);
  // Since version 17, each dump sets transaction_timeout.
  if (saved.version >= 17 && server.version < 17)
    reasons.push(`PostgreSQL ${server.version} can't load a database of version ${saved.version}.`);
  const obstacles = server.isStandby
    ? [STANDBY]
    : [...reasons.map(lacks), ...nameObstacles(database)];
  if (tied.length > 0) {
    const reason = `A database with ${tied.join(' and ')} needs its own server stopped, and the choice "replace".`;
    obstacles.push({ code: 'needsStop', text: reason });
  }
  const isCopy = request.isOtherServer || database !== extract.database;
  return { saved, checksums, server, present, obstacles, prefix, admin, isCopy };
}
type Survey = Awaited<ReturnType<typeof surveyServer>>;

export async function examineDatabase(
  to: ServerConnection,
  request: LoadRequest,
): Promise<Finding> {
  const { saved, server, present, obstacles, isCopy } = await surveyServer(to, request);
  const { now, remarks } = present
    ? await presentRows(new Client(to, request.database, request.lockSeconds))
    : { now: 0, remarks: [] };
  const missing = saved.roles
    .map(({ name }) => name)
    .filter((name) => !server.roles.includes(name));
  const lost = present?.tables.filter((name) => !saved.tables.includes(name)) ?? [];
  const unpublished = present?.publications?.filter(
    (name) => saved.publications?.includes(name) === false,
  );
  const fate = isCopy ? 'are left out' : 'come back disabled';
  const notes = [
    ...(present ? ['Its open connections are closed, so programs must connect again.'] : []),
    ...remarks,
    ...listNotes('These tables are deleted, because the backup lacks them', lost),
    ...listNotes('These publications are deleted, so create them again', unpublished ?? []),
    ...(request.isLenient ? ['Errors are ignored, so it may lack objects or rows.'] : []),
    ...roleNotes(missing, request.isOtherServer),
    ...listNotes(`These subscriptions ${fate}`, saved.subscriptions),
    ...listNotes(
      'These replication slots are deleted, so create their subscriptions again afterwards',
      present?.slots ?? [],
    ),
  ];
  return { exists: present !== null, rows: { saved: saved.rows, now }, obstacles, notes };
}

/** @returns the problems of what it has loaded */
async function fill(client: Client, request: LoadRequest, { saved, present, isCopy }: Survey) {
  const { isOtherServer } = request;
  // Another server decides who uses its database, and its own settings win.
  const kept = isOtherServer ? present : null;
  const settings = [...saved.settings, ...(kept?.settings ?? [])];
  const [violated, ignored] = await client.ask(z.tuple([names, z.string()]), [
    given({ ...saved, ...kept, roles: saved.roles, settings, isOtherServer }),
    roles,
    // The transaction only hides stand-ins. It needs a lock for each object, and the server's number of locks is limited.
    "SELECT 'BEGIN' FROM pg_temp.each_given('roles') r WHERE pg_temp.given('isOtherServer')::boolean AND to_regrole(quote_ident(r ->> 'name')) IS NULL LIMIT 1 \\gexec",
    'SELECT pg_temp.create_roles();',
    '\\o /dev/null',
    contentsSql,
    await contentsOf(request),
    '\\set ON_ERROR_STOP on \\set ON_ERROR_ROLLBACK off',
    '\\o',
    session,
    // The dump has ended with its event triggers.
    'SET session_replication_role = replica;',
    'SELECT to_jsonb(ARRAY(SELECT pg_temp.finish_contents())) AS violated \\gset',
    isCopy ? dropSubscriptions : '',
    configureDatabase,
    isOtherServer ? "SELECT pg_temp.adopt(pg_temp.given('access'), true);" : '',
    'COMMIT;',
    "SELECT jsonb_build_array(:'violated'::jsonb, :'LAST_ERROR_MESSAGE'::text);",
  ]);
  const problems = listNotes(
    'Saved rows violate these checks, so they are valid only for new rows',
    violated,
  );
  if (ignored)
    problems.push(`Errors were ignored, so objects or rows may be missing. The last: ${ignored}.`);
  return problems;
}

/** @returns the problem of a load that goes on in spite of differing values */
async function compareValues(client: Client, request: LoadRequest, { checksums }: Survey) {
  const differing = await differingColumns(client, checksums).catch((error: unknown) => {
    // An ignored error may have left out a table, which is reported already.
    if (request.isLenient && hasCode(error, 'database.failed')) return [];
    throw error;
  });
  if (differing.length === 0 || request.isLenient || request.isSafetyBackup)
    return listNotes('These columns have other values than in the backup', differing);
  throw databaseErrors.failed({
    message: `Nothing was changed, because these columns would get other values than in the backup: ${truncatedListText(differing)}.`,
    next: 'To load it anyway, restore again with the answer ignoreLoadErrors=yes.',
  });
}

async function drop(to: ServerConnection, admin: Client, database: string) {
  const query = `SELECT to_jsonb(ARRAY(SELECT subname FROM pg_subscription, pg_database d
    WHERE subdbid = d.oid AND datname = ${literal(database)}));`;
  // A half dropped database allows no connection, but has no subscription either.
  const subscriptions = await admin.ask(names, [query]);
  if (subscriptions.length > 0) await text(new Client(to, database).run([dropSubscriptions]));
  await text(runAlone(admin, database, [`DROP DATABASE IF EXISTS ${identifier(database)}`]));
  // A dump commits after its large objects, so a failure can leave stand-ins.
  const dropStandIns = `SELECT 'DROP ROLE ' || oid::regrole FROM pg_roles WHERE oid NOT IN (SELECT refobjid FROM pg_shdepend)
    AND shobj_description(oid, 'pg_authid') = 'cluster-backup stand-in' \\gexec`;
  await text(admin.run([dropStandIns]));
}

/** Loads an extract under a temporary name, which `finish` renames or drops. */
async function loadAside<T>(
  to: ServerConnection,
  request: LoadRequest,
  survey: Survey,
  finish: (client: Client, problems: string[]) => Promise<T>,
): Promise<T> {
  const { saved, server, admin } = survey;
  const fresh = `${survey.prefix}${randomBytes(4).toString('hex')}_new`;
  const needsProvider = server.version >= 15 && !saved.options.includes('LOCALE_PROVIDER');
  const options = `${saved.options} ${needsProvider ? 'LOCALE_PROVIDER libc' : ''}`;
  const client = new Client(to, fresh);
  try {
    await text(
      admin.run([`CREATE DATABASE ${fresh} TEMPLATE template0 CONNECTION LIMIT 0 ${options};`]),
    );
    const problems = await fill(client, request, survey).catch((error: unknown) => {
      throw databaseErrors.failed({
        message: `PostgreSQL did not load ${request.database}: ${refusalOf(error)}.`,
        next: request.isLenient
          ? "This error can't be ignored. Restore single tables, or the server's volume."
          : 'To load the rest, restore again with the answer ignoreLoadErrors=yes.',
      });
    });
    problems.push(...(await compareValues(client, request, survey)));
    return await finish(client, problems);
  } catch (error) {
    // If this fails too, the next load drops it.
    await drop(to, admin, fresh).catch(() => undefined);
    throw error;
  }
}

/** Returns why a safety backup does not load. It leaves nothing behind. */
async function trialProblem(to: ServerConnection, request: LoadRequest, extract: Extract) {
  const goingBack = {
    ...request,
    extract,
    isOtherServer: false,
    isLenient: false,
    isSafetyBackup: false,
  };
  try {
    const survey = await surveyServer(to, goingBack);
    await loadAside(to, goingBack, survey, ({ database }) => drop(to, survey.admin, database));
    return undefined;
  } catch (error) {
    if (!hasCode(error, /^database\./)) throw error;
    return messageOf(error);
  }
}

/** Drops the previous database, unless its safety backup fails a trial. */
async function disposeOf(
  old: string,
  to: ServerConnection,
  request: LoadRequest,
  safety: Extract | undefined,
): Promise<Pick<Loaded, 'note' | 'problem'>> {
  const admin = new Client(to, MAINTENANCE, request.lockSeconds);
  const failure = safety && (await trialProblem(to, request, safety));
  const kept = `${request.database.replace(/\W/g, '_').slice(0, 40)}_before_${randomBytes(4).toString('hex')}`;
  try {
    if (failure === undefined) return await drop(to, admin, old).then(() => ({}));
    await text(new Client(to, old).run([dropSubscriptions, DROP_SLOTS]));
    await text(runAlone(admin, old, [`ALTER DATABASE ${old} RENAME TO "${kept}"`]));
    return {
      note: `The previous database is kept as ${kept}: rename it to go back, or drop it later. Its safety backup has failed a trial. ${failure}`,
    };
  } catch (error) {
    const task = failure === undefined ? 'Drop' : 'Rename, and end the replication of,';
    return { problem: `${task} the previous database, which is now ${old}. ${messageOf(error)}` };
  }
}

export async function loadDatabase(to: ServerConnection, request: LoadRequest): Promise<Loaded> {
  const { database, lockSeconds, save } = request;
  const survey = await surveyServer(to, request);
  const { saved, server, present, admin } = survey;
  if (present && request.loads.some(({ mode }) => mode !== 'replace'))
    throw databaseErrors.failed({ message: `The database ${database} already exists.` });
  assertNoObstacles(survey.obstacles);
  for (const leftover of server.leftovers) await drop(to, admin, leftover);

  const name = identifier(database);
  const old = `${survey.prefix}${randomBytes(4).toString('hex')}_old`;
  const moveAside = [`${name} RENAME TO ${old}`, `${old} IS_TEMPLATE false`];
  return loadAside(to, request, survey, async (client, problems) => {
    // Without statistics, the first queries would be slow. That is no reason to fail.
    await text(client.run(['\\set ON_ERROR_STOP off', 'ANALYZE;']));
    const rows = await countRows(client);
    const swap = [
      ...(present ? moveAside : []),
      `${client.database} RENAME TO ${name}`,
      `${name} ${saved.properties}`,
    ].map((change) => `ALTER DATABASE ${change}`);
    const target = new Client(to, database, lockSeconds);
    let safety: Extract | undefined;
    const saveTarget = async () => {
      safety = await save?.((store) => extractDatabase(target, store));
      await keepSequences(target, client);
    };
    if (present && !save) await keepSequences(target, client);
    const swapping =
      present && save
        ? runAloneWhenSaved(admin, target, saveTarget, swap)
        : runAlone(admin, database, swap);
    await outcomeOf(swapping, String);
    const { note, problem: leftover } = present ? await disposeOf(old, to, request, safety) : {};
    const problem = [...problems, leftover ?? []].flat().join(' ') || undefined;
    return { rows, ...defined({ note, problem }) };
  });
}
