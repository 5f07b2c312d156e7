import { basename, dirname } from 'node:path/posix';
import { joinAddress, locationText } from '../../core/copies/copyAddress';
import { unreadableTexts } from '../../core/copies/copyText';
import {
  coreErrors,
  fromErrorInfo,
  isCancellation,
  throwIfCancelled,
  toErrorInfo,
} from '../../core/errors';
import type { BackupFile, Manifest } from '../../core/model';
import type { StoredCopy, CopyListing, UnreadableCopy } from '../../core/operations/copy/copyTypes';
import type {
  CopiedFile,
  CopyStore,
  Log,
  BackupFolder,
  BackupFolderProblem,
} from '../../core/ports';
import { backupFolderError, backupFolderErrors } from '../errors';
import { mapLimited } from '../fs/files';
import { parseManifest } from '../manifestFile';
import type { StoredManifest } from '../manifestFile';
import { backupFileOf } from '../manifestReader';
import { MANIFEST_SUFFIX } from '../names';
import { copyErrors } from './errors';
import { readCopyContents, withCopyTimeouts } from './timeouts';

const PARALLEL_MANIFEST_READS = 8;
/** The largest possible manifest, with some margin. */
const MAX_MANIFEST_BYTES = 4 << 20;
/** The limit for all manifests of a listing: about 200,000 copies. */
const MAX_TOTAL_MANIFEST_BYTES = 256 << 20;
/** These errors end the whole listing, because no other copy can be read either. */
const FATAL_CODES = ['copies.unreachable', 'core.cancelled'];
const DAMAGED_MANIFEST_ADVICE =
  'If the backup is still in the backup folder, delete this manifest: the backup is then copied again.';

/**
 * Lists the files at a location that have a manifest. Those with an unreadable manifest are returned separately.
 *
 * @param folders default: all
 * @param file lists only the copy of this file
 * @param known returns the manifest of a copy, so that it is not read if the copy has its size
 * @throws if the location can't be listed, so that the state of its copies is unknown
 */
export async function listCopies(
  store: CopyStore,
  {
    address,
    folders = [''],
    file: only = '',
    known,
    signal,
  }: {
    address: string;
    folders?: readonly string[];
    file?: string;
    known?: (name: string) => Manifest | undefined;
    signal: AbortSignal;
  },
): Promise<CopyListing> {
  // By name, because a location may list a file twice.
  const sizes = new Map<string, number>();
  for (const folder of folders) {
    for (const { name, bytes } of await store.list(folder, signal)) sizes.set(name, bytes);
  }
  const files = Array.from(sizes, ([name, bytes]) => ({ name, bytes }));
  const stop = new AbortController();
  const either = AbortSignal.any([signal, stop.signal]);
  const copies: StoredCopy[] = [];
  const unreadable: UnreadableCopy[] = [];
  // A Mac stores a file's attributes in a second file, whose name starts with "._".
  const manifests = files.filter(
    ({ name }) => name.endsWith(only + MANIFEST_SUFFIX) && !/(^|\/)\._/.test(name),
  );
  if (
    manifests.reduce((sum, { bytes }) => sum + Math.min(bytes, MAX_MANIFEST_BYTES), 0) >
    MAX_TOTAL_MANIFEST_BYTES
  ) {
    throw backupFolderErrors.notReadable({
      message: `The manifests at ${locationText(address)} have more than 256 MiB together.`,
      next: 'Add the folder of one cluster to the address, or delete old copies.',
    });
  }
  await mapLimited(manifests, PARALLEL_MANIFEST_READS, async (file) => {
    const name = file.name.slice(0, -MANIFEST_SUFFIX.length);
    const bytes = sizes.get(name);
    const expected = known?.(name);
    if (expected !== undefined && expected.bytes === bytes) {
      copies.push({ name, backup: backupOf(expected, joinAddress(address, name), bytes) });
      return;
    }
    throwIfCancelled(either);
    try {
      const path = joinAddress(address, file.name);
      const { manifest } = await readCopyManifest(store, file, path, either);
      copies.push({ name, backup: backupOf(manifest, joinAddress(address, name), bytes) });
    } catch (error) {
      const { detail: _, ...info } = toErrorInfo(error);
      if (signal.aborted || FATAL_CODES.includes(info.code)) {
        stop.abort();
        throw error;
      }
      // Deleted since it was listed.
      if (info.code !== 'copies.notThere') unreadable.push({ name, bytes, error: info });
    }
  });
  copies.sort((a, b) => (a.backup.manifest.created < b.backup.manifest.created ? 1 : -1));
  return { copies, unreadable };
}

