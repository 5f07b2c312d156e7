import type { Readable } from 'node:stream';
import { withCopyTimeouts } from '../../backupFolder/copies/timeouts';
import { asCopyAt, backupsOf, idsOf, isUsableFile } from '../../core/backups/backup';
import { knownRenames } from '../../core/backups/renamedClusters';
import { rivalsText } from '../../core/backups/rivals';
import { isRemote, joinAddress, locationText, nameInAddress } from '../../core/copies/copyAddress';
import { copyName } from '../../core/copies/copyNames';
import { coreErrors, type ErrorInfo, throwIfCancelled, toErrorInfo } from '../../core/errors';
import type { BackupFile } from '../../core/model/model';
import { readCopy } from '../../core/operations/copy/copyFiles';
import { verificationOfDamage } from '../../core/operations/verify/recordDamage';
import { folderSource, type StoredSource } from '../../core/operations/storedSource';
import type { BackupFolder, BackupReader, RunContext } from '../../core/ports';
import type { ClusterRename } from '../../core/ports/folderRecords';
import type { BackupRef } from '../storage/sourceRef';
import { listLocation } from '../storage/listLocation';
import { openCopyLocation, openLocationReader } from '../storage/copyLocation';
import { openFolder } from '../storage/openFolderOrCopies';
import { recordCopyResult, recordLocalDamage } from './copyResults';
import { dataNextTo } from '../storage/dataOfSource';
import { recoverableLines } from '../../core/backups/lines';
import { manifestAt } from '../../core/copies/encryptedCopies';

export type ReadingContext = Pick<RunContext, 'signal' | 'clock' | 'log'>;

/** One file of a backup. `backup` has the file's own manifest. */
export type BackupSource = StoredSource & { backup: BackupFile };

/** The files that a reference leads to. */
export interface BackupFiles {
  /** The backup folder or the location that the reference names. */
  reader: BackupReader;
  /** Undefined if the reference names a bucket or a remote. */
  backupFolder: BackupFolder | undefined;
  /** The file that the reference names, in any state. Undefined if the backup exists only at other locations. */
  named: BackupSource | undefined;
  /** Whether `usable` has found no file of the cluster in the backup folder. */
  hasOnlyCopies(): boolean;
  /**
   * Yields the files that are not known to be missing or damaged: those in the backup folder, then the copies. The
   * locations are listed only when a copy is needed.
   */
  usable(): AsyncGenerator<BackupSource>;
  /**
   * Returns the file to try if none is usable: it may have been repaired, and otherwise shows what is wrong.
   *
   * @throws `core.unknownBackup`, or why the backup folder can't be read
   */
  lastResort(): BackupSource;
  /** Returns a file whose manifest describes the backup. It throws as `lastResort` does. */
  any(): Promise<BackupSource>;
}

