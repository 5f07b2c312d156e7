import { isUndoChange } from '../../core/model/changeGuards';
import type { UndoChange } from '../../core/model/changeTypes';
import type { Notice, Section } from '../../core/model/sheet';
import { versionFacts } from '../../sheets/conflictVersions';
import { CHANGE_STATUSES } from '../../sheets/restoreChanges';
import { pageText } from '../../text/escape';
import { countText } from '../../text/figures';
import type { PlanState } from './planState';

const MAX_CONFLICTS = 200;

/** The conflicts of an undo, each with its three versions. */
export function conflictsSection({ shown, choices, isEditable }: PlanState): Section | undefined {
  const { changes = [] } = shown.plan;
  const conflicts = changes
    .filter(isUndoChange)
    .filter(({ chosen, conflict }) => chosen && conflict);
  if (conflicts.length === 0) return undefined;
  const notice = (change: UndoChange): Notice => ({
    ...CHANGE_STATUSES.conflict,
    title: pageText(change.id),
    text: change.reason,
    facts: versionFacts(change),
    questions: [
      {
        key: `overwrite:${change.id}`,
        title: change.conflict?.from
          ? 'Overwrite with the version from before the change'
          : 'Delete it anyway',
        value: choices.conflicts?.[change.id] === 'replace',
        disabled: !isEditable,
      },
    ],
    actions: [
      { id: 'diff', on: change.id, title: 'Compare Before with Now', icon: 'diff' },
      { id: 'diffBase', on: change.id, title: 'Compare After with Now', icon: 'diff' },
    ],
  });
  const more =
    conflicts.length > MAX_CONFLICTS
      ? ` The first ${MAX_CONFLICTS} are shown here. To see others, choose fewer changes.`
      : '';
  return {
    id: 'conflicts',
    title: `Conflicts (${countText(conflicts.length)})`,
    text: `Changed again since, and kept unless you overwrite them.${more}`,
    notices: conflicts.slice(0, MAX_CONFLICTS).map(notice),
  };
}
