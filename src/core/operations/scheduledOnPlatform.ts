import { truncatedListText } from '../../text/figures';
import { canMakeRoom, isGoodOnPlatform } from '../backups/platformBackups';
import { coreErrors } from '../errors';
import type { BackupPlan, ClusterDependencies, RunContext } from '../ports';
import { listMainGroup } from './backupStorage';
import { removeOnPlatform } from './prune/deleteBackup';

const RAISE_LIMIT = 'Set a higher number of manual backups in the retention on the platform';

/**
 * Keeps a platform's limit from deleting what a schedule may not delete. The platform deletes the oldest backup,
 * whoever made it, so older backups of our schedules are deleted first if that makes enough room.
 *
 * @returns whether backups were deleted, so that the plan is outdated
 * @throws `core.backupBlocked`
 */
export async function makeRoomOnPlatform(
  deps: ClusterDependencies,
  { ids, isLimitKnown }: NonNullable<BackupPlan['displaces']>,
  { mayReplaceOthers, mayDelete }: { mayReplaceOthers: boolean | undefined; mayDelete: boolean },
  context: RunContext,
): Promise<boolean> {
  const blocked = (what: string, next: string) =>
    coreErrors.backupBlocked({
      message: `No backup of "${deps.name}" was made, because the platform ${isLimitKnown ? 'would' : 'might'} then delete ${what}.`,
      next,
    });
  if (ids === undefined)
    throw blocked(
      'any backup',
      `Make sure that the backups can be listed, and that the retention on the platform keeps manual backups.`,
    );
  const backups = await listMainGroup(deps, context);
  const good = backups.filter(isGoodOnPlatform);
  const losesAllGood = good.length > 0 && good.every(({ id }) => ids.includes(id));
  const ours = backups.filter(({ origin }) => origin === 'schedule' || origin === 'safety');
  const others = ids.filter((id) => !ours.some((one) => one.id === id));
  if (!losesAllGood && (others.length === 0 || mayReplaceOthers)) {
    context.log.info(
      `${deps.name}: at the platform's limit, the new backup replaces ${ids.join(', ')}.`,
    );
    return false;
  }
  const lastGood = ours.find((one) => good.includes(one));
  const spare = ours.filter((backup) => backup !== lastGood && canMakeRoom(backup));
  if (!mayDelete || !isLimitKnown || spare.length < ids.length) {
    if (losesAllGood) throw blocked('the last backup that can be restored', `${RAISE_LIMIT}.`);
    throw blocked(
      `${truncatedListText(others, 3)}, which these schedules did not make`,
      `${RAISE_LIMIT}, or delete a backup. To allow that the oldest backup is replaced, add "mayReplaceOthers": true to the policy.`,
    );
  }
  for (const backup of spare.slice(-ids.length)) {
    await removeOnPlatform(deps, backup, context);
    context.log.info(`${deps.name}: deleted ${backup.id} to stay within the platform's limit.`);
  }
  return true;
}
