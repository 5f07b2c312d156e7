/** A plan and a restore run the same session: all rows go into temporary tables, and then one transaction begins. */
import * as z from 'zod';
import { databaseErrors } from '../../../errors';
import {
  type Finding,
  type Loaded,
  type LoadRequest,
  type Obstacle,
  overwrittenBy,
  type ReadExtract,
} from '../../../liveEngine';
import begin from './begin.sql';
import { answerIn, type Client, given, identifier, literal, outcomeOf, refusalOf } from './client';
import checksums from './checksums.sql';
import commit from './commit.sql';
import compare from './compare.sql';
import { definitionsOf } from './definitions';
import evaluate from './evaluate.sql';
import examine from './examine.sql';
import migrate from './migrate.sql';
import { assertNoObstacles, lacks } from './remarks';
import roles from './roles.sql';
import { extractTables } from './savedTables';
import stage from './stage.sql';
import { surveyTarget } from './survey';
import write from './write.sql';

type Survey = Awaited<ReturnType<typeof surveyTarget>>;

const counts = z.object({ saved: z.number(), now: z.number() });
const comparison = z.object({
  rows: counts.extend({ missing: z.number(), changed: z.number(), newer: z.number() }).or(counts),
  obstacles: z.array(
    z
      .object({
        code: z.enum(['foreignKeys', 'columnsChanged', 'noKey', 'duplicates', 'lacks']),
        text: z.string(),
        tables: z.array(z.string()).nullable(),
      })
      .transform(({ tables, ...obstacle }) =>
        tables?.length ? { ...obstacle, tables } : obstacle,
      ),
  ),
  notes: z.array(z.string()),
  losses: z.array(z.string()),
});
const loaded = z.object({ rows: z.number(), problem: z.string().optional() });

const REQUIRE_SAVED_VALUES = `SELECT pg_temp.require_values(stage, saved, 'Restore the files of its server instead.') FROM pg_temp.requested;`;

/** @param checks run when the rows are staged */
async function prepareSession(
  client: Client,
  request: LoadRequest,
  survey: Survey,
  checks: readonly string[] = [],
) {
  const { extract, isOtherServer, isSafetyBackup = false, lockSeconds } = request;
  const { loads, tables, options } = survey;
  const dependents = loads.flatMap((load) => load.dependents);
  const ids = {
    required: loads.flatMap(({ required }) => required.map(({ id }) => id)),
    optional: dependents.map(({ id }) => id),
  };
  const definitions = await definitionsOf(client, extract, ids, options);
  const start = [
    given({
      loads,
      dependents,
      isOtherServer,
      isSafetyBackup,
      lockSeconds,
      roles: loads.flatMap((load) => load.roles),
      stages: tables.map(({ stage: name, columns }) => ({ name, columns })),
    }),
    evaluate,
    stage,
    roles,
    extract.read('rows'),
    ...checks,
    migrate,
    compare,
    ...loads.map((load) => `ANALYZE ${load.stage};`),
    begin,
  ];
  const creating = [definitions.required, 'SELECT pg_temp.prepare_targets();'];
  const defaults = dependents.flatMap(({ statement }) => statement ?? []);
  return { start, creating, dependents: [definitions.optional, ...defaults].join('\n') };
}

/** Adds the next step to the server's reason. */
async function obstacleOf(client: Client, { loads }: Survey, reason: string): Promise<Obstacle> {
  const text = `PostgreSQL would refuse it: ${reason}.`;
  if (/^(type|function|schema|collation|operator|text search) .* does not exist/.test(reason))
    return {
      code: 'definition',
      text: `${text} Create that first. A copy of the whole database has its definition.`,
    };
  const [, taken] = /^relation "(.*)" already exists$/.exec(reason) ?? [];
  if (taken === undefined) return lacks(text);
  const ids = loads
    .map(({ saved }) => `to_regclass(${literal(`${saved.schema}.${identifier(taken)}`)})`)
    .join(', ');
  const [holder] = await client.ask(z.array(z.string()), [
    `SELECT to_jsonb(ARRAY(SELECT indrelid::regclass FROM pg_index WHERE indexrelid IN (${ids})
      UNION SELECT refobjid::regclass FROM pg_depend WHERE objid IN (${ids}) AND classid = refclassid AND deptype IN ('a', 'i')));`,
  ]);
  if (holder === undefined) return lacks(`${text} Rename that first.`);
  return lacks(
    `${text} It belongs to ${holder}. Rename that table back, or rename its sequences and indexes too.`,
  );
}

