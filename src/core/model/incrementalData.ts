import * as z from 'zod';

const count = z.number().int().nonnegative();
const text = z.string().max(4096);

/** The folder next to a cluster's backups that contains their repositories, also at a location. */
export const REPOSITORIES_FOLDER = 'restic';
/** The node's name as far as it fits a file name, and a ULID. */
export const REPOSITORY_NAME = /^[a-z0-9][a-z0-9_-]{0,40}-[0-9A-HJKMNP-TV-Z]{26}$/;

export const repositoryRefSchema = z.object({
  /** Its folder in `REPOSITORIES_FOLDER`. */
  name: z.string().regex(REPOSITORY_NAME),
  node: text,
  /** Its own `s3://` address, if the node writes to a bucket. */
  address: text.optional(),
});
export type RepositoryRef = z.infer<typeof repositoryRefSchema>;

const contentSchema = z.object({
  /** The object whose data this is: `volume/node1/data`. */
  id: text,
  repository: repositoryRefSchema.shape.name,
  /** Contents that were read together share a snapshot. */
  snapshot: z.string().regex(/^[0-9a-f]{64}$/),
  /** The folder or file in the snapshot. */
  path: text.regex(/^\//),
  /** When reading began, by the node's clock. */
  time: z.iso.datetime({ offset: true }),
  files: count,
  directories: count,
  links: count,
  special: count,
  /** The total size of the files. */
  bytes: count,
  /** The paths in it that could not be read, which a restore must not delete. An empty path stands for any others. */
  unread: z.array(text).optional(),
  /** It was flushed and read while nothing wrote to it. So every later write changes the time of its file. */
  flushed: z.boolean().optional(),
  /** As `flushed`, without a pause: the times of its files show that nothing wrote to it. */
  quiet: z.boolean().optional(),
  /** Unless it is `quiet`: when its flush began, in milliseconds by the node's clock. Only files changed since then may hide a write. */
  flushedAt: z.number().nonnegative().optional(),
  /** It was read once more, for its SQLite files. So it shares no snapshot, and no parent. */
  alone: z.boolean().optional(),
});
export type DataContent = z.infer<typeof contentSchema>;

/** Where an incremental backup has its data. Its file and its manifest both contain this. */
export const incrementalDataSchema = z.object({
  repositories: z.array(repositoryRefSchema),
  contents: z.array(contentSchema),
  /** The bytes by which the repositories grew. */
  added: count,
});
export type IncrementalData = z.infer<typeof incrementalDataSchema>;
