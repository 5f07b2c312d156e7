import { text } from 'node:stream/consumers';
import type * as z from 'zod';
import { hasCode } from '../../../../core/errors';
import { asError } from '../../../../core/util/catchErrors';
import { shellWord } from '../../../../text/escape';
import { counted } from '../../../../text/figures';
import { databaseErrors, failAsUnknown } from '../../../errors';
import { runHolding } from '../../../hold';
import { ScriptOutput } from '../../../scripts';
import type { DumpStream, ScriptInput, ServerConnection } from '../../../serverConnection';
import access from './access.sql';
import catalogViews from './catalogViews.sql';
import script from './client.sh';
import defaultGrants from './defaultGrants.sql';
import functions from './functions.sql';
import session from './session.sql';

/** A part of the input of psql. */
export type Part = string | DumpStream;

type Save = () => Promise<unknown>;
const SAY_HELD = "SELECT 'held', 'yes';";

export const identifier = (name: string) => `"${name.replaceAll('"', '""')}"`;
export const literal = (value: string) => `E'${value.replace(/['\\]/g, '$&$&')}'`;

/** Sets a variable of psql. */
export const variable = (name: string, value: string) =>
  `SELECT ${literal(value)} AS ${name} \\gset`;

/** Passes values to `functions.sql`. The server logs statements, but not the rows of a COPY. */
export function given(values: object): string {
  return [
    'CREATE TEMP TABLE request (body jsonb);',
    'COPY pg_temp.request FROM stdin;',
    JSON.stringify(values).replaceAll('\\', '\\\\'),
    '\\.',
    functions,
  ].join('\n');
}

function joined(parts: readonly Part[]): DumpStream {
  const streams = parts.map((part) => {
    if (typeof part !== 'string') return part;
    const line = Buffer.from(`${part}\n`);
    return { chunks: [line], bytes: line.length };
  });
  async function* chunks() {
    for (const stream of streams) yield* stream.chunks;
  }
  return { chunks: chunks(), bytes: streams.reduce((sum, { bytes }) => sum + bytes, 0) };
}

/** Returns why the server or pg_restore has refused a statement. Any other error is thrown again. */
export function refusalOf(error: unknown): string {
  const [, reason] = /(?:ERROR|pg_restore: error): (.*)/.exec(asError(error).message) ?? [];
  if (reason === undefined || !hasCode(error, 'database.failed')) throw error;
  return reason.replace(/ at character \d+$|\.$/, '');
}

/** Returns the JSON of the last line. psql also succeeds if its input ends before that. */
export function answerIn<T>(output: string, schema: z.ZodType<T>): T {
  const line = output.trimEnd().split('\n').at(-1) ?? '';
  if (!/^([[{"]|null$)/.test(line))
    throw databaseErrors.failed({ message: 'PostgreSQL did not get all of its input.' });
  return schema.parse(JSON.parse(line));
}

/** Reads the output of `run_change`. Unless the server has refused the change, a failure leaves its outcome unknown. */
export async function outcomeOf<T>(
  output: AsyncIterable<Buffer>,
  parse: (printed: string) => T,
): Promise<T> {
  const chunks: Buffer[] = [];
  try {
    for await (const chunk of output) chunks.push(chunk);
    return parse(Buffer.concat(chunks).toString());
  } catch (error) {
    const said = new ScriptOutput(Buffer.concat(chunks).toString());
    if (said.first('refused') && !said.first('committed')) throw error;
    return failAsUnknown('The load may have been committed')(error);
  }
}

/** Runs the vendor's programs in one database. */
export class Client {
  constructor(
    private readonly connection: ServerConnection,
    readonly database: string,
    private readonly lockSeconds = 10,
  ) {}

  /** Calls a function of `client.sh`. */
  async *call(call: string, words: readonly string[] = [], input?: ScriptInput) {
    const variables = { call, arguments: words.map(shellWord).join(' '), database: this.database };
    try {
      yield* this.connection.run(script, variables, input);
    } catch (error) {
      if (!/due to (lock|statement) timeout/.test(asError(error).message)) throw error;
      throw databaseErrors.failed({
        message: `Another session has kept a lock in ${this.database} for more than ${counted(this.lockSeconds, 'second')}.`,
        next: 'End its transaction, which pg_stat_activity shows, and try again. To let a load wait longer, raise the answer lockSeconds.',
      });
    }
  }

  /** For the server, 0 would mean no limit. */
  get lockTimeout(): string {
    return `${Math.max(1, Math.round(this.lockSeconds * 1000))}ms`;
  }

  #sessionOf(parts: readonly Part[]): DumpStream {
    const start = [
      session,
      variable('catalog_views', catalogViews),
      variable('access', access),
      variable('default_grants', defaultGrants),
      variable('lock_timeout', this.lockTimeout),
      "SET lock_timeout = :'lock_timeout';",
    ];
    return joined([...start, ...parts]);
  }

  /** Runs one session of psql. */
  run(parts: readonly Part[], call = 'run_sql'): AsyncIterable<Buffer> {
    return this.call(call, [], this.#sessionOf(parts));
  }

  /** Runs one session that holds writers, waits for `save`, and then changes their data. */
  changeWhenSaved(holding: readonly Part[], save: Save, changing: readonly Part[]) {
    const first = this.#sessionOf([...holding, SAY_HELD]);
    const input = joined([first, ...changing]);
    const start = String(first.bytes);
    return runHolding(
      (words) => this.call('change_when_saved', [start], { ...input, words }),
      save,
    );
  }

  /** Runs one session that holds writers. After `save`, it calls `run_assisted` in another database. */
  assistWhenSaved(
    holding: readonly Part[],
    save: Save,
    other: Client,
    assisted: readonly string[],
  ) {
    const input = this.#sessionOf([...holding, SAY_HELD]);
    const values = [other.database, ...assisted];
    return runHolding((words) => this.call('assist_when_saved', values, { ...input, words }), save);
  }

  /** Returns the JSON that the last statement prints. */
  async ask<T>(schema: z.ZodType<T>, parts: readonly Part[], call?: string): Promise<T> {
    return answerIn(await text(this.run(parts, call)), schema);
  }

  /** Like `ask`, but returns null if the server lacks the database. */
  askIfExists<T>(schema: z.ZodType<T>, parts: readonly Part[]): Promise<T | null> {
    return this.ask(schema.nullable(), parts, 'ask_database');
  }
}
