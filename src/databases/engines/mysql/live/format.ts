/* The pieces of an extract: `contents`, and the rows that it names. Safety backups store them. */
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import * as z from 'zod';
import { parseJson } from '../../../../core/util/parseJson';
import { databaseErrors } from '../../../errors';
import type { Extract } from '../../../liveEngine';

export const CONTENTS = 'contents';

const names = z.array(z.string());
const columnSchema = z.object({
  name: z.string(),
  type: z.string(),
  collation: z.string(),
  isNullable: z.boolean(),
  /** The expression of a generated column. */
  generated: z.string(),
  /** Its default value, if that uses a sequence. */
  sequenceDefault: z.string(),
  /** As in information_schema.columns, such as `auto_increment`. An earlier release has stored none of the rest. */
  extra: z.string().default(''),
  hasDefault: z.boolean().default(false),
  /** The type with its true labels, if the catalog prints "?" for some. */
  exactType: z.string().optional(),
});
const indexSchema = z.object({
  name: z.string(),
  isUnique: z.boolean(),
  isHash: z.boolean(),
  /** A length of 0 means the whole value. */
  parts: z.array(z.object({ column: z.string(), length: z.number() })),
});
const tableSchema = z.object({
  name: z.string(),
  type: z.string(),
  engine: z.string(),
  /** The next value of AUTO_INCREMENT, or 0. */
  counter: z.string(),
  columns: z.array(columnSchema),
  indexes: z.array(indexSchema),
});
/** Each line of the piece has the values for one INSERT. */
const rowsSchema = z.object({
  piece: z.string(),
  columns: names,
  count: z.number(),
  lines: z.number(),
  longestLine: z.number(),
  /** By column, as checksums.ts describes them. */
  checksums: z.record(z.string(), z.string()).default({}),
  /** The JSON columns with values that a load changes. */
  typedJson: names.default([]),
});
const savedTableSchema = tableSchema.extend({
  /** What follows the name in SHOW CREATE TABLE. */
  definition: z.string(),
  rows: rowsSchema,
  /** The earlier versions of its rows. */
  history: rowsSchema.optional(),
});
const endSchema = z.object({ database: z.string(), table: z.string(), columns: names });
const foreignKeySchema = z.object({
  name: z.string(),
  child: endSchema,
  parent: endSchema,
  /** Whether a deleted parent leaves its children, with NULL. */
  setsNull: z.boolean().default(false),
});
/** A view, routine, trigger or event. */
const programSchema = z.object({
  kind: z.string(),
  name: z.string(),
  definer: z.string(),
  /** For a trigger, like `timing`. */
  table: z.string(),
  timing: z.string(),
  /** From SHOW CREATE. */
  statement: z.string(),
  /** Those of the session that has created it. */
  settings: z.record(z.string(), z.string()),
});
const contentsSchema = z.object({
  version: z.literal(1),
  collation: z.string(),
  tables: z.array(savedTableSchema),
  foreignKeys: z.array(foreignKeySchema),
  programs: z.array(programSchema),
});

export type Column = z.infer<typeof columnSchema>;
export type Index = z.infer<typeof indexSchema>;
export type Table = z.infer<typeof tableSchema>;
export type Rows = z.infer<typeof rowsSchema>;
export type SavedTable = z.infer<typeof savedTableSchema>;
export type ForeignKey = z.infer<typeof foreignKeySchema>;
export type Program = z.infer<typeof programSchema>;
export type Contents = z.infer<typeof contentsSchema>;

export function parseProgram(json: string): Program {
  const program = parseJson(json, programSchema);
  if (program) return program;
  throw databaseErrors.unknownType({ message: 'A stored trigger has an unknown format.' });
}

export async function readContents(extract: Extract): Promise<Contents> {
  const contents = parseJson(
    await text(Readable.from(extract.read(CONTENTS).chunks)),
    contentsSchema,
  );
  if (contents) return contents;
  throw databaseErrors.unknownType({ message: 'The stored tables have an unknown format.' });
}
