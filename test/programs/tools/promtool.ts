import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDebian } from '../debian';
import { unpackFromSuite } from '../debianSuite';
import { cacheFolder, ensureCachedFolder, removeFolder } from '../folders';
import { MissingPart } from '../missingPart';
import { findOnPath } from '../processes';

/**
 * Returns the path of promtool, which checks Prometheus rules. The package is only unpacked, because installing it
 * would start a server.
 */
export async function ensurePromtool(): Promise<string> {
  const found = findOnPath('promtool');
  if (found !== undefined) return found;
  if (!(await isDebian())) throw new MissingPart('promtool', 'Install Prometheus.');
  const folder = await ensureCachedFolder(join(cacheFolder(), 'promtool'), async (draft) => {
    const work = join(draft, 'apt');
    const root = await unpackFromSuite('bookworm', ['prometheus'], work);
    await copyFile(join(root, 'usr', 'bin', 'promtool'), join(draft, 'promtool'));
    await removeFolder(work);
  });
  return join(folder, 'promtool');
}
