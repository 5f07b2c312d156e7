/*
 * A session is a list of steps. The client sends each as one request, which the server ends at its first error. The client
 * goes on after an error, so that later steps can undo what no transaction can. The other steps then skip themselves.
 */
import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { withoutComments } from '../../../../text/script';
import { databaseErrors } from '../../../errors';
import { linesIn, NOT_HELD, runHolding, type Lines } from '../../../hold';
import type { DumpStream, ServerConnection } from '../../../serverConnection';
import { rowsOf, ScriptOutput } from '../../../scripts';
import client from './client.sh';
import settings from './settings.sql';
import { literal, STAGE, unescaped } from './sql';

export const SETTINGS = withoutComments(settings, '--');
/** For steps that must not be given up, because others have already changed something. */
export const PATIENCE = lockLimit(3600);

/** Keys of what a session says. SHOW CREATE prints names in their place, which can't end with a space. */
export const ERROR = 'error ';
export const BUSY = 'busy ';
const END = 'end ';
const REFUSED = 'refused ';

const DELIMITER = `//${randomBytes(6).toString('hex')}`;
const IGNORED = 'ignored_steps';
const SKIPPED = 'skipped_step';
const READ_LOCK_SECONDS = 60;
/** The client goes on after it has lost its connection. */
const CLIENT_ERROR = /^ERROR 2\d{3}\b/;

export type Steps = (string | DumpStream)[];

/** A pause for the safety backup. The session's locks keep other sessions from reading, so it prints the rows itself. */
export interface Hold {
  queries: readonly string[];
  /** Reads their lines. If it fails, the later steps skip themselves. */
  save(lines: Lines): Promise<unknown>;
}

interface Session {
  /** They run as they arrive, so they must not change what the user has. */
  steps: Steps;
  /** They run only once all has arrived. */
  last?: (string | Hold)[];
  /** Statements that follow in any case. */
  cleanUp?: string[];
  lockSeconds?: number;
}

export function always(...statements: string[]): string {
  return `${statements.join(';\n')}\n${DELIMITER}\n`;
}

/** Outside of a routine, only an error can skip statements. No cascade runs without those checks. */
export function skipUnless(condition: string): string {
  return `SET foreign_key_checks = IF(${condition}, 'OFF', '${SKIPPED}')`;
}

export function when(condition: string, ...statements: string[]): string {
  return always(skipUnless(condition), ...statements);
}

/** Runs if all such steps before it have succeeded. */
export function step(...statements: string[]): string {
  return when('@ok', 'SET @ok = 0', ...statements, 'SET @ok = 1');
}

/** Returns statements that fail with a sentence. Unlike SET, a SELECT locks no rows. */
export function refuseUnless(condition: string, sentence: string): string {
  return refuseWith(condition, literal(sentence));
}

/** Like `refuseUnless`, with an expression for the sentence. */
export function refuseWith(condition: string, sentence: string): string {
  return `SELECT (${condition}) IS TRUE INTO @holds;
    SELECT '${REFUSED}', ${sentence} FROM DUAL WHERE NOT @holds; ${skipUnless('@holds')}`;
}

export function ignoringErrors(steps: string): string {
  const mark = always(`SELECT '${IGNORED}'`);
  return mark + steps + mark;
}

export function lockLimit(seconds: number): string {
  return `SET lock_wait_timeout = ${seconds}, innodb_lock_wait_timeout = ${seconds}`;
}

/** One session of ours runs at a time, so none sees the half of a load, or mistakes its stage for a leftover. */
function opening(lockSeconds: number): string {
  const seconds = Math.ceil(lockSeconds);
  const isAlone = `GET_LOCK('${STAGE}', ${seconds})`;
  return `DELIMITER ${DELIMITER}\n${always(
    SETTINGS,
    lockLimit(seconds),
    'SET wait_timeout = 120',
    refuseUnless(isAlone, 'Another restore is still at work in this server.'),
    'SET @ok = 1',
  )}`;
}

