import { createHash } from 'node:crypto';
import * as z from 'zod';
import { countedTablesSchema } from '../../../databases/record';
import { identitySchema } from '../api/identity';
import { storedDataSchema } from './storedData';
import { resourceSchema } from '../objects/resource';
import { folderOf, type ObjectRef } from '../objects/paths';

/* A gzipped tar: the header, one JSON file for each object, and the summary. See docs/reference/kubernetes-format.md. */

export const FORMAT_NAME = 'cluster-backup/kubernetes';
/** Each version can have all that the one before has, so one reader fits all. */
export const FORMAT_VERSION = 5;
export const SUMMARY_FILE = 'summary.json';

const filterSchema = z.object({
  include: z.array(z.string()).optional(),
  exclude: z.array(z.string()),
  /** A selector. For namespaces, `exclude` names those that did not match it. */
  labels: z.string().optional(),
});

/** What the user wants in a backup. Names may contain `*`. */
const selectionSchema = z.object({
  namespaces: filterSchema,
  resources: filterSchema,
  clusterObjects: z.boolean(),
  /** Folders such as `namespace/shop/`. Default: all. */
  only: z.array(z.string()).optional(),
});

/** Something that is selected, but is not in the backup. */
const gapSchema = z.object({
  reason: z.enum([
    'forbidden',
    'unavailable',
    'unencrypted',
    'claimData',
    'dataFailed',
    'notFound',
  ]),
  /** May contain `*`. For `dataFailed`, the path of a volume or a dump. */
  resource: z.string(),
  /** Default: all. */
  namespace: z.string().optional(),
  /** The resource has no namespaces. */
  clusterWide: z.boolean().optional(),
  /** For `*`: the namespaces that were read nevertheless. */
  except: z.array(z.string()).optional(),
  /** Of the claim, or of the namespace that was not found. */
  name: z.string().optional(),
  /** For `dataFailed`: the backup has the files that could be read. */
  isPartial: z.boolean().optional(),
  /** For `dataFailed`: the backup has the claim, but its stop or its commands have failed. */
  isStored: z.boolean().optional(),
  /** For `dataFailed`: a workload of the claim did not run again after its stop. */
  isDown: z.boolean().optional(),
  /** The server's own words. */
  detail: z.string().optional(),
  next: z.string().optional(),
});

export const headerSchema = z.object({
  format: z.literal(FORMAT_NAME),
  version: z.literal([1, 2, 3, 4, FORMAT_VERSION]),
  created: z.iso.datetime(),
  kubernetesVersion: z.string(),
  cluster: identitySchema,
  selection: selectionSchema,
  resources: z.array(resourceSchema),
  /** Absent if no single moment could be had. `except` names the resources that were read at another one. */
  moment: z.object({ resourceVersion: z.string(), except: z.array(z.string()) }).optional(),
});

export const summarySchema = z.object({
  gaps: z.array(gapSchema),
  data: storedDataSchema.optional(),
  countedTables: countedTablesSchema.optional(),
  /** As in the manifest, so that the file alone says it too. */
  halfRestored: z.array(z.string()).min(1).optional(),
  /** Of all earlier files, each after its `checksumLine`. */
  sha256: z.string(),
});

export type Selection = z.infer<typeof selectionSchema>;
export type Gap = z.infer<typeof gapSchema>;
export type Header = z.infer<typeof headerSchema>;
export type Summary = z.infer<typeof summarySchema>;

export function checksumLine(file: string, size: number): string {
  return `${file} ${size}\n`;
}

/**
 * Names of roles can have any length, colons and capitals. Such a name gets a hash, so that `tar` unpacks every object
 * on every file system.
 */
export function fileOf(ref: ObjectRef): string {
  const { name } = ref;
  const safe = name.replace(/[^a-z0-9.-]/g, '_').slice(0, 200);
  const hash = () => createHash('sha256').update(name).digest('hex').slice(0, 12);
  return `${folderOf(ref)}${safe === name ? name : `${safe}~${hash()}`}.json`;
}

/** The version of the manifest next to an archive, by the archive's version. */
const MANIFEST_VERSIONS = { 1: 1, 2: 3, 3: 6, 4: 7, [FORMAT_VERSION]: 9 } as const;
const MANIFEST_WITHOUT_REPOSITORIES = 8;

/** Pruning learns from the version whether the backup may need repositories. Without a summary, it may. */
export function manifestVersionOf({ version }: Header, summary: Summary | undefined) {
  const lacksData = version === FORMAT_VERSION && summary !== undefined && !summary.data;
  return lacksData ? MANIFEST_WITHOUT_REPOSITORIES : MANIFEST_VERSIONS[version];
}
