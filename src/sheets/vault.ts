import type { ErrorInfo } from '../core/errors';
import type { SystemDefinition } from '../core/ports';
import type { ClusterEntry } from '../app/clusterEntry';

/** What lies in the vault is called so; undefined where nothing of the system comes into one. */
export function vaultWords({
  format,
  capabilities: { exports },
}: Pick<SystemDefinition, 'format' | 'capabilities'>):
  { title: string; plural: string; heading: string } | undefined {
  if (format === undefined) return undefined;
  if (exports === undefined) return { title: 'Backup', plural: 'Backups', heading: 'Backups' };
  // Beside backups elsewhere: it has to say where it lies.
  return { ...exports, heading: `${exports.plural} in the Vault` };
}

/** What keeps a vault from being read, for a row; what is in it is not known then. */
export function vaultTrouble({ code }: Pick<ErrorInfo, 'code'>): string {
  return code === 'vault.notMounted' ? 'vault not found' : 'vault not readable';
}

type Listed = Pick<ClusterEntry, 'backups' | 'vaultError' | 'vaultProblems'>;

/** Whether a cluster may have backups although none is listed: its vault, or the manifests in it, can't be read. */
export function isUnknown({ backups, vaultError, vaultProblems }: Listed): boolean {
  return backups.length === 0 && (vaultError !== undefined || vaultProblems.length > 0);
}

/** How many backups of a cluster lie in its vault. */
export function backupCount(entry: Listed): string {
  return isUnknown(entry) ? 'unknown' : String(entry.backups.length);
}

/** Whether what lies in the vault is a backup that can be restored. */
export function restoresFromVault({ format, capabilities }: SystemDefinition): boolean {
  return format !== undefined && capabilities.exports === undefined;
}
