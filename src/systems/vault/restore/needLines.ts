import { advise, perCaller } from '../../../core/advice';
import { unlessCancelled } from '../../../core/errors';
import type { PlanLine } from '../../../core/model/plan';
import { applicableLines, blocker, info, warning } from '../../../core/model/planLines';
import type { RunContext, WholeRestoreRequest } from '../../../core/ports';
import type { VaultCluster } from '../api/cluster';
import { readLiveFacts } from '../liveFacts';
import { AUDIT_NEED, auditNamesAdvice, PLUGINS_NEED } from '../needs';
import { type VaultFacts, vaultFactsOf } from '../snapshot/facts';

/** Compares audit devices and plugins with the cluster's. Its snapshot shows them without the "sudo" that their APIs need. */
export async function checkedNeedLines(
  cluster: VaultCluster,
  { content, choices }: WholeRestoreRequest,
  context: RunContext,
): Promise<PlanLine[]> {
  const source = vaultFactsOf(content);
  if (source.auditId === undefined && source.plugins === undefined) return [];
  const live = await readLiveFacts(cluster, context).catch(unlessCancelled((message) => message));
  const registered = typeof live === 'string' ? [] : (live.plugins ?? []);
  return applicableLines(
    source.auditId !== undefined &&
      auditLine(source, live, choices.accept?.includes(AUDIT_NEED) === true),
    source.plugins?.every((name) => registered.includes(name)) &&
      info(
        PLUGINS_NEED,
        "The backup's external plugins are registered in the cluster too",
        'Their checksums are not compared. If a file was replaced since the backup, register the plugin again afterwards, and reload it.',
      ),
  );
}

/** @param live a text says why the cluster's devices are not known */
function auditLine(source: VaultFacts, live: VaultFacts | string, isAccepted: boolean): PlanLine {
  if (typeof live !== 'string' && live.auditId === source.auditId)
    return info(
      AUDIT_NEED,
      'The backup has the audit devices that the cluster uses now',
      'The restore opens their files again. If no device can be opened, for example because its folder has become unusable, the server seals itself.',
    );
  const finding =
    typeof live === 'string'
      ? `The cluster's devices are not known. ${live}`
      : live.auditId === undefined
        ? 'The cluster has none now.'
        : "The cluster's devices were set up separately, or have changed since the backup.";
  const accept = isAccepted ? '' : perCaller(` Then add --accept ${AUDIT_NEED}.`);
  return (isAccepted ? warning : blocker)(
    AUDIT_NEED,
    'The backup has audit devices that may not work in this cluster',
    advise`Check that each server can write to the files, sockets or syslog of the backup's devices.${accept} ${auditNamesAdvice(source)} ${finding} If none of the backup's devices works, Vault serves no request after the restore, and can't restore the safety backup either. If only some fail, their audit records are lost, and only Vault's log shows that.`,
    { acceptable: true },
  );
}
