import { textAt, valueAt } from '../../../shared/jsonValues';
import { shortListText } from '../../changes/decideNetwork';
import type { TargetNode } from '../../changes/model';
import { mountMatchesVolume, sourceForTask } from '../../inventory/volumes';
import { machinePathOf } from '../../objects/folders/folder';
import { placementConstraints } from '../../objects/nodeConstraints';
import type { LocalMount, NodePlace } from './localData';

/** What a task mounts, and on which node. */
interface TaskMount {
  node: TargetNode;
  source: string;
  isGlobal: boolean;
}

/** Returns why a task does not start. */
export function pendingProblem(tasks: readonly unknown[]): string | undefined {
  const pending = tasks.find((task) => textAt(task, 'Status', 'State') === 'pending');
  if (pending === undefined) return undefined;
  const reason =
    textAt(pending, 'Status', 'Err') ?? textAt(pending, 'Status', 'Message') ?? 'no reason given';
  const constraints = placementConstraints({ TaskTemplate: valueAt(pending, 'Spec') });
  const need = constraints.length > 0 ? `meets ${constraints.join(', ')}` : 'can run it';
  return `A task is pending: ${reason}. Check that an active node ${need}.`;
}

/** Returns which task of a service runs without the restored data of a mount. */
export function dataProblem(
  tasks: readonly unknown[],
  { name, places, lacking }: LocalMount,
  nodes: readonly TargetNode[],
): string | undefined {
  const mounts = tasks.flatMap((task): TaskMount | [] => {
    const node = nodes.find(({ id }) => id === textAt(task, 'NodeID'));
    const isGlobal = valueAt(task, 'Slot') === undefined;
    return node === undefined ? [] : { node, source: sourceForTask(name, task), isGlobal };
  });
  const filled = places.filter(({ isEmpty }) => !isEmpty);
  const unused = filled.filter(
    (place) => !place.isIdle && !mounts.some((mount) => isMounted(place, mount)),
  );
  for (const mount of mounts) {
    const own = places.filter((place) => isMounted(place, mount));
    if (own.some(({ isEmpty, isIdle }) => !isEmpty && !isIdle)) continue;
    // Its data may be what the backup lacks.
    if (
      lacking.some(
        (left) =>
          left.node?.name === mount.node.name && mountMatchesVolume(left.name, mount.source),
      )
    )
      continue;
    const namesakes = filled.filter(({ saved }) => mountMatchesVolume(mount.source, saved.name));
    const mayBeEmpty = mount.isGlobal || own.length > 0;
    // A task that may start empty misses only the data that no other task has.
    const missed = namesakes.filter((place) => unused.includes(place) || !mayBeEmpty);
    if (missed[0] !== undefined) return otherNodeText(mount, missed[0], missed);
    const [other] = own.every(({ isIdle }) => isIdle) ? unused : [];
    if (other !== undefined)
      return `A task mounts ${mount.source} on ${mount.node.name}, but no task mounts the restored ${other.saved.name} on ${other.node.name}. Stop the service, and copy those files to ${mount.source}.`;
  }
  return undefined;
}

function isMounted({ saved, node }: NodePlace, mount: TaskMount): boolean {
  return node.name === mount.node.name && mountMatchesVolume(mount.source, saved.name);
}

function otherNodeText({ node }: TaskMount, { saved }: NodePlace, all: NodePlace[]): string {
  const name = saved.kind === 'folder' ? machinePathOf(saved) : saved.name;
  const homes = shortListText(all.map((place) => place.node.name));
  return `A task runs on ${node.name}, but the restored data of ${name} is on ${homes}. Move the service with a constraint, or restore the data to ${node.name}.`;
}

/** Returns why a node refuses the tasks, for example because only other nodes have their image. */
export function rejectionProblem(tasks: readonly unknown[]): string | undefined {
  const rejected = tasks.find((task) => textAt(task, 'Status', 'State') === 'rejected');
  if (rejected === undefined) return undefined;
  return `A task was rejected: ${textAt(rejected, 'Status', 'Err') ?? 'no reason given'}. Fix that on its node.`;
}
