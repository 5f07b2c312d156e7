// A file in the backup folder records whether a location has unencrypted copies of a cluster that is encrypted.
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import * as z from 'zod';
import { makeFolder } from '../../host/fs/files';
import { jsonRecordText, tryReadJsonRecord } from '../../host/fs/jsonRecord';
import { KNOWN_IDS_FOLDER } from '../names';
import { saveRecord } from '../replaceFile';

function pathOf(backupFolder: string, cluster: string, to: string): string {
  const hash = createHash('sha256').update(`${cluster}\n${to}`).digest('hex').slice(0, 16);
  return join(backupFolder, KNOWN_IDS_FOLDER, `.plain-copies-${hash}.json`);
}

export async function hasPlainCopiesMark(backupFolder: string, cluster: string, to: string) {
  return (await tryReadJsonRecord(pathOf(backupFolder, cluster, to), z.boolean())) === true;
}

export async function markPlainCopies(
  backupFolder: string,
  cluster: string,
  to: string,
  hasAny: boolean,
): Promise<void> {
  if (hasAny === (await hasPlainCopiesMark(backupFolder, cluster, to))) return;
  const path = pathOf(backupFolder, cluster, to);
  await saveRecord(path, jsonRecordText(hasAny), 'Recording the copies', makeFolder);
}
