/**
 * Deletes files through a container that is never started. The engine has no request for that. But before it extracts
 * an entry, it removes what is at the entry's path (moby pkg/archive, Unpack). A hard link to a missing file then
 * fails, and leaves nothing. As every such request fails, only reading shows the result.
 */
import { Readable } from 'node:stream';
import {
  concatRaw,
  EMPTY_NAME,
  parentFolders,
  type RawName,
  rawToText,
  textToRaw,
} from '../../../../../core/util/fileName';
import type { RunContext } from '../../../../../core/ports';
import { mapConcurrently } from '../../../../../core/util/concurrent';
import { truncatedListText } from '../../../../../text/figures';
import { HELPER_MOUNT, type HelperContainers } from '../../../helperContainers/helperContainers';
import { PARALLEL_REQUESTS } from '../../../helperContainers/pathContainers';
import { EngineStatusError } from '../../../engine/errors';
import { tarOfEmptyEntries } from '../../../../../archives/tar/emptyEntries';
import { normalizeEntryPath } from '../../../../../archives/tar/entryStates';
import type { TarEntry } from '../../../../../archives/tar/tarHeaders';
import { TarReader } from '../../../../../archives/tar/tarReader';

/** The time that an engine gets to delete a folder with all its files. */
const DELETE_TIMEOUT_SECONDS = 3600;
/** For fewer paths, creating another container takes longer than it saves. */
const PATHS_PER_CONTAINER = 10;

/** A volume, or an existing folder of the engine's machine. */
export type Store = { volume: string } | { folder: string };

type Context = Pick<RunContext, 'signal' | 'progress'>;

/**
 * Deletes files, and folders with their content. Mount points of the machine stay, and so do the folders above them.
 *
 * @param paths relative, and not through a symbolic link; `''` empties the store
 * @throws if a file could not be deleted
 */
export async function deleteEntries(
  helpers: HelperContainers,
  store: Store,
  paths: readonly RawName[],
  { signal, progress }: Context,
): Promise<void> {
  if (paths.length === 0) return;
  const name = 'folder' in store ? store.folder : `the volume ${store.volume}`;
  const mount = 'folder' in store ? { ...store, isIsolated: true } : store;
  const stayed: RawName[] = [];
  const waiting = outermost(paths);
  const total = waiting.length;
  let done = 0;
  const deleteWaiting = async (container: string) => {
    for (let path = waiting.pop(); path !== undefined; path = waiting.pop()) {
      progress({ phase: `Deleting files in ${name}`, done: done++, total, unit: 'records' });
      if (!(await deleteEntry(helpers, container, path, signal))) stayed.push(path);
    }
  };
  // The engine mounts the store for each request, and serves one request of a container at a time.
  const containers = Math.min(PARALLEL_REQUESTS, Math.ceil(total / PATHS_PER_CONTAINER));
  await mapConcurrently(Array.from({ length: containers }), containers, () =>
    helpers
      .use({ ...mount, writable: true }, signal, deleteWaiting)
      // After a failure, the other containers stop too.
      .finally(() => waiting.splice(0)),
  );
  if (stayed.length === 0) return;
  const names = stayed.sort().map((path) => rawToText(path) || 'its files');
  throw new Error(
    `In ${name}, the engine did not delete ${truncatedListText(names, 3)}. Delete this by hand, and restore again.`,
  );
}

/** A request for a path in a folder that was just deleted would create that folder again. */
function outermost(paths: readonly RawName[]): RawName[] {
  const all = new Set(paths);
  if (all.has(EMPTY_NAME)) return [EMPTY_NAME];
  return [...all].filter((path) => !parentFolders(path).some((folder) => all.has(folder)));
}

/** @returns whether its data is gone */
async function deleteEntry(
  helpers: HelperContainers,
  container: string,
  path: RawName,
  signal: AbortSignal,
): Promise<boolean> {
  const tar = tarOfEmptyEntries([
    { path: concatRaw(textToRaw(HELPER_MOUNT), '/', path), link: textToRaw('missing') },
  ]);
  await helpers
    .write(container, Readable.from([tar]), { timeout: DELETE_TIMEOUT_SECONDS, signal })
    .catch((error: unknown) => {
      if (!(error instanceof EngineStatusError)) throw error;
    });
  const rest = await helpers.readEntry(container, path, signal);
  return rest === undefined || !(await containsData(rest));
}

/** Reports the entries of an engine's tar with their normalized paths. */
export async function readEntries(
  body: Readable,
  onEntry: (path: RawName, entry: TarEntry) => void,
): Promise<void> {
  const reader = new TarReader(
    { entry: (entry) => onEntry(normalizeEntryPath(entry.rawPath), entry) },
    { what: 'The engine’s tar', allowTrailingZeros: true },
  );
  for await (const chunk of body as AsyncIterable<Buffer>) reader.push(chunk);
  reader.finish();
}

/** Whether a tar has more than the folders and empty files that mount points are. */
async function containsData(body: Readable): Promise<boolean> {
  let bytes = 0;
  await readEntries(body, (_, { size, rawLink }) => (bytes += size + rawLink.length));
  return bytes > 0;
}
