import { copyFile, open, rm, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { ensureDebianPackage } from '../debian';
import { unpackFromSuite } from '../debianSuite';
import { cacheFolder, ensureCachedFolder } from '../folders';
import type { Log } from '../log';
import { run } from '../processes';

const PACKAGES = ['wine64', 'libwine', 'libc6', 'libunwind8', 'libz-mingw-w64'];
const PROGRAMS = 'root/usr/lib/wine';
const LIBRARIES = 'root/usr/lib/x86_64-linux-gnu';

/** Returns the programs of Wine 10, from Debian 13. Node.js 24 and later do not start on Debian 12's Wine 8. */
export async function ensureWine(log: Log): Promise<{ wine: string; server: string }> {
  const folder = join(cacheFolder(), 'wine-trixie');
  await ensureCachedFolder(folder, async (draft) => {
    log("Fetching Debian's Wine");
    const patchelf = await ensureDebianPackage('patchelf', 'patchelf', log);
    await unpackFromSuite('trixie', PACKAGES, draft);
    // Wine starts these by itself, so they must name the newer C library.
    const libraries = join(folder, LIBRARIES);
    for (const name of ['wine64', 'wineserver64']) {
      await run(patchelf, [
        ...['--set-interpreter', join(libraries, 'ld-linux-x86-64.so.2')],
        ...['--force-rpath', '--set-rpath', libraries, join(draft, PROGRAMS, name)],
      ]);
    }
    await rm(join(draft, PROGRAMS, 'wineserver'));
    await symlink('wineserver64', join(draft, PROGRAMS, 'wineserver'));
    // The server looks for its tables one folder too deep.
    await symlink('.', join(draft, 'root/usr/share/wine/wine'));
    await addZlib(draft);
  });
  return { wine: join(folder, PROGRAMS, 'wine64'), server: join(folder, PROGRAMS, 'wineserver') };
}

/** Does what the package's installation would. Wine loads only those of its libraries that have this mark. */
async function addZlib(folder: string): Promise<void> {
  const library = join(folder, LIBRARIES, 'wine/x86_64-windows/zlib1.dll');
  await copyFile(join(folder, 'root/usr/x86_64-w64-mingw32/lib/zlib1.dll'), library);
  const file = await open(library, 'r+');
  await file.write('Wine builtin DLL'.padEnd(32, '\0'), 64);
  await file.close();
}
