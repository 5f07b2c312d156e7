import { isHostedMode } from '../../core/policy/hostedPolicy';
import { toPolicyBackup } from '../../core/policy/policyBackup';
import { decideRetention } from '../../core/retention/decide';
import { isVerificationOverdue } from '../../core/schedule/verificationDue';
import type { PolicyFacts } from '../../sheets/backup';
import type { FoundBackup } from './folderBackups';
import type { Cli } from '../cli';

/**
 * Returns the policy's decisions by backup ID. Skips clusters without a policy, and those whose policy applies to
 * backups on the platform.
 */
export async function loadPolicyFacts(
  cli: Cli,
  found: readonly FoundBackup[],
): Promise<Map<string, PolicyFacts>> {
  const facts = new Map<string, PolicyFacts>();
  const now = cli.services.clock.now();
  const systems = await cli.services.systems();
  const { clusters } = await cli.configuration();
  for (const { name, backupFolder, system, policy } of clusters) {
    const definition = systems.find(({ id }) => id === system);
    if (policy === undefined || definition === undefined) continue;
    if (isHostedMode({ definition }, policy.mode)) continue;
    const belongsToCluster = (one: FoundBackup) =>
      one.backupFolder === backupFolder && one.backup.manifest.cluster === name;
    const backups = found.filter(belongsToCluster).map(({ backup }) => toPolicyBackup(backup));
    decideRetention(policy, backups, now).decisions.forEach(({ id, keep, keptBy, why }, at) => {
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
