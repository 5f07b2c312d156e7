import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDebian } from '../debian';
import { unpackFromSuite } from '../debianSuite';
import { cacheFolder, ensureCachedFolder, removeFolder } from '../folders';
import type { Log } from '../log';
import { MissingPart } from '../missingPart';

/** Returns the path of Docker Compose 2. Debian 12 does not have it, so it is downloaded from the newest Debian. */
export async function ensureCompose(log: Log): Promise<string> {
  if (!(await isDebian())) {
    throw new MissingPart(
      'docker-compose',
      'Docker Compose for tests is fetched from Debian only.',
    );
  }
  const folder = await ensureCachedFolder(join(cacheFolder(), 'docker-compose'), async (made) => {
    log('Fetching Docker Compose');
    const work = join(made, 'apt');
    const root = await unpackFromSuite('sid', ['docker-compose'], work);
    const program = join(root, 'usr/libexec/docker/cli-plugins/docker-compose');
    await copyFile(program, join(made, 'docker-compose'));
    await removeFolder(work);
  });
  return join(folder, 'docker-compose');
}
