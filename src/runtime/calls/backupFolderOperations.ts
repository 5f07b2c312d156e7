import { dirname, join } from 'node:path';
import { createHash } from 'node:crypto';
import { importFile, type ImportOptions } from '../../core/operations/import/importFile';
import { filesToImport } from '../../core/operations/import/renamedFiles';
import type { StoredSource } from '../../core/operations/storedSource';
import { runWithLock } from '../../core/operations/optionalWrite';
import { clusterOfFolder } from '../../core/util/paths';
import type { DecryptionSecrets, RunContext } from '../../core/ports';
import { backupFolderError, backupFolderErrors } from '../../host/fs/errors';
import { openBackupFolder } from '../../backupFolder/backupFolder';
import { isPlainName, isReservedName, MANIFEST_SUFFIX } from '../../backupFolder/names';
import { rm, open, rename } from '../../host/fs/retryingFs';
import { exists } from '../../backupFolder/writer';
import { loadSystem } from '../../systems/catalog';
import { loadEncryptor } from '../cluster/createClusterDependencies';
import type { BackupRef } from '../storage/sourceRef';
import { openFileSource } from '../storage/fileSource';
import { formatOfSource } from '../cluster/sourceFormat';
import { convertVendorFile } from '../reading/vendorFiles';
import { findBackupFiles } from '../reading/backupFiles';
import { readFiles } from '../reading/readSource';
import { selfContainedExport } from '../reading/selfContained';
import type { Runtime, ActivityParams } from './runtime';
import { backupFolderOptions } from '../storage/backupFolderOptions';
import { throwIfCancelled, toErrorInfo } from '../../core/errors';
import { findWayBack } from '../../core/operations/restore/recordDetails';
import type { BackupFile, Manifest } from '../../core/model/model';
import { isUnsupportedFileCode } from '../../core/backups/otherFiles';
import { verifyErrors } from '../../core/operations/verifySource';
import type { IncrementalData } from '../../core/model/incrementalData';
import { assertDataIn, dataOfEncryptedFile } from '../reading/importGuard';
import { acknowledgePlaces } from '../../core/operations/acknowledgePlaces';
import { type WriteBytes, sendBytes } from './sendBytes';

type ExportParams = ActivityParams &
  Omit<BackupRef, 'kind'> & { to: string | WriteBytes; decryption?: DecryptionSecrets };
type BackupFolderParams = ActivityParams & { backupFolder: string };

/** A cluster that has its backups in a backup folder. */
interface OwningCluster {
  name: string;
  system: string;
}

