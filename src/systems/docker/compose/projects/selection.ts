import type { RestoreChoices } from '../../../../core/model/model';
import { conflictPolicyOf, isChosen, selectorOf } from '../../../../core/model/restoreChoices';
import { defined } from '../../../../core/util/defined';
import type { Definition } from '../../archive/layout';
import { isContainerRunning } from '../../objects/containers/createRequest';
import { isMadeByCompose, isOneOff, isTransient } from '../../objects/containers/order';
import { isAddedByRestore, mayDelete, selectsWholeStack } from '../../changes/replacedStacks';
import type { Planning, RestoreSource } from '../../changes/model';
import { resolveBackupScope } from '../../inventory/scope';

/** Adds what the containers of the selected projects need, as a backup of these projects does. */
export function withProjectNeeds(
  choices: RestoreChoices,
  { definitions }: Pick<RestoreSource, 'definitions'>,
): RestoreChoices {
  const { only } = choices;
  if (only === undefined) return choices;
  const projects = only.filter(({ kind, name }) =>
    definitions.some((one) => kind === 'stack' && one.kind === 'container' && one.stack === name),
  );
  if (projects.length === 0) return choices;
  const needed = resolveBackupScope(definitions, { only: projects }).definitions.filter(
    (one) => !isSelected(one, { only }),
  );
  return { ...choices, only: [...only, ...needed.map(selectorOf)] };
}

export function isSelected(definition: Definition, choices: RestoreChoices): boolean {
  return isChosen(choices, {
    ...definition,
    ...defined({ group: definition.stack }),
    groupKind: 'stack',
  });
}

/** Lists the containers of a machine of the target. */
export function liveContainers({ target }: Pick<Planning, 'target'>, node?: string): Definition[] {
  return target.definitions.filter((one) => one.kind === 'container' && one.node === node);
}

/** Lists the backup's containers that belong on a machine of the target. */
export function savedContainers(planning: Planning, node: string | undefined): Definition[] {
  return planning.source.definitions.filter(
    (one) => one.kind === 'container' && planning.nodeFor(one.node ?? '')?.name === node,
  );
}

/** Whether the project of an existing container is replaced as a whole, so that it ends as it is in the backup. */
export function isInReplacedProject({ stack, node }: Definition, planning: Planning): boolean {
  const { choices } = planning;
  if (stack === undefined || !selectsWholeStack(planning, stack)) return false;
  const saved = savedContainers(planning, node).filter((one) => one.stack === stack);
  return (
    saved.length > 0 &&
    saved.every(
      (one) =>
        isSelected(one, choices) &&
        conflictPolicyOf(choices, one.id) === 'replace' &&
        choices.rename?.[one.id] === undefined,
    )
  );
}

/** Whether a container was added to a replaced project after the backup. What `compose run` has left does not count. */
export function isAddedContainer(live: Definition, planning: Planning): boolean {
  return (
    live.kind === 'container' &&
    isMadeByCompose(live.value) &&
    (isContainerRunning(live.value) || !isOneOff(live.value)) &&
    !isTransient(live.value) &&
    (isInReplacedProject(live, planning) || isAddedByRestore(live, planning)) &&
    !savedContainers(planning, live.node).some(({ name }) => name === live.name)
  );
}

export function isDeletedContainer(live: Definition, planning: Planning): boolean {
  return isAddedContainer(live, planning) && mayDelete(live, planning);
}

/** Whether an existing container has ended by the time that the restored ones start, or is then as in the backup. */
export function makesWay(live: Definition, planning: Planning): boolean {
  if (!isContainerRunning(live.value) || isDeletedContainer(live, planning)) return true;
  const isSaved = savedContainers(planning, live.node).some(({ name }) => name === live.name);
  return isSaved && !isTransient(live.value) && isInReplacedProject(live, planning);
}
