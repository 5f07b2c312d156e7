// Loaded together on first use, so that they do not slow down activation.
export { systems } from '../../systems/registry';
export { readConfigFile } from '../../app/config/configFiles';
export { migrateFromSnap } from '../../app/environment/snapMigration';
export { moveBackups } from '../../app/moveBackups';
export { resolveCluster } from '../../app/config/resolvedCluster';
export { backupFolderOptions } from '../../app/backupFolderOptions';
export { openBackupFolder } from '../../backupFolder/backupFolder';
export { backupsOfCluster } from '../../app/clusterBackups';
export { dependsOnPlatform, judgedCluster } from '../../app/verdictSources';
