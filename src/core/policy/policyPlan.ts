import { policyFaults } from '../config/policy';
import { configErrors } from '../config/configErrors';
import { editPolicy, parsePolicy, readPolicy } from '../config/policyText';
import type { EditedPolicy } from '../config/policyText';
import type { PlanLine } from '../plan';
import type { SystemDefinition } from '../ports';
import { policyProblems, retentionOf } from '../retention/settings';
import { effectivePolicy, goingNow } from './effective';
import type { PolicyBackup } from './policyBackup';

/** A change of a cluster's policy, before it is written. */
export interface PolicyPlan {
  /** The configuration's text as it was read, and as it will be. */
  before: string;
  after: string;
  /** What has to be known. */
  items: PlanLine[];
  /** Ids of backups that go with the next prune, and would not without the change. */
  goes: string[];
}

/** Another policy for a cluster. */
export interface PolicyChange {
  /** The configuration's. */
  text: string;
  cluster: string;
  /** All that its entry says itself. */
  edited: EditedPolicy;
  system: SystemDefinition;
}

/**
 * Plans a change of what a cluster's entry says of its policy; changes nothing.
 *
 * @param backups those there are; undefined where none is deleted by a policy, or none could be read
 * @throws `config.invalid` where the policy, as it is or as it would be, can't be read
 */
export function planPolicy(
  { text, cluster, edited, system }: PolicyChange,
  backups: readonly PolicyBackup[] | undefined,
  now: Date,
): PolicyPlan {
  parsePolicy(edited, 'The new policy');
  const written = readPolicy(text, cluster);
  const policy = effectivePolicy({ inherited: written.inherited, own: edited }) ?? {};
  const [fault] = policyFaults(policy, system);
  if (fault !== undefined) throw configErrors.invalid({ message: fault.message });
  const after = editPolicy(text, cluster, edited);
  const already = goingNow(effectivePolicy(written), backups ?? [], now).ids;
  const { ids, stopped } = goingNow(policy, backups ?? [], now);
  const goes = [...ids].filter((id) => !already.has(id));
  const items = policyProblems(retentionOf(policy), 'vault')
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
