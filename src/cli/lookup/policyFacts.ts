import { isVerificationOverdue } from '../../core/schedule/verificationDue';
import type { PolicyFacts } from '../../sheets/backup';
import type { Cli } from '../cli';
import type { ClusterBackups } from './lookupTypes';
import { decideInStorages, deletableStorages } from '../../core/policy/prunedStorages';

/**
 * Returns the policy's decisions about the backups in backup folders, by ID. Skips clusters without a policy, and those
 * whose policy applies only to backups on the platform.
 */
export async function loadPolicyFacts(
  cli: Cli,
  lists: readonly ClusterBackups[],
): Promise<Map<string, PolicyFacts>> {
  const facts = new Map<string, PolicyFacts>();
  const now = cli.services.clock.now();
  for (const list of lists) {
    const { system, policy } = list.cluster;
    const definition = policy && (await cli.services.system(system));
    if (policy === undefined || definition === undefined) continue;
    const backups = list.backups.filter(({ copyOnly }) => copyOnly === undefined);
    const storages = deletableStorages(definition, policy);
    decideInStorages(storages, backups, now).decisions.forEach(({ id, keep, keptBy, why }, at) => {
      const backup = backups[at];
      const checkOverdue =
        backup !== undefined &&
        policy.verify !== undefined &&
        isVerificationOverdue(policy.verify, backup, now);
      facts.set(id, { keep, holds: keptBy, why, checkOverdue });
    });
  }
  return facts;
}
