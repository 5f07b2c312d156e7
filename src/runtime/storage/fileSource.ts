import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { basename, resolve } from 'node:path';
import { Readable } from 'node:stream';
import { configErrors } from '../../core/config/configErrors';
import type { StoredSource } from '../../core/operations/storedSource';
import { readManifestOfFile } from '../../backupFolder/manifestReader';
import { dataNextTo } from './dataOfSource';
import { STDIN, stdinSource } from './stdinSource';
import { enforceMinimumRate } from '../../backupFolder/reader';
import { withFileTimeout } from '../../host/fs/smallFile';

/** Large reads need fewer turns of the event loop. */
const READ_CHUNK_BYTES = 1 << 20;

/** Opens a file that the user has named by its path. It need not be in a backup folder. */
export async function openFileSource(path: string): Promise<StoredSource> {
  if (path === STDIN) return stdinSource();
  let size: number;
  try {
    const info = await withFileTimeout(path, () => stat(path));
    if (!info.isFile()) throw new Error('Not a regular file.');
    size = info.size;
  } catch (cause) {
    throw configErrors.unreadable({ message: `The file ${path} can't be read.`, cause });
  }
  async function* read() {
    yield* enforceMinimumRate<Buffer>(
      path,
      createReadStream(path, { highWaterMark: READ_CHUNK_BYTES }),
    );
  }
  const manifest = await readManifestOfFile(path);
  return {
    name: basename(path),
    path: resolve(path),
    size,
    // A manifest that states another size describes what the file was before it was overwritten or damaged.
    ...(manifest?.bytes === size ? { manifest } : { outdatedManifest: manifest }),
    open: () => Promise.resolve(Readable.from(read(), { highWaterMark: 1 })),
    openData: dataNextTo(path),
  };
}
