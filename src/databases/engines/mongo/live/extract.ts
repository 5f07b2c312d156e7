/* An extract has an archive of mongodump for each table, or one for the database. The piece `contents` describes them. */
import { json } from 'node:stream/consumers';
import * as z from 'zod';
import { databaseErrors } from '../../../errors';
import type { Extract, LiveEngine } from '../../../liveEngine';
import { mongoScanner } from '../mongoScanner';
import { checksumsSchema, readChecksums } from './checksums';
import { MongoDatabase } from './mongoDatabase';
import { withoutHold, withoutHolds } from './withoutHolds';

const CONTENTS = 'contents';

const definitionSchema = z.object({
  options: z.record(z.string(), z.unknown()).default({}),
  indexes: z.array(z.looseObject({ name: z.string() })).default([]),
});
const collectionSchema = definitionSchema.extend({
  name: z.string(),
  rows: z.number(),
  checksums: checksumsSchema.optional(),
});
const archiveSchema = z.object({
  piece: z.string(),
  table: z.string().optional(),
  collections: z.tuple([collectionSchema], collectionSchema),
  /** The other collection of a GridFS bucket, if the source had it. */
  partner: z.string().optional(),
});

export type Collection = z.infer<typeof collectionSchema> & {
  /** It has the validator of a hold. Its options are shown without that. */
  isHeld?: true;
};
export type Archive = z.infer<typeof archiveSchema>;

/** A dump lists a time series under the name of its buckets. */
export const collectionOf = (table: string): string => table.replace(/^system\.buckets\./, '');

/** Reads the collections of an archive while it streams by. */
export class ArchiveScan {
  readonly collections: Collection[] = [];

  constructor(private readonly onDocument?: (body: Buffer) => void) {}

  async *through(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    const definitions = new Map<string, string>();
    const scanner = mongoScanner({
      onDefinition: (name, metadata) => definitions.set(name, metadata),
      onDocument: this.onDocument,
    });
    let bytes = 0;
    for await (const chunk of chunks) {
      bytes += chunk.length;
      scanner.push(chunk);
      yield chunk;
    }
    if (bytes === 0) return;
    const tables = scanner.finish()?.tables;
    if (tables === undefined)
      throw databaseErrors.failed({ message: 'The output of mongodump is not complete.' });
    const counts = new Map(tables.map(({ name, rows }) => [collectionOf(name), rows]));
    for (const [name, metadata] of definitions) {
      const rows = counts.get(name.replace(/[\t\r\n]/g, ' ')) ?? 0;
      const own = withoutHold(metadata);
      this.collections.push({
        ...definitionSchema.parse(JSON.parse(own || '{}')),
        ...(own !== metadata && { isHeld: true }),
        name,
        rows,
      });
    }
  }

  async read(chunks: AsyncIterable<Buffer>): Promise<Collection[]> {
    for await (const _chunk of this.through(chunks));
    return this.collections;
  }
}

export const extract: LiveEngine['extract'] = async (from, { database, tables }, store) => {
  const source = new MongoDatabase(from, database);
  const archives: Archive[] = [];
  for (const table of tables ?? [undefined]) {
    const piece = `archive-${archives.length}`;
    const scan = new ArchiveScan();
    await store(piece, scan.through(withoutHolds(source.archive(table && collectionOf(table)))));
    const [first, ...others] = scan.collections;
    if (first === undefined) {
      const missing =
        table === undefined ? `database ${database}` : `collection ${table} in ${database}`;
      throw databaseErrors.notFound({ message: `MongoDB has no ${missing}.` });
    }
    const partner = table && (await findPartner(source, first));
    archives.push({ piece, table, collections: [first, ...others], partner });
  }
  const checksums = await readChecksums(source, tables?.map(collectionOf));
  for (const collection of archives.flatMap(({ collections }) => collections))
    collection.checksums = checksums.get(collection.name);
  await store(CONTENTS, [Buffer.from(JSON.stringify(archives))]);
  return archives.flatMap(({ table, collections }) =>
    collections
      .filter(({ options }) => table !== undefined || !('viewOn' in options))
      .map(({ name, rows }) => ({ name: table ?? name, rows }))
  );
};

async function findPartner(
  source: MongoDatabase,
  { name }: Collection
): Promise<string | undefined> {
  const partner = name.replace(/\.(files|chunks)$/, (end) =>
    end === '.files' ? '.chunks' : '.files'
  );
  return partner !== name && (await source.has(partner)) ? partner : undefined;
}

/** @param table undefined for the whole database */
export async function archiveOf(stored: Extract, table: string | undefined): Promise<Archive> {
  const archives = z.array(archiveSchema).parse(await json(stored.read(CONTENTS).chunks));
  const found = archives.find((archive) => archive.table === table);
  if (found !== undefined) return found;
  throw databaseErrors.notFound({
    message: `${table ?? stored.database} was not saved on its own.`,
  });
}