export async function examineTables(client: Client, request: LoadRequest): Promise<Finding[]> {
  const survey = await surveyTarget(client, request);
  const findings = survey.loads.map(({ exists, saved, obstacles, notes, losses, promises }) => ({
    exists,
    rows: { saved: saved.rows, now: 0 },
    obstacles,
    notes,
    losses,
    promises,
  }));
  try {
    if (findings.some(({ obstacles }) => obstacles.length > 0))
      return await withPresentRows(client, survey, findings);
    const { start, creating } = await prepareSession(client, request, survey);
    const compared = await client.ask(z.array(comparison), [...start, ...creating, examine]);
    return findings.map((finding, index) => ({
      ...finding,
      ...compared[index],
      notes: [...finding.notes, ...(compared[index]?.notes ?? [])],
      losses: [...finding.losses, ...(compared[index]?.losses ?? [])],
    }));
  } catch (error) {
    const obstacles = [await obstacleOf(client, survey, refusalOf(error))];
    const refused = findings.map((finding) => ({ ...finding, obstacles }));
    return withPresentRows(client, survey, refused);
  }
}

/** For loads whose rows could not be compared. */
async function withPresentRows(client: Client, { loads }: Survey, findings: Finding[]) {
  if (!loads.some(({ exists }) => exists)) return findings;
  const queries = loads.map(({ exists, target }) =>
    exists ? `(SELECT count(*) FROM ${target})` : 0,
  );
  const script = ['SET row_security = on;', `SELECT to_jsonb(ARRAY[${queries.join(', ')}]);`];
  const present = await client.ask(z.array(z.number()), script);
  return findings.map((finding, index) => ({
    ...finding,
    rows: { ...finding.rows, now: present[index] ?? 0 },
  }));
}

export async function loadTables(client: Client, request: LoadRequest): Promise<Loaded[]> {
  const survey = await surveyTarget(client, request);
  assertNoObstacles(survey.loads.flatMap(({ obstacles }) => obstacles));
  const taken = survey.loads.find(({ isTaken }) => isTaken);
  if (taken) throw databaseErrors.failed({ message: `The table ${taken.target} already exists.` });
  const checks = [checksums, REQUIRE_SAVED_VALUES];
  const { start, creating, dependents } = await prepareSession(client, request, survey, checks);
  const holding = [
    ...start,
    write,
    "SELECT pg_temp.retry_until_locked(ARRAY['SELECT pg_temp.hold_writers()']);",
  ];
  // A new definition can take locks that would keep the safety backup from reading.
  const changing = [
    ...creating,
    "SELECT pg_temp.retry_until_locked(ARRAY['SELECT pg_temp.write_tables()']);",
    // A view that no longer fits its other tables must not keep this table missing. commit.sql reports it.
    "SET lock_timeout = '500ms';",
    '\\set ON_ERROR_STOP off \\set ON_ERROR_ROLLBACK on',
    dependents,
    '\\set ON_ERROR_STOP on \\set ON_ERROR_ROLLBACK off',
    commit,
  ];
  const { save } = request;
  const read: ReadExtract = (store) =>
    extractTables(client, overwrittenBy(request)?.tables ?? [], store);
  const output = save
    ? client.changeWhenSaved(holding, () => save(read), changing)
    : client.run([...start, write, ...changing], 'run_change');
  return outcomeOf(output, (printed) => answerIn(printed, z.array(loaded)));
}
