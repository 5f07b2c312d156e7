// The checks and the work behind a new name or backup folder of a cluster.
import { openBackupFolder } from '../../backupFolder/backupFolder';
import { assertNoOtherFiles, moveCluster } from '../../backupFolder/moveCluster';
import { whileUnused } from '../../backupFolder/renameCluster';
import type { ClusterConfig } from '../../core/config/parse';
import { isRemote, locationsOf } from '../../core/copies/copyAddress';
import type { Log, RunContext } from '../../core/ports';
import { isInside, samePath } from '../../core/util/paths';
import { findInstalledAgent } from '../../host/environment/installedAgent';
import type { UserFolders } from '../../host/environment/userFolders';
import { lacksMount } from '../../host/fs/disks';
import { backupFolderErrors } from '../../host/fs/errors';
import { systemdWord } from '../../text/escape';
import { readConfigFile } from './configFiles';
import { followRenames, otherFileWith } from './followRenames';
import { backupFolderOptions } from '../storage/backupFolderOptions';
import { openKnownBackupFolders } from '../storage/knownBackupFolders';
import { testWritingInFolder } from '../storage/testWriting';

function moveOf({ name, backupFolder }: ClusterConfig, to: string, folders: UserFolders, log: Log) {
  const open = (folder: string) => openBackupFolder(backupFolderOptions(folder, log, folders));
  return { cluster: name, from: open(backupFolder), to: open(to) };
}

/** Changes nothing. @param isNew the cluster is not added yet, so it has no backups to move */
export async function testBackupFolder(
  { config, folder, isNew }: { config: ClusterConfig; folder: string; isNew: boolean },
  folders: UserFolders,
  log: Log,
): Promise<void> {
  const used = locationsOf(config).filter((location) => !isRemote(location));
  const overlapping = (isNew ? used : [...used, config.backupFolder]).find(
    (other) => samePath(other, folder) || isInside(other, folder) || isInside(folder, other),
  );
  if (overlapping !== undefined) {
    throw backupFolderErrors.badRequest({
      message: `${folder} overlaps with ${overlapping}, where backups or copies of "${config.name}" are stored.`,
      next: 'Choose a separate folder.',
    });
  }
  if (await lacksMount(folder)) {
    throw backupFolderErrors.badRequest({
      message: `${folder} seems to be on a disk or share that is not mounted.`,
      next: 'Mount it, or create the folder, and try again.',
    });
  }
  await testWritingInFolder(folder);
  if (isNew) return;
  await assertOnlyFile(config, folders);
  await assertSchedulesMayWrite(config, folder, folders);
  await assertNoOtherFiles(moveOf(config, folder, folders, log));
}

/** See `moveCluster`. */
export async function moveToFolder(
  {
    config,
    to,
    switchOver,
  }: { config: ClusterConfig; to: string; switchOver: () => Promise<void> },
  folders: UserFolders,
  context: RunContext,
): Promise<void> {
  await testBackupFolder({ config, folder: to, isNew: false }, folders, context.log);
  const move = moveOf(config, to, folders, context.log);
  await move.to.begin();
  // The copies name the folder that they were made from, which tells them from another cluster's.
  const known = openKnownBackupFolders(folders.state);
  const { folderIds } = await move.from.records.lineage.read(config.name);
  const ownIds = await known.ids(to);
  for (const id of [...folderIds, ...ownIds.toReversed()]) await known.remember(to, id);
  await moveCluster(move, locationsOf(config), switchOver, context);
}

/** Refuses a rename whose backups could not follow, and records the entry by which the new name is recognized. */
export async function prepareRename(config: ClusterConfig, folders: UserFolders, log: Log) {
  const { name, file, backupFolder } = config;
  await followRenamesIn(file, folders, log);
  await assertOnlyFile(config, folders);
  const folder = openBackupFolder(backupFolderOptions(backupFolder, log, folders));
  if ((await folder.clusters()).includes(name))
    await whileUnused(folder, name, 'rename', locationsOf(config), () => Promise.resolve());
}

/** See `followRenames`. */
export async function followRenamesIn(file: string, folders: UserFolders, log: Log) {
  const parsed = await readConfigFile(file, folders.backupFolder);
  return parsed !== undefined && followRenames(parsed, folders, log);
}

/** A system unit names the folders that its service may write to. */
async function assertSchedulesMayWrite(
  { file }: ClusterConfig,
  folder: string,
  folders: UserFolders,
) {
  const machine = { userConfigFile: folders.configFile, env: process.env };
  const lines = (await findInstalledAgent(file, machine))?.definition.split('\n') ?? [];
  const allowed = `ReadWritePaths=${systemdWord(`-${folder}`)}`;
  if (!lines.includes('ProtectSystem=strict') || lines.includes(allowed)) return;
  throw backupFolderErrors.badRequest({
    message: `The systemd service of the schedules may not write to ${folder}.`,
    next: 'Stop the schedules, move the backups, and start the schedules again.',
  });
}

async function assertOnlyFile({ name, file, backupFolder }: ClusterConfig, folders: UserFolders) {
  const other = await otherFileWith(name, backupFolder, file, folders);
  if (other === undefined) return;
  throw backupFolderErrors.badRequest({
    message: `${other} also uses the backups of "${name}", and would no longer find them.`,
    next: `Remove "${name}" from that file first.`,
  });
}