/** Finds the files of the state that a reference points to. */
export async function findBackupFiles(
  ref: BackupRef,
  context: ReadingContext,
): Promise<BackupFiles> {
  const address = ref.backupFolder;
  const backupFolder = isRemote(address) ? undefined : openFolder(address, context.log);
  const reader = backupFolder ?? (await openLocationReader(address, context.log));
  let folderError: unknown;
  const own = await listOwnFiles(ref, reader).catch((error: unknown) => {
    folderError = error;
    return { named: undefined, all: () => Promise.resolve([]) };
  });
  const { named } = own;
  const cluster = named?.manifest.cluster ?? ref.cluster;
  const filesOfState = (files: readonly BackupFile[]): BackupFile[] =>
    backupsOf(files).find(({ ids }) => ids.includes(ref.id))?.files ?? [];
  let known = named === undefined ? [] : [named];
  let copies: Promise<BackupFile[][]> | undefined;
  let hasOnlyCopies = false;
  let rivals: string | undefined;

  function sourceOf(file: BackupFile): BackupSource {
    const { location, manifest } = file;
    const openData = dataNextTo(file.path, file.hasHiddenData && manifest);
    if (location === undefined) {
      const onDamage =
        backupFolder &&
        ((damage: ErrorInfo) => recordLocalDamage(backupFolder, file, damage, context));
      return { ...folderSource(reader, file), inFolder: file, onDamage, openData };
    }
    const inFolder = known.filter((one) => one.location === undefined);
    const recordedIn = inFolder.find((one) => one.manifest.id === manifest.id) ?? inFolder[0];
    const source = {
      name: manifest.file,
      size: manifest.bytes,
      // A copy may still be in the folder with the cluster's previous name.
      backup: { ...file, manifest: { ...manifest, cluster: cluster ?? manifest.cluster } },
      copy: location,
      inFolder: recordedIn,
      rivals: recordedIn === undefined ? rivals : undefined,
      open: () => openCopy(location, file),
    };
    const onDamage = (damage: ErrorInfo) =>
      recordCopyResult(
        source,
        verificationOfDamage(damage, context.clock.now()),
        backupFolder,
        context,
      );
    return { ...source, onDamage, openData };
  }

  async function* usable(): AsyncGenerator<BackupSource> {
    const seen = new Set<string>();
    function* unseen(files: readonly BackupFile[]) {
      for (const file of files.filter(isUsableFile)) {
        if (seen.has(file.path)) continue;
        seen.add(file.path);
        yield sourceOf(file);
      }
    }
    if (named !== undefined) yield* unseen([named]);
    const all = await own.all();
    hasOnlyCopies = all.length === 0;
    known = filesOfState(all);
    yield* unseen(known);
    if (cluster === undefined) return;
    const recorded = known.flatMap(({ manifest }) => manifest.copies?.map(({ at }) => at) ?? []);
    const locations = new Set([...recorded, ...(ref.locations ?? [])]);
    locations.delete(ref.backupFolder);
    const renames =
      backupFolder !== undefined && folderError === undefined
        ? await knownRenames(backupFolder, cluster).catch(() => [])
        : [];
    const request = { cluster, inFolder: all, renames };
    copies ??= Promise.all(Array.from(locations, (at) => listCopiesAt(at, request, context)));
    const listed = (await copies).flat();
    const line = recoverableLines(listed).find((files) => files.flatMap(idsOf).includes(ref.id));
    rivals = rivalsText(cluster, line ?? []);
    known = filesOfState([...all, ...listed]);
    yield* unseen(known);
  }

  function lastResort(): BackupSource {
    const file = known.find(({ state }) => state === 'present') ?? known[0];
    if (file !== undefined) return sourceOf(file);
    if (folderError instanceof Error) throw folderError;
    throw coreErrors.unknownBackup({
      message: `There is no backup ${ref.id} in the backup folder ${ref.backupFolder}.`,
    });
  }

  async function any(): Promise<BackupSource> {
    if (named !== undefined) return sourceOf(named);
    for await (const source of usable()) return source;
    return lastResort();
  }

  return {
    reader,
    backupFolder,
    named: named && sourceOf(named),
    hasOnlyCopies: () => hasOnlyCopies,
    usable,
    lastResort,
    any,
  };
}

/** Finds the file with the reference's ID. The other files of its cluster are listed only on demand. */
async function listOwnFiles(
  { backupFolder: address, id, cluster }: BackupRef,
  reader: BackupReader,
): Promise<{ named: BackupFile | undefined; all: () => Promise<BackupFile[]> }> {
  const isLocation = isRemote(address);
  const found = isLocation ? undefined : await reader.get(id);
  if (found) return { named: found, all: () => reader.list(found.manifest.cluster) };
  const listed = isLocation
    ? (await reader.list()).map((file) => ({ ...file, location: address }))
    : await reader.list(cluster);
  const named =
    listed.find(({ manifest }) => manifest.id === id) ??
    listed.find((file) => idsOf(file).includes(id));
  const name = named?.manifest.cluster ?? cluster;
  const all = listed.filter(({ manifest }) => manifest.cluster === name);
  return { named, all: () => Promise.resolve(all) };
}

/** A copy with an unreadable manifest counts too, because it can be compared with the manifest in the backup folder. */
async function listCopiesAt(
  location: string,
  known: { cluster: string; inFolder: readonly BackupFile[]; renames: readonly ClusterRename[] },
  { signal, log }: ReadingContext,
): Promise<BackupFile[]> {
  const { cluster, inFolder } = known;
  try {
    const request = { ...known, isNeeded: true };
    const { files, problems } = await listLocation(location, request, signal);
    const unreadable = new Set(problems.map(({ path }) => path));
    const assumed = inFolder.flatMap((file) => {
      const { verification: _, ...manifest } = manifestAt(location, file.manifest);
      const path = joinAddress(location, `${cluster}/${copyName(manifest)}`);
      return unreadable.has(path) ? { manifest, path, state: 'present' as const } : [];
    });
    return [...files, ...assumed].map((file) => asCopyAt(location, file, inFolder));
  } catch (error) {
    throwIfCancelled(signal);
    const { message, code } = toErrorInfo(error);
    log.warn(`The copies at ${locationText(location)} can't be used: ${message} [${code}]`);
    return [];
  }
}

/** Opens the bytes of a listed copy. The connection is closed with the stream. */
export async function openCopy(location: string, backup: BackupFile): Promise<Readable> {
  const store = withCopyTimeouts(await openCopyLocation(location), locationText(location));
  try {
    const copy = { name: nameInAddress(location, backup.path), backup };
    return (await readCopy(store, copy, new AbortController().signal)).once('close', () =>
      store.close(),
    );
  } catch (error) {
    store.close();
    throw error;
  }
}
