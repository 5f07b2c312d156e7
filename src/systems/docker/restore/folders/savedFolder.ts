import * as z from 'zod';
import type { Definition } from '../../archive/layout';
import { folderSchema, isWithin, machinePathOf, parentSchema } from '../../data/folders/folder';
import { pathMountsOf } from '../../data/folders/mounts';
import type { RestoreSource } from '../model';
import { bindDeviceOf } from './pathsInUse';
import type { SavedFolder } from './targetFolder';

const withParentsSchema = z.object({ Parents: z.array(parentSchema) });

/**
 * Returns the folder that an object's content is restored to: a mounted folder or file, or the folder of a volume with
 * `o: bind`. Undefined for all other objects, and for a folder whose definition is not valid.
 */
export function savedFolderOf(
  definition: Definition,
  { definitions, contents }: Pick<RestoreSource, 'definitions' | 'contents'>,
): SavedFolder | undefined {
  if (definition.kind === 'folder') {
    const { data } = folderSchema.safeParse(definition.value);
    return data && { folder: data, path: machinePathOf(definition) };
  }
  const path = bindDeviceOf(definition);
  if (path === undefined || !contents.has(definition.id)) return undefined;
  // A volume records no parents, but its project's files and folders do.
  const Parents = definitions
    .filter(({ node }) => node === definition.node)
    .flatMap(({ value }) => withParentsSchema.safeParse(value).data?.Parents ?? []);
  const rest = { Labels: {}, Exclude: [], Without: [] };
  return { path, folder: { Name: path.slice(1), Type: 'folder', Parents, ...rest } };
}

/** Lists the folders that a container or a service mounts, completely or in part: the innermost for each mount. */
export function foldersMountedBy(user: Definition, all: readonly Definition[]): Definition[] {
  const sources = pathMountsOf(user).map(({ source }) => source);
  const folders = all.filter(
    (one) => one.kind === 'folder' && (user.node === undefined || one.node === user.node),
  );
  return folders.filter((one) => sources.some((source) => isInnermost(one, source, folders)));
}

function isInnermost(folder: Definition, path: string, folders: readonly Definition[]): boolean {
  const contains = (one: Definition) =>
    one.node === folder.node && isWithin(path, machinePathOf(one));
  return (
    contains(folder) &&
    !folders.some((one) => contains(one) && one.name.length > folder.name.length)
  );
}
