/* What the catalogs say about a load, without a look at the rows. */
import { bytesText, truncatedListText } from '../../../../text/figures';
import type { Obstacle } from '../../../liveEngine';
import { hasOwnRows, isTable } from './catalog';
import type { ForeignKey, Table } from './format';
import { migrationNotes, migrationObstacles, migrationOf } from './migration';
import { STAGE } from './sql';
import { matchingKey } from './stage';
import { jobAt, type Job, type PreparedLoad } from './work';

const RESERVED = ['mysql', 'sys', 'information_schema', 'performance_schema', STAGE];
const WRITING = ['CREATE', 'INSERT', 'ALTER', 'DROP'];
/** Room for the rest of a step, besides the names of the columns. */
const STEP_BYTES = 1024;

const lacks = (text: string): Obstacle => ({ code: 'lacks', text });

export function serverObstacles(work: PreparedLoad): Obstacle[] {
  const { catalog, database, isWhole } = work;
  if (RESERVED.includes(database.toLowerCase()))
    return [lacks(`${database} belongs to the server.`)];
  if (catalog.isReadOnly) return [lacks('The server is read-only. Restore into its primary.')];
  if (!isWhole)
    return catalog.collation === undefined
      ? [{ code: 'noDatabase', text: `This server has no database ${database}.` }]
      : [];
  const denied = WRITING.filter((privilege) => !catalog.privileges.includes(privilege));
  if (denied.length > 0) {
    const text = `${catalog.user} may not load a database into the running server. That needs ${denied.join(', ')} on *.*.`;
    return [{ code: 'needsStop', text }];
  }
  if (work.isSafetyBackup) return [];
  return work.foreignKeys
    .filter(
      ({ parent, isInBackup }) =>
        !isInBackup && catalog.isSame(parent.database, database) && !jobAt(work, parent),
    )
    .map(unmatchedKey);
}

export function tableObstacles(work: PreparedLoad, job: Job): Obstacle[] {
  const obstacles =
    job.present && job.mode !== 'create'
      ? [...againstRows(job, job.present)]
      : [...againstCreation(work, job)];
  if (job.isRelated && !job.present) obstacles.push(lacks(`${job.name} is missing.`));
  const { rows, history } = job.saved;
  const bytes =
    Math.max(rows.longestLine, history?.longestLine ?? 0) +
    rows.columns.join('`, `').length +
    STEP_BYTES;
  if (bytes > work.catalog.maxPacket)
    obstacles.push(
      lacks(
        `${job.name} has a large row. Set the server's max_allowed_packet to over ${bytesText(bytes)}.`,
      ),
    );
  const { isSuperuser, guardsTriggers, user } = work.catalog;
  const forbidden = triggersOf(work, job).filter(
    ({ definer }) => !isSuperuser && (definer !== user || guardsTriggers),
  );
  if (forbidden.length > 0)
    obstacles.push(
      lacks(
        `${user} lacks the privilege to create the triggers of ${job.name}: ${namesOf(forbidden)}.`,
      ),
    );
  return obstacles;
}

/** The triggers that a table has afterwards. */
export function triggersOf({ catalog, programs }: PreparedLoad, { mode, name }: Job) {
  const all = mode === 'create' ? programs : catalog.programs;
  return all.filter(({ table }) => catalog.isSame(table, name));
}

function namesOf(objects: readonly { name: string }[]): string {
  return truncatedListText([...new Set(objects.map(({ name }) => name))]);
}

function* againstRows(job: Job, present: Table): Generator<Obstacle> {
  const { saved, name, mode } = job;
  if (!isTable(present) || !hasOwnRows(present) || !hasOwnRows(saved))
    yield lacks(`${name} has no rows of its own.`);
  yield* migrationObstacles(job.migration);
  if (mode === 'add' && !job.isRelated && !matchingKey(job))
    yield { code: 'noKey', text: `${name} has no key that tells which rows are missing.` };
}

function* againstCreation(work: PreparedLoad, job: Job): Generator<Obstacle> {
  const { catalog, database, foreignKeys, isWhole } = work;
  const incoming = foreignKeys.filter(
    ({ parent, isInBackup }) => !isInBackup && jobAt(work, parent) === job,
  );
  yield* incoming.filter(({ parent }) => !canBeParent(job, parent.columns)).map(unmatchedKey);
  if (isWhole || job.present) return;
  const outgoing = foreignKeys.filter(({ child }) => jobAt(work, child) === job);
  // A table that was renamed keeps these names, which are unique in a database.
  const taken = [
    ...triggersOf(work, job).filter(({ name }) =>
      catalog.programs.some((other) => other.kind === 'TRIGGER' && other.name === name),
    ),
    ...outgoing.filter(({ name }) =>
      catalog.foreignKeys.some(
        (other) => other.child.database === database && other.name === name && !/^\d+$/.test(name),
      ),
    ),
  ];
  if (taken.length > 0)
    yield {
      code: 'duplicates',
      text: `Another table now has triggers or foreign keys of ${job.name}: ${namesOf(taken)}.`,
    };
}