async function readCopyManifest(
  store: CopyStore,
  { name, bytes }: CopiedFile,
  path: string,
  signal: AbortSignal,
): Promise<StoredManifest> {
  const assertManifestSize = (size: number): void => {
    if (size <= MAX_MANIFEST_BYTES) return;
    const message = `The manifest ${path} has more than ${MAX_MANIFEST_BYTES} bytes, which is too large.`;
    throw backupFolderErrors.damagedManifest({ message, next: DAMAGED_MANIFEST_ADVICE });
  };
  assertManifestSize(bytes);
  const chunks: Buffer[] = [];
  let size = 0;
  try {
    for await (const chunk of (await store.read(name, signal)) as AsyncIterable<Buffer>) {
      // A location may send more than it lists.
      assertManifestSize((size += chunk.length));
      chunks.push(chunk);
    }
  } catch (error) {
    throw isCancellation(error)
      ? error
      : backupFolderError(error, 'Reading the manifest', path, 'read');
  }
  const text = Buffer.concat(chunks).toString('utf8');
  const read = parseManifest(path, text, basename(dirname(name)), backupFileOf(basename(name)));
  if ('error' in read) {
    const { code, next } = read.error;
    throw fromErrorInfo({
      ...read.error,
      next: code === 'vault.damagedManifest' ? DAMAGED_MANIFEST_ADVICE : next,
    });
  }
  // If the address is one cluster's folder, the file names don't contain the cluster's name.
  const { cluster } = read.raw;
  return name.includes('/') || typeof cluster !== 'string'
    ? read
    : { ...read, manifest: { ...read.manifest, cluster } };
}

/** Replaces members of a copy's manifest, and keeps all others, also those that this version does not know. */
export async function updateCopyManifest(
  store: CopyStore,
  { address, name, signal }: { address: string; name: string; signal: AbortSignal },
  members: Partial<Manifest>,
): Promise<void> {
  const file = { name: name + MANIFEST_SUFFIX, bytes: 0 };
  const { raw } = await readCopyManifest(store, file, joinAddress(address, file.name), signal);
  await store.write(file.name, `${JSON.stringify({ ...raw, ...members }, null, 2)}\n`, signal);
}

function backupOf(manifest: Manifest, path: string, bytes: number | undefined): BackupFile {
  if (bytes === undefined) return { manifest, path, state: 'missing' };
  return {
    manifest: bytes === manifest.bytes ? manifest : markWrongSize(manifest, bytes),
    path,
    state: 'present',
  };
}

function markWrongSize(manifest: Manifest, bytes: number): Manifest {
  const message = `The copy has ${bytes} bytes, but should have ${manifest.bytes}.`;
  const found = { at: manifest.finished, by: '', code: 'verify.storedSize', message };
  return { ...manifest, verification: { ...found, result: 'damaged' } };
}

/** Presents a location of copies as a read-only backup folder, so that all code that reads backups can read copies. */
export function openCopiesAsBackupFolder(
  store: CopyStore,
  address: string,
  log: Log,
): BackupFolder {
  const { signal } = new AbortController();
  const limited = withCopyTimeouts(store, locationText(address));
  const files = new Map<string, CopiedFile>();
  const loggedWarnings = new Set<string>();
  let problems: BackupFolderProblem[] = [];
  const list = async (cluster = ''): Promise<BackupFile[]> => {
    const found = await listCopies(limited, { address, folders: [cluster], signal });
    for (const { backup, name } of found.copies)
      files.set(backup.manifest.id, { name, bytes: backup.manifest.bytes });
    problems = found.unreadable.map(({ name, error }) => ({
      path: joinAddress(address, name),
      error,
    }));
    for (const text of unreadableTexts(address, found.unreadable)) {
      if (!loggedWarnings.has(text)) log.warn(text);
      loggedWarnings.add(text);
    }
    return found.copies.map(({ backup }) => backup);
  };
  // eslint-disable-next-line @typescript-eslint/require-await -- what it throws has to reject
  const rejectReadOnly = async (): Promise<never> => {
    throw copyErrors.readOnly({
      message: `${address} contains copies, which can't be changed directly.`,
    });
  };
  return {
    location: address,
    list,
    clusters: async () => [...new Set((await list()).map(({ manifest }) => manifest.cluster))],
    problems: (cluster) =>
      problems.filter(
        ({ path }) => cluster === undefined || basename(dirname(locationText(path))) === cluster,
      ),
    vanished: () => Promise.resolve([]),
    expect: rejectReadOnly,
    acknowledge: rejectReadOnly,
    acknowledged: () => Promise.resolve([]),
    get: async (id) => (await list()).find(({ manifest }) => manifest.id === id),
    async read({ manifest }) {
      if (!files.has(manifest.id)) await list(manifest.cluster);
      const file = files.get(manifest.id);
      if (file !== undefined) return readCopyContents(store, file, joinAddress(address, file.name));
      throw coreErrors.unknownBackup({
        message: `There is no backup ${manifest.id} at ${address}.`,
      });
    },
    create: rejectReadOnly,
    update: rejectReadOnly,
    remove: rejectReadOnly,
    lock: rejectReadOnly,
    assertWritable: rejectReadOnly,
    readLastScheduled: () => Promise.resolve(undefined),
    writeLastScheduled: rejectReadOnly,
    findUnmanagedFiles: () => Promise.resolve([]),
    waitingFiles: () => Promise.resolve([]),
    importFile: rejectReadOnly,
    cleanUp: () => Promise.resolve([]),
    watch: () => ({ dispose: () => undefined }),
  };
}
