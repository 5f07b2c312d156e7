import type { Readable } from 'node:stream';
import {
  concatRaw,
  EMPTY_NAME,
  parentFolders,
  parentName,
  type RawName,
  rawToText,
} from '../../../core/util/fileName';
import { EntryPicker } from '../../../archives/tar/entryPicker';
import { normalizeEntryPath } from '../../../archives/tar/entryStates';
import { compareWalkOrder } from '../../../archives/tar/joinedTar';
import { TAR_BLOCK_BYTES, type TarEntry } from '../../../archives/tar/tarHeaders';
import { relatedFiles } from '../../../core/operations/replace/relatedFiles';
import { costOf, folderBudgets } from '../data/folderBudgets';

/** Returns undefined if the path does not exist. */
type ReadEntry = (path: RawName) => Promise<Readable | undefined>;

/**
 * Builds the tar that the engine would send of a volume with only these paths. A file comes with its SQLite logs, and
 * with everything below it if it has become a folder. A folder comes without its content.
 */
export async function* tarOfPaths(
  paths: readonly RawName[],
  read: ReadEntry,
): AsyncGenerator<Buffer> {
  const isFolder = (path: RawName) => path === '' || path.endsWith('/');
  const files = new Set(paths.filter((path) => !isFolder(path)).flatMap(relatedFiles));
  const named = [...paths.map((path) => path.replace(/\/$/, '')), ...files];
  const all = [...new Set([EMPTY_NAME, ...named, ...named.flatMap(parentFolders)])].sort(
    compareWalkOrder,
  );
  /** The folders whose content is still to be read. Nothing is read through a link. */
  const open = new Set<RawName>();
  const unread = new Set(all);
  const budgets = folderBudgets(new Set(named));
  for (const path of unread) {
    const parent = parentName(path);
    const body = path === '' || open.has(parent) ? await read(path) : undefined;
    if (body !== undefined)
      yield* entriesAt(path, body, { files, open, unread }, budgets.get(path));
  }
  yield Buffer.alloc(2 * TAR_BLOCK_BYTES);
}

interface Walk {
  /** The paths that come with everything below them. */
  files: ReadonlySet<RawName>;
  open: Set<RawName>;
  unread: Set<RawName>;
}

/**
 * Yields the entries of the engine's tar of one path, under their names in the volume.
 *
 * @param budget with it, a folder's tar also supplies the unread paths below it, until its other entries cost more
 */
async function* entriesAt(
  path: RawName,
  body: Readable,
  { files, open, unread }: Walk,
  budget = -1,
) {
  // The engine begins each name with the last part of the path.
  const renamed = (name: RawName) =>
    concatRaw('./', path, name.replace(/^[^/]*/, '')).replace('//', '/');
  const state = { left: budget, isSkipping: false };
  const isGivenUp = () => open.has(path) && state.left < 0;
  const takesFromFolder = (name: RawName, entry: TarEntry) => {
    const isFolder = entry.type === 'directory';
    if (!unread.has(name)) state.left -= costOf(entry);
    // These are requested alone: a link may point to a skipped file, and a folder's content can't be given up halfway.
    else if (entry.type === 'hardlink' || (isFolder && files.has(name))) state.left = -1;
    if (state.left < 0 || !unread.delete(name)) return false;
    if (isFolder) open.add(name);
    return true;
  };
  const pick = (entry: TarEntry) => {
    const { rawPath, rawLink, type } = entry;
    if (open.has(path)) {
      state.isSkipping = !takesFromFolder(normalizeEntryPath(renamed(rawPath)), entry);
      if (state.isSkipping) return false;
    } else if (type === 'directory' && !files.has(path)) open.add(path);
    return { path: renamed(rawPath), ...(type === 'hardlink' && { link: renamed(rawLink) }) };
  };
  const picker = new EntryPicker(pick, `The tar of /${rawToText(path)}`);
  for await (const chunk of body as AsyncIterable<Buffer>) {
    yield picker.push(chunk);
    if (isGivenUp()) return;
  }
  try {
    picker.end();
  } catch (error) {
    // The engine cuts off the tar if a file shrinks. If that one is not needed, the rest is requested by name.
    if (state.isSkipping) return;
    throw error;
  }
  if (!open.has(path)) return;
  for (const name of unread) if (path === '' || name.startsWith(`${path}/`)) unread.delete(name);
}
