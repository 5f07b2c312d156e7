import { createHash } from 'node:crypto';
import { basename, dirname, join } from 'node:path';
import { mapLimited } from '../host/fs/files';
import { lstatIfExists } from '../backupFolder/scan';
import { isRemote } from '../core/copies/copyAddress';
import { sha256Of, throttleSource } from '../core/operations/streams';
import type { CopiedFile } from '../core/ports';
import { isRepositoryFile } from '../backupFolder/copies/data/fileLists';
import { INCOMING_FOLDER } from './addFile';
import { filesInFolder, withFiles, type RepositoryFiles } from './files';
import type { RepositoryPlace } from './places';

export interface StampedFile extends CopiedFile {
  /** Changes with the name and the size, and in a folder also with the time. */
  stamp: string;
}

export const stampOf = (facts: unknown): string =>
  createHash('sha256').update(JSON.stringify(facts)).digest('base64url').slice(0, 16);

/** Lists the files that make up a repository, without locks and our records. */
export async function listLasting(files: RepositoryFiles, signal: AbortSignal, folder = '') {
  return (await files.list(folder, signal)).filter(({ name }) => isRepositoryFile(name));
}

export function withStamps(address: string, listed: CopiedFile[]): Promise<StampedFile[]> {
  return mapLimited(listed, 16, async ({ name, bytes }) => {
    const stats = isRemote(address) ? undefined : await lstatIfExists(join(address, name));
    return { name, bytes, stamp: stampOf([name, bytes, stats?.mtimeMs]) };
  });
}

/** As `Findings.listing`. */
export function listingChecksum(
  listed: readonly StampedFile[],
  damaged: readonly string[],
): string {
  return stampOf([listed.map(({ stamp }) => stamp).sort(), damaged.toSorted()]);
}

export const namesOf = (files: readonly CopiedFile[]): string[] => files.map(({ name }) => name);

/** Returns the IDs of those files that are in one of restic's folders. */
export function idsIn(folder: string, names: readonly string[]): string[] {
  return names.filter((name) => name.startsWith(`${folder}/`)).map((name) => basename(name));
}

export function listSnapshots({ address }: RepositoryPlace, signal: AbortSignal) {
  return withFiles(address, async (files) => {
    return new Set(idsIn('snapshots', namesOf(await listLasting(files, signal, 'snapshots'))));
  });
}

/**
 * Compares a file with its checksum. A file that was deleted since it was listed is not damaged.
 *
 * @param options `rate` is in bytes per second; `config` is the checksum of that file, if it is known
 */
export async function isDamagedFile(
  files: RepositoryFiles,
  { name, bytes }: CopiedFile,
  { rate, config }: { rate?: number | undefined; config?: string | undefined },
  signal: AbortSignal,
): Promise<boolean> {
  const source = { name, size: bytes, open: () => files.read(name, signal, bytes) };
  const expected = name === 'config' ? config : basename(name);
  if (expected === undefined) return false;
  try {
    const limited = rate === undefined ? source : throttleSource(source, rate, signal);
    return (await sha256Of(await limited.open(), signal)) !== expected;
  } catch (error) {
    const folder = name === 'config' ? '' : dirname(name);
    if (signal.aborted || namesOf(await files.list(folder, signal)).includes(name)) throw error;
    return false;
  }
}

export function configChecksum({ address }: RepositoryPlace, signal: AbortSignal) {
  return withFiles(address, async (files) => sha256Of(await files.read('config', signal), signal));
}

/** Under the cluster's lock, our unfinished files are left over from a killed run. */
export async function removeUnfinished({ folder }: RepositoryPlace, signal: AbortSignal) {
  const files = filesInFolder(folder);
  for (const { name } of await files.list(INCOMING_FOLDER, signal))
    await files.remove(name, signal);
}
