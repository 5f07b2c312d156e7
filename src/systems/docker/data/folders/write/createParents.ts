import { posix } from 'node:path';
import { Readable } from 'node:stream';
import { textToRaw } from '../../../../../core/util/fileName';
import { HELPER_MOUNT, type HelperContainers } from '../../../helperContainers/helperContainers';
import { tarOfEmptyEntries } from '../../../../../archives/tar/emptyEntries';
import type { Parent } from '../../../objects/folders/folder';
import { parentPathsOf, PathReader } from '../pathReader';

const WRITE_TIMEOUT_SECONDS = 60;
/** What Docker gives a folder that it creates for a mount. */
const DEFAULT_PARENT = { Mode: 0o755, UID: 0, GID: 0 };

/**
 * Creates the missing folders above a path, with their recorded owners and modes. Existing folders do not change, and
 * records of other paths are ignored. The caller makes sure that the path may be written.
 */
export function createParents(
  helpers: HelperContainers,
  path: string,
  parents: readonly Parent[],
  signal: AbortSignal,
): Promise<void> {
  return createFolder(helpers, posix.dirname(path), parents, signal);
}

/**
 * Like `createParents`, but also creates the folder itself. All are written in one request into the deepest folder
 * that exists, so that a crash leaves none with a wrong owner.
 */
export async function createFolder(
  helpers: HelperContainers,
  folder: string,
  records: readonly Parent[],
  signal: AbortSignal,
): Promise<void> {
  const missing = await missingFolders(new PathReader(helpers, signal), folder);
  if (missing[0] === undefined) return;
  const existing = posix.dirname(missing[0]);
  const entries = missing.map((path) => {
    const { Mode, UID, GID } = records.find(({ Path }) => Path === path) ?? DEFAULT_PARENT;
    const name = textToRaw(posix.join(HELPER_MOUNT, posix.relative(existing, path)));
    return { path: name, mode: Mode, uid: UID, gid: GID, mtime: Date.now() / 1000 };
  });
  const mount = { folder: existing, writable: true, isShallow: existing === '/' };
  const options = { timeout: WRITE_TIMEOUT_SECONDS, signal, keepsKinds: true };
  await helpers.use(mount, signal, (container) =>
    helpers.write(container, Readable.from([tarOfEmptyEntries(entries)]), options),
  );
}

/** Lists the missing folders of a path from the top down. */
async function missingFolders(reader: PathReader, folder: string): Promise<string[]> {
  const missing: string[] = [];
  for (const path of folder === '/' ? [] : [folder, ...parentPathsOf(folder).reverse()]) {
    const status = await reader.status(path);
    if (status.state === 'unknown') throw status.error;
    if (status.state === 'missing') missing.unshift(path);
    else if (status.type === 'folder') break;
    else throw new Error(`${path} is not a folder. Move it away, and restore again.`);
  }
  return missing;
}
