import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';
import { Readable } from 'node:stream';
import { configErrors } from '../../core/config/configErrors';
import { openWalker } from '../../core/contents/checkedWalk';
import { coreErrors, messageOf, throwIfCancelled } from '../../core/errors';
import { TABLES_FORMAT } from '../../core/model/dumpId';
import type { HostedRef } from '../../core/model/model';
import type { RunContext } from '../../core/model/run';
import { readStart } from '../../core/util/chunks';
import { openPlain, type StoredSource } from '../../core/operations/storedSource';
import type {
  Encryptor,
  Log,
  SnapshotFormat,
  SystemDefinition,
  ClusterDependencies,
} from '../../core/ports';
import { openBackupFolder } from '../../backupFolder/backupFolder';
import { readManifestOfFile } from '../../backupFolder/manifestReader';
import { userFolders } from '../../host/environment/userFolders';
import { dataNextTo } from '../storage/dataOfSource';
import { STDIN, stdinSource } from '../storage/stdinSource';
import { withPreviousPassphrases } from '../secrets/previousPassphrases';
import type { ResolvedCluster } from './resolvedCluster';
import { type AdapterEnvironment, withAdapter } from './withAdapter';
import { openEncryptedTempFile } from '../../host/state/encryptedTempFile';
import { backupFolderOptions } from '../storage/backupFolderOptions';
import { enforceMinimumRate } from '../../backupFolder/reader';
import { withFileTimeout } from '../../host/fs/smallFile';
import { locationsOf, locationText } from '../../core/copies/copyAddress';
import { isWholeBackup, otherLineText, sortCopies } from '../../core/backups/ownLine';

/** Large reads need fewer turns of the event loop. */
const READ_CHUNK_BYTES = 1 << 20;

/** A reference to a stored backup, a file, or a backup on the platform. */
export type SourceRef =
  BackupRef | { kind: 'file'; path: string } | ({ kind: 'hosted' } & HostedRef);

/** Leads to all files of one state: those in the backup folder, then the copies. */
export interface BackupRef {
  kind: 'backup';
  /** A backup folder, or the address of a location. */
  backupFolder: string;
  /** Any ID that the backup has had. */
  id: string;
  /** The cluster's name, which is needed to find a backup that exists only as a copy. */
  cluster?: string;
  /** The addresses of the configured locations. Those that the manifests record are tried too. */
  locations?: readonly string[];
}

/** Loads the encryptor on first use. It also decrypts with previous passphrases. */
export async function loadEncryptor(): Promise<Encryptor> {
  const { createEncryptor } = await import('../../openpgp/encryptor');
  return withPreviousPassphrases(createEncryptor());
}

/** Runs work with a cluster's parts, and closes its connections afterwards. */
export function withClusterDependencies<T>(
  cluster: ResolvedCluster,
  { env, state }: AdapterEnvironment,
  log: Log,
  run: (deps: ClusterDependencies) => Promise<T>,
): Promise<T> {
  return withAdapter(cluster, { env, state }, async (adapter, definition) => {
    const deps: ClusterDependencies = {
      ...(await storageDependencies(cluster, log)),
      definition,
      adapter,
      format: withWalkSettings(await formatOfSystem(definition), { env, state }),
    };
    if (definition.capabilities.incremental === true) {
      const { ClusterRepositories } = await import('../../restic/clusterRepositories');
      deps.repositories = new ClusterRepositories(deps, state);
    }
    if (definition.loadDatabases) {
      const { name, system, connection } = cluster.connected;
      const host = cluster.config?.policy?.drill?.host;
      deps.databaseHost = { cluster: { name, system, connection, host }, env, state };
      const { SealedFolders } = await import('../../host/state/sealedFiles');
      await new SealedFolders(state).deleteExpired();
    }
    return run(deps);
  });
}

/** The parts that need no connection to the cluster. */
export async function storageDependencies(cluster: ResolvedCluster, log: Log) {
  const backupFolder = openBackupFolder(backupFolderOptions(cluster.backupFolder, log));
  return {
    name: cluster.connected.name,
    backupFolder,
    encryptor: await loadEncryptor(),
    encryption: cluster.encryption,
    decryption: cluster.decryption,
    listCopies: async (signal) => {
      const { name } = cluster.connected;
      const { files, unknown } = await listAllCopies(cluster, log, signal);
      const { own, offered, others } = await sortCopies(
        backupFolder,
        name,
        await backupFolder.list(name),
        files,
      );
      const expected = own.some(isWholeBackup) ? own : offered;
      return { files: own, expected, others: others.map(otherLineText), unknown };
    },
    withLocation: async (at, work) =>
      (await import('../storage/copyLocation')).withCopiesAsBackupFolder(at, log, work),
  } satisfies Partial<ClusterDependencies>;
}

