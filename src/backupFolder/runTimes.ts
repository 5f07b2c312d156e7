import { join } from 'node:path';
import * as z from 'zod';
import type { RunTimes } from '../core/ports/folderRecords';
import { parseJson } from '../core/util/parseJson';
import { jsonRecordText } from '../host/fs/jsonRecord';
import { readRecordText } from './lastSchedule';
import { LAST_SCHEDULED_FILE } from './names';
import { saveRecord } from './replaceFile';
import { makeClusterFolder } from './writer';

/** Earlier releases ignore files with this prefix. */
const RUN_TIMES_FILE = `${LAST_SCHEDULED_FILE}.times`;
const MAX_RECORD_BYTES = 1024 * 1024;

const time = z.number().min(0).max(Date.UTC(10_000, 0));
const recordSchema = z.object({
  trusted: time,
  habit: z.object({ pause: time, until: time }).optional(),
  jump: z
    .object({ first: time, last: time, backups: z.array(z.object({ id: z.string(), at: time })) })
    .optional(),
  misdated: z.array(z.object({ id: z.string(), after: time, before: time })),
});

/** Returns undefined if the record can't be read. The dates of the backups then stand in for it. */
export async function readRunTimes(folder: string): Promise<RunTimes | undefined> {
  const text = await readRecordText(join(folder, RUN_TIMES_FILE), MAX_RECORD_BYTES).catch(() => '');
  return parseJson(text, recordSchema);
}

/** @throws `vault.…` like other changes of the backup folder */
export async function writeRunTimes(folder: string, times: RunTimes): Promise<void> {
  const path = join(folder, RUN_TIMES_FILE);
  await saveRecord(path, jsonRecordText(times), 'Saving the time of the run', makeClusterFolder);
}
