import { policyErrors } from '../config/policy';
import { configErrors } from '../config/configErrors';
import { type EditedPolicy, editPolicy, parsePolicy, readPolicy } from '../config/editPolicy';
import type { PlanLine } from '../model/plan';
import type { SystemDefinition } from '../ports';
import { policyProblems, retentionPolicyOf } from '../config/retentionPolicy';
import { deletedOnSaving, effectivePolicy, prunableIds } from './effectivePolicy';
import type { PolicyBackup } from '../backups/policyBackup';
import { decideInStorages, deletableStorages } from './prunedStorages';
import { counted } from '../../text/figures';
import { warning, info } from '../model/planLines';
import { limitsManualBackups } from '../retention/manualRule';
import type { RunTimes } from '../ports/folderRecords';

/** A change of a cluster's policy, before it is written. */
export interface PolicyPlan {
  /** The text of the configuration before and after the change. */
  before: string;
  after: string;
  /** What applies to the cluster afterwards. */
  policy: EditedPolicy;
  items: PlanLine[];
  /** The IDs of the backups that saving deletes. */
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
 * @param backups the existing backups; undefined if they could not be read
 * @throws `config.invalid` if the current or the new policy is invalid
 */
export function planPolicy(
  { text, cluster, edited, system }: PolicyChange,
  backups: readonly PolicyBackup[] | undefined,
  now: Date,
  runTimes?: RunTimes,
): PolicyPlan {
  parsePolicy(edited, 'The new policy');
  const written = readPolicy(text, cluster);
  const policy = effectivePolicy({ inherited: written.inherited, own: edited }) ?? {};
  const [fault] = policyErrors(policy, system);
  if (fault !== undefined) throw configErrors.invalid({ message: fault.message });
  const after = editPolicy(text, cluster, edited);
  const decide = (version: EditedPolicy | undefined) =>
    decideInStorages(deletableStorages(system, version), backups ?? [], now, runTimes);
  const current = decide(effectivePolicy(written));
  const changed = decide(policy);
  const goes = [...deletedOnSaving(policy, current, changed)];
  const items = policyProblems(retentionPolicyOf(policy), 'backupFolder')
    .filter(({ severity }) => severity === 'warning')
    .map(({ text }) => warning('policy.maxBackups', text));
  const known = new Set([...prunableIds(current), ...goes]);
  const guarded = [...prunableIds(changed)].filter((id) => !known.has(id));
  if (changed.stopped && guarded.length > 0) {
    const title = `${counted(guarded.length, 'backup')} will be deleted once pruning continues`;
    items.unshift(
      warning('policy.goesLater', title, `${changed.stopped.text} ${changed.stopped.next}`),
    );
  }
  if (goes.length > 0) {
    const title = `Saving deletes ${counted(goes.length, 'backup')}`;
    const detail = 'This is permanent. The page lists each with the reason.';
    items.unshift(warning('policy.goes', title, detail, { destructive: true }));
  }
  if (backups === undefined && limitsManualBackups(policy)) {
    const title = 'It is not known which backups will be deleted, because they could not be listed';
    items.unshift(
      warning(
        'policy.goesUnknown',
        title,
        'Saving deletes none. The next backup applies the limit.',
      ),
    );
  }
  if (!policy.schedules?.length) {
    const title = 'No schedule: backups are not made automatically.';
    items.push(info('policy.noSchedule', title));
  }
  return { before: text, after, policy, items, goes };
}
