import { existsSync } from 'node:fs';
import type { BackupList, LocationsToList } from '../../core/backups/backupList';
import type { ClusterConfig } from '../../core/config/parse';
import { toErrorInfo } from '../../core/errors';
import { isHostedMode } from '../../core/policy/hostedPolicy';
import type { Cli } from '../cli';
import { listPlatformInTime } from './hostedBackups';

export interface ListOptions {
  locations: LocationsToList;
  /** Includes the platform, if the cluster's backups are made there. It never prompts for a secret. */
  platform?: boolean;
  /** How long the platform may take. */
  platformTimeoutMs?: number;
}

/**
 * Lists a cluster's backups, after importing the files that were put into its backup folder by hand. What can't be read
 * or imported is named in the result.
 *
 * @throws `core.cancelled`
 */
export async function listBackupsOf(
  cli: Cli,
  cluster: ClusterConfig,
  { locations, platform = false, platformTimeoutMs }: ListOptions,
): Promise<BackupList> {
  await importWaitingFiles(cli, cluster.backupFolder);
  const definition = (await cli.services.systems()).find(({ id }) => id === cluster.system);
  const listPlatform =
    platform && definition !== undefined && isHostedMode({ definition }, cluster.policy?.mode)
      ? () => listPlatformInTime(cli, cluster, platformTimeoutMs)
      : undefined;
  const { backupsOfCluster } = await import('../../app/clusterBackups');
  const backupFolder = await cli.services.openFolderOrCopies(cluster.backupFolder, cli.context.log);
  return backupsOfCluster(cluster, locations, cli.context, { backupFolder, listPlatform });
}

/** The imports of each invocation, by backup folder. */
const imports = new WeakMap<Cli['context'], Map<string, Promise<void>>>();

/** Imports the files that were put into a backup folder by hand, and cleans up after crashes. Once for each command. */
export function importWaitingFiles(cli: Cli, folder: string): Promise<void> {
  const started = imports.get(cli.context) ?? new Map<string, Promise<void>>();
  const importing = started.get(folder) ?? cleanUpAndImport(cli, folder);
  imports.set(cli.context, started.set(folder, importing));
  return importing;
}

/** A failure is only a warning, because the backup folder can still be listed. */
async function cleanUpAndImport(cli: Cli, folder: string): Promise<void> {
  if (!existsSync(folder)) return;
  const clusters = (await cli.configuration()).clusters
    .filter(({ backupFolder }) => backupFolder === folder)
    .map(({ name, system }) => ({ name, system }));
  try {
    const backupFolder = await cli.services.openFolderOrCopies(folder, cli.context.log);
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
