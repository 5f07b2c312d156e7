import type { ErrorInfo } from '../core/errors';
import type { SystemDefinition } from '../core/ports';
import type { ClusterEntry } from '../app/clusterEntry';

/** Returns the terms for a system's files in the vault, or undefined if the system stores none there. */
export function vaultLabels({
  format,
  capabilities: { exports },
}: Pick<SystemDefinition, 'format' | 'capabilities'>):
  { title: string; plural: string; heading: string } | undefined {
  if (format === undefined) return undefined;
  if (exports === undefined) return { title: 'Backup', plural: 'Backups', heading: 'Backups' };
  // The system also has backups on its platform, so the heading must name the vault.
  return { ...exports, heading: `${exports.plural} in the Vault` };
}

/** Returns a row's label for a vault that can't be read, and whose contents are therefore unknown. */
export function vaultErrorLabel({ code }: Pick<ErrorInfo, 'code'>): string {
  return code === 'vault.notMounted' ? 'vault not found' : 'vault not readable';
}

type VaultListing = Pick<ClusterEntry, 'backups' | 'vaultError' | 'vaultProblems'>;

/** Whether a cluster may have backups although none is listed, because its vault or its manifests can't be read. */
export function isBackupCountUnknown({
  backups,
  vaultError,
  vaultProblems,
}: VaultListing): boolean {
  return backups.length === 0 && (vaultError !== undefined || vaultProblems.length > 0);
}

/** Formats the number of a cluster's backups in its vault. */
export function backupCountText(entry: VaultListing): string {
  return isBackupCountUnknown(entry) ? 'unknown' : String(entry.backups.length);
}

/** Whether the system's files in the vault are backups that can be restored. */
export function restoresFromVault({ format, capabilities }: SystemDefinition): boolean {
  return format !== undefined && capabilities.exports === undefined;
}
