import { join } from 'node:path';
import * as z from 'zod';
import type { RecordedBackup } from '../core/ports/folderRecords';
import { backupFolderErrors, unlessMissing } from '../host/fs/errors';
import { readSmallText } from '../host/fs/smallFile';
import { jsonRecordText } from '../host/fs/jsonRecord';
import { LAST_SCHEDULED_FILE } from './names';
import { saveRecord } from './replaceFile';

const recordSchema = z.array(
  z.object({
    id: z.string(),
    origin: z.enum(['manual', 'schedule', 'safety']).optional(),
    at: z.number().optional(),
    restoredAt: z.number().optional(),
    pinned: z.boolean().optional(),
    awaited: z
      .object({ group: z.string().optional(), listedBefore: z.array(z.string()) })
      .optional(),
  }),
);

// All releases ignore files whose names start like this.
const RECORD_FILE = `${LAST_SCHEDULED_FILE}.origins`;
/** Of version 0.6, which prunes each backup that is named there. It is only read. */
const SCHEDULED_FILE = `${LAST_SCHEDULED_FILE}.platform`;

export async function readPlatformRecord(folder: string): Promise<RecordedBackup[]> {
  // It has no pins, so its loss only keeps backups.
  const scheduled = await readEntries(join(folder, SCHEDULED_FILE)).catch(() => []);
  const all: RecordedBackup[] = [
    ...scheduled.map((entry) => ({ ...entry, origin: 'schedule' as const })),
    ...(await readEntries(join(folder, RECORD_FILE))),
  ];
  return [...new Map(all.map((entry) => [entry.id, entry])).values()];
}

async function readEntries(path: string): Promise<RecordedBackup[]> {
  const action = 'Reading the record of backups on the platform';
  const text = (await unlessMissing(readSmallText(path), action, path)) ?? '[]';
  try {
    return recordSchema.parse(JSON.parse(text));
  } catch (cause) {
    throw backupFolderErrors.notReadable({
      message: `${path}, the record of backups on the platform, is damaged.`,
      next: 'Delete that file, and pin your backups on the platform again.',
      cause,
    });
  }
}

export async function writePlatformRecord(
  folder: string,
  backups: readonly RecordedBackup[],
): Promise<void> {
  const path = join(folder, RECORD_FILE);
  await saveRecord(path, jsonRecordText(backups), 'Saving the record of backups on the platform');
}
