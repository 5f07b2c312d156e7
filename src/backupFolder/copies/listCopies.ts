import { joinAddress, locationText } from '../../core/copies/copyAddress';
import { hasCode, throwIfCancelled, toErrorInfo } from '../../core/errors';
import type { BackupFile, Manifest } from '../../core/model/model';
import { isIntactCopy } from '../../core/operations/copy/copyFiles';
import type { CopyListing } from '../../core/operations/copy/copyTypes';
import type { CopyStore, FileVersion } from '../../core/ports';
import { backupFolderErrors } from '../../host/fs/errors';
import { mapLimited } from '../../host/fs/files';
import { groupBy } from '../../core/util/groups';
import { MANIFEST_SUFFIX } from '../names';
import { MAX_MANIFEST_BYTES, readCopyManifest } from './copyManifest';
import {
  currentOf,
  isStoredVersion,
  originalOf,
  resolveVersions,
  type StoredVersion,
} from './copyVersions';
import { CopiedRepositories } from './data/copiedRepositories';

const PARALLEL_MANIFEST_READS = 8;
/** The list of a terabyte has 5 MB. */
const PARALLEL_LIST_READS = 3;
/** The limit for all manifests of a listing: about 200,000 copies. */
const MAX_TOTAL_MANIFEST_BYTES = 256 << 20;
/** These errors end the whole listing, because no other copy can be read either. */
const FATAL_CODES = /^(copies\.unreachable|core\.cancelled)$/;

interface ListRequest {
  address: string;
  /** Default: all. */
  folders?: readonly string[];
  /** Lists only the copy of this file. */
  file?: string;
  /** Returns the manifest of a copy, so that it is not read if the copy has its size. */
  known?: (name: string) => Manifest | undefined;
  signal: AbortSignal;
}

/**
 * Lists the files at a location that have a manifest, also if only hidden versions are left of them. Those with an
 * unreadable manifest are returned separately.
 *
 * @throws if the location can't be listed, so that the state of its copies is unknown
 */
export async function listCopies(store: CopyStore, request: ListRequest): Promise<CopyListing> {
  const { listing, lacksData } = await listWithData(store, request);
  // A copy that is made or deleted during a listing seems to lack files.
  return lacksData ? (await listWithData(store, request)).listing : listing;
}

async function listWithData(store: CopyStore, request: ListRequest) {
  const { signal } = request;
  const { listing, repositories } = await listCopyFiles(store, request);
  if (repositories.all().length > 0) listing.hasData = true;
  const withData = () =>
    listing.copies.filter((one) => one.backup.manifest.incremental && isIntactCopy(one));
  // All lists are read first, because each may show an index that spoils the other copies.
  await mapLimited(withData(), PARALLEL_LIST_READS, async (copy) => {
    try {
      for (const one of repositories.of(copy)) await one.needsOf(copy.backup.manifest, signal);
    } catch (error) {
      if (signal.aborted || hasCode(error, FATAL_CODES)) throw error;
      const { detail: _, ...info } = toErrorInfo(error);
      listing.copies = listing.copies.filter((one) => one !== copy);
      listing.unreadable.push({ name: copy.name, bytes: copy.backup.manifest.bytes, error: info });
    }
  });
  let lacksData = false;
  for (const copy of withData()) {
    const { damage, hidden } = await repositories.inspect(copy, signal);
    if (hidden !== undefined) copy.backup = { hidden, ...copy.backup, hasHiddenData: true };
    if (damage !== undefined) copy.backup.manifest = markWrongSize(copy.backup.manifest, damage);
    lacksData ||= damage !== undefined;
  }
  return { listing, lacksData };
}

/** Lists the repositories in these folders of a location, and reads no manifest. */
export async function listCopiedRepositories(
  store: CopyStore,
  folders: readonly string[],
  signal: AbortSignal,
): Promise<CopiedRepositories> {
  return new CopiedRepositories(store, await listFolders(store, folders, {}, signal));
}

