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

export const storedDatabaseSchema = serverSchema.extend({
  image: z.object({ name: text, id: text.optional(), digests: z.array(text).optional() }),
  /** The ID of the volume, mounted folder or claim with the data folder. */
  place: text,
  /** The other places with some of its files, such as its log. */
  linkedPlaces: z.array(text).optional(),
  /** The container has the folder `path` of the place at `target`. The top of the place is the empty path. */
  mount: z.object({ path: text.regex(/^(?!\/)/).refine(isInside), target: absolutePath }),
  /** Whether the place's content has the `files`. They are stored only if they were to be read in a pause. */
  hasFiles: z.boolean(),
});

const tableSchema = z.object({ database: text, name: text, rows: count, bytes: count });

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
});

export type Server = z.infer<typeof serverSchema>;
export type StoredDatabase = z.infer<typeof storedDatabaseSchema>;
export type Table = z.infer<typeof tableSchema>;
export type DumpContents = z.infer<typeof dumpContentsSchema>;
