import { EMPTY_NAME, type RawName, rawPosix } from '../../../../core/util/fileName';
import type { DataContent } from '../../../../core/model/incrementalData';
import type { DataChild, DataReader } from '../../../../core/ports';

type SavedFile = Pick<DataChild, 'type' | 'size'>;

/** Each listing starts restic, and a snapshot never changes. */
export interface ListedFolders {
  folders: Map<string, Map<RawName, SavedFile>>;
  /** The type and size of each path that was looked up, or nothing if it is missing. Whole folders could be too large for a plan. */
  listings: Record<string, readonly string[]>;
}

/** Lists only the folders above the path. @param path as in `Fill.paths` */
export async function findSaved(
  content: DataContent,
  path: RawName,
  { data, listed }: { data: DataReader; listed: ListedFolders },
  signal: AbortSignal,
): Promise<SavedFile | undefined> {
  const keyOf = (inContent: RawName) => `${content.snapshot}${content.path}/${inContent}`;
  const known = listed.listings[keyOf(path)];
  if (known?.length === 0) return undefined;
  if (known) return { type: known[0] as SavedFile['type'], size: Number(known[1]) };
  let folder = EMPTY_NAME;
  let found: SavedFile | undefined = { type: 'directory', size: 0 };
  for (const part of path.split('/')) {
    if (found?.type !== 'directory') {
      found = undefined;
      break;
    }
    let files = listed.folders.get(keyOf(folder));
    if (files === undefined) {
      files = new Map();
      for await (const { name, type, size } of data.children(content, folder, signal))
        files.set(name, { type, size });
      listed.folders.set(keyOf(folder), files);
    }
    found = files.get(part);
    folder = rawPosix.join(folder, part);
  }
  listed.listings[keyOf(path)] = found ? [found.type, String(found.size)] : [];
  return found;
}
