import type { ClusterConfig } from '../../core/config/parse';
import { locationText } from '../../core/copies/copyAddress';
import { copyScheduleOf } from '../../core/schedule/copyVerificationDue';
import { ageText } from '../../text/figures';
import type { Cli } from '../cli';
import type { CheckFinding } from './check';

/** Checks that the copies are verified as the policy asks. A location that can't be listed is left to `checkCopies`. */
export async function checkCopyVerification(
  cli: Cli,
  { name: cluster, backupFolder, policy = {} }: ClusterConfig,
): Promise<CheckFinding[]> {
  const checking = (policy.copies ?? []).map(async (target): Promise<CheckFinding[]> => {
    const schedule = copyScheduleOf(policy, target);
    if (schedule === undefined) return [];
    const { to } = target;
    const operations = await cli.operations();
    const params = { backupFolder, cluster, to, schedule, dryRun: true };
    const { remarks, oldestCheck } = await operations.verifyCopies(params, cli.context);
    const problems = remarks.filter(({ code }) => code !== 'waiting');
    if (problems.length > 0 || oldestCheck === undefined)
      return problems.map(({ message, next }) => ({ state: 'warning', message, next }));
    const age = ageText(oldestCheck, cli.services.clock.now());
    const message = `The oldest verification of a copy at ${locationText(to)} was ${age}.`;
    return [{ state: 'ok', message }];
  });
  return (await Promise.all(checking)).flat();
}
