import { pathBytes } from '../../../core/contents/pathName';

/**
 * Returns the paths that are saved of a volume or folder, or undefined if all of it is.
 *
 * @param files as `SwarmManifest.files`
 * @returns relative paths with one character for each byte. That of a folder ends with a slash, or is empty
 */
export function pathsIn(id: string, files: readonly string[] = []): string[] | undefined {
  const own = files.filter((file) => file.startsWith(`${id}/`));
  const paths = own.map((file) => pathBytes(file.slice(id.length + 1)).toString('latin1'));
  return paths.length === 0 ? undefined : paths;
}
