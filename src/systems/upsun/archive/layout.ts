/* An export is a tar with a head, the gzip pieces of each content, a summary, and checksums. See docs/reference/upsun-format.md. */
import * as z from 'zod';
import { textToShownPart } from '../../../core/util/fileName';
import { dumpContentsSchema } from '../../../databases/record';
import { isWithin } from '../../../core/util/posixPaths';

export const SUMMARY_MEMBER = 'summary.json';
export const SUMS_MEMBER = 'SHA256SUMS';
export const MAX_JSON_BYTES = 32 << 20;

const text = z.string().max(4096);

/** What a dump lacks, and of which tables. */
export const gapSchema = z.object({
  kind: z.enum([
    'roundedFloats',
    'history',
    'brokenView',
    'hiddenRows',
    'otherOwner',
    'timeSeries',
  ]),
  names: text,
});

const factsSchema = z.object({
  gaps: z.array(gapSchema),
  /** What a load fails without: "the extension citext". */
  needs: z.array(text),
  /** For PostgreSQL: the role that has made the dump, quoted, and the others that have privileges. */
  user: text.regex(/^.*$/).optional(),
  grantees: z.array(text),
  /** For PostgreSQL: how many locks it takes at most to create or delete everything. */
  objects: z.number(),
});

const contentSchema = z.object({
  /** `dump/SERVICE/DATABASE` or `mount/APP/PATH`. */
  id: text.regex(/^(dump|mount)\/./),
  type: z.enum(['postgres', 'mariadb', 'mysql', 'mongodb', 'mount']),
  /** The name of the database, or the path of the mount. */
  name: text,
  /** The name for its joined pieces. */
  file: z.string().regex(/^\d[\w.-]{1,79}$/),
  facts: factsSchema.optional(),
});

/** With the API's names. */
export const variableSettingsSchema = z.object({
  is_json: z.boolean().optional(),
  is_sensitive: z.boolean().optional(),
  visible_build: z.boolean().optional(),
  visible_runtime: z.boolean().optional(),
  is_enabled: z.boolean().optional(),
  is_inheritable: z.boolean().optional(),
  application_scope: z.array(text).optional().catch(undefined),
});

const variableSchema = z.object({
  level: z.enum(['project', 'environment']),
  name: text,
  value: z.string().optional(),
  isSecret: z.boolean(),
  isInherited: z.boolean(),
  settings: variableSettingsSchema,
});

export const headSchema = z.object({
  format: z.literal('cluster-backup/upsun'),
  version: z.literal(1),
  created: z.iso.datetime(),
  project: text,
  environment: text,
  commit: text.optional(),
  /** The paths that were selected. Default: all. */
  only: z.array(text).optional(),
  contents: z.array(contentSchema),
  variables: z.array(variableSchema),
  /** The places that have failed before their first byte, and are not among the contents. */
  unread: z.array(text).optional(),
  halfRestored: z.array(text),
});

export const summarySchema = z.object({
  /** In the head's order. `sha256` is that of the joined pieces, as they are stored, and then of the name of a `failureMember`. */
  contents: z.array(z.object({ sha256: text, dump: dumpContentsSchema.optional() })),
});

export type Gap = z.infer<typeof gapSchema>;
export type DatabaseFacts = z.infer<typeof factsSchema>;
export type Content = z.infer<typeof contentSchema>;
export type Variable = z.infer<typeof variableSchema>;
export type ExportHead = z.infer<typeof headSchema>;
export type ExportSummary = z.infer<typeof summarySchema>;

const ENDINGS = { postgres: 'sql', mariadb: 'sql', mysql: 'sql', mongodb: 'archive', mount: 'tar' };

export function contentOf({ id, type, name }: Omit<Content, 'file'>, index: number): Content {
  const file = `${index + 1}-${id.replace(/\W+/g, '-').slice(0, 60)}.${ENDINGS[type]}`;
  return { id, type, name, file };
}

export function pieceMember({ file }: Content, piece: number): string {
  return `${file}.pieces/${String(piece).padStart(8, '0')}.gz`;
}

/** This empty member follows the pieces of a content that was not read to its end. */
export function failureMember({ file }: Content): string {
  return `${file}.failed`;
}

export function variableId({ level, name }: Variable): string {
  return `variable/${level}/${textToShownPart(name)}`;
}

/** Returns the content that has a path. A mount can be inside another one. */
export function contentAt({ contents }: ExportHead, path: string): Content | undefined {
  return contents
    .filter(({ id }) => isWithin(path, id))
    .sort((a, b) => b.id.length - a.id.length)[0];
}
