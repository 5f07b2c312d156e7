import { FILE_KINDS, ofKind, type DataFile } from '../../backupFolder/copies/data/fileLists';
import { throwIfCancelled } from '../../core/errors';
import type { RunContext } from '../../core/ports';
import { mapConcurrently } from '../../core/util/concurrent';

/** The upload of a pack to a bucket has up to all of its 16 MB in memory. */
const PARALLEL_TRANSFERS = 3;
export const PARALLEL_REQUESTS = 8;

const bytesOf = (files: readonly DataFile[]): number =>
  files.reduce((sum, { bytes }) => sum + bytes, 0);

/** Transfers files so that the repository is valid after each of them. */
export async function transferInOrder(
  files: readonly DataFile[],
  phase: string,
  { signal, progress }: RunContext,
  transfer: (file: DataFile) => Promise<void>,
): Promise<void> {
  const total = bytesOf(files);
  let done = 0;
  for (const kind of FILE_KINDS) {
    await mapConcurrently(ofKind(files, kind), PARALLEL_TRANSFERS, async (file) => {
      throwIfCancelled(signal);
      await transfer(file);
      progress({ phase, done: (done += file.bytes), total, unit: 'bytes' });
    });
  }
}
