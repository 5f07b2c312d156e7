import { posix, win32 } from 'node:path';

/**
 * Returns a key that is equal for all spellings of a path. Windows ignores letter case, the direction of slashes,
 * `\\?\` before long paths, and dots and spaces at the end of a name (Microsoft, "Naming Files, Paths, and
 * Namespaces"). macOS ignores letter case and Unicode normalization (Apple, "APFS Guide: FAQ").
 */
export function pathKey(path: string, system = process.platform): string {
  if (system === 'win32') {
    const plain = path.replace(/^[/\\]{2}\?[/\\](UNC[/\\])?/i, (_, unc) => (unc ? '\\\\' : ''));
    const full = win32.resolve(plain).replace(/(?<=[^\\. ])[. ]+(?=\\|$)/g, '');
    return full.toLowerCase();
  }
  const full = posix.resolve(path);
  return system === 'darwin' ? full.normalize('NFC').toLowerCase() : full;
}

export function samePath(one: string, other: string, system?: NodeJS.Platform): boolean {
  return one === other || pathKey(one, system) === pathKey(other, system);
}

/** Whether a path is inside a folder, at any depth. */
export function isInside(folder: string, path: string, system = process.platform): boolean {
  const separator = system === 'win32' ? '\\' : '/';
  const above = pathKey(folder, system);
  return pathKey(path, system).startsWith(above.endsWith(separator) ? above : above + separator);
}

/**
 * Returns the cluster that a backup folder belongs to. If the file system ignores letter case, the folder keeps its
 * name when the cluster is renamed from `Prod` to `PROD`.
 */
export function clusterOfFolder<T extends { name: string }>(
  clusters: readonly T[],
  folder: string,
  system?: NodeJS.Platform,
): T | undefined {
  return (
    clusters.find(({ name }) => name === folder) ??
    clusters.find(({ name }) => samePath(name, folder, system))
  );
}

const spellings = new Map<string, string>();

/**
 * Returns the first spelling of the path that this process saw, so that two spellings of a folder give one backup
 * folder.
 */
export function canonicalPath(path: string, system?: NodeJS.Platform): string {
  const key = pathKey(path, system);
  const first = spellings.get(key);
  if (first !== undefined) return first;
  spellings.set(key, path);
  return path;
}
