import { messageOf, throwIfCancelled } from '../../core/errors';
import type { Encryptor, Log, ClusterDependencies } from '../../core/ports';
import { openBackupFolder } from '../../backupFolder/backupFolder';
import { withPreviousPassphrases } from '../secrets/previousPassphrases';
import { formatOfSystem, withWalkSettings } from './sourceFormat';
import type { ResolvedCluster } from './resolvedCluster';
import { type AdapterEnvironment, withAdapter } from './withAdapter';
import { backupFolderOptions } from '../storage/backupFolderOptions';
import { locationsOf, locationText } from '../../core/copies/copyAddress';
import { isWholeBackup, otherLineText, sortCopies } from '../../core/backups/ownLine';

/** Returns the encryptor, whose large library is loaded only now. It also decrypts with previous passphrases. */
export async function loadEncryptor(): Promise<Encryptor> {
  const { createEncryptor } = await import('../../openpgp/encryptor');
  return withPreviousPassphrases(createEncryptor());
}

/** Builds the `deps` that the core's operations take, passes them to `run`, and closes the cluster's connections afterwards. */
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
      // The Docker engine for rehearsals also runs the temporary servers from which single tables are read.
      const host = cluster.config?.policy?.rehearse?.host;
      deps.databaseHost = { cluster: { name, system, connection, host }, env, state };
      // Plans keep encrypted tables on disk for their restores. A plan that was never carried out leaves them behind.
      const { SealedFolders } = await import('../../host/state/sealedFiles');
      await new SealedFolders(state).deleteExpired();
    }
    return run(deps);
  });
}

/** Returns the part of `deps` that needs no connection to the cluster: its backup folder, encryption and copies. */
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
      const inFolder = await backupFolder.list(name);
      const { own, offered, others } = await sortCopies(backupFolder, name, inFolder, files);
      // A location can have the copies of several machines. If this machine has none of its `own` yet, it may be the
      // replacement of a lost machine, whose copies are `offered`. All `others` belong to a different cluster with this name.
      const expected = own.some(isWholeBackup) ? own : offered;
      return { files: own, expected, others: others.map(otherLineText), unknown };
    },
    withLocation: async (at, work) => {
      const { withLocationReader } = await import('../storage/copyLocation');
      return withLocationReader(at, log, work);
    },
  } satisfies Partial<ClusterDependencies>;
}

/** Lists the cluster's copies at all its locations. `unknown` has a sentence for each location that may have more. */
async function listAllCopies({ config }: ResolvedCluster, log: Log, signal: AbortSignal) {
  const locations = config === undefined ? [] : locationsOf(config);
  const unknown: string[] = [];
  if (config === undefined || locations.length === 0) return { files: [], unknown };
  const { listLocation } = await import('../storage/listLocation');
  // `isNeeded` gives a slow location more time.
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
