import { defined } from '../util/defined';
import { newerFirst } from '../backups/backup';
import { isProtection } from '../backups/restorable';
import type { PolicyBackup } from '../backups/policyBackup';
import { type PolicyStatus, policyStatusOf } from '../policy/policyStatus';
import { isVerificationOverdue } from '../schedule/verificationDue';
import type { Failure } from './clusterNotifier';
import type { AgentCluster, AgentClusterState } from './ports';
import { baseOf, storageOf } from '../retention/storage';

/** The part of a cluster's state that is computed from its backups. */
type BackupMetrics = Pick<
  AgentClusterState,
  | 'standing'
  | 'backups'
  | 'bytes'
  | 'newestBytes'
  | 'incomplete'
  | 'damaged'
  | 'checksOverdue'
  | 'oldestCheck'
  | 'lastSuccess'
>;

/** Computes the counts and the status of a cluster's backups. */
export function backupMetricsOf(
  { key, policy, unread }: AgentCluster,
  backups: readonly PolicyBackup[],
  now: Date,
  run: { failure?: Failure; problem?: Failure; running: boolean },
): BackupMetrics {
  const standing = withProblem(policyStatusOf(policy, key, backups, now, run), run.problem, unread);
  const [newest] = backups.filter((one) => isProtection(one) && !one.missing).sort(newerFirst);
  const { verify } = policy;
  const base = baseOf(backups);
  let bytes = 0;
  let damaged = 0;
  let checksOverdue = 0;
  let oldestCheck = Infinity;
  for (const backup of backups) {
    if (backup.missing) continue;
    bytes += storageOf(backup, base);
    if (backup.check === 'damaged') damaged += 1;
    if (verify !== undefined && isVerificationOverdue(verify, backup, now)) checksOverdue += 1;
    oldestCheck = Math.min(oldestCheck, backup.checked ?? backup.created);
  }
  return {
    standing,
    backups: backups.length,
    bytes,
    ...(newest && {
      newestBytes: newest.incremental ?? { size: newest.bytes, added: newest.bytes },
    }),
    incomplete: newest?.incomplete?.length ?? 0,
    damaged,
    checksOverdue,
    ...(oldestCheck !== Infinity && { oldestCheck }),
    ...defined({ lastSuccess: standing.newest }),
  };
}

/** Puts the problem that blocks the agent first, because the other lines may be outdated. */
function withProblem(
  standing: PolicyStatus,
  problem: Failure | undefined,
  unread: true | undefined,
): PolicyStatus {
  if (problem === undefined) return standing;
  const { message: text, next } = problem;
  // A cluster whose entry was never read is not backed up.
  const code = unread ? 'noBackup' : 'failed';
  const line = { severity: 'bad', code, text, next } as const;
  return { ...standing, state: 'bad', lines: [line, ...standing.lines] };
}
