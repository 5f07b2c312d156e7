import * as z from 'zod';

const text = z.string().max(8192);

/** It names no object, so it needs no encryption. Those are in its details. */
export const recordedRestoreSchema = z.object({
  /** That of its activity. */
  id: z.string().regex(/^[0-9A-Z]{26}$/),
  started: z.iso.datetime(),
  /**
   * - `saving`: the safety backup is being made, and nothing is changed yet. A restore that is killed then keeps this state.
   * - `writing`: the cluster may have been changed.
   * - `unfinished`: it has stopped halfway.
   * - `inCluster`: the same, but the cluster has marked data as half restored. Those marks have the ways out.
   * - `ended`: nothing is left to decide.
   */
  state: z.enum(['saving', 'writing', 'unfinished', 'inCluster', 'ended']),
  /** The ID of the restored backup, or the name of a file that is in no backup folder. */
  backup: text,
  /** The path or address that was read, if it is not in the backup folder. */
  path: text.optional(),
  /** Set for a backup on the platform. */
  platform: z
    .object({
      group: text.optional(),
      /** The group that is written, and that has the safety backup. */
      target: text.optional(),
      /** The IDs of the restores that the platform had reported before. Absent if those are not known. */
      earlierRestores: z.array(text).optional(),
    })
    .optional(),
  /** How many objects it writes. Absent if it replaces a whole state. */
  objects: z.number().optional(),
  /** The ID of the backup that going back restores. After several tries, it is that of the first. */
  safetyBackup: text.optional(),
  canFinish: z.boolean(),
  canGoBack: z.boolean(),
  /** From then on, the marks in the cluster say which volumes, folders or claims are still to be written. */
  hasMarkedData: z.boolean().optional(),
});

/** The record of a restore in the backup folder. It is written before the first change. */
export type RecordedRestore = z.infer<typeof recordedRestoreSchema>;

export interface ListedRestore extends RecordedRestore {
  /** Its process still has the cluster's lock. */
  isRunning: boolean;
}

export function isUnfinished({ state, isRunning }: ListedRestore): boolean {
  return state === 'unfinished' || (state === 'writing' && !isRunning);
}

/** Returns the IDs of the backups that finishing or going back needs. */
export function backupsNeededBy(records: readonly RecordedRestore[]): string[] {
  return records.flatMap(({ backup, safetyBackup = [] }) => [backup, safetyBackup].flat());
}
