import { text } from 'node:stream/consumers';
import * as z from 'zod';
import { type Client, variable } from './client';
import advanceSequences from './advanceSequences.sql';

const LIST = `SELECT coalesce(jsonb_object_agg(format('%I.%I', schemaname, sequencename), last_value::text), '{}')
  FROM pg_sequences WHERE last_value IS NOT NULL AND schemaname !~ '^pg_temp';`;

/** Keeps the sequences of a loaded database from giving out the numbers that the replaced one has given out. */
export async function keepSequences(replaced: Client, loaded: Client): Promise<void> {
  const used = await replaced.ask(z.record(z.string(), z.string()), [LIST]);
  await text(loaded.run([variable('used', JSON.stringify(used)), advanceSequences]));
}
