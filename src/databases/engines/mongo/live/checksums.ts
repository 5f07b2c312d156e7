import * as z from 'zod';
import checksumsProgram from './checksums.script.js';
import { type MongoDatabase, programOf } from './mongoDatabase';

/** The name and the sum of each field. */
export const checksumsSchema = z.array(z.tuple([z.string(), z.string()]));
const saidSchema = z.tuple([z.string(), checksumsSchema]);

/**
 * Returns the checksums by collection. Without a shell, there are none.
 *
 * @param collections default: all
 */
export async function readChecksums(source: MongoDatabase, collections?: readonly string[]) {
  const said = await source.ask(
    `! has_shell || { export COLLECTIONS="$collections"; evaluate 'sayChecksums()'; }`,
    { program_js: programOf(checksumsProgram), collections: JSON.stringify(collections ?? null) }
  );
  return new Map(said.all('checksums').map((line) => saidSchema.parse(JSON.parse(line))));
}
