import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDebian } from '../debian';
import { unpackFromSuite } from '../debianSuite';
import { cacheFolder, ensureCachedFolder, removeFolder } from '../folders';
import { type Log, noLog } from '../log';
import { MissingPart } from '../missingPart';

/**
 * Returns the folder with the `rclone` of a Debian release, regardless of the installed version.
 *
 * @param suite `bullseye` has the oldest version, 1.53, and `sid` the newest
 */
export async function ensureRcloneOf(suite: 'bullseye' | 'sid', log: Log = noLog): Promise<string> {
  if (!(await isDebian())) {
    throw new MissingPart('rclone', 'Other versions of it are fetched from Debian packages only.');
  }
  try {
    return await ensureCachedFolder(join(cacheFolder(), `rclone-${suite}`), async (draft) => {
      log(`Fetching the rclone of Debian ${suite}`);
      const work = join(draft, 'apt');
      // Without the release name, apt would select the installed version.
      const root = await unpackFromSuite(suite, [`rclone/${suite}`], work);
      await copyFile(join(root, 'usr', 'bin', 'rclone'), join(draft, 'rclone'));
      await removeFolder(work);
    });
  } catch (error) {
    throw new MissingPart('rclone', `Debian's package could not be had: ${String(error)}`);
  }
}
