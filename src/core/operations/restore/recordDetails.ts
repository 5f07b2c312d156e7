// The details of a restore's record name objects, so they are encrypted like its safety backup.
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import * as z from 'zod';
import type { ErrorInfo } from '../../errors';
import { TABLES_FORMAT } from '../../model/dumpId';
import type { Manifest, RestoreChoices } from '../../model/model';
import type { AnyRestorePlan } from '../../model/plan';
import type { ListedRestore, RecordedRestore } from '../../model/recordedRestore';
import { choicesSchema } from '../../model/restoreRecord';
import type { ClusterDependencies } from '../../ports';
import { readLimited } from '../../util/chunks';
import { defined } from '../../util/defined';
import type { RestoreResult } from './preparedRestore';
import { ALL_SAVED_TABLES, exactly, type Revert, writtenId } from './revert';

const MAX_PLAIN_BYTES = 256 * 1024 ** 2;

const revertSchema = z.object({
  /** Set if the restore is reverted by an undo. */
  paths: z.array(z.string()).optional(),
  choices: choicesSchema
    .pick({ only: true, isExact: true, added: true, conflict: true, conflicts: true, accept: true })
    .optional(),
  stays: z.array(z.string()),
});
type StoredRevert = z.infer<typeof revertSchema>;

const isObject = (value: unknown) => typeof value === 'object' && value !== null;

const detailsSchema = z.object({
  /** The IDs of the changes that it writes. */
  objects: z.array(z.string()),
  /** Those that write volumes, folders, claims or dumps. */
  dataChanges: z.array(z.string()),
  /** Those that delete an object. Once it is gone, no plan has them. */
  deletions: z.array(z.string()).optional(),
  finish: choicesSchema.optional(),
  /** Goes back from all that it was to write. Absent if a later try needs its own safety backup. */
  revertAll: revertSchema.optional(),
  /** Goes back from what it has written, or may have. */
  revert: revertSchema.optional(),
  /** Only for showing: its plan, and how it has ended. Nothing is restored from these. */
  shown: z
    .object({
      plan: z.custom<AnyRestorePlan>(isObject),
      result: z.custom<RestoreResult>(isObject).optional(),
      error: z.custom<ErrorInfo>(isObject).optional(),
    })
    .optional(),
});
export type RestoreDetails = z.infer<typeof detailsSchema>;

export type RecordReader = Pick<
  ClusterDependencies,
  'backupFolder' | 'name' | 'encryptor' | 'decryption'
>;

export async function writeDetails(
  { backupFolder, name, encryptor, encryption }: ClusterDependencies,
  id: string,
  details: RestoreDetails,
): Promise<void> {
  let stream = Readable.from([Buffer.from(JSON.stringify(detailsSchema.parse(details)))]);
  // Expired keys must not block a restore. The plan has warned about them.
  const keys = encryption.kind === 'openpgp' ? { ...encryption, evenExpired: true } : encryption;
  if (keys.kind !== 'none') ({ stream } = await encryptor.encrypt(stream, keys));
  await backupFolder.records.restores.writeDetails(name, id, await buffer(stream));
}

/** Returns undefined if they are gone, or can't be read with these secrets. */
export async function readDetails(
  reader: RecordReader,
  { id }: Pick<RecordedRestore, 'id'>,
): Promise<RestoreDetails | undefined> {
  const stored = await reader.backupFolder.records.restores.readDetails(reader.name, id);
  return stored && parseStored(stored, detailsSchema, reader);
}

async function parseStored<T>(
  stored: Buffer,
  schema: z.ZodType<T>,
  { encryptor, decryption }: RecordReader,
): Promise<T | undefined> {
  try {
    let stream = Readable.from([stored]);
    const { kind } = await encryptor.detect(stored);
    if (kind !== 'none') stream = await encryptor.decrypt(stream, decryption);
    const plain = await readLimited(stream, MAX_PLAIN_BYTES, () => new Error('It is too large.'));
    return schema.parse(JSON.parse(plain.toString()));
  } catch {
    return undefined;
  }
}

export function revertTo(safetyBackup: string, { paths, choices, stays }: StoredRevert): Revert {
  return paths === undefined
    ? { by: 'restore', safetyBackup, stays, ...defined({ choices }) }
    : { by: 'undo', safetyBackup, stays, paths };
}

/** A record with what its details allow. They are absent if the details can't be read. */
export interface OpenedRecord {
  record: ListedRestore;
  finish?: RestoreChoices;
  revert?: Revert;
  shown?: RestoreDetails['shown'];
}

export async function openRecord(
  reader: RecordReader,
  record: ListedRestore,
): Promise<OpenedRecord> {
  const { finish, dataChanges = [], revert, shown } = (await readDetails(reader, record)) ?? {};
  const { safetyBackup, hasMarkedData } = record;
  // Data whose marks are gone is complete, and programs have used it since.
  const except = hasMarkedData && { except: [...(finish?.except ?? []), ...dataChanges] };
  return {
    record,
    ...defined({
      finish: finish && { ...finish, ...except },
      revert: revert && safetyBackup !== undefined ? revertTo(safetyBackup, revert) : undefined,
      shown,
    }),
  };
}

/** How to go back to a safety backup. `revert` is absent if the record can't be read with the given secrets. */
export interface WayBack {
  revert?: Revert | undefined;
  /** The ID of the backup that was restored. It shows which objects were changed afterwards. */
  restored?: string | undefined;
  /** For each object that got a new name: the path that was written, and its path in that backup. */
  renamed?: Record<string, string>;
}

/** Returns undefined unless this is the safety backup of a recorded restore. */
export async function findWayBack(
  reader: RecordReader,
  { id, previousIds = [], origin, format, revert: inManifest }: Manifest,
): Promise<WayBack | undefined> {
  if (origin.kind !== 'safety' && inManifest === undefined) return undefined;
  const records = await reader.backupFolder.records.restores.read(reader.name).catch(() => []);
  const record = records.findLast(
    ({ safetyBackup = '', canGoBack }) => canGoBack && [id, ...previousIds].includes(safetyBackup),
  );
  const details = record && (await readDetails(reader, record));
  const found = record
    ? { ...details, restored: record.backup }
    : await fromManifest(inManifest, reader);
  // A backup of tables has only what was overwritten, so it needs no record.
  const ofTables = format === TABLES_FORMAT ? { choices: ALL_SAVED_TABLES, stays: [] } : undefined;
  const revert = found?.revert ?? ofTables;
  if (revert === undefined) return found && {};
  const moved = details?.shown?.plan.changes?.filter(({ target }) => target !== undefined) ?? [];
  const renamed = Object.fromEntries(moved.map((change) => [writtenId(change), change.id]));
  return {
    revert: revertTo(id, revert),
    restored: found?.restored,
    ...(moved.length > 0 && { renamed }),
  };
}

/** Version 1.0 has recorded a restore in the manifest of its safety backup. */
async function fromManifest(
  base64: string | undefined,
  reader: RecordReader,
): Promise<{ revert?: StoredRevert; restored?: string | undefined } | undefined> {
  if (base64 === undefined) return undefined;
  const schema = revertSchema.extend({ restored: z.string().optional() });
  const stored = await parseStored(Buffer.from(base64, 'base64'), schema, reader);
  if (stored === undefined) return {};
  const { restored, choices, ...revert } = stored;
  return { revert: { ...revert, ...(choices && { choices: exactly(choices) }) }, restored };
}
