import { truncatedListText } from '../../../text/figures';
import type { UnfinishedRestore } from '../../restoreRecord';

/** Says what is half restored and what is stopped. */
export function unfinishedText(all: readonly UnfinishedRestore[]): string {
  const places = [...new Set(all.flatMap(({ halfRestored }) => halfRestored))];
  const users = [...new Set(all.flatMap(({ stopped }) => stopped))];
  return [
    places.length > 0 && `Half restored: ${truncatedListText(places)}.`,
    users.length > 0 && `Kept stopped: ${truncatedListText(users)}.`,
    all.some(({ mayBeRunning }) => mayBeRunning) && 'That restore may still be running.',
  ]
    .filter(Boolean)
    .join(' ');
}
