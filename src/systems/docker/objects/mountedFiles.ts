import { posix } from 'node:path';
import * as z from 'zod';
import { truncatedListText } from '../../../text/figures';
import type { Definition } from '../archive/layout';
import { parentSchema } from './folders/folder';

export type FileKind = 'config' | 'secret';

const id = z.number().int().nonnegative();
export const fileHeaderSchema = z.object({ Mode: id, UID: id, GID: id });
export type FileHeader = z.infer<typeof fileHeaderSchema>;

/**
 * A file of a Compose project on an engine's machine, in the form of a swarm config or secret. A secret's value is not
 * included.
 */
export const mountedFileSchema = z.object({
  Spec: z.object({
    Name: z.string(),
    Labels: z.record(z.string(), z.string()),
    /** In base64. */
    Data: z.string().optional(),
  }),
  File: fileHeaderSchema,
  /** Seconds since 1970. Backups of version 1 lack this and `Parents`. */
  Modified: z.number().optional(),
  Parents: z.array(parentSchema).optional(),
  /** Set if it is a symbolic link to another file of the same folder: that file's name. */
  Link: z
    .string()
    .regex(/^(?!\.\.?$)[^/]+$/)
    .optional(),
  /** Names of the containers that it belongs to. */
  Containers: z.array(z.string()),
});
export type MountedFile = z.infer<typeof mountedFileSchema>;

/** Returns the name of a mounted file's definition: its path without the leading slash. */
export function mountedFileName(path: string): string {
  return path.slice(1);
}

/** Whether a path is normalized and has no control characters, so that it means what it appears to. */
export function isPlainPath(path: string): boolean {
  return posix.normalize(path) === path && !/[\p{Cc}\p{Bidi_Control}]/u.test(path);
}

/** Whether a config or secret is a file on an engine's machine, and not an object of the swarm. */
export function isMountedFile({ kind, node }: Pick<Definition, 'kind' | 'node'>): boolean {
  return node !== undefined && (kind === 'config' || kind === 'secret');
}

/** Whether the ID, or the ID of a change, is that of a project's file. */
export function isMountedFileId(id: string): boolean {
  return /^(config|secret)\/[^/]+\//.test(id);
}

/** Lists the Compose configuration files whose content is in a backup. Returns undefined if there are none. */
export function projectFilesText(
  definitions: readonly Pick<Definition, 'kind' | 'name' | 'node'>[],
): string | undefined {
  const files = definitions.flatMap(({ kind, name, node }) =>
    kind === 'config' && node !== undefined ? [`/${name} on ${node}`] : [],
  );
  if (files.length === 0) return undefined;
  return `Files of Compose projects: ${truncatedListText(files)}.`;
}
