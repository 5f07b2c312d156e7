import { mkdir, stat } from 'node:fs/promises';
import { isAbsolute, join } from 'node:path';
import { messageOf } from '../../../core/errors';
import { succeeds } from '../../../core/failures';
import type { ChangeResult } from '../../../core/model';
import type { SourceContent } from '../restore/model';
import { refuseOther } from '../restore/source';
import type { ContentSink } from '../archive/walkArchive';
import { open, rename, rm } from '../../../vault/patient';

/** The key of the plan's answer with a folder: dumps are written to it instead of being loaded. */
export const DUMP_TO = 'dumpTo';

/** The file that a dump is written to: `/srv/dumps/shop_db.dump`. */
export function dumpFile(folder: string, service: string, name: string): string {
  return join(folder, `${service}.${name}`);
}

/** Returns why a dump can't be written to this file, as a sentence. */
export async function whyNotSaved(folder: string, file: string): Promise<string | undefined> {
  if (!isAbsolute(folder)) return `"${folder}" is not an absolute path.`;
  const isThere = await succeeds(stat(file));
  return isThere ? `${file} exists. Choose another folder.` : undefined;
}

/** Writes a dump to a file, readable by its owner only. The file appears when it is complete. */
export async function saveDump(
  id: string,
  file: string,
  known: SourceContent | undefined,
  told: (result: ChangeResult) => void,
): Promise<ContentSink | undefined> {
  const part = `${file}.part`;
  let handle: Awaited<ReturnType<typeof open>>;
  try {
    await mkdir(join(file, '..'), { recursive: true, mode: 0o700 });
    handle = await open(part, 'w', 0o600);
  } catch (error) {
    told({ id, result: 'failed', message: `${file} can't be written: ${messageOf(error)}` });
    return undefined;
  }
  return {
    async write(chunk) {
      await handle.writeFile(chunk);
    },
    async end(summary) {
      try {
        refuseOther(id, summary, known);
        await handle.sync();
      } catch (error) {
        // Delete the file here, because `abort` is not called after `end`.
        await handle.close();
        await rm(part, { force: true });
        throw error;
      }
      await handle.close();
      await rename(part, file);
      told({ id, result: 'done', message: `Written to ${file}.` });
    },
    async abort(error) {
      await handle.close();
      await rm(part, { force: true });
      told({ id, result: 'failed', message: error.message });
    },
  };
}
