import type { RestoreNeed } from '../../core/model/restoreNeeds';
import { applicableEntries } from '../../core/model/sheet';
import { counted, truncatedListText } from '../../text/figures';
import { usesAutoUnseal, type VaultFacts } from './snapshot/facts';

export const KEYS_NEED = 'hashicorpVault.keys';
export const AUDIT_NEED = 'hashicorpVault.auditDevices';
export const PLUGINS_NEED = 'hashicorpVault.plugins';

/** What a restore needs besides the snapshot. */
export function needsOf(facts: VaultFacts): RestoreNeed[] {
  const { auditId, namespaceSeals, plugins } = facts;
  return applicableEntries<RestoreNeed>([
    keysNeed(facts),
    auditId !== undefined && {
      code: AUDIT_NEED,
      title: 'The files, sockets or syslog of its audit devices',
      detail: `Vault serves no request unless an audit device works, so each server must be able to write to them. ${auditNamesAdvice(facts)}`,
    },
    plugins !== undefined && {
      code: PLUGINS_NEED,
      title: `The programs of its external plugins (${truncatedListText(plugins, 20)})`,
      detail:
        'Their mounts fail unless each server has the same files, with the registered checksums, in its "plugin_directory".',
    },
    namespaceSeals !== undefined && {
      code: 'hashicorpVault.namespaceKeys',
      title: `The unseal keys of ${counted(namespaceSeals, 'namespace')} with a separate seal`,
      detail:
        "The cluster's keys do not open such a namespace. Its owners must keep their keys from the time of the backup, and unseal it after a restore.",
    },
  ]);
}

/** The devices are encrypted, and a rehearsal can't open a snapshot with auto-unseal. */
export function auditNamesAdvice(facts: VaultFacts): string {
  return usesAutoUnseal(facts)
    ? `Only the backup's own cluster names the devices: keep the output of "vault audit list -detailed".`
    : 'A rehearsal with the unseal keys names the devices.';
}

function keysNeed(facts: VaultFacts): RestoreNeed {
  const { sealType = '', threshold, shares } = facts;
  if (usesAutoUnseal(facts)) {
    return {
      code: KEYS_NEED,
      title: `The auto-unseal key in the key service "${sealType}"`,
      detail:
        'Keep the key, and the "seal" block that names it. Recovery keys do not open the backup.',
    };
  }
  const numbers = threshold && shares ? ` (${threshold} of ${shares})` : '';
  return {
    code: KEYS_NEED,
    title: `The unseal keys from the time of the backup${numbers}`,
    detail:
      'Nothing else opens the backup. After a rekey, keep the earlier keys for earlier backups.',
  };
}
