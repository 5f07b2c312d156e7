import type { PlannedChange } from '../../../../core/model/plan';
import type { RestoreChoices } from '../../../../core/model/model';
import { conflictPolicyOf, isActiveChange } from '../../../../core/model/restoreChoices';

/** The difference of a container that is only started, or only stopped. */
export const RUNNING = 'State.Running';
/** The code of a container that is created, but not started. */
export const SECOND_WRITER = 'secondWriter';
/** The code of a container that is created, but not started, because a folder of it stays in conflict. */
export const DATA_NOT_RESTORED = 'dataNotRestored';
/** The code of a container that the user keeps stopped. */
export const KEPT_STOPPED = 'keptStopped';

/** Whether the plan keeps a container from running. */
export function isHeldBack({ code }: PlannedChange): boolean {
  return code === SECOND_WRITER || code === DATA_NOT_RESTORED || code === KEPT_STOPPED;
}

/** Whether a change starts or stops an existing container, and does nothing else. */
export function changesOnlyState({ kind, differences }: PlannedChange): boolean {
  return kind === 'container' && differences?.length === 1 && differences[0] === RUNNING;
}

/** Whether a change deletes an existing container, and creates it again. */
export function replacesContainer(change: PlannedChange): boolean {
  return isUpdateOf('container', change) && !changesOnlyState(change);
}

/** Whether the containers that are attached to a container of this name must be created again. */
export function displacesContainer(
  change: PlannedChange,
  { choices }: { choices: RestoreChoices },
) {
  if (change.kind !== 'container' || !isActiveChange(change)) return false;
  if (change.action === 'update') return replacesContainer(change);
  return change.target === undefined && conflictPolicyOf(choices, change.id) === 'replace';
}

/** Whether a volume must be deleted, because its settings differ. The engine refuses that while a container has it. */
export function recreatesVolume(change: PlannedChange): boolean {
  return (
    isUpdateOf('volume', change) &&
    change.code === undefined &&
    change.differences?.some((path) => path !== 'content') === true
  );
}

/** Whether a change writes to a volume, or to a path of a machine. */
export function writesData({ kind }: Pick<PlannedChange, 'kind'>): boolean {
  return kind !== 'container' && kind !== 'network';
}

function isUpdateOf(kind: string, change: PlannedChange): boolean {
  return change.kind === kind && change.action === 'update' && isActiveChange(change);
}
