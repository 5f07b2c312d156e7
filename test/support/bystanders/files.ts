import { createHash } from 'node:crypto';
import { lstat, readdir, readFile, readlink } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'jsonc-parser';
import type { Manifest } from '../../../src/core/model/model';
import { exists } from '../../programs/folders';
import type { Recording } from './watch';

/** Records the type, owner, mode and content of everything in a folder, below `path`. */
export async function recordFolder(path: string, folder: string): Promise<Recording> {
  if (!(await exists(folder))) return {};
  const recording: Recording = {};
  for (const name of await readdir(folder, { recursive: true }))
    recording[`${path}/${name}`] = await describeFile(join(folder, name));
  return recording;
}

async function describeFile(file: string): Promise<string> {
  const stats = await lstat(file);
  const attributes = `${stats.mode.toString(8)} ${stats.uid}:${stats.gid}`;
  if (stats.isSymbolicLink()) return `${attributes} -> ${await readlink(file)}`;
  if (!stats.isFile()) return attributes;
  const content = await readFile(file);
  return `${attributes} ${createHash('sha256').update(content).digest('hex').slice(0, 16)}`;
}

/**
 * Records a backup folder or a location. Of the cluster `prod`, it has each backup by its ID, and no records of
 * verifications or runs. Of `prod-2` and of other people's files, it has every byte.
 */
export async function recordBackups(kind: 'backup' | 'copy', folder: string): Promise<Recording> {
  const files = await recordFolder(kind, folder);
  const isForeign = ([path]: [string, string]) => /\/prod-2\/|\.txt$/.test(path);
  const recording = Object.fromEntries(Object.entries(files).filter(isForeign));
  const manifests = Object.keys(files).filter((path) => /^\w+\/prod\/[^./][^/]*\.json$/.test(path));
  for (const path of manifests) {
    const text = await readFile(join(folder, path.slice(kind.length)), 'utf8');
    const { id, file, label, pin } = JSON.parse(text) as Manifest;
    const content = files[`${kind}/prod/${file}`];
    if (content !== undefined) recording[`${kind}/prod/${id}/content`] = content;
    if (label !== undefined) recording[`${kind}/prod/${id}/label`] = label;
    if (pin) recording[`${kind}/prod/${id}/pin`] = 'pinned';
  }
  return recording;
}

/** Records each field of a configuration, and its comments. */
export async function recordConfiguration(file: string): Promise<Recording> {
  const text = await readFile(file, 'utf8');
  return {
    ...recordMembers('configuration', parse(text)),
    'configuration/comments': text.match(/^\s*\/\/.*/gm)?.join() ?? '',
  };
}

/** Records each value of a JSON document by the names that lead to it. A list is one value. */
export function recordMembers(path: string, value: unknown): Recording {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    return { [path]: JSON.stringify(value) };
  const members = Object.entries(value).flatMap(([name, member]) =>
    Object.entries(recordMembers(`${path}/${name}`, member)),
  );
  return Object.fromEntries(members);
}
