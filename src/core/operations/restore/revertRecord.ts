// A safety backup's manifest records how its restore is reverted, so that its ID is enough to go back.
import { Readable } from 'node:stream';
import * as z from 'zod';
import { messageOf } from '../../errors';
import { TABLES_FORMAT } from '../../model/dumpId';
import type { Manifest } from '../../model/model';
import type { ClusterDependencies, DecryptionSecrets, Encryptor, Log } from '../../ports';
import { choicesSchema } from '../../model/restoreRecord';
import { readLimited } from '../../util/chunks';
import type { StoredSource } from '../storedSource';
import { ALL_SAVED_TABLES, type Revert } from './revert';
import { withSafetyEncryption } from './safetyEncryption';

/** A manifest above 1 MB is not read. */
const MAX_RECORD_BYTES = 400_000;

const recordSchema = z.object({
  /** Set if the restore is reverted by an undo. */
  paths: z.array(z.string()).optional(),
  choices: choicesSchema
    .pick({ only: true, conflict: true, conflicts: true, accept: true })
    .optional(),
  stays: z.array(z.string()),
  /** The ID of the backup that was restored. It shows which objects were changed afterwards. */
  restored: z.string().optional(),
});

/** The record names objects, so it is encrypted like the backup. A failure does not fail the restore. */
export async function recordRevert(
  { safetyBackup, ...record }: Revert,
  deps: ClusterDependencies,
  restored: StoredSource,
  log: Log,
): Promise<void> {
  try {
    const { encryption, encryptor } = await withSafetyEncryption(deps, restored);
    const text = JSON.stringify({ ...record, restored: restored.backup?.manifest.id });
    let stream = Readable.from([Buffer.from(text)]);
    if (encryption.kind !== 'none') ({ stream } = await encryptor.encrypt(stream, encryption));
    const revert = (await limitedBytes(stream)).toString('base64');
    await deps.backupFolder.update(safetyBackup, (manifest) => ({ ...manifest, revert }));
  } catch (error) {
    log.warn(
      `"--go-back" will not work for this restore. ${messageOf(error)} To go back, restore what you need from safety backup ${safetyBackup}.`,
    );
  }
}

/** Returns undefined if the backup has no record, or if it can't be read with these secrets. */
export async function readRevert(
  { revert = '', format }: Partial<Pick<Manifest, 'revert' | 'format'>>,
  encryptor: Encryptor,
  secrets: DecryptionSecrets,
): Promise<z.infer<typeof recordSchema> | undefined> {
  const stored = Buffer.from(revert, 'base64');
  try {
    let stream = Readable.from([stored]);
    const { kind } = await encryptor.detect(stored);
    if (kind !== 'none') stream = await encryptor.decrypt(stream, secrets);
    return recordSchema.parse(JSON.parse((await limitedBytes(stream)).toString()));
  } catch {
    // A backup of tables needs no record, so going back also works after a failure or a kill.
    return format === TABLES_FORMAT ? { choices: ALL_SAVED_TABLES, stays: [] } : undefined;
  }
}

function limitedBytes(stream: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const tooLarge = () => new Error('It has written too many objects.');
  return readLimited(stream, MAX_RECORD_BYTES, tooLarge);
}
