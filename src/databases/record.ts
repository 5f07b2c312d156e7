import * as z from 'zod';

const text = z.string().max(4096);
const count = z.number().int().nonnegative();
const isInside = (path: string) => !path.split('/').includes('..');
const absolutePath = text.startsWith('/').refine(isInside);

/** What a running server has said about itself. With its image, that is enough to load its dump. */
export const serverSchema = z.object({
  /** A `DatabaseType.id`. Later versions may have others. */
  type: text,
  version: text,
  /** The data folder in the container, without symbolic links. */
  folder: absolutePath,
  /** The image's variable that names this folder. A newer image may give it another value. */
  folderVariable: z
    .string()
    .regex(/^[A-Z_]+$/)
    .optional(),
  uid: count,
  gid: count,
  /** The names in the folder that a dump stands for. `*` matches any characters. Other files are the user's. */
  files: z.array(text.regex(/^[^/]+$/).refine(isInside)),
  /** For the scripts of its type. They contain no password. */
  settings: z.record(z.string().regex(/^[a-z_]+$/), z.string().max(65_536)),
  /** What the dump does not keep exactly, in a few words. It goes into the manifest. */
  caveat: text.optional(),
  /** See `loadScriptOf`. Only the reader of a recovery sheet runs it. */
  loadScript: z.string().optional(),
});

const tableSchema = z.object({
  database: text,
  name: text,
  rows: count,
  bytes: count,
  checksum: text.optional(),
  isUnlogged: z.literal(true).optional(),
  partitionOf: z.array(text).optional(),
});

/** What a complete dump contains. */
export const dumpContentsSchema = z.object({
  /** Those that can be restored alone. */
  databases: z.array(text),
  /** `bytes` is a table's size in the dump. */
  tables: z.array(tableSchema),
  /** The number of further, smaller tables. */
  unlisted: count.optional(),
  /** Rows can expire, or were not counted in the dump itself. So a loaded dump may have fewer. */
  isEstimate: z.boolean().optional(),
  /** See `DumpScanner`. */
  digest: text.optional(),
  /** It has data that a load computes again, such as a materialized view. */
  isPartial: z.literal(true).optional(),
});

/** What the restore that has made a safety backup had counted just before. */
export const countedTablesSchema = z.record(
  text,
  z.object({
    place: text,
    tables: z.array(tableSchema.extend({ isEstimate: z.literal(true).optional() })),
    unlisted: count.optional(),
    files: z.array(z.object({ prefix: text, patterns: z.array(text).optional() })).optional(),
  }),
);

export const storedDatabaseSchema = serverSchema.extend({
  image: z.object({ name: text, id: text.optional(), digests: z.array(text).optional() }),
  /** The ID of the volume, mounted folder or claim with the data folder. */
  place: text,
  /** The other places with some of its files, such as its log. */
  linkedPlaces: z.array(text).optional(),
  /** The folders that its data folder links to or mounts, and their paths in their places. */
  links: z
    .array(z.object({ folder: absolutePath, place: text, path: text.refine(isInside) }))
    .optional(),
  /** The container has the folder `path` of the place at `target`. The top of the place is the empty path. */
  mount: z.object({ path: text.regex(/^(?!\/)/).refine(isInside), target: absolutePath }),
  /** False if a restore of the place loads this stream. Docker's manifest comes first, so its summary's `loads` override this. */
  hasFiles: z.boolean(),
  /** The tables that the server itself has listed, with estimates. */
  catalog: dumpContentsSchema.optional(),
  /** See `ServerTables`. */
  otherFiles: text.optional(),
  acceptsClients: z.boolean().optional(),
  replication: z
    .object({
      follows: z.boolean().optional(),
      replicas: count.optional(),
      subscribers: count.optional(),
      position: z.record(z.string(), z.number()).optional(),
      resyncs: z.boolean().optional(),
      archives: z.boolean().optional(),
    })
    .optional(),
  /** Sentences for the plan of a restore from its files. */
  warnings: z.array(text).optional(),
});

export type Server = z.infer<typeof serverSchema>;
export type StoredDatabase = z.infer<typeof storedDatabaseSchema>;
export type Table = z.infer<typeof tableSchema>;
export type DumpContents = z.infer<typeof dumpContentsSchema>;

/**
 * The `type` of a stored log, which may include the files. Its record is like that of a dump, because it is loaded
 * into a place in the same way.
 */
export const LOG_TYPES = { postgres: 'postgres-log', mariadb: 'mariadb-copy' };

export const isLog = ({ type }: Pick<Server, 'type'>): boolean =>
  Object.values(LOG_TYPES).includes(type);

/** A log's ID and name are those of its server's dump, with one of these endings. */
export const LOG_ENDINGS = { inDataFolder: '.log', elsewhere: '.wal', withFiles: '.files' };

export const isLogOf = (logId: string, serverId: string): boolean =>
  Object.values(LOG_ENDINGS).some((ending) => logId === serverId + ending);
