import { createHash } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { writeFileAtomic } from '../../backupFolder/fs/retryingFs';
import { readSmallText } from '../../backupFolder/fs/smallFile';
import type { KnownBackupFolders } from '../../backupFolder/backupFolderIdentity';

const schema = z.object({ version: z.literal(1), folder: z.string(), vaults: z.array(z.string()) });
/** Several disks may be mounted at the same folder in turn. This many are remembered. */
const MAX_IDS_PER_FOLDER = 50;

/**
 * Records the backup folders in which this user has had backups, in one small file for each folder.
 *
 * @param state the absolute folder of this user's state; created when needed
 */
export function openKnownBackupFolders(state: string): KnownBackupFolders {
  const fileOf = (folder: string): string => {
    const name = createHash('sha256').update(folder).digest('hex').slice(0, 16);
    return join(state, 'vaults', `${name}.json`);
  };
  const ids = async (folder: string): Promise<string[]> => {
    try {
      const known = schema.parse(JSON.parse(await readSmallText(fileOf(folder))));
      return known.folder === folder ? known.vaults : [];
    } catch {
      // The file is missing or invalid.
      return [];
    }
  };
  return {
    ids,
    async remember(folder, id) {
      const known = [id, ...(await ids(folder)).filter((one) => one !== id)].slice(
        0,
        MAX_IDS_PER_FOLDER,
      );
      const text = `${JSON.stringify({ version: 1, folder, vaults: known })}\n`;
      try {
        await mkdir(join(state, 'vaults'), { recursive: true, mode: 0o700 });
        await writeFileAtomic(fileOf(folder), text, { mode: 0o600 });
      } catch {
        // A user without a writable state folder is never asked to confirm a backup folder.
      }
    },
  };
}
