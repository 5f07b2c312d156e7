import { join } from 'node:path';
import * as z from 'zod';
import { recordedRestoreSchema, type ListedRestore } from '../core/model/recordedRestore';
import type { FolderRecords } from '../core/ports';
import { parseJson } from '../core/util/parseJson';
import { backupFolderErrors, unlessMissing } from '../host/fs/errors';
import { jsonRecordText } from '../host/fs/jsonRecord';
import { rm } from '../host/fs/retryingFs';
import { readSmallFile } from '../host/fs/smallFile';
import { lockedSince } from './clusterLock';
import { LAST_SCHEDULED_FILE } from './names';
import { saveRecord } from './replaceFile';

// All releases ignore files whose names start like this.
const LIST_FILE = `${LAST_SCHEDULED_FILE}.restores`;
const detailsFile = (id: string) => `${LAST_SCHEDULED_FILE}.restore-${id}`;

/** Enough for about a million objects. */
const MAX_DETAILS_BYTES = 256 * 1024 ** 2;

/** `lock` is the `lockedSince` of the restore's own lock. */
const listSchema = z.array(recordedRestoreSchema.extend({ lock: z.number().optional() }));

const READING = 'Reading the record of restores';
const SAVING = 'Saving the record of the restore';

export function restoreRecords(
  folderOf: (cluster: string) => string,
  staleMs: number,
): FolderRecords['restores'] {
  return {
    async read(cluster) {
      const folder = folderOf(cluster);
      const stored = await readList(folder);
      const mayRun = stored.some(({ lock }) => lock !== undefined);
      const since = mayRun ? await lockedSince(folder, staleMs) : undefined;
      // A restore that has ended meanwhile has written its record before it released the lock.
      const latest = mayRun ? await readList(folder) : stored;
      return latest.map(({ lock, ...record }): ListedRestore => {
        const isNew = !stored.some(({ id }) => id === record.id);
        return { ...record, isRunning: lock !== undefined && (lock === since || isNew) };
      });
    },
    async write(cluster, records) {
      const folder = folderOf(cluster);
      const earlier = await readList(folder).catch(() => []);
      const lock = await lockedSince(folder, staleMs);
      const stored = records.map(({ isRunning, ...record }) =>
        isRunning ? { ...record, lock } : record,
      );
      await saveRecord(join(folder, LIST_FILE), jsonRecordText(stored), SAVING);
      for (const { id } of earlier) {
        if (records.some((record) => record.id === id)) continue;
        await rm(join(folder, detailsFile(id)), { force: true }).catch(() => undefined);
      }
    },
    readDetails(cluster, id) {
      const path = join(folderOf(cluster), detailsFile(id));
      return unlessMissing(readSmallFile(path, MAX_DETAILS_BYTES), READING, path);
    },
    writeDetails: (cluster, id, bytes) =>
      saveRecord(join(folderOf(cluster), detailsFile(id)), bytes, SAVING),
  };
}

async function readList(folder: string): Promise<z.infer<typeof listSchema>> {
  const path = join(folder, LIST_FILE);
  const bytes = await unlessMissing(readSmallFile(path), READING, path);
  const records = bytes === undefined ? [] : parseJson(bytes.toString(), listSchema);
  if (records !== undefined) return records;
  throw backupFolderErrors.notReadable({
    message: `${path}, the record of restores, is damaged.`,
    next: 'Check that the last restore has ended, and delete that file.',
  });
}
