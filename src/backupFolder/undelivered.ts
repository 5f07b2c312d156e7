import { join } from 'node:path';
import * as z from 'zod';
import type { Undelivered } from '../core/ports/folderRecords';
import { backupFolderError } from '../host/fs/errors';
import { rm } from '../host/fs/retryingFs';
import { tryReadJsonRecord, jsonRecordText } from '../host/fs/jsonRecord';
import { UNDELIVERED_FILE } from './names';
import { replaceFile } from './replaceFile';
import { makeClusterFolder } from './writer';

const recordSchema = z.object({
  version: z.literal(1),
  senders: z.array(
    z.object({
      sender: z.string(),
      user: z.string(),
      host: z.string(),
      count: z.number(),
      fields: z.array(z.string()),
      since: z.iso.datetime(),
      at: z.iso.datetime(),
    }),
  ),
});
const MAX_RECORD_BYTES = 64 * 1024;

/** A record that can't be read counts as empty. Its senders write it again. */
export async function readUndelivered(folder: string): Promise<Undelivered[]> {
  const path = join(folder, UNDELIVERED_FILE);
  return (await tryReadJsonRecord(path, recordSchema, MAX_RECORD_BYTES))?.senders ?? [];
}

/** @throws `vault.…` like other changes of the backup folder */
export async function writeUndelivered(
  folder: string,
  senders: readonly Undelivered[],
): Promise<void> {
  const path = join(folder, UNDELIVERED_FILE);
  try {
    if (senders.length === 0) {
      await rm(path, { force: true });
      return;
    }
    await makeClusterFolder(folder);
    await replaceFile(path, jsonRecordText({ version: 1, senders }));
  } catch (error) {
    throw backupFolderError(error, 'Recording undelivered notifications', path, 'write');
  }
}
