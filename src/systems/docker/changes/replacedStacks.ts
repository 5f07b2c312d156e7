/* With "replace", a selected stack becomes what it is in the backup. So services that were added since are deleted. */
import type { ItemSelector } from '../../../core/model/model';
import { conflictPolicyOf } from '../../../core/model/restoreChoices';
import { type Definition, isServiceList } from '../archive/layout';
import { publishedPorts } from '../objects/servicePorts';
import type { Planning } from './model';

/** Whether the selection and the backup both have all of a stack or project. */
export function selectsWholeStack({ choices, source }: Planning, stack: string): boolean {
  const selects = (only: readonly ItemSelector[] | undefined) =>
    only?.some(({ kind, name }) => kind === 'stack' && name === stack) ?? true;
  return selects(choices.only) && selects(source.manifest.only) && !isServiceList(source.manifest);
}

export function isReplacedStack(stack: string | undefined, planning: Planning): boolean {
  const { choices, source } = planning;
  if (stack === undefined || choices.conflict !== 'replace') return false;
  const saved = source.definitions.filter(
    (definition) => definition.kind === 'service' && definition.stack === stack,
  );
  return (
    selectsWholeStack(planning, stack) &&
    saved.some(({ id }) => choices.except?.includes(id) !== true) &&
    saved.every(({ id }) => choices.rename?.[id] === undefined)
  );
}

/** Whether an existing service was added to a replaced stack after the backup. */
export function isAddedService(live: Definition, planning: Planning): boolean {
  return (
    live.kind === 'service' &&
    (isReplacedStack(live.stack, planning) || isAddedByRestore(live, planning)) &&
    !planning.source.definitions.some(({ id }) => id === live.id) &&
    !isNeededByRestore(live, planning)
  );
}

/** Whether this restore goes back from one that has created a service or container. */
export function isAddedByRestore({ id }: Definition, { choices }: Planning): boolean {
  return choices.added?.includes(id) === true;
}

/** Whether the user lets the restore delete a service or container that was added after the backup. */
export function mayDelete({ id }: Definition, { choices }: Planning): boolean {
  return choices.except?.includes(id) !== true && conflictPolicyOf(choices, id) === 'replace';
}

export function isDeletedService(live: Definition, planning: Planning): boolean {
  return isAddedService(live, planning) && mayDelete(live, planning);
}

/** Whether this program runs in a service, or reaches an engine or the backup folder through it. */
export function isNeededByRestore({ name, value }: Definition, { facts, target }: Planning) {
  const ports = publishedPorts(value.Spec).map((port) => Number.parseInt(port));
  return name === target.ownService || ports.some((port) => facts.ownPorts?.has(port));
}
