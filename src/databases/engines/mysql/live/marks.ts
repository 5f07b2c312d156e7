/*
 * No transaction covers DDL, so a load first leaves a mark that outlasts a crash of the server. That of a table is a table
 * with the definitions of its triggers. That of a database is an empty database, because all within it is dropped.
 */
import { createHash } from 'node:crypto';
import { databaseErrors } from '../../../errors';
import type { ServerConnection } from '../../../serverConnection';
import { parseProgram, type Program } from './format';
import { runSession, step, when } from './session';
import { literal, quoted, STAGE } from './sql';

export const MARK = `${STAGE}_mark_`;

/** The name itself may be too long for a prefix. */
export function markOf(name: string): string {
  return MARK + createHash('sha256').update(name).digest('hex').slice(0, 16);
}

export function markTable(table: string, triggers: readonly Program[]): string {
  const mark = markOf(table);
  const rows = triggers.map((trigger, at) => `(${at}, ${literal(JSON.stringify(trigger))})`);
  return step(
    `SELECT 'marked', 1`,
    `CREATE TABLE IF NOT EXISTS ${mark} (place INT PRIMARY KEY, program LONGTEXT) ENGINE = InnoDB CHARSET = utf8mb4`,
    `REPLACE INTO ${mark} VALUES ${rows.join(', ')}`,
  );
}

/** The mark stays while a trigger is missing. Without `@ok`, another restore is at work, which may need it. */
export function unmarkTable(database: string, table: string, triggers: readonly Program[]): string {
  const count = `SELECT COUNT(*) FROM information_schema.triggers
    WHERE event_object_schema = ${literal(database)} AND event_object_table = ${literal(table)}`;
  return when(
    `@ok IS NOT NULL AND (${count}) >= ${triggers.length}`,
    `DROP TABLE IF EXISTS ${quoted(database, markOf(table))}`,
  );
}

/** @param tables all of the database, with the marks */
export async function readMarkedTriggers(
  server: ServerConnection,
  database: string,
  tables: readonly string[],
): Promise<Program[]> {
  const names = new Set(tables);
  const steps = tables
    .map(markOf)
    .filter((mark) => names.has(mark))
    .map((mark) => step(`SELECT 'trigger', program FROM ${quoted(database, mark)} ORDER BY place`));
  if (steps.length === 0) return [];
  const said = await runSession(server, { steps });
  return said.all('trigger').map(parseProgram);
}

export function unfinishedError(state: string, cause = 'The session has ended early.'): Error {
  return databaseErrors.outcomeUnknown({ message: `${state}: ${cause.replace(/\.?$/, '.')}` });
}
