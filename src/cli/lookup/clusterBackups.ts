import { existsSync } from 'node:fs';
import type { ListedCluster } from '../../runtime/cluster/clusterBackups';
import type { BackupList, BackupSources, LocationsToList } from '../../core/backups/backupList';
import { hasCode, toErrorInfo } from '../../core/errors';
import type { Cli } from '../cli';

export interface ListOptions {
  locations: LocationsToList;
  /** Waits longer for the locations, because the answer depends on them. */
  isPatient?: boolean;
  /** Changes nothing in the backup folder. */
  skipImport?: boolean;
  /** Without it, backups on the platform are left out. */
  listPlatform?: BackupSources['listPlatform'];
}

/**
 * Lists a cluster's backups, after importing the files that were put into its backup folder by hand. What can't be read
 * or imported is named in the result.
 *
 * @throws `core.cancelled`
 */
export async function listBackupsOf(
  cli: Cli,
  cluster: ListedCluster,
  { locations, isPatient = false, skipImport, listPlatform }: ListOptions,
): Promise<BackupList> {
  if (!skipImport) await importWaitingFiles(cli, cluster.backupFolder);
  const { backupsOfCluster } = await import('../../runtime/cluster/clusterBackups');
  return backupsOfCluster(cluster, locations, cli.context, {
    backupFolder: await cli.services.openFolder(cluster.backupFolder, cli.context.log),
    listPlatform,
    async listLocation(at, { isNeeded, ...known }) {
      const { unreachable } = memoryOf(cli);
      if (unreachable.has(at)) throw unreachable.get(at);
      const { listLocation } = await import('../../runtime/storage/listLocation');
      const request = { cluster: cluster.name, ...known, isNeeded: isNeeded || isPatient };
      return listLocation(at, request, cli.context.signal).catch((error: unknown) => {
        if (hasCode(error, 'copies.unreachable')) unreachable.set(at, error);
        throw error;
      });
    },
  });
}

/** What a command does only once: importing into a backup folder, and waiting for a location that does not respond. */
interface Memory {
  imports: Map<string, Promise<void>>;
  unreachable: Map<string, unknown>;
}

const memories = new WeakMap<Cli['context'], Memory>();

function memoryOf({ context }: Cli): Memory {
  const memory = memories.get(context) ?? { imports: new Map(), unreachable: new Map() };
  memories.set(context, memory);
  return memory;
}

/** Imports the files that were put into a backup folder by hand, and cleans up after crashes. Once for each command. */
export function importWaitingFiles(cli: Cli, folder: string): Promise<void> {
  const { imports } = memoryOf(cli);
  const importing = imports.get(folder) ?? cleanUpAndImport(cli, folder);
  imports.set(folder, importing);
  return importing;
}

/** A failure is only a warning, because the backup folder can still be listed. */
async function cleanUpAndImport(cli: Cli, folder: string): Promise<void> {
  if (!existsSync(folder)) return;
  const clusters = (await cli.configuration()).clusters
    .filter(({ backupFolder }) => backupFolder === folder)
    .map(({ name, system }) => ({ name, system }));
  try {
    const backupFolder = await cli.services.openFolder(folder, cli.context.log);
    await backupFolder.cleanUp();
    // Loading the operations takes longer than listing a small backup folder.
    if ((await backupFolder.findUnmanagedFiles()).length === 0) return;
    const operations = await cli.operations();
    const params = { backupFolder: folder, clusters };
    const { adopted } = await operations.cleanUpBackupFolder(params, cli.context);
    cli.out.clearProgress();
    for (const path of adopted) cli.out.note(`Imported ${path}.`);
  } catch (error) {
    const info = toErrorInfo(error);
    if (info.category === 'cancelled') throw error;
    cli.out.warn(`${info.message} [${info.code}]`);
  }
}
