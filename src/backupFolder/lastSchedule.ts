import { lstat } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import type { LastScheduled } from '../core/ports/folderRecords';
import { parseJson } from '../core/util/parseJson';
import { jsonRecordText } from '../host/fs/jsonRecord';
import { readTextNoFollow } from '../host/fs/files';
import { LAST_SCHEDULED_FILE } from './names';
import { makeClusterFolder } from './writer';
import { saveRecord } from './replaceFile';

const recordSchema = z.object({ moment: z.iso.datetime(), at: z.iso.datetime() });
/** The record is one line, so a larger file is not one. */
const MAX_RECORD_BYTES = 1024;

/**
 * Reads the last scheduled time that got its backup. Returns undefined if it can't be read: one extra backup is better
 * than a missing one.
 */
export async function readLastScheduled(folder: string): Promise<LastScheduled | undefined> {
  const text = await readRecordText(join(folder, LAST_SCHEDULED_FILE)).catch(() => '');
  const record = parseJson(text, recordSchema);
  return record && { moment: Date.parse(record.moment), at: Date.parse(record.at) };
}

/** Returns an empty text for anything but a file of up to that size. */
export async function readRecordText(path: string, maxBytes = MAX_RECORD_BYTES): Promise<string> {
  const stat = await lstat(path);
  if (!stat.isFile() || stat.size > maxBytes) return '';
  return (await readTextNoFollow(path, () => undefined)).text;
}

/**
 * Replaces the record atomically.
 *
 * @throws `vault.…` like other changes of the backup folder
 */
export async function writeLastScheduled(
  folder: string,
  { moment, at }: LastScheduled,
): Promise<void> {
  const path = join(folder, LAST_SCHEDULED_FILE);
  const text = jsonRecordText({
    moment: new Date(moment).toISOString(),
    at: new Date(at).toISOString(),
  });
  await saveRecord(path, text, 'Saving the scheduled time', makeClusterFolder);
}
