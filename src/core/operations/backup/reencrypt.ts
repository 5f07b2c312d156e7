import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import { ulid } from 'ulid';
import { idsOf } from '../../backups/backup';
import { throwIfCancelled, toErrorInfo } from '../../errors';
import type { BackupFile } from '../../model';
import type {
  DecryptionSecrets,
  EncryptionRequest,
  Encryptor,
  RunContext,
  BackupFolder,
} from '../../ports';
import { pipeToWriter } from '../streams';
import { folderSource } from '../storedSource';
import { recordDamage } from '../verify/recordDamage';
import {
  assertMatchesManifest,
  isDamageCode,
  openPlainOrDamaged,
  verifyErrors,
} from '../verify/verifySource';

export interface ReencryptDependencies {
  backupFolder: BackupFolder;
  encryptor: Encryptor;
  /** The secrets that open the backup now. */
  decryption: DecryptionSecrets;
  /** The new encryption. */
  encryption: Exclude<EncryptionRequest, { kind: 'none' }>;
  /** The ending of the new file, with the dot. */
  ending: string;
  /** The backup's IDs that only its other files record. */
  otherIds?: readonly string[];
}

/**
 * Stores a backup with another encryption under a new ID, and only then deletes the old one. A crash leaves the old
 * backup or both. The caller has the cluster's lock.
 *
 * @throws `openpgp.*`, or `verify.*` if the old backup is damaged; that is recorded, and its file is kept
 */
export async function reencryptBackup(
  backup: BackupFile,
  { backupFolder, encryptor, decryption, encryption, ending, otherIds = [] }: ReencryptDependencies,
  context: RunContext,
): Promise<BackupFile> {
  // Existing copies belong to the old backup.
  const { id: oldId, file, bytes: _, sha256, copies: __, ...kept } = backup.manifest;
  const source = folderSource(backupFolder, backup);
  const phase = `Re-encrypting ${file}`;
  const plain = await openPlainOrDamaged(source, { encryptor, decryption }, context, phase);
  const created = new Date(kept.created);
  const id = ulid(created.getTime());
  const { cluster, label } = kept;
  const content = createHash('sha256');
  let checksum = '';
  // The stream ends only after the content has matched its checksum.
  async function* verifiedChunks(): AsyncGenerator<Uint8Array> {
    for await (const chunk of plain.stream as AsyncIterable<Uint8Array>) {
      throwIfCancelled(context.signal);
      content.update(chunk);
      yield chunk;
    }
    assertMatchesManifest(source, plain.storedSha256(), plain.storedBytes());
    checksum = content.digest('hex');
    if (sha256.content === undefined || sha256.content === checksum) return;
    throw verifyErrors.storedHash({
      message: `The SHA-256 of the contents of ${file} does not match its manifest.`,
    });
  }
  const writer = await backupFolder.create({ id, cluster, created, label, ending });
  let reencrypted: BackupFile;
  try {
    const { stream, keyIds } = await encryptor.encrypt(Readable.from(verifiedChunks()), encryption);
    await pipeToWriter(stream, writer, context.signal);
    reencrypted = await writer.commit({
      ...kept,
      id,
      previousIds: [...new Set([...idsOf(backup), ...otherIds])],
      sha256: { content: checksum },
      encryption: { kind: encryption.kind, ...(keyIds.length > 0 && { keyIds }) },
    });
  } catch (error) {
    await writer.abort();
    const info = toErrorInfo(error);
    if (isDamageCode(info.code)) await recordDamage(backupFolder, backup, info, context);
    throw error;
  } finally {
    plain.stream.destroy();
  }
  await backupFolder.remove(oldId);
  return reencrypted;
}
