import { createHash } from 'node:crypto';
import type { Readable } from 'node:stream';
import { rawToText } from '../../../../core/util/fileName';
import type { PlaceAccess } from '../../../../core/ports';
import { normalizeEntryPath } from '../../../../archives/tar/entryStates';
import type { TarEntry } from '../../../../archives/tar/tarHeaders';
import { TarReader } from '../../../../archives/tar/tarReader';
import type { SourceContent } from '../../changes/model';
import type { NodeEngine } from '../../cluster/engines';
import type { TargetFolder } from '../../data/folders/write/targetFolder';
import {
  folderPlace,
  type ResticPlace,
  volumePlace,
} from '../../data/incremental/restore/resticPlace';
import type { HelperContainers } from '../../helperContainers/helperContainers';
import { excludedEntryTest } from '../../data/volumePaths';

/** A volume, folder or file of the target, and the paths to keep in it. */
export interface Root
  extends ResticPlace, Pick<TargetFolder, 'mount' | 'isKept' | 'isForbidden' | 'nested'> {
  type: 'volume' | 'folder' | 'file';
  /** Otherwise it is a volume that is compared and replaced as a whole. */
  keepsPaths: boolean;
  /** For messages: "the volume data", "/srv/data". */
  name: string;
  on: NodeEngine;
}

/** @param excluded as `excludedIn`, for the content that the volume gets */
export function volumeRoot(on: NodeEngine, volume: string, excluded?: readonly string[]): Root {
  const isKept = excludedEntryTest(excluded);
  const paths = { keepsPaths: excluded !== undefined, isKept, isForbidden: isKept, nested: [] };
  const name = `the volume ${volume}`;
  return {
    ...volumePlace(volume, excluded),
    ...paths,
    type: 'volume',
    name,
    on,
    mount: { volume },
  };
}

export function folderRoot(target: TargetFolder): Root {
  const { folder, path: name, machine, mount, isKept, isForbidden, nested } = target;
  const paths = { keepsPaths: true, isKept, isForbidden, nested };
  return { ...folderPlace(target), ...paths, type: folder.Type, name, on: machine.on, mount };
}

/** As `PlaceAccess.look`, for a root that exists. */
export async function lookAtRoot(root: Root, helpers: HelperContainers, signal: AbortSignal) {
  const state = await helpers.use(root.mount, signal, async (container) =>
    compareTar(await helpers.read(container, signal), root),
  );
  return state === 'empty' ? state : 'hasData';
}

/** Returns the name of a file that a root keeps, if it has any. */
export function findKeptFile(root: Root, helpers: HelperContainers, signal: AbortSignal) {
  return helpers.use(root.mount, signal, async (container) => {
    const found: string[] = [];
    const onEntry = (entry: TarEntry) => {
      const name = normalizeEntryPath(entry.rawPath);
      if (entry.type !== 'directory' && root.isKept(name, entry)) found.push(rawToText(name));
    };
    const what = `The tar of ${root.name}`;
    const reader = new TarReader({ entry: onEntry }, { what, allowTrailingZeros: true });
    for await (const chunk of await helpers.read(container, signal)) {
      reader.push(chunk as Buffer);
      if (found.length > 0) return found[0];
    }
    reader.finish();
    return undefined;
  });
}

/** As `PlaceAccess.look`. A missing folder is empty: unlike a missing volume, it hides no storage. */
export async function lookAtFolder(
  target: TargetFolder,
  signal: AbortSignal,
): ReturnType<PlaceAccess['look']> {
  const { status, machine } = target;
  if (status.state === 'unknown') throw status.error;
  if (status.state === 'missing') return 'empty';
  if (status.type !== 'folder') return 'hasData';
  return lookAtRoot(folderRoot(target), machine.helpers, signal);
}

/**
 * Reads a root's tar until it is known to be empty, the expected tar, or neither.
 *
 * @throws `snapshot.truncated` if the tar is cut off before its first file
 */
export async function compareTar(
  body: Readable,
  root: Root,
  expected?: SourceContent,
  reportProgress?: (bytes: number) => void,
): Promise<'same' | 'differs' | 'empty'> {
  const hash = createHash('sha256');
  const found = { bytes: 0, hasData: false };
  const reader = new TarReader(
    { entry: (entry) => (found.hasData ||= isData(entry, root)) },
    { what: `The tar of ${root.name}`, allowTrailingZeros: true },
  );
  for await (const chunk of body as AsyncIterable<Buffer>) {
    found.bytes += chunk.length;
    reader.push(chunk);
    if (found.hasData && found.bytes > (expected?.bytes ?? 0)) return 'differs';
    if (expected) hash.update(chunk);
    reportProgress?.(found.bytes);
  }
  if (hash.digest('hex') === expected?.sha256) return 'same';
  if (found.hasData) return 'differs';
  // If the engine dies, its response ends just like a complete one.
  reader.finish();
  return 'empty';
}

/** Docker creates folders on a machine for its mounts, and kept files have folders. So these count only in a whole volume. */
function isData(entry: TarEntry, { keepsPaths, isKept }: Root): boolean {
  const name = normalizeEntryPath(entry.rawPath);
  return entry.type === 'directory' ? !keepsPaths && name !== '' : !isKept(name, entry);
}
