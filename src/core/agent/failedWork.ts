import type { FailedWork } from '../backups/observations';
import type { PolicyBackup } from '../backups/policyBackup';
import type { PolicyConfig } from '../config/policy';
import { locationsWithoutNewest } from '../policy/copyDue';
import { hasRetentionLimits } from '../retention/decide';
import { copyScheduleOf } from '../schedule/copyVerificationDue';
import { FAILED_WORK_LABELS } from '../verdict/notes';
import type { MemoryEntry, OpenProblem } from './clusterMemory';

/** Whether the policy still asks for the work that an entry of the agent's memory is about. */
export function isWanted(key: string, policy: PolicyConfig): boolean {
  const { schedules = [], after = [], copies = [], rehearse, heartbeat } = policy;
  const [, work, to] = /^(copy\w*) (.*)/s.exec(key) ?? [];
  if (to !== undefined)
    return copies.some(
      (copy) => copy.to === to && (work !== 'copyCheck' || copyScheduleOf(policy, copy)),
    );
  const unwanted = [
    ...(schedules.length === 0 ? ['backup', 'missed', 'incomplete', 'hook'] : []),
    ...(after.length === 0 ? ['hook'] : []),
    ...(hasRetentionLimits(policy) ? [] : ['prune', 'clock']),
    ...(heartbeat === undefined || schedules.length === 0 ? ['heartbeat'] : []),
    ...(rehearse === undefined ? ['rehearsal'] : []),
  ];
  return !unwanted.includes(key);
}

/** Returns the open problems in the agent's memory that nothing else shows. */
export function failedWorkIn(
  memory: ReadonlyMap<string, MemoryEntry>,
  policy: PolicyConfig,
  backups: readonly PolicyBackup[],
  now: Date,
): FailedWork[] {
  // The agent only notices work by hand in its next run.
  const hasResult = (key: string, { at, items }: OpenProblem) => {
    if (key === 'verification')
      return backups.every(({ id, checked = 0 }) => !items.includes(id) || checked > at);
    if (key === 'rehearsal')
      return (
        backups[0]?.rehearsed?.isGood === false ||
        backups.some(({ rehearsed }) => rehearsed && rehearsed.at > at)
      );
    const to = /^copy (.*)/s.exec(key)?.[1] ?? '';
    const run = memory.get(`copyRun ${to}`);
    const lackedNewest = run?.type === 'copyRun' && run.needs.includes('newest');
    return lackedNewest && locationsWithoutNewest([{ to }], backups, now).length === 0;
  };
  return [...memory].flatMap(([key, entry]) => {
    const [work = ''] = key.split(' ');
    if (entry.type !== 'problem' || !FAILED_WORK_LABELS.has(work)) return [];
    if (!isWanted(key, policy) || hasResult(key, entry)) return [];
    return { work, text: entry.text, next: entry.next };
  });
}
