import * as z from 'zod';
import { type DataContent, incrementalDataSchema } from '../../../core/model/incrementalData';
import type { CoverageRule, WalkedData } from '../../../core/ports';
import { dumpContentsSchema, storedDatabaseSchema } from '../../../databases/record';
import { hasUnloggedRows } from '../../../databases/unloggedRows';
import { snapshotErrors } from '../../../archives/snapshotErrors';
import { serverPodSchema } from '../objects/containers';
import { nameSchema } from '../objects/object';
import { filesOfTar } from '../../../archives/tar/filesOfTar';
import { claimUserSchema } from '../objects/pods';
import { leftOutTest } from '../../shared/excludedPaths';

const volumeSchema = z.object({
  namespace: nameSchema,
  claim: nameSchema,
  user: claimUserSchema.optional(),
  /** The node whose folder was read, for a `hostPath` without node affinity. */
  host: z.string().optional(),
  /** Programs could write to it while it was read. */
  wasInUse: z.boolean(),
  /** What kept its programs from writing. */
  pausedBy: z.enum(['stop', 'commands', 'lock']).optional(),
  /** What was left out on purpose: see `leftOutTest`. */
  excluded: z.array(z.string().max(8192)).max(2000).optional(),
});

const dumpSchema = z.object({
  namespace: nameSchema,
  /** As `lastingNameOf`. */
  workload: nameSchema,
  name: nameSchema,
  container: z.string(),
  load: z.string().optional(),
});

/** The dump of a server that the backup has found by itself. */
export const databaseDumpSchema = dumpSchema.extend({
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
  /** What completes the claims of PostgreSQL and MariaDB. Each is stored like a dump, but can't be restored alone. */
  logs: z.array(databaseDumpSchema).optional(),
  /** The servers without a dump, for rehearsals. */
  servers: z.array(databaseDumpSchema).optional(),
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

export function databaseDumpsOf(data: StoredData | undefined): DatabaseDump[] {
  return data?.dumps.filter((dump) => dump.database !== undefined) ?? [];
}

/** Lists each server that the backup has found, with or without a dump. */
export function serversOf(data: StoredData | undefined): DatabaseDump[] {
  return [...databaseDumpsOf(data), ...(data?.servers ?? [])];
}

/** Lists the dumps and logs that a restore loads into claims. @param place default: all claims */
export function loadsOf(data: StoredData | undefined, place?: string): DatabaseDump[] {
  return [...databaseDumpsOf(data), ...(data?.logs ?? [])].filter(
    ({ database }) => !database.hasFiles && (place ?? database.place) === database.place,
  );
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

/** These rules come before those of `dataCoverage`. */
export function leftOutCoverage(data: StoredData | undefined): CoverageRule[] {
  return (data?.volumes ?? []).flatMap(({ excluded: patterns, ...claim }) =>
    patterns ? { prefix: `${volumeId(claim)}/`, depth: 0, patterns, isCovered: false } : [],
  );
}

export function walkedDataOf({ incremental, volumes, logs = [] }: StoredData): WalkedData {
  const browsed = incremental.contents.filter(({ id }) => !logs.some((log) => dumpId(log) === id));
  const excluded = new Map(volumes.map((one) => [volumeId(one), one.excluded]));
  return {
    contents: browsed.map((stored) => {
      const isLeftOut = leftOutTest(excluded.get(stored.id));
      return {
        stored,
        name: stored.id,
        form: stored.id.startsWith('dump/') ? 'stream' : 'folder',
        ...(excluded.get(stored.id) && {
          isLeftOut: ({ path, type }) =>
            isLeftOut(path.slice(stored.path.length + 1), type === 'directory'),
        }),
      };
    }),
    filesOfTar: (tar) => filesOfTar(tar, 'The tar from restic'),
  };
}

/** The servers, for `tablesByServer` and `serverRules`. */
export function readServersOf(data: StoredData | undefined) {
  const stopped = data?.volumes
    .filter(({ wasInUse, pausedBy = 'stop' }) => !wasInUse && pausedBy === 'stop')
    .map(volumeId);
  return serversOf(data).map((server) => ({
    keepsUnlogged:
      stopped?.includes(server.database.place) === true ||
      loadsOf(data, server.database.place).some(hasUnloggedRows),
    id: dumpId(server),
    database: server.database,
    isLoaded: !server.database.hasFiles,
    contents: data?.servers?.includes(server) ? undefined : server.contents,
  }));
}
