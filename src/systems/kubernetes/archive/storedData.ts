import * as z from 'zod';
import { incrementalDataSchema } from '../../../core/incremental/incrementalData';
import type { DataContent } from '../../../core/incremental/incrementalData';
import type { CoverageRule, WalkedData } from '../../../core/ports';
import { dumpContentsSchema, storedDatabaseSchema } from '../../shared/databases/record';
import { snapshotErrors } from '../../shared/snapshotErrors';
import { serverPodSchema } from '../objects/containers';
import { nameSchema } from '../objects/object';
import { filesOfTar } from '../../shared/tar/filesOfTar';
import { claimUserSchema } from '../objects/pods';

const volumeSchema = z.object({
  namespace: nameSchema,
  claim: nameSchema,
  user: claimUserSchema.optional(),
  wasInUse: z.boolean(),
});

const dumpSchema = z.object({
  namespace: nameSchema,
  /** As `lastingNameOf`. */
  workload: nameSchema,
  name: nameSchema,
  container: z.string(),
  load: z.string().optional(),
});

/** The dump of a server that the backup has found by itself. Its claim's content lacks the server's files. */
const databaseDumpSchema = dumpSchema.extend({
  database: storedDatabaseSchema,
  pod: serverPodSchema,
  contents: dumpContentsSchema,
});

/** What a backup has in repositories. */
export const storedDataSchema = z.object({
  incremental: incrementalDataSchema,
  volumes: z.array(volumeSchema),
  dumps: z.array(
    z.union([databaseDumpSchema, dumpSchema.extend({ database: z.undefined().optional() })]),
  ),
});

export type StoredVolume = z.infer<typeof volumeSchema>;
export type StoredDump = z.infer<typeof dumpSchema>;
export type DatabaseDump = z.infer<typeof databaseDumpSchema>;
export type StoredData = z.infer<typeof storedDataSchema>;

export const volumeId = ({ namespace, claim }: Pick<StoredVolume, 'namespace' | 'claim'>) =>
  `volume/${namespace}/${claim}`;
export const dumpId = ({ namespace, workload, name }: StoredDump) =>
  `dump/${namespace}/${workload}/${name}`;

export const claimOfPlace = (id: string) => id.slice(id.lastIndexOf('/') + 1);

export function contentOf({ incremental }: StoredData, dump: StoredDump): DataContent {
  const content = incremental.contents.find(({ id }) => id === dumpId(dump));
  if (content !== undefined) return content;
  throw snapshotErrors.badSummary({ message: `The backup names no snapshot of ${dumpId(dump)}.` });
}

/** @param place default: those of all claims */
export function databaseDumpsOf(data: StoredData | undefined, place?: string): DatabaseDump[] {
  const all = data?.dumps.filter((one) => one.database !== undefined) ?? [];
  return all.filter(({ database }) => (place ?? database.place) === database.place);
}

/** A backup says nothing about the files of other claims. */
export function dataCoverage(data: StoredData | undefined): CoverageRule[] {
  const covered = [
    ...(data?.volumes.map((one) => `${volumeId(one)}/`) ?? []),
    ...(data?.dumps.map(dumpId) ?? []),
  ];
  return [...covered, 'volume/', 'dump/'].map((prefix, at) => ({
    prefix,
    depth: 0,
    isCovered: at < covered.length,
  }));
}

export function walkedDataOf({ incremental }: StoredData): WalkedData {
  return {
    contents: incremental.contents.map((stored) => ({
      stored,
      name: stored.id,
      form: stored.id.startsWith('dump/') ? 'stream' : 'folder',
    })),
    filesOfTar: (tar) => filesOfTar(tar, 'The tar from restic'),
  };
}
