import * as z from 'zod';

/** The file extension of a Marathon export. */
export const MARATHON_ENDING = '.marathon.json';

/** The value of `format`, the first member of an export. */
export const MARATHON_FORMAT = 'cluster-backup/marathon';

export const MARATHON_VERSION = 1;

/** The kinds of objects, as used in IDs: `marathonApp//shop/web`. */
export const MARATHON_KINDS = {
  group: 'marathonGroup',
  app: 'marathonApp',
  pod: 'marathonPod',
} as const;

export type MarathonKind = (typeof MARATHON_KINDS)[keyof typeof MARATHON_KINDS];

/** An app or a pod, with Marathon's fields unchanged. */
export interface MarathonObject {
  id: string;
  [field: string]: unknown;
}

export interface MarathonTree extends MarathonObject {
  apps?: MarathonObject[] | undefined;
  pods?: MarathonObject[] | undefined;
  groups?: MarathonTree[] | undefined;
}

/** IDs are absolute paths. No real one reaches this length. */
const id = z.string().regex(/^\//).max(4096);
const objects = z.array(z.looseObject({ id })).optional();

/** A group with its descendants. The schema is recursive, so callers must limit the depth first. */
export const treeSchema: z.ZodType<MarathonTree> = z.looseObject({
  id,
  apps: objects,
  pods: objects,
  get groups() {
    return z.array(treeSchema).optional();
  },
});

const line = z.string().max(4096);

/** A complete export. */
export const marathonExportSchema = z.strictObject({
  format: z.literal(MARATHON_FORMAT),
  version: z.literal(MARATHON_VERSION),
  takenAt: z.iso.datetime(),
  /** The source cluster: scheme, host and port. */
  address: line.optional(),
  dcosVersion: line.optional(),
  marathonVersion: line.optional(),
  /** SHA-256 (hex) of the groups as `canonicalJson` writes them. It reveals edits and damage. */
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
  groups: treeSchema,
});

export type MarathonExport = z.infer<typeof marathonExportSchema>;
