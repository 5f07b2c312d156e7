// Loaded together on first use, so that they do not slow down activation.
export { systems } from '../../systems/registry';
export { readConfigFile } from '../../app/configFiles';
export { migrateFromSnap } from '../../app/leaveSnap';
export { moveBackups } from '../../app/moveBackups';
export { resolveCluster } from '../../app/resolvedCluster';
export { vaultOptions } from '../../app/vaultOptions';
export { openFolderVault } from '../../vault/folderVault';
