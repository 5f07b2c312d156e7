import type { PolicyConfig } from '../config/policy';
import { newerFirst } from './backup';
import { isDatedBy, isVerified, type PolicyBackup } from './policyBackup';

/** What the user wants a cluster's backups to contain. */
export interface Requirement {
  policy?: Pick<PolicyConfig, 'parts' | 'verify'> | undefined;
}

/**
 * Whether a backup was made to restore the cluster from. One of single objects was not, nor the state from before a
 * restore or an undo, which the user chose to leave.
 */
export function isProtection({
  safety,
  singleObjects,
  isExport,
  isOtherFile,
  failed,
}: Pick<
  PolicyBackup,
  'safety' | 'singleObjects' | 'isExport' | 'isOtherFile' | 'failed'
>): boolean {
  return !safety && !singleObjects && !isExport && !isOtherFile && !failed;
}

/** Whether any file of a backup was verified as intact, and still exists. */
export function hasIntactFile(backup: PolicyBackup): boolean {
  return isVerified(backup) || backup.intactCopy !== undefined;
}

/** Whether a backup leaves out parts that the policy does not leave out. */
export function lacksParts(
  { parts }: Pick<PolicyBackup, 'parts'>,
  { policy }: Requirement,
): boolean {
  return parts !== undefined && policy?.parts?.every((part) => parts.includes(part)) !== true;
}

/** Whether a backup has all that the policy asks for. */
export function hasAllData(
  backup: Pick<PolicyBackup, 'parts' | 'incomplete'>,
  requirement: Requirement,
): boolean {
  return backup.incomplete === undefined && !lacksParts(backup, requirement);
}

/** Whether a backup was made after the cluster had lost all data, and before it got any again. */
function isOfEmptyCluster({ inventory }: PolicyBackup): boolean {
  if (inventory?.lost?.some(({ cause }) => cause === 'allGone') !== true) return false;
  return Object.values(inventory.stored).every(({ bytes, isTransient }) => !bytes || isTransient);
}

/**
 * Returns the backup to restore a cluster from: the newest that is intact and has all data. One that lacks data or a
 * known time, or the copy of a deleted backup, is only returned if there is no other.
 */
export function newestRestorable<B extends PolicyBackup>(
  backups: readonly B[],
  requirement: Requirement,
  now: Date,
): B | undefined {
  let candidates = backups.filter((backup) => isProtection(backup) && hasIntactFile(backup));
  const preferences: ((backup: B) => boolean)[] = [
    (backup) => !isOfEmptyCluster(backup),
    ({ copyOnly }) => copyOnly !== 'deleted',
    (backup) => isDatedBy(backup, now.getTime()),
    (backup) => hasAllData(backup, requirement),
    ({ halfRestored }) => halfRestored === undefined,
  ];
  for (const isPreferred of preferences) {
    if (candidates.some(isPreferred)) candidates = candidates.filter(isPreferred);
  }
  return candidates.sort(newerFirst)[0];
}