/** Operations on the files of a backup folder, of any format. */
export function createBackupFolderOperations({ record }: Runtime) {
  return {
    /** Imports files that were put into a backup folder by hand, and cleans up after crashed writers. */
    async cleanUpBackupFolder(
      params: { backupFolder: string; clusters: OwningCluster[] },
      context: RunContext,
    ) {
      const { backupFolder: folder, clusters } = params;
      const backupFolder = openBackupFolder(backupFolderOptions(folder, context.log));
      const removed = await backupFolder.cleanUp();
      const adopted: string[] = [];
      for (const unmanaged of await filesToImport(backupFolder, context)) {
        const only = clusters.length === 1 ? clusters[0] : undefined;
        // A file that belongs to no known cluster is left alone.
        const owner =
          unmanaged.cluster === undefined ? only : clusterOfFolder(clusters, unmanaged.cluster);
        if (owner === undefined) continue;
        const definition = await loadSystem(owner.system);
        if (definition === undefined) continue;
        const { detectOtherFile, detectOtherSnapshot, formatById, formatOfFile } =
          await import('../../systems/formats');
        const { isBackupWithGenericEnding } = await import('../storage/recognizeBackup');
        // A file with a generic name is imported only if its content is a backup.
        const hasKnownEnding = formatOfFile(unmanaged.path) !== undefined;
        if (!hasKnownEnding && !(await isBackupWithGenericEnding(unmanaged.path, definition)))
          continue;
        const skip = (error: unknown) => {
          const { code, message } = toErrorInfo(error);
          if (!isUnsupportedFileCode(code)) throw error;
          context.log.warn(
            `${unmanaged.path} was not imported. ${message} To stop this warning, move the file out of the backup folder.`,
          );
        };
        const { previous } = unmanaged;
        const otherSnapshot = await detectOtherSnapshot(
          unmanaged.path,
          previous?.format ?? definition.format?.id,
        );
        // Such a file stays in the folder, and must not be read and logged as an activity each time.
        const other = previous
          ? undefined
          : (otherSnapshot ?? (await detectOtherFile(unmanaged.path)));
        if (other !== undefined) {
          skip(other);
          continue;
        }
        const source = await openFileSource(unmanaged.path);
        const importOptions = {
          ...(await importOptionsOf(source, owner)),
          // A backup that was overwritten with another type's snapshot is lost, not replaced.
          ...(previous && otherSnapshot && { format: await formatById(previous.format) }),
          previous,
          wasRenamed: unmanaged.wasRenamed,
        };
        const imported = await record(
          { kind: 'adopt', cluster: owner.name, subject: source.name },
          context,
          (c) => importFile(source, unmanaged.path, backupFolder, importOptions, c),
          (backup) => backup.manifest.id,
        ).catch(skip);
        // A file that was only touched keeps its ID, and is not reported as imported.
        if (imported && imported.manifest.id !== unmanaged.previous?.id)
          adopted.push(unmanaged.path);
      }
      return { adopted, removed };
    },

    /**
     * Copies a file into the backup folder and reads it. It becomes a backup of the cluster, even if it is damaged.
     *
     * @throws `vault.exists`, `vault.locked`, and `snapshot.*` if it is no backup
     */
    async importFile(
      params: BackupFolderParams & {
        cluster: OwningCluster;
        path: string;
        decryption?: DecryptionSecrets;
      },
      context: RunContext,
    ) {
      const { activityId, backupFolder: folder, cluster, path } = params;
      const { name } = cluster;
      const backupFolder = openBackupFolder(backupFolderOptions(folder, context.log));
      const source = await openFileSource(path);
      // It would count as the cluster's newest backup.
      if ((await convertVendorFile(source)) !== undefined) {
        const message = `${source.name} has only a part of a cluster, so it can't be imported.`;
        throw backupFolderErrors.badRequest({
          message,
          next: 'Open it or restore from it where it is.',
        });
      }
      if (!isPlainName(source.name) || isReservedName(source.name)) {
        const message = `${JSON.stringify(source.name)} can't be used as a file name in a backup folder.`;
        throw backupFolderErrors.badRequest({ message, next: 'Rename the file first.' });
      }
      const { detectOtherSnapshot } = await import('../../systems/formats');
      const otherSnapshot = await detectOtherSnapshot(
        path,
        (await loadSystem(cluster.system))?.format?.id,
      );
      if (otherSnapshot !== undefined) throw otherSnapshot;
      const target = join(backupFolder.location, name, source.name);
      const copyAndImport = async (c: RunContext) => {
        try {
          if (await exists(target)) {
            const message = `The backup folder of "${name}" already has a file ${source.name}.`;
            const next = 'If this is a different backup, rename the file first.';
            throw backupFolderErrors.exists({ message, next });
          }
          const assertHasData = (data?: IncrementalData) => assertDataIn(dirname(target), data);
          await assertHasData(await dataOfEncryptedFile(source, params.decryption, c));
          await copyAtomically(source, target, c);
          const copied = await openFileSource(target);
          const importing = importFile(
            copied,
            target,
            backupFolder,
            { ...(await importOptionsOf(copied, cluster)), assertHasData },
            c,
          );
          return await importing.catch(async (error: unknown) => {
            if (!(await exists(target + MANIFEST_SUFFIX))) await rm(target, { force: true });
            throw error;
          });
        } catch (error) {
          throw backupFolderError(error, `Copying ${path} into the backup folder`, target, 'write');
        }
      };
      // Without the lock, the partial copy would be deleted as the leftover of a crash.
      const run = async (c: RunContext) =>
        runWithLock(await backupFolder.lock(name, 'adopt'), c, copyAndImport);
      const about = { kind: 'adopt', id: activityId, cluster: name, subject: source.name } as const;
      return record(about, context, run, ({ manifest }) => manifest.id);
    },

    /** Accepts the loss of these backups: they are no longer reported, and the manifests of missing files are deleted. */
    async acknowledgeVanished(
      params: { backupFolder: string; cluster: string; ids: readonly string[] },
      context: RunContext,
    ) {
      const { backupFolder: folder, cluster, ids } = params;
      const backupFolder = openBackupFolder(backupFolderOptions(folder, context.log));
      const files = await backupFolder.list(cluster);
      const vanished = (await backupFolder.records.knownIds.vanished(cluster, files)).map(
        ({ id }) => id,
      );
      const accepted = new Set(ids);
      const missing = files.flatMap(({ manifest: { id }, state }) =>
        state === 'missing' && accepted.has(id) ? id : [],
      );
      for (const id of missing) await backupFolder.remove(id);
      const lost = [...vanished.filter((id) => accepted.has(id)), ...missing];
      if (lost.length > 0) await backupFolder.records.knownIds.acknowledge(cluster, lost);
    },

    /** Returns how to go back to a safety backup, from the record of its restore. */
    async wayBack(
      params: { backupFolder: string; manifest: Manifest; decryption: DecryptionSecrets },
      { log }: RunContext,
    ) {
      const { manifest, decryption } = params;
      const backupFolder = openBackupFolder(backupFolderOptions(params.backupFolder, log));
      const encryptor = await loadEncryptor();
      return findWayBack({ backupFolder, name: manifest.cluster, encryptor, decryption }, manifest);
    },

    /** An empty label removes it. */
    async label(
      { backupFolder, id, label }: { backupFolder: string; id: string; label: string },
      { log }: RunContext,
    ) {
      await openBackupFolder(backupFolderOptions(backupFolder, log)).update(
        id,
        ({ label: _, ...manifest }) => ({ ...manifest, ...(label !== '' && { label }) }),
      );
    },

    /** See `acknowledgePlaces`. */
    acknowledgePlaces(
      {
        backupFolder,
        ...answer
      }: Parameters<typeof acknowledgePlaces>[1] & { backupFolder: string },
      context: RunContext,
    ) {
      const folder = openBackupFolder(backupFolderOptions(backupFolder, context.log));
      return acknowledgePlaces(folder, answer, context);
    },

    /** Copies a backup's file out of the backup folder. An incremental backup gets its data, and needs `decryption`. */
    async exportBackup(
      { activityId, to, decryption = {}, ...ref }: ExportParams,
      context: RunContext,
    ) {
      const files = await findBackupFiles({ ...ref, kind: 'backup' }, context);
      const { cluster, file: subject, id } = (await files.any()).backup.manifest;
      const run = (c: RunContext) =>
        readFiles(files, c, async (stored) => {
          const whole = await selfContainedExport(stored, decryption, c);
          if (whole === undefined) return exportVerified(stored, to, c);
          return copyAtomically(whole, to, { ...c, progress: () => undefined });
        });
      await record({ kind: 'export', id: activityId, cluster, subject }, context, run, () => id);
    },
  };
}

