import { join } from 'node:path';
import { run } from '../programs/processes';

/** A script that unpacks the tar of `dashTar` in a BusyBox container, which then has neither `pipefail` nor bash. */
export const INSTALL_DASH = 'tar -xf /dash.tar -C / && ln -sf dash /bin/sh';

/** Packs Debian's dash with its libraries. @returns the path of the tar */
export async function dashTar(folder: string): Promise<string> {
  const file = join(folder, 'dash.tar');
  const libraries = (await run('ldd', ['/bin/dash'])).match(/\/\S+/g) ?? [];
  await run('tar', ['-chf', file, '/bin/dash', ...libraries]);
  return file;
}
