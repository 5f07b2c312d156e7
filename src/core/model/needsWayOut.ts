import type { UnfinishedRestore } from './restoreRecord';

// Not in restoreRecord.ts, because the extension must start without zod.

/** Whether the user has to finish, go back or keep the files. Otherwise programs are only left stopped. */
export function needsWayOut(all: readonly UnfinishedRestore[]): boolean {
  return all.some(
    ({ halfRestored, unseen = [], record }) =>
      halfRestored.length + unseen.length > 0 || record !== undefined,
  );
}
