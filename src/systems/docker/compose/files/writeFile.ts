import { posix } from 'node:path';
import { Readable } from 'node:stream';
import { textToRaw } from '../../../../core/util/fileName';
import { HELPER_MOUNT, type HelperContainers } from '../../helperContainers/helperContainers';
import { tarOfEmptyEntries, tarOfSmallFile } from '../../../../archives/tar/emptyEntries';
import { createParents } from '../../data/folders/write/createParents';
import type { MountedFile } from '../../objects/mountedFiles';

/** The time that an engine gets to write a small file. */
export const WRITE_TIMEOUT_SECONDS = 60;

type Attributes = Pick<MountedFile, 'File' | 'Modified' | 'Parents'>;

/** Builds the tar with which an engine writes a file. */
export function tarOfFile(name: string, { File, Modified }: Attributes, bytes: Buffer): Buffer {
  const { Mode: mode, UID: uid, GID: gid } = File;
  const mtime = Modified ?? Date.now() / 1000;
  return tarOfSmallFile({ path: textToRaw(name), mode, uid, gid, mtime }, bytes);
}

function tarOfLink(name: string, { File }: Attributes, target: string): Buffer {
  const owner = { uid: File.UID, gid: File.GID, mode: 0o777, mtime: Date.now() / 1000 };
  const link = { path: textToRaw(name), link: textToRaw(target), isSymbolic: true };
  return tarOfEmptyEntries([{ ...owner, ...link }]);
}

/** Writes a file or a symbolic link on an engine's machine, and creates the missing folders above it. Never replaces a folder. */
export async function writeMachineFile(
  helpers: HelperContainers,
  path: string,
  file: Attributes,
  content: Buffer | { link: string },
  signal: AbortSignal,
): Promise<void> {
  await createParents(helpers, path, file.Parents ?? [], signal);
  const name = `${HELPER_MOUNT}/${posix.basename(path)}`;
  const tar = Buffer.isBuffer(content)
    ? tarOfFile(name, file, content)
    : tarOfLink(name, file, content.link);
  const mount = { folder: posix.dirname(path), writable: true, isShallow: true };
  const options = { timeout: WRITE_TIMEOUT_SECONDS, signal, keepsKinds: true };
  await helpers.use(mount, signal, (id) => helpers.write(id, Readable.from([tar]), options));
}
