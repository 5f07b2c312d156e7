import { posix } from 'node:path';
import { textToRaw } from '../../../core/util/fileName';
import { mapConcurrently } from '../../../core/util/concurrent';
import { plainPath } from '../../../databases/files/noticedDatabases';
import {
  type FileLook,
  HEAD_BYTES,
  type LookAtFiles,
} from '../../../databases/files/rewrittenFiles';
import { TarReader } from '../../../archives/tar/tarReader';
import type { HelperContainers } from '../helperContainers/helperContainers';

/** An engine sends about this much of a large file before the request for it is aborted. */
const BYTES_OF_A_REQUEST = 256 << 10;

/** A content that was read through a helper container. */
interface ReadContent {
  helpers: HelperContainers;
  container: string;
  /** The size of its tar. */
  bytes: number;
}

/** Looks at files in a helper container, which answers one request at a time. One shows all files of a small content. */
export function lookThroughEngine(
  { helpers, container, bytes }: ReadContent,
  signal: AbortSignal,
): LookAtFiles {
  const lookAt = async (path: string) => {
    const tar = await helpers.readEntry(container, textToRaw(path), signal);
    const name = posix.basename(path);
    return tar && (await readHeads(tar, [name])).get(name);
  };
  const timeOf = async (folder: string) => {
    const stat = await helpers.stat(container, folder, signal);
    return [folder, stat && { folderTime: Math.floor(Date.parse(stat.mtime) / 1000) }] as const;
  };
  return async (paths) => {
    const isSmall = bytes <= (paths.length - 1) * BYTES_OF_A_REQUEST;
    // The engine cuts off a tar if any file in it shrinks. What the tar has not shown is asked for alone.
    const seen = isSmall
      ? await readHeads(await helpers.read(container, signal), paths).catch(() => undefined)
      : undefined;
    const files = await mapConcurrently(paths, 1, async (path) => seen?.get(path) ?? lookAt(path));
    // These come last, because a rename changes the folder after the file.
    const folders = new Set(paths.filter((_, at) => files[at]).map((path) => posix.dirname(path)));
    const times = new Map(await mapConcurrently(folders, 1, timeOf));
    return paths.map(
      (path, at) => files[at] && { ...files[at], ...times.get(posix.dirname(path)) },
    );
  };
}

/** Reads no more of a tar than it needs. Returns the files that have a whole head, by their names. */
async function readHeads(tar: AsyncIterable<Buffer>, names: readonly string[]) {
  const found = new Map<string, FileLook>();
  const unseen = new Set(names);
  let file: { name: string; size: number; time: number; head: string } | undefined;
  const reader = new TarReader(
    {
      entry({ path, type, size, mtime }) {
        const name = plainPath(path);
        const isWanted = unseen.delete(name) && type === 'file' && size >= HEAD_BYTES;
        file = isWanted ? { name, size, time: Math.floor(mtime), head: '' } : undefined;
      },
      data(bytes, start, end) {
        if (file === undefined) return;
        const missing = HEAD_BYTES - file.head.length;
        file.head += bytes.toString('latin1', start, Math.min(end, start + missing));
        if (file.head.length < HEAD_BYTES) return;
        found.set(file.name, file);
        file = undefined;
      },
    },
    { what: 'The tar of a file', allowTrailingZeros: true },
  );
  for await (const chunk of tar) {
    reader.push(chunk);
    if (unseen.size === 0 && file === undefined) break;
  }
  return found;
}
