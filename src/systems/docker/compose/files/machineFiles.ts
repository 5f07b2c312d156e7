import type { RawName } from '../../../../core/util/fileName';
import { isClusterBackupError } from '../../../../core/errors';
import type { HelperContainers } from '../../helperContainers/helperContainers';
import { readFirstTarFile } from '../../engine/readFirstFile';
import { normalizeEntryPath } from '../../../../archives/tar/entryStates';
import { TarReader } from '../../../../archives/tar/tarReader';
import type { PathReader } from '../../data/folders/pathReader';
import type { FileHeader } from '../../objects/mountedFiles';

/** The largest project file that is backed up. A swarm accepts no larger config either. */
export const MAX_FILE_BYTES = 1_000_000;

/** What is at the path of a project's file. `special` is a socket, a device or a pipe. */
export type FileState =
  | { state: 'read'; header: FileHeader; modified: Date; bytes: Buffer }
  | { state: 'large' | 'folder' | 'special'; header: FileHeader }
  | { state: 'missing' }
  | { state: 'unknown'; reason: string };

/** Reads small files of an engine's machine, and creates nothing there. Each answer is remembered. */
export class MachineFiles {
  readonly #files = new Map<string, Promise<FileState>>();

  constructor(
    readonly paths: PathReader,
    private readonly helpers: HelperContainers,
    private readonly signal: AbortSignal,
  ) {}

  /** Follows symbolic links. Throws only if it is cancelled. */
  read(path: string): Promise<FileState> {
    const file = this.#files.get(path) ?? this.#read(path);
    this.#files.set(path, file);
    return file;
  }

  async #read(path: string): Promise<FileState> {
    const { helpers, signal } = this;
    const status = await this.paths.status(path);
    if (status.state === 'missing') return status;
    if (status.state === 'unknown') return { state: 'unknown', reason: status.error.message };
    const header = { Mode: status.mode, UID: status.uid, GID: status.gid };
    if (status.type !== 'file') return { state: status.type, header };
    if (status.size > MAX_FILE_BYTES) return { state: 'large', header };
    try {
      const file = await helpers.paths.read(path, signal, async (container, entry) =>
        readFirstTarFile(await helpers.readFile(container, entry, signal), MAX_FILE_BYTES),
      );
      return file === undefined ? { state: 'large', header } : { state: 'read', ...file, header };
    } catch (error) {
      if (signal.aborted || !isClusterBackupError(error)) throw error;
      return { state: 'unknown', reason: error.message };
    }
  }
}

/** Whether a path is a folder without entries, as an engine creates it in the place of a missing mounted file. */
export async function isEmptyFolder(
  { helpers, paths }: { helpers: HelperContainers; paths: PathReader },
  path: string,
  signal: AbortSignal,
): Promise<boolean> {
  const status = await paths.status(path);
  if (status.state !== 'exists' || status.type !== 'folder') return false;
  const names: RawName[] = [];
  const reader = new TarReader(
    { entry: ({ rawPath }) => void names.push(normalizeEntryPath(rawPath)) },
    { what: `The tar of ${path}`, allowTrailingZeros: true },
  );
  try {
    return await helpers.use({ folder: path }, signal, async (container) => {
      for await (const chunk of (await helpers.read(container, signal)) as AsyncIterable<Buffer>) {
        reader.push(chunk);
        if (names.some((name) => name !== '')) return false;
      }
      reader.finish();
      return true;
    });
  } catch (error) {
    if (signal.aborted || !isClusterBackupError(error)) throw error;
    return false;
  }
}

/** Says in a sentence why a file's content was not read. */
export function unreadText(path: string, file: Exclude<FileState, { state: 'read' }>): string {
  if (file.state === 'unknown') return `${path} can't be read: ${file.reason}`;
  if (file.state === 'missing') return `${path} does not exist on the engine’s machine.`;
  if (file.state === 'large') return `${path} has more than ${MAX_FILE_BYTES / 1e6} MB.`;
  return `${path} is ${file.state === 'folder' ? 'a folder' : 'not a regular file'}.`;
}
