import { textAt, valueAt } from '../../../shared/jsonValues';
import { shortListText } from '../../changes/decideNetwork';
import type { TargetNode } from '../../changes/model';
import { mountMatchesVolume } from '../../inventory/volumes';
import { placementConstraints } from './constraints';
import type { LocalMount } from './localData';

const SLOT_TEMPLATE = /\{\{\s*\.Task\.Slot\s*\}\}/g;

/** Returns why a task does not start, or lacks its data. */
export function taskProblem(
  task: unknown,
  mounts: readonly LocalMount[],
  nodes: readonly TargetNode[],
): string | undefined {
  if (textAt(task, 'Status', 'State') === 'pending') {
    const reason =
      textAt(task, 'Status', 'Err') ?? textAt(task, 'Status', 'Message') ?? 'no reason given';
    const constraints = placementConstraints({ TaskTemplate: valueAt(task, 'Spec') });
    const need = constraints.length > 0 ? `meets ${constraints.join(', ')}` : 'can run it';
    return `A task is pending: ${reason}. Check that an active node ${need}.`;
  }
  const node = nodes.find(({ id }) => id === textAt(task, 'NodeID'));
  const slot = valueAt(task, 'Slot');
  // The tasks of a global service have no slot. They start empty on each new node by design.
  if (node === undefined || typeof slot !== 'number') return undefined;
  for (const mount of mounts) {
    const name = mount.name.replace(SLOT_TEMPLATE, String(slot));
    const homes = mount.places
      .filter(({ saved }) => mountMatchesVolume(name, saved.name))
      .map((place) => place.node.name);
    if (homes.length === 0 || homes.includes(node.name)) continue;
    return `A task runs on ${node.name}, but the restored data of ${name} is on ${shortListText(homes)}. Move the service with a constraint, or restore the data to ${node.name}.`;
  }
  return undefined;
}

/** Returns why a node refuses the tasks, for example because only other nodes have their image. */
export function rejectionProblem(tasks: readonly unknown[]): string | undefined {
  const rejected = tasks.find((task) => textAt(task, 'Status', 'State') === 'rejected');
  if (rejected === undefined) return undefined;
  return `A task was rejected: ${textAt(rejected, 'Status', 'Err') ?? 'no reason given'}. Fix that on its node.`;
}