function joined(steps: Steps): DumpStream {
  const sizes = steps.map((part) =>
    typeof part === 'string' ? Buffer.byteLength(part) : part.bytes,
  );
  async function* chunks() {
    for (const part of steps) yield* typeof part === 'string' ? [Buffer.from(part)] : part.chunks;
  }
  return { chunks: chunks(), bytes: sizes.reduce((sum, size) => sum + size, 0) };
}

function holdSteps({ queries }: Hold): string {
  const printing = step(
    'SET net_write_timeout = @@wait_timeout, character_set_results = binary',
    "SELECT 'held', 'yes'",
    ...queries,
  );
  return printing + always("SELECT 'held', 'no'", SETTINGS);
}

/** Returns the rows that the session has printed, by their first field. Its errors are under `ERROR`. */
export async function trySession(
  server: ServerConnection,
  session: Session,
): Promise<ScriptOutput> {
  const { steps, last = [], cleanUp, lockSeconds = READ_LOCK_SECONDS } = session;
  const first = joined([opening(lockSeconds), ...steps]);
  const mark = `DO 0 ${DELIMITER}`;
  const hold = last.find((part) => typeof part !== 'string');
  const texts = [`${mark}\n`, ...last].map((part) =>
    typeof part === 'string' ? part : holdSteps(part),
  );
  const input = joined([first, ...texts, always(`SELECT '${END}', @ok`), mark]);
  const variables = {
    type: server.type,
    mark,
    clean_up: cleanUp && opening(lockSeconds) + step(...cleanUp),
    held_bytes: hold && joined(texts.slice(0, last.indexOf(hold) + 2)).bytes,
    give_up: always('SET @ok = 0'),
  };
  const script = `${client}\nrun_session ${first.bytes} "$mark" "$clean_up"`;
  const output = hold
    ? runHolding(
        (words) => server.run(script, variables, { ...input, words }),
        (lines) => hold.save(lines),
        (line) => line === NOT_HELD || CLIENT_ERROR.test(line),
      )
    : server.run(script, variables, input);
  const printed = (await text(Readable.from(output))).replace(
    new RegExp(`^${IGNORED}$.*?^${IGNORED}$`, 'gms'),
    '',
  );
  const said = new ScriptOutput();
  for (const row of rowsOf(printed)) said.add(row.map(unescaped));
  for (const error of printed.match(/^ERROR\b.*|^[^\t\n]*not found$/gm) ?? [])
    if (!error.includes(SKIPPED)) said.add([ERROR, withoutValues(error)]);
  return said;
}

export function withoutValues(error: string): string {
  return error
    .replace(/ at line \d+/, '')
    .replace(/ (entry|value:|near) '.*?(?= for (key|column)|$)/, ' $1 …');
}

/** Whether the session has lasted until its end. */
export function hasEnded(said: ScriptOutput): boolean {
  return said.first(END) !== undefined;
}

export function hasSucceeded(said: ScriptOutput): boolean {
  return said.first(END) === '1';
}

/** @throws `database.failed` unless each `step` has succeeded */
export function assertSucceeded(said: ScriptOutput): void {
  if (hasSucceeded(said)) return;
  const error = said.first(ERROR) ?? 'The session has ended early.';
  if (error.startsWith('ERROR 1205') || said.first(BUSY)) {
    throw databaseErrors.failed({
      message: 'Another session has kept a table locked for longer than the limit.',
      next: 'End that session, which SHOW PROCESSLIST shows, and try again. To let a load wait longer, raise the answer lockSeconds.',
    });
  }
  throw databaseErrors.failed({ message: said.first(REFUSED) ?? `The server reports: ${error}` });
}

export async function runSession(
  server: ServerConnection,
  session: Session,
): Promise<ScriptOutput> {
  const said = await trySession(server, session);
  assertSucceeded(said);
  return said;
}

/** Returns the lines of a large result, with a character for each byte. Values keep their character sets. */
export function resultLines(server: ServerConnection, queries: readonly string[]): Lines {
  const statements = [
    SETTINGS,
    lockLimit(READ_LOCK_SECONDS),
    'SET character_set_results = binary',
    ...queries,
  ];
  const input = joined(statements.map((statement) => `${statement};\n`));
  return linesIn(server.run(`${client}\nrun_sql`, { type: server.type }, input));
}
