import { editPolicy, editedFields, readPolicy } from '../../core/config/editPolicy';
import { type PolicyConfig, policyErrors } from '../../core/config/policy';
import type { SystemDefinition } from '../../core/ports';
import { defined } from '../../core/util/defined';

const NIGHTLY_COUNT = 14;
/** The schedule that a set-up proposes. */
export const NIGHTLY = { at: '02:00', schedules: [{ interval: '1d', count: NIGHTLY_COUNT }] };

/** Whether a cluster has no schedule, not even its platform's, and may have one. */
export function mayBecomeNightly(policy: PolicyConfig, system: SystemDefinition): boolean {
  if (system.capabilities.retention !== undefined) return false;
  return !policy.schedules?.length && policyErrors({ ...policy, ...NIGHTLY }, system).length === 0;
}

export function withNightlySchedule(text: string, cluster: string, timeZone?: string): string {
  return editPolicy(text, cluster, {
    ...editedFields(readPolicy(text, cluster).own ?? {}),
    ...NIGHTLY,
    ...defined({ timeZone }),
  });
}
