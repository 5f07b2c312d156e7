import * as z from 'zod';
import { type Definition, excludedIn } from '../archive/layout';
import { folderSchema, machinePathOf, parentSchema } from '../objects/folders/folder';
import type { RestoreSource } from './model';
import { bindDeviceOf } from '../data/folders/write/pathsInUse';
import type { SavedFolder } from '../data/folders/write/targetFolder';

const withParentsSchema = z.object({ Parents: z.array(parentSchema) });

/**
 * Returns the folder that an object's content is restored to: a mounted folder or file, or the folder of a volume with
 * `o: bind`. Undefined for all other objects, and for a folder whose definition is not valid.
 */
export function savedFolderOf(
  definition: Definition,
  { manifest, definitions, contents }: Pick<RestoreSource, 'manifest' | 'definitions' | 'contents'>,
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
  const excluded = excludedIn(manifest, contents.get(definition.id)?.folder);
  return { path, excluded, folder: { Name: path.slice(1), Type: 'folder', Parents, ...rest } };
}
