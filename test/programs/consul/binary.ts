import { chmod, copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDebian } from '../debian';
import { unpackFromSuite } from '../debianSuite';
import { cacheFolder, exists, ensureCachedFolder, removeFolder } from '../folders';
import { type Log, noLog } from '../log';
import { MissingPart } from '../missingPart';
import { findOnPath } from '../processes';

// The last release of Debian that has Consul.
const suite = 'bullseye';

let cachedPath: Promise<string> | undefined;

/** Returns the path of Consul: the one on PATH, or else Debian's, unpacked into the cache folder. */
export function ensureConsul(log: Log = noLog): Promise<string> {
  cachedPath ??= findOrDownloadConsul(log);
  cachedPath.catch(() => (cachedPath = undefined));
  return cachedPath;
}

async function findOrDownloadConsul(log: Log): Promise<string> {
  const found = findOnPath('consul');
  if (found !== undefined) return found;
  const folder = join(cacheFolder(), 'consul');
  const program = join(folder, 'consul');
  if (await exists(program)) return program;
  if (!(await isDebian()) || findOnPath('dpkg') === undefined) {
    throw new MissingPart('consul', 'Install Consul so that it is on PATH.');
  }
  log(`Fetching Consul from Debian ${suite}`);
  try {
    await ensureCachedFolder(folder, unpackInto);
  } catch (error) {
    throw new MissingPart('consul', `Debian's package could not be had: ${String(error)}`);
  }
  return program;
}

async function unpackInto(folder: string): Promise<void> {
  const work = join(folder, 'apt');
  const root = await unpackFromSuite(suite, ['consul'], work);
  await copyFile(join(root, 'usr', 'bin', 'consul'), join(folder, 'consul'));
  await chmod(join(folder, 'consul'), 0o755);
  await removeFolder(work);
}
