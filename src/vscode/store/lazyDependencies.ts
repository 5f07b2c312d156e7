// Loaded together on first use, so that they do not slow down activation.
export { systems } from '../../systems/registry';
export { readConfigFile } from '../../runtime/setup/configFiles';
export { migrateFromSnap } from '../../runtime/environment/snapMigration';
export { moveBackups } from '../../runtime/moveBackups';
export { resolveCluster } from '../../runtime/setup/resolvedCluster';
export { backupFolderOptions } from '../../runtime/backupFolderOptions';
export { openBackupFolder } from '../../backupFolder/backupFolder';
export { backupsOfCluster } from '../../runtime/clusterBackups';
export { dependsOnPlatform, judgedCluster } from '../../runtime/verdictSources';