/** Returns the options for importing a file as a backup of this cluster. */
async function importOptionsOf(
  source: StoredSource,
  { name, system }: OwningCluster,
): Promise<ImportOptions> {
  return {
    system,
    cluster: name,
    format: await formatOfSource(source, (await loadSystem(system))?.format?.id),
    encryptor: await loadEncryptor(),
  };
}

/**
 * Copies a backup's file as it is stored, and verifies it against the manifest.
 *
 * @throws `verify.storedHash` if the bytes don't match; no file is left behind
 */
async function exportVerified(
  source: StoredSource & { backup: BackupFile },
  to: string | WriteBytes,
  context: RunContext,
): Promise<void> {
  const { file, sha256 } = source.backup.manifest;
  await copyAtomically(source, to, context, (stored) => {
    if (stored === sha256.stored) return;
    throw verifyErrors.storedHash({
      message: `The SHA-256 of ${file} does not match its manifest. Nothing was copied.`,
    });
  });
}

/**
 * Copies stored bytes to a partial file, syncs it and renames it. Only the owner can read it.
 *
 * @param check receives the SHA-256 before the rename; if it throws, no file is left behind
 */
async function copyAtomically(
  source: StoredSource,
  to: string | WriteBytes,
  context: RunContext,
  check: (sha256: string) => void = () => undefined,
): Promise<void> {
  if (typeof to !== 'string') return sendSource(source, to, context, check);
  const partial = `${to}.partial`;
  const target = await open(partial, 'w', 0o600);
  const hash = createHash('sha256');
  let done = 0;
  try {
    for await (const chunk of (await source.open()) as AsyncIterable<Uint8Array>) {
      throwIfCancelled(context.signal);
      hash.update(chunk);
      await target.writeFile(chunk);
      done += chunk.length;
      context.progress({ phase: 'Copying', done, total: source.size, unit: 'bytes' });
    }
    check(hash.digest('hex'));
    await target.sync();
    await target.close();
    await rename(partial, to);
  } catch (error) {
    await target.close().catch(() => undefined);
    await rm(partial, { force: true });
    throw error;
  }
}

/** The caller discards what it has received if this fails. */
async function sendSource(
  source: StoredSource,
  to: WriteBytes,
  context: RunContext,
  check: (sha256: string) => void,
): Promise<void> {
  const hash = createHash('sha256');
  await sendBytes(to, context, async (write) => {
    for await (const chunk of (await source.open()) as AsyncIterable<Uint8Array>) {
      hash.update(chunk);
      await write(chunk);
    }
  });
  check(hash.digest('hex'));
}
