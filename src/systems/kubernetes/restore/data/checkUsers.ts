import type { ChangeResult } from '../../../../core/model/model';
import type { PlannedChange } from '../../../../core/model/plan';
import { volumeId } from '../../archive/storedData';
import type { DataRun } from '../../data/dataRun';
import { type ClaimName, podsUsing } from '../../data/site/claimUsers';
import { type ClaimUser, uidOfUser, userOfClaim } from '../../objects/pods';
import { problemText } from './fill';

export interface Written extends ClaimName {
  changes: readonly PlannedChange[];
  user: ClaimUser | undefined;
  /** Set if some files had another owner in the backup. */
  newOwner?: number | undefined;
}

/** A pod may be ready without reaching its files. It does not throw, because the restore has happened. */
export async function checkUsers(
  { cluster, helpers }: DataRun,
  written: readonly Written[],
  results: readonly ChangeResult[],
): Promise<ChangeResult[]> {
  const problems = new Map<string, string>();
  for (const one of written) {
    const host = helpers.hostOf(volumeId(one));
    if (host === undefined && one.newOwner === undefined) continue;
    const problem = await podsUsing(cluster, one).then(
      (pods) => {
        const users = pods.map((pod) => userOfClaim(pod, one.claim));
        return `${nodeProblem(host, users)} ${ownerProblem(one, users)}`.trim();
      },
      (error: unknown) => `Its pods were not checked afterwards. ${problemText(error)}`,
    );
    if (problem !== '') for (const { id } of one.changes) problems.set(id, problem);
  }
  return results.map((one) => {
    const problem = one.result === 'done' ? problems.get(one.id) : undefined;
    return problem ? { ...one, problem: `${one.problem ?? ''} ${problem}`.trim() } : one;
  });
}

function nodeProblem(host: string | undefined, users: readonly ClaimUser[]): string {
  const astray = users.find(({ node }) => node !== undefined && node !== host);
  if (host === undefined || astray === undefined) return '';
  return `The pod ${astray.pod} runs on ${astray.node ?? ''} without these files, which are on ${host}. Give it a nodeSelector for ${host}.`;
}

function ownerProblem(
  { user, newOwner }: Pick<Written, 'user' | 'newOwner'>,
  users: readonly ClaimUser[],
): string {
  const running = users.flatMap((one) => uidOfUser(one) ?? []);
  const uids = running.length > 0 ? running : [uidOfUser(user)];
  // Root needs no ownership.
  if (newOwner === undefined || uids.every((uid) => uid === newOwner || uid === 0)) return '';
  return `Some files had another owner than ${newOwner}, so its pod may be unable to use them. Change their owner, or allow root in this namespace and restore again.`;
}