function canBeParent({ saved, present }: Job, columns: readonly string[]): boolean {
  const { same } = migrationOf(saved, present ?? saved);
  const isSame = (name: string) =>
    same.some((pair) => pair.present.name.toLowerCase() === name.toLowerCase());
  if (!columns.every(isSame)) return false;
  return saved.indexes.some(({ parts }) =>
    columns.every((name, at) => parts[at]?.column.toLowerCase() === name.toLowerCase()),
  );
}

function unmatchedKey({ child, parent }: ForeignKey): Obstacle {
  const text = `${child.database}.${child.table} refers to a key of ${parent.table} that the backup lacks.`;
  return { code: 'foreignKeys', text };
}

/** @param jobs those of one load */
export function* notesOf(work: PreparedLoad, jobs: readonly Job[]): Generator<string> {
  const { contents, catalog, isWhole } = work;
  const originals = jobs.filter(({ isCopy }) => !isCopy);
  const saved = contents.programs.filter(
    ({ table }) => isWhole || originals.some(({ name }) => name === table),
  );
  const after = isWhole ? work.programs : originals.flatMap((job) => triggersOf(work, job));
  const isLike = (program: { kind: string; name: string }) => (other: typeof program) =>
    other.kind === program.kind && other.name === program.name;
  const omitted = saved.filter((program) => !after.some(isLike(program)));
  const automatic = omitted.filter(({ kind }) => kind === 'TRIGGER' || kind === 'EVENT');
  if (automatic.length > 0)
    yield `These triggers or events of the backup are not created: ${namesOf(automatic)}.`;
  const naming = omitted.filter((program) => !automatic.includes(program));
  if (naming.length > 0)
    yield `These routines or views are not created, because they name ${work.extract.database}: ${namesOf(naming)}.`;
  yield* jobs.flatMap(({ migration }) => migrationNotes(migration));
  const adopted = saved.filter((program) =>
    work.programs.filter(isLike(program)).some(({ definer }) => definer !== program.definer),
  );
  if (adopted.length > 0)
    yield `${namesOf(adopted)} will run with the privileges of ${catalog.user}, because the saved definer can't be used here.`;
  const versioned = originals.filter(
    (job) => job.mode === 'create' && job.saved.type === 'SYSTEM VERSIONED',
  );
  const forgetful = versioned.filter((job) => !job.saved.history || !catalog.loadsHistory);
  if (forgetful.length > 0)
    yield `The earlier versions of the rows of ${namesOf(forgetful)} do not come back.`;
  if (catalog.isReplica)
    yield 'The server is a replica, so its primary may not get this data, and replication can break.';
  if (catalog.isHalfRestored && !isWhole)
    yield `An interrupted restore has left ${work.database} half restored. Restore the whole database.`;
  if (isWhole) yield* notesOnDatabase(work);
}

/** As `Finding.losses`. */
export function lossesOf({ isWhole }: PreparedLoad, jobs: readonly Job[]): string[] {
  const typedJson = jobs.flatMap(({ name, saved: { rows } }) =>
    rows.typedJson.map((column) => (isWhole ? `${name}.${column}` : column)),
  );
  if (typedJson.length === 0) return [];
  return [
    `DECIMAL, date and binary values in the JSON of ${truncatedListText(typedJson)} come back as plain numbers and texts. Only the server's files keep their types.`,
  ];
}

/** Says what a load completes of an interrupted one. */
export function completionOf(
  { catalog, isWhole }: PreparedLoad,
  jobs: readonly Job[],
): string | undefined {
  if (isWhole)
    return catalog.isHalfRestored ? 'An interrupted restore has left it half restored.' : undefined;
  const lost = catalog.lostTriggers.filter(({ table }) =>
    jobs.some(({ present }) => present?.name === table),
  );
  if (lost.length === 0) return undefined;
  return `It gets back the triggers that an interrupted restore has dropped: ${namesOf(lost)}.`;
}

function* notesOnDatabase(work: PreparedLoad): Generator<string> {
  const { catalog, database, extract } = work;
  const newer = catalog.tables.filter(
    ({ name, type }) => type !== 'VIEW' && !jobAt(work, { database, table: name }),
  );
  if (newer.length > 0)
    yield `These tables are deleted, because the backup lacks them: ${namesOf(newer)}.`;
  if (catalog.collation === undefined && !catalog.isSame(database, extract.database))
    yield `Privileges on ${extract.database} do not apply to ${database}, so your application's account may need a GRANT to read it.`;
}
