import { type RawName, type ShownPath, shownToRaw } from '../../../core/util/fileName';

/**
 * Returns the paths that are saved of a volume or folder, or undefined if all of it is.
 *
 * @param files as `SwarmManifest.files`
 * @returns relative paths. That of a folder ends with a slash, or is empty
 */
export function pathsIn(id: string, files: readonly ShownPath[] = []): RawName[] | undefined {
  const own = files.filter((file) => file.startsWith(`${id}/`));
  const paths = own.map((file) => shownToRaw(file.slice(id.length + 1)));
  return paths.length === 0 ? undefined : paths;
}
