import type { ConflictPolicy } from '../../core/model/model';
import { isLiveLoad } from '../../core/model/changeGuards';
import type { PlannedChange } from '../../core/model/plan';

interface TableWay {
  policy: ConflictPolicy;
  label: string;
}

/** Returns what a user can do with tables that differ. The way that loses data comes last. */
export function tableWays(changes: readonly PlannedChange[]): TableWay[] {
  const conflicts = changes.filter(({ action }) => action === 'conflict');
  const lacksRows = conflicts.some((change) => !isLiveLoad(change) || change.rows.missing !== 0);
  return [
    ...(lacksRows ? [{ policy: 'add', label: 'add only what is missing' } as const] : []),
    { policy: 'rename', label: 'make a copy under another name' },
    { policy: 'replace', label: 'replace the contents, and lose newer data' },
  ];
}
