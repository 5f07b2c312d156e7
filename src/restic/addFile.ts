import { createHash, randomUUID } from 'node:crypto';
import { basename, dirname, join } from 'node:path';
import { makeFolder, openNewFile, renameSynced } from '../backupFolder/fs/files';
import { rm } from '../backupFolder/fs/retryingFs';

/** The folder in a repository for files that are being written. */
export const INCOMING_FOLDER = 'incoming';

/**
 * Adds a file to a repository in a folder. Its name must be its SHA-256, so no file ever gets other bytes.
 *
 * @returns false if the bytes do not match the name
 */
export async function addFile(
  root: string,
  name: string,
  chunks: AsyncIterable<Buffer> | Iterable<Buffer>,
): Promise<boolean> {
  const temp = join(root, INCOMING_FOLDER, randomUUID());
  const path = join(root, name);
  await makeFolder(dirname(temp));
  const hash = createHash('sha256');
  const file = await openNewFile(temp);
  try {
    for await (const chunk of chunks) {
      hash.update(chunk);
      await file.writeFile(chunk);
    }
    if (hash.digest('hex') !== basename(name)) return false;
    await file.sync();
    await file.close();
    await makeFolder(dirname(path));
    await renameSynced(temp, path);
    return true;
  } finally {
    await file.close();
    await rm(temp, { force: true });
  }
}
