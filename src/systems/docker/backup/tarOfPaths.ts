import type { Readable } from 'node:stream';
import { EntryPicker } from '../../../archives/tar/entryPicker';
import { compareWalkOrder } from '../../../archives/tar/joinedTar';
import { TAR_BLOCK_BYTES, type TarEntry } from '../../../archives/tar/tarHeaders';
import { pathsDownTo } from '../../../core/operations/replace/marks';
import { relatedFiles } from '../../../core/operations/replace/relatedFiles';

/** Returns undefined if the path does not exist. */
type ReadEntry = (path: string) => Promise<Readable | undefined>;

/**
 * Builds the tar that the engine would send of a volume with only these paths. A file comes with its SQLite logs, and
 * with everything below it if it has become a folder. A folder comes without its content.
 */
export async function* tarOfPaths(
  paths: readonly string[],
  read: ReadEntry,
): AsyncGenerator<Buffer> {
  const isFolder = (path: string) => path === '' || path.endsWith('/');
  const files = new Set(paths.filter((path) => !isFolder(path)).flatMap(relatedFiles));
  const named = [...paths.map((path) => path.replace(/\/$/, '')), ...files];
  const all = [...new Set(['', ...named.flatMap(pathsDownTo)])].sort(compareWalkOrder);
  /** The folders whose content is still to be read. Nothing is read through a link. */
  const open = new Set<string>();
  for (const path of all) {
    const parent = pathsDownTo(path).at(-2) ?? '';
    const body = path === '' || open.has(parent) ? await read(path) : undefined;
    if (body === undefined) continue;
    const { isOpenFolder } = yield* entriesAt(path, body, files.has(path));
    if (isOpenFolder) open.add(path);
  }
  yield Buffer.alloc(2 * TAR_BLOCK_BYTES);
}

/** Yields the entries of the engine's tar of one path, under their names in the volume. */
async function* entriesAt(path: string, body: Readable, withContent: boolean) {
  // The engine begins each name with the last part of the path.
  const renamed = (name: string) => `./${path}${name.replace(/^[^/]*/, '')}`.replace('//', '/');
  const found = { isOpenFolder: false };
  const pick = ({ rawPath, rawLink, type }: TarEntry) => {
    if (found.isOpenFolder) return false;
    found.isOpenFolder = type === 'directory' && !withContent;
    return { path: renamed(rawPath), ...(type === 'hardlink' && { link: renamed(rawLink) }) };
  };
  const picker = new EntryPicker(pick, `The tar of /${path}`);
  for await (const chunk of body as AsyncIterable<Buffer>) {
    yield picker.push(chunk);
    if (found.isOpenFolder) return found;
  }
  picker.end();
  return found;
}
