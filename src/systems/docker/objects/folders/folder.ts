import { posix } from 'node:path';
import * as z from 'zod';
import type { Definition } from '../../archive/layout';

/** The owner and mode of a folder above a backed-up path. A restore needs them if it has to create that folder. */
export const parentSchema = z.object({
  Path: z.string(),
  Mode: z.number().int().nonnegative(),
  UID: z.number().int().nonnegative(),
  GID: z.number().int().nonnegative(),
});
export type Parent = z.infer<typeof parentSchema>;

/** The value of a definition of the kind `folder`: a folder or file of a machine that containers mount. */
export const folderSchema = z.object({
  /** The path without its leading slash. */
  Name: z.string(),
  Type: z.enum(['folder', 'file']),
  /** Names the project or stack that it belongs to. */
  Labels: z.record(z.string(), z.string()),
  /** From the top down, without `/`. */
  Parents: z.array(parentSchema),
  /** The patterns of `folders.exclude` at the time of the backup. */
  Exclude: z.array(z.string()),
  /** Paths inside it that its content lacks on purpose: skipped paths, and the project's configs and secrets. */
  Without: z.array(z.string()),
});
export type MountedFolder = z.infer<typeof folderSchema>;

/** Returns the path of a folder, config or secret on its machine. */
export function machinePathOf({ name }: Pick<Definition, 'name'>): string {
  return `/${name}`;
}

/** Whether a definition of the kind `folder` is a single file. */
export function isSingleFile({ kind, value }: Pick<Definition, 'kind' | 'value'>): boolean {
  return kind === 'folder' && value['Type'] === 'file';
}

/** Returns the path that `./` in a content's tar stands for. A single file is the entry `./NAME` of its parent. */
export function contentRootOf({ Name, Type }: Pick<MountedFolder, 'Name' | 'Type'>): string {
  return Type === 'file' ? posix.dirname(`/${Name}`) : `/${Name}`;
}
