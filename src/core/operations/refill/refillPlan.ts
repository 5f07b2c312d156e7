import { counted } from '../../../text/figures';
import { filesInFolder, isUsableFile, replacesFile, type StoredBackup } from '../../backups/backup';
import { hiddenTexts } from '../copy/copyText';
import { throwIfCancelled, toErrorInfo, type ErrorInfo } from '../../errors';
import { isDataDamage } from '../../incremental/dataDamage';
import type { BackupFile } from '../../model/model';
import type { RunContext } from '../../ports';
import { applicableEntries } from '../../model/sheet';

export type Copy = BackupFile & { location: string };

/** What the backup folder says about an incremental backup. The files of a damaged one are read to find the damage. */
export type DataState = 'lost' | 'damaged' | 'intact';

/** Compares the repositories of the backup folder with what the copy of an incremental backup has. */
export interface RefillData {
  lacking(
    copy: Copy,
    state: DataState,
    context: RunContext,
  ): Promise<{ sha256: string; bytes: number }[]>;
  /** The caller has the cluster's lock. @throws `verify.storedHash` if the copy is damaged */
  download(copy: Copy, state: DataState, context: RunContext): Promise<void>;
}

/** Which backups of a cluster a refill downloads. The lists are newest first. */
export interface RefillPlan {
  /** Also those that only lack files of their repositories. */
  wanted: StoredBackup[];
  /** They were deleted or pruned from this backup folder. */
  deleted: StoredBackup[];
  /** None of their copies is intact. */
  damaged: StoredBackup[];
  /** The bytes to download into repositories. */
  dataBytes?: number;
}

/**
 * Selects the backups that have a copy, but no file in the backup folder, or a damaged one.
 *
 * @param folderId undefined if the backup folder is new or lost
 * @param all also selects backups that were deleted or pruned
 */
export function planRefill(
  backups: readonly StoredBackup[],
  { folderId, all = false }: { folderId: string | undefined; all?: boolean | undefined },
): RefillPlan {
  // A folder that has no backup at all has lost them, because the newest is never pruned.
  const isEmpty = !backups.some(hasFileInFolder);
  const wasDeleted = ({ copyOnly, files }: StoredBackup) =>
    copyOnly === 'deleted' && files.some(({ manifest }) => manifest.vault === folderId);
  const plan: RefillPlan = { wanted: [], deleted: [], damaged: [] };
  for (const backup of backups) {
    if (replacementsOf(backup).length > 0) plan.wanted.push(backup);
    if (hasFileInFolder(backup) || !backup.files.some(({ location }) => location)) continue;
    if (!all && !isEmpty && wasDeleted(backup)) plan.deleted.push(backup);
    else (intactCopiesOf(backup).length > 0 ? plan.wanted : plan.damaged).push(backup);
  }
  return plan;
}

/**
 * Adds what the repositories lack to a plan.
 *
 * @param onUnknown gets each copy that can't be compared
 */
export async function withLackingData(
  plan: RefillPlan,
  { backups, data }: { backups: readonly StoredBackup[]; data: RefillData },
  onUnknown: (copy: Copy, error: ErrorInfo) => void,
  context: RunContext,
): Promise<RefillPlan> {
  const wanted = new Set(plan.wanted);
  const sizes = new Map<string, number>();
  for (const backup of backups.filter((one) => wanted.has(one) || hasFileInFolder(one))) {
    const [copy] = intactCopiesOf(backup);
    if (copy?.manifest.incremental === undefined) continue;
    context.progress({ phase: 'Comparing the repositories with their copies' });
    try {
      const lacking = await data.lacking(copy, dataStateOf(backup), context);
      for (const { sha256, bytes } of lacking) sizes.set(sha256, bytes);
      if (lacking.length > 0) wanted.add(backup);
    } catch (error) {
      throwIfCancelled(context.signal);
      onUnknown(copy, toErrorInfo(error));
    }
  }
  const dataBytes = [...sizes.values()].reduce((sum, bytes) => sum + bytes, 0);
  return { ...plan, wanted: backups.filter((one) => wanted.has(one)), dataBytes };
}

export function dataStateOf(backup: StoredBackup): DataState {
  if (!hasFileInFolder(backup)) return 'lost';
  const isDamaged = filesInFolder(backup).some(({ manifest }) =>
    isDataDamage(manifest.verification),
  );
  return isDamaged ? 'damaged' : 'intact';
}

/** Says what is replaced in the backup folder. */
export function repairsText({ wanted }: RefillPlan): string | undefined {
  const files = wanted.filter((one) => replacementsOf(one).length > 0).length;
  const data = wanted.filter(hasFileInFolder).length - files;
  const texts = applicableEntries([
    files > 0 && `${counted(files, 'damaged file is', 'damaged files are')} replaced.`,
    data > 0 &&
      `Only lost or damaged repository files of ${counted(data, files > 0 ? 'other backup' : 'backup')} are replaced.`,
  ]);
  return texts.join(' ') || undefined;
}

/** Returns the copies that can replace a backup's damaged file. */
export function replacementsOf(backup: StoredBackup): Copy[] {
  return intactCopiesOf(backup).filter((copy) => replacesFile(copy, backup.files[0]));
}

export function intactCopiesOf({ files }: StoredBackup): Copy[] {
  return files
    .filter(isUsableFile)
    .flatMap(({ location, ...file }) => (location === undefined ? [] : { ...file, location }));
}

/** Returns how many bytes a refill downloads. */
export function refillBytes({ wanted, dataBytes = 0 }: RefillPlan): number {
  return wanted
    .filter((one) => !hasFileInFolder(one) || replacementsOf(one).length > 0)
    .reduce((sum, one) => sum + (intactCopiesOf(one)[0]?.manifest.bytes ?? 0), dataBytes);
}

/** Says for each location whether a refill has to use hidden versions there. */
export function refillWarnings({ wanted }: RefillPlan): string[] {
  const hidden = wanted.flatMap(intactCopiesOf).filter((copy) => copy.hidden !== undefined);
  return [...new Set(hidden.map(({ location }) => location))].flatMap((at) =>
    hiddenTexts(
      at,
      hidden.filter(({ location }) => location === at),
    ),
  );
}

function hasFileInFolder(backup: StoredBackup): boolean {
  return filesInFolder(backup).some(({ state }) => state === 'present');
}
