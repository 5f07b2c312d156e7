import type { Dirent, Stats } from 'node:fs';
import { lstat, opendir, readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { CLUSTER_NAME_PATTERN, type Backup, type Manifest } from '../core/model';
import { storedSizeError } from '../core/operations/verifySource';
import { VERSION } from '../core/version';
import { errnoOf, unlessMissing, vaultError } from './errors';
import { mapLimited } from './files';
import { markerState } from './marker';
import { problem, type VaultProblem } from './manifestFile';
import type { FileFacts } from './folderThread';
import { fileOf, type KnownManifest, type ManifestReader } from './manifestReader';
import { DELETING, isOwnName, MANIFEST } from './names';
import { FileLimitError } from './smallFile';

const READS = 32;
/** From this many backups on, a thread reads them. Fewer are read before a thread has started. */
const MANY = 2_000;
const MOST_FILES = 2_000_000;

export interface FoundBackup {
  backup: Backup;
  /** `manifest.created` as a number. */
  time: number;
}

export interface Scan {
  /** Newest first. */
  found: FoundBackup[];
  problems: VaultProblem[];
}

/** Lists a folder. A missing folder is empty. */
export async function readFolder(folder: string): Promise<Dirent[]> {
  const entries = readdir(folder, { withFileTypes: true });
  return (await unlessMissing(entries, 'Listing the vault', folder)) ?? [];
}

/**
 * Maps each name in a cluster's folder to whether it is a regular file. It reads in batches, because a hundred thousand
 * backups would block the thread, which may be the editor's.
 */
async function readCluster(folder: string): Promise<Map<string, boolean>> {
  const entries = new Map<string, boolean>();
  try {
    for await (const entry of await opendir(folder, { bufferSize: 512 })) {
      entries.set(entry.name, entry.isFile());
      if (entries.size > MOST_FILES)
        throw new FileLimitError('size', 'has more than 2,000,000 files');
    }
    return entries;
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') return new Map();
    throw vaultError(error, 'Listing the vault', folder, 'read');
  }
}

/** Lists the clusters that have a folder in the vault. Links are ignored. */
export async function clusterFolders(root: string): Promise<string[]> {
  const entries = await readFolder(root);
  return entries
    .filter((entry) => entry.isDirectory() && CLUSTER_NAME_PATTERN.test(entry.name))
    .map((entry) => entry.name);
}

/**
 * Reads all manifests of the given clusters.
 *
 * @param isStrict throws if a folder can't be read, instead of returning it as a problem
 */
export async function scan(
  root: string,
  clusters: readonly string[],
  reader: ManifestReader,
  isWhole: boolean,
): Promise<Scan> {
  const scans = await mapLimited(clusters, 4, (cluster) =>
    scanCluster(root, cluster, reader).catch((error: unknown): Scan => {
      if (isWhole) throw error;
      return { found: [], problems: [problem(join(root, cluster), error)] };
    }),
  );
  const found = scans.flatMap((one) => one.found);
  found.sort((a, b) => b.time - a.time || (idOf(a) < idOf(b) ? 1 : -1));
  return { found, problems: scans.flatMap((one) => one.problems) };
}

async function scanCluster(root: string, cluster: string, reader: ManifestReader): Promise<Scan> {
  const entries = await readCluster(join(root, cluster));
  // A Mac leaves a file `._NAME` next to each file on a share.
  const names = [...entries.keys()].filter(
    (name) => name.endsWith(MANIFEST) && !name.startsWith('._'),
  );
  const result: Scan = { found: [], problems: [] };
  const take = (reading: KnownManifest | VaultProblem, file: FileFacts | undefined): void => {
    if ('error' in reading) result.problems.push(reading);
    else result.found.push(foundAt(root, reading, file));
  };
  const isPlain = (name: string): boolean =>
    entries.get(name) === true && !entries.has(fileOf(name) + DELETING);
  const many = names.length < MANY ? [] : names.filter(isPlain);
  const done = await reader.readMany(root, cluster, many, take);
  const left = names.filter((name) => !done.has(name));
  await mapLimited(left, READS, async (name) => {
    const reading = await reader.read(root, cluster, name, entries.get(name));
    if (reading === undefined) return;
    const file = fileOf(name);
    const path = join(root, cluster, file);
    try {
      const facts = entries.get(file) === true ? await fileAt(path) : undefined;
      const isGoing = entries.has(file + DELETING) && !('error' in reading);
      if (isGoing && (await isDeleted(path, facts !== undefined))) return;
      take(reading, facts);
    } catch (error) {
      // One unreadable file must not hide the others.
      result.problems.push(problem(path + MANIFEST, error));
    }
  });
  reader.keepOnly(root, cluster, names);
  return result;
}

const idOf = ({ backup }: FoundBackup): string => backup.manifest.id;

/**
 * Reads a backup again from its last known path, which avoids scanning the whole vault. Returns undefined if it is no
 * longer there, or was never read.
 */
export async function findAgain(
  root: string,
  id: string,
  reader: ManifestReader,
): Promise<FoundBackup | undefined> {
  const place = reader.placeOf(root, id);
  if (place === undefined) return undefined;
  const reading = await reader.read(root, place.cluster, place.name);
  if (reading === undefined || 'error' in reading || reading.manifest.id !== id) return undefined;
  const path = join(root, place.cluster, reading.manifest.file);
  const [folder, file] = await Promise.all([kindOf(dirname(path)), fileAt(path)]);
  if (folder?.isDirectory() !== true) return undefined;
  const marker = await markerState(path + DELETING);
  if (marker === 'alive' || (marker === 'dead' && file === undefined)) return undefined;
  return foundAt(root, reading, file);
}

/** @param file undefined if the file is missing */
function foundAt(
  root: string,
  { manifest, time }: KnownManifest,
  file: FileFacts | undefined,
): FoundBackup {
  const path = join(root, manifest.cluster, manifest.file);
  if (file === undefined) return { time, backup: { manifest, path, state: 'missing' } };
  return { time, backup: { manifest: asOnDisk(manifest, file), path, state: 'present' } };
}

/**
 * Whether an imported file was overwritten since its import, for example by a program that writes the same name every
 * night. Its manifest then describes the old content.
 */
export function isWrittenOver(manifest: Manifest, { mtimeMs, size }: FileFacts): boolean {
  const { origin, file, finished, bytes, encryption, verification } = manifest;
  if (origin.kind !== 'adopted' || isOwnName(file)) return false;
  if (Math.floor(mtimeMs) > Date.parse(finished)) return true;
  // Some programs set the file's time back. For an encrypted file, damage can't be distinguished from new content.
  const differs = size !== bytes || verification?.code?.startsWith('verify.') === true;
  return differs && encryption.kind === 'none';
}

/** Adjusts a manifest's verification result if the file has changed since it was verified. */
function asOnDisk(manifest: Manifest, file: FileFacts): Manifest {
  const { size, ctimeMs } = file;
  if (isWrittenOver(manifest, file)) {
    const { verification: _, ...unverified } = manifest;
    return unverified;
  }
  if (size === manifest.bytes || manifest.verification?.result === 'damaged') return manifest;
  const { code, message } = storedSizeError(manifest.file, size, manifest.bytes);
  const at = new Date(ctimeMs).toISOString();
  return {
    ...manifest,
    verification: { at, by: VERSION, result: 'damaged', of: 'stored', code, message },
  };
}

/** Returns undefined unless the path is a regular file. */
async function fileAt(path: string): Promise<Stats | undefined> {
  const stat = await kindOf(path);
  return stat?.isFile() === true ? stat : undefined;
}

/** Returns the stats of a path without following a link, or undefined if it does not exist. */
export function kindOf(path: string): Promise<Stats | undefined> {
  return unlessMissing(lstat(path), 'Looking for the backup', path);
}

/**
 * A backup is hidden while it is being deleted. It reappears if the deletion was interrupted before the file was
 * deleted.
 */
async function isDeleted(path: string, present: boolean): Promise<boolean> {
  return !present || (await markerState(path + DELETING)) === 'alive';
}
