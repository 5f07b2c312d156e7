import { policyErrors } from '../config/policy';
import { configErrors } from '../config/configErrors';
import { editPolicy, parsePolicy, readPolicy } from '../config/editPolicy';
import type { EditedPolicy } from '../config/editPolicy';
import type { PlanLine } from '../plan';
import type { SystemDefinition } from '../ports';
import { policyProblems, retentionPolicyOf } from '../config/retentionPolicy';
import { effectivePolicy, prunableNow } from './effectivePolicy';
import type { PolicyBackup } from '../backups/policyBackup';

/** A change of a cluster's policy, before it is written. */
export interface PolicyPlan {
  /** The text of the configuration before and after the change. */
  before: string;
  after: string;
  items: PlanLine[];
  /** The IDs of the backups that the next prune deletes only because of this change. */
  goes: string[];
}

/** A new policy for a cluster. */
export interface PolicyChange {
  /** The text of the configuration. */
  text: string;
  cluster: string;
  /** All editable fields that the cluster sets itself. */
  edited: EditedPolicy;
  system: SystemDefinition;
}

/**
 * Plans a change of a cluster's policy. Changes nothing.
 *
 * @param backups the existing backups; undefined if a policy can't delete them, or they could not be read
 * @throws `config.invalid` if the current or the new policy is invalid
 */
export function planPolicy(
  { text, cluster, edited, system }: PolicyChange,
  backups: readonly PolicyBackup[] | undefined,
  now: Date,
): PolicyPlan {
  parsePolicy(edited, 'The new policy');
  const written = readPolicy(text, cluster);
  const policy = effectivePolicy({ inherited: written.inherited, own: edited }) ?? {};
  const [fault] = policyErrors(policy, system);
  if (fault !== undefined) throw configErrors.invalid({ message: fault.message });
  const after = editPolicy(text, cluster, edited);
  const already = prunableNow(effectivePolicy(written), backups ?? [], now).ids;
  const { ids, stopped } = prunableNow(policy, backups ?? [], now);
  const goes = [...ids].filter((id) => !already.has(id));
  const items = policyProblems(retentionPolicyOf(policy), 'backupFolder')
    .filter(({ severity }) => severity === 'warning')
    .map((one): PlanLine => ({
      severity: 'warning',
      code: `policy.${one.field}`,
      title: one.text,
    }));
  if (backups && goes.length > 0) {
    const number = goes.length === 1 ? 'One backup' : `${goes.length} backups`;
    const title = `${number} of ${backups.length} will be deleted at the next prune`;
    const detail = stopped
      ? `Pruning is stopped for now: ${stopped.text} ${stopped.next}`
      : 'They are deleted permanently. The page lists each with the reason.';
    items.unshift({ severity: 'warning', code: 'policy.goes', title, detail, destructive: true });
  }
  if (!policy.schedules?.length) {
    const title = 'No schedule: backups are not made automatically.';
    items.push({ severity: 'info', code: 'policy.noSchedule', title });
  }
  return { before: text, after, items, goes };
}