async function listAllCopies({ config }: ResolvedCluster, log: Log, signal: AbortSignal) {
  const locations = config === undefined ? [] : locationsOf(config);
  const unknown: string[] = [];
  if (config === undefined || locations.length === 0) return { files: [], unknown };
  const { listLocation } = await import('../storage/listLocation');
  const request = { cluster: config.name, inFolder: [], isNeeded: true };
  const lists = locations.map((address) =>
    listLocation(address, request, signal).then(
      ({ files, problems: [problem] }) => {
        if (problem !== undefined) unknown.push(problem.error.message);
        return files.map((file) => ({ ...file, location: address }));
      },
      (error: unknown) => {
        throwIfCancelled(signal);
        log.info(`The copies at ${locationText(address)} are not known: ${messageOf(error)}`);
        unknown.push(messageOf(error));
        return [];
      },
    ),
  );
  return { files: (await Promise.all(lists)).flat(), unknown };
}

/**
 * Returns the format of a system's backups, or a placeholder that throws if the system stores none in a backup folder.
 */
async function formatOfSystem({ title, format }: SystemDefinition): Promise<SnapshotFormat> {
  if (format !== undefined) return format.load(() => import('../../systems/formats'));
  return {
    id: 'none',
    title,
    checker: () => {
      throw coreErrors.unsupported({
        message: `Backups of ${title} are stored on the platform, not in a backup folder.`,
      });
    },
  };
}

/** Opens any file as a source. */
export async function openFileSource(path: string): Promise<StoredSource> {
  if (path === STDIN) return stdinSource();
  let size: number;
  try {
    const info = await withFileTimeout(path, () => stat(path));
    if (!info.isFile()) throw new Error('Not a regular file.');
    size = info.size;
  } catch (cause) {
    throw configErrors.unreadable({ message: `The file ${path} can't be read.`, cause });
  }
  async function* read() {
    yield* enforceMinimumRate<Buffer>(
      path,
      createReadStream(path, { highWaterMark: READ_CHUNK_BYTES }),
    );
  }
  const manifest = await readManifestOfFile(path);
  return {
    name: basename(path),
    path: resolve(path),
    size,
    ...(manifest?.bytes === size ? { manifest } : { outdatedManifest: manifest }),
    open: () => Promise.resolve(Readable.from(read(), { highWaterMark: 1 })),
    openData: dataNextTo(path),
  };
}

/**
 * Returns the format of a source. The manifest decides; without one, the bytes, then the file name, then the `system`
 * parameter.
 */
export async function formatOfSource(
  source: StoredSource,
  system?: string,
): Promise<SnapshotFormat> {
  const { defaultFormatId, formatById, formatOfFile } = await import('../../systems/formats');
  const { autoDetectingFormat } = await import('../../systems/formatDetection');
  // A backup that was overwritten with a file of another format must not pass as intact.
  const stated = (source.backup?.manifest ?? source.outdatedManifest)?.format;
  const format = await formatById(
    stated ?? formatOfFile(source.name, system) ?? system ?? defaultFormatId,
  );
  const { env } = process;
  return withWalkSettings(stated === undefined ? autoDetectingFormat(format) : format, {
    env,
    state: userFolders(env).state,
  });
}

/** Returns the format in which a cluster reads the source of a restore. */
export async function formatToRestore(
  source: StoredSource,
  deps: ClusterDependencies,
  context: RunContext,
): Promise<SnapshotFormat> {
  const { definition } = deps;
  if (definition.capabilities.otherFormats !== undefined)
    return formatOfSource(source, deps.format.id);
  const { diagnosingFormat } = await import('../../systems/formatDetection');
  const format = source.backup === undefined ? diagnosingFormat(deps.format) : deps.format;
  if (definition.loadDatabases === undefined) return format;
  const { detectFileKind, formatById, formatOfFile } = await import('../../systems/formats');
  const stated = source.backup?.manifest.format ?? formatOfFile(source.name);
  const id = stated ?? detectFileKind(await plainStartOf(source, deps, context)).id;
  return id === TABLES_FORMAT ? formatById(id) : format;
}

/** The verification meets any failure again, and reports it. */
async function plainStartOf(
  source: StoredSource,
  { encryptor, decryption }: ClusterDependencies,
  context: RunContext,
): Promise<Buffer> {
  return openPlain(source, encryptor, decryption, { ...context, progress: () => undefined }, '')
    .then(({ stream }) => readStart(stream, 512))
    .catch(() => Buffer.alloc(0));
}

function withWalkSettings(
  format: SnapshotFormat,
  { env, state }: AdapterEnvironment,
): SnapshotFormat {
  if (format.walker === undefined) return format;
  const openTempFile = () => openEncryptedTempFile(join(state, 'scratch'));
  return { ...format, walker: (visitor) => openWalker(format, visitor, { env, openTempFile }) };
}