/** As `listCopies`, but does not look whether the repositories have what the copies need. */
export async function listCopyFiles(
  store: CopyStore,
  request: ListRequest,
): Promise<{ listing: CopyListing; repositories: CopiedRepositories }> {
  const { address, folders = [''], file: only = '', known, signal } = request;
  const listing: CopyListing = { copies: [], unreadable: [] };
  const files = await listFolders(store, folders, listing, signal);
  // A Mac stores a file's attributes in a second file, whose name starts with "._".
  const manifests = [...files].filter(
    ([name, versions]) =>
      name.endsWith(only + MANIFEST_SUFFIX) &&
      !/(^|\/)\._/.test(name) &&
      versions.some(isStoredVersion),
  );
  const sizeOf = (versions: FileVersion[]) =>
    Math.min(versions.find(isStoredVersion)?.content.bytes ?? 0, MAX_MANIFEST_BYTES);
  if (
    manifests.reduce((sum, [, versions]) => sum + sizeOf(versions), 0) > MAX_TOTAL_MANIFEST_BYTES
  ) {
    throw backupFolderErrors.notReadable({
      message: `The manifests at ${locationText(address)} have more than 256 MiB together.`,
      next: 'Add the folder of one cluster to the address, or delete old copies.',
    });
  }
  const stop = new AbortController();
  const either = AbortSignal.any([signal, stop.signal]);
  await mapLimited(manifests, PARALLEL_MANIFEST_READS, async ([manifestName, ofManifest]) => {
    const name = manifestName.slice(0, -MANIFEST_SUFFIX.length);
    const ofFile = files.get(name) ?? [];
    const path = joinAddress(address, name);
    const bytes = currentOf(ofFile)?.content.bytes;
    const expected = known?.(name);
    const isUntouched = ofFile.length === 1 && ofManifest.length === 1;
    if (isUntouched && expected !== undefined && expected.bytes === bytes) {
      listing.copies.push({ name, backup: backupOf(expected, path, bytes) });
      return;
    }
    throwIfCancelled(either);
    const read = async ({ id, isCurrent, content }: StoredVersion) => {
      const file = { name: manifestName, bytes: content.bytes, ...(!isCurrent && { version: id }) };
      return (await readCopyManifest(store, file, joinAddress(address, manifestName), either))
        .manifest;
    };
    try {
      const original = await originalOf(ofManifest, read, FATAL_CODES);
      const { size, ...found } = resolveVersions(original, ofManifest, ofFile);
      listing.copies.push({
        name,
        backup: { ...backupOf(original.manifest, path, size), ...found },
      });
    } catch (error) {
      if (signal.aborted || hasCode(error, FATAL_CODES)) {
        stop.abort();
        throw error;
      }
      const { detail: _, ...info } = toErrorInfo(error);
      // Deleted since it was listed.
      if (info.code === 'copies.notThere') return;
      // A file is written before its manifest, so a later one is not ours.
      const isComplete =
        (currentOf(ofFile)?.written ?? 0) <= (currentOf(ofManifest)?.written ?? -1);
      listing.unreadable.push({
        name,
        bytes: isComplete || isUntouched ? bytes : undefined,
        error: info,
      });
    }
  });
  listing.copies.sort((a, b) => (a.backup.manifest.created < b.backup.manifest.created ? 1 : -1));
  return { listing, repositories: new CopiedRepositories(store, files) };
}

async function listFolders(
  store: CopyStore,
  folders: readonly string[],
  listing: Pick<CopyListing, 'versionsError'>,
  signal: AbortSignal,
): Promise<Map<string, FileVersion[]>> {
  const files = new Map<string, FileVersion[]>();
  for (const folder of folders) {
    // By name, because folders may overlap.
    for (const [name, versions] of await listFolder(store, folder, listing, signal))
      files.set(name, versions);
  }
  return files;
}

/** Returns the versions of each file. Where there are no versions, each file has one. */
async function listFolder(
  store: CopyStore,
  folder: string,
  listing: Pick<CopyListing, 'versionsError'>,
  signal: AbortSignal,
): Promise<Map<string, FileVersion[]>> {
  const versions = await store.listVersions?.(folder, signal).catch((error: unknown) => {
    if (!hasCode(error, 'copies.denied')) throw error;
    listing.versionsError = toErrorInfo(error);
  });
  const files: Map<string, FileVersion[]> = groupBy(versions ?? [], ({ name }) => name);
  // A service without versions may also respond with an empty list.
  if (files.size > 0) return files;
  for (const { name, bytes } of await store.list(folder, signal)) {
    files.set(name, [{ name, id: '', isCurrent: true, written: 0, content: { bytes, tag: '' } }]);
  }
  return files;
}

function backupOf(manifest: Manifest, path: string, bytes: number | undefined): BackupFile {
  if (bytes === undefined) return { manifest, path, state: 'missing' };
  const message = `The copy has ${bytes} bytes, but should have ${manifest.bytes}.`;
  return {
    manifest: bytes === manifest.bytes ? manifest : markWrongSize(manifest, message),
    path,
    state: 'present',
  };
}

function markWrongSize(manifest: Manifest, message: string): Manifest {
  const found = { at: manifest.finished, by: '', code: 'verify.storedSize', message };
  return { ...manifest, verification: { ...found, result: 'damaged' } };
}
