// Loaded together on first use, so that they do not slow down activation.
export { systems } from '../../systems/registry';
export { readConfigFile } from '../../runtime/setup/configFiles';
export { migrateFromSnap } from '../../runtime/storage/snapMigration';
export { moveBackups } from '../../runtime/storage/moveBackups';
export { resolveCluster } from '../../runtime/cluster/resolvedCluster';
export { backupFolderOptions } from '../../runtime/storage/backupFolderOptions';
export { openBackupFolder } from '../../backupFolder/backupFolder';
export { backupsOfCluster } from '../../runtime/cluster/clusterBackups';
export { dependsOnPlatform, judgedCluster } from '../../runtime/cluster/verdictSources';
export { readObservations } from '../../runtime/cluster/observations';
export { backupFolderErrors } from '../../backupFolder/errors';
