import { counted, truncatedListText } from '../../../text/figures';
import type { UnfinishedRestore } from '../../model/restoreRecord';

/** Says what is half restored and what is stopped. */
export function unfinishedText(all: readonly UnfinishedRestore[]): string {
  const places = [...new Set(all.flatMap(({ halfRestored }) => halfRestored))];
  const users = [...new Set(all.flatMap(({ stopped }) => stopped))];
  const written = all.flatMap(({ progress }) => progress?.written ?? []);
  const notStarted = all.flatMap(({ progress, unseen = [] }) => [
    ...(progress?.notStarted ?? []),
    ...unseen,
  ]);
  const begun = places.filter((id) => !written.includes(id) && !notStarted.includes(id));
  return [
    ...new Set(all.flatMap(({ record }) => (record ? recordText(record) : []))),
    // If the restore ended between two places, they are a mix only together.
    places.length > 0 && `Half restored: ${truncatedListText(begun.length > 0 ? begun : places)}.`,
    begun.length > 0 && written.length > 0 && `Already written: ${truncatedListText(written)}.`,
    notStarted.length > 0 && `Not started: ${truncatedListText(notStarted)}.`,
    users.length > 0 && `Kept stopped: ${truncatedListText(users)}.`,
    all.some(({ mayBeRunning }) => mayBeRunning) && 'That restore may still be running.',
  ]
    .filter(Boolean)
    .join(' ');
}

function recordText({ backup, objects }: NonNullable<UnfinishedRestore['record']>): string {
  return objects === undefined
    ? `It is not known whether the cluster has the state of ${backup}, or the one before.`
    : `It was writing ${counted(objects, 'object')} from ${backup}, and may have written only some.`;
}
