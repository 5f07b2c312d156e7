import { advise, perCaller } from '../../advice';
import { toErrorInfo } from '../../errors';
import type { AnyPlan } from '../../model/plan';
import { blocker } from '../../model/planLines';
import { isActiveChange } from '../../model/restoreChoices';
import type { ClusterDependencies } from '../../ports';
import { isUnwritable } from '../optionalWrite';
import { isPossible } from '../planGuards';

type SafetyFacts = Pick<AnyPlan, 'items' | 'changes' | 'noSafetyBackup' | 'needsNoSafetyBackup'>;

const LOST_FOLDER = perCaller(
  'If the backup folder is lost, "restore" creates it with --new-backup-folder. ',
);
const WAY_ON = perCaller(
  'To go on without a safety backup, add --no-safety-backup.',
  'To go on without a safety backup, clear its checkbox under "Choices".',
);

/**
 * Completes the plan of a restore or an undo. What exists is replaced without a safety backup only if the user wants none.
 *
 * @param isWanted false after --no-safety-backup
 */
export function withSafetyDecided<Plan extends SafetyFacts>(
  plan: Plan,
  isWanted: boolean,
): Plan & Pick<AnyPlan, 'possible' | 'safetyBackup'> {
  const { items, noSafetyBackup } = plan;
  const possible = isPossible(plan);
  const safetyBackup = isWanted && plan.needsNoSafetyBackup === undefined;
  if (!safetyBackup || noSafetyBackup === undefined) return { ...plan, possible, safetyBackup };
  if (!possible) return { ...plan, possible, safetyBackup: false };
  if (onlyCreates(plan))
    return { ...plan, possible, safetyBackup: false, needsNoSafetyBackup: true };
  // A platform stores its own safety backups.
  const lostFolder = 'backup' in plan ? '' : LOST_FOLDER;
  const refusal = blocker(
    'core.noSafetyBackup',
    "The safety backup can't be made",
    advise`${noSafetyBackup} ${lostFolder}${WAY_ON} You then can't get back what is replaced.`,
  );
  return { ...plan, items: [...items, refusal], possible: false, safetyBackup: false };
}

/** A plan without `changes` replaces the whole state. */
function onlyCreates({ changes, items }: SafetyFacts): boolean {
  if (changes === undefined || items.some(({ destructive }) => destructive)) return false;
  return changes.filter(isActiveChange).every(({ action }) => action === 'create');
}

/** Returns why the backup folder can't store a safety backup. Undefined if it can. */
export async function whyUnwritable({
  backupFolder,
}: ClusterDependencies): Promise<string | undefined> {
  try {
    await backupFolder.assertWritable();
    return undefined;
  } catch (error) {
    if (!isUnwritable(error)) throw error;
    return `${toErrorInfo(error).message} Make the backup folder writable, or free up space for it.`;
  }
}
