import type { PlannedChange } from '../../../../core/model/plan';
import { valueAt } from '../../../shared/jsonValues';
import { definitionId, type Definition } from '../../archive/layout';
import { isTransient } from '../../objects/containers/order';
import { publishedPorts } from '../../objects/containers/ports';
import { containerNetworks, referencedContainers } from '../../objects/containers/references';
import { machinePathOf } from '../../objects/folders/folder';
import { BLOCKER_CODES, type Planning } from '../../changes/model';
import { isFinished } from '../../objects/serviceMode';
import { serviceVolumes } from '../../changes/placeIds';
import {
  dataOverlaps,
  isPartOf,
  mountedDataOf,
  volumeData,
  type Data,
} from '../../changes/mountedData';
import { isLocalFolder } from '../../inventory/volumes';
import { mayRunOn } from '../../objects/nodeConstraints';
import { liveContainers } from './selection';
import { isContainerRunning } from '../../objects/containers/createRequest';
import { shareUsersOf } from './shareUsers';

/** What uses the volume, path or network that a change writes. */
export interface Users {
  /** Running or not. Those of a share can be on other nodes. */
  containers: Definition[];
  services: string[];
  /** Those that a restore can't stop, as text for messages. */
  unstoppable: string[];
}

/** Finds the users of an object of one machine. A container has none: see `attachedTo`. */
export function usersOf(change: PlannedChange, definition: Definition, planning: Planning): Users {
  const { target } = planning;
  const node = planning.nodeFor(definition.node ?? '')?.name;
  const name = change.target ?? definition.name;
  const uses = usageTest(change, definition, planning, node);
  const ofShare = shareUsersOf(change, definition, planning);
  const containers = [
    ...new Set([
      ...liveContainers(planning, node).filter(uses),
      ...ofShare.filter(({ kind }) => kind === 'container'),
    ]),
  ];
  // The engine also lists containers that are no definitions, such as tasks.
  const listed =
    change.kind === 'volume' && change.action === 'update' && change.code === undefined
      ? (target.volumeUsers.get(definitionId('volume', name, node)) ?? [])
      : [];
  const services = target.definitions.filter(
    (one) =>
      one.kind === 'service' &&
      (listed.includes(`service ${one.name}`) ||
        ofShare.includes(one) ||
        (uses(one) && canReach(one, change, definition, planning))),
  );
  const textOf = ({ kind, name }: Definition) => `${kind} ${name}`;
  const known = [...containers, ...services].map(textOf);
  return {
    containers,
    services: services.flatMap((service) => (isFinished(service) ? [] : service.name)).sort(),
    unstoppable: [
      ...listed.filter((user) => !known.includes(user)),
      ...containers
        .filter((one) => isContainerRunning(one.value) && !canStop(one, planning))
        .map(textOf),
    ],
  };
}

/** Whether a service has or may get a task that sees what a change writes. */
function canReach(
  service: Definition,
  change: PlannedChange,
  definition: Definition,
  planning: Planning,
): boolean {
  const node = planning.nodeFor(definition.node ?? '');
  if (node === undefined || planning.target.nodes.length === 1) return true;
  const volume =
    planning.findLive('volume', change.target ?? definition.name, node.name) ?? definition;
  // Not each share is recognized.
  const mayBeShared =
    change.kind === 'volume' ? !isLocalFolder(volume) : change.destructive === true;
  if (mayBeShared || planning.target.taskNodes?.get(service.name)?.includes(node.name)) return true;
  return mayRunOn(service, planning.findLive('node', node.name), planning.labelsOf(node));
}

function usageTest(
  { kind, action, code, target }: PlannedChange,
  definition: Definition,
  planning: Planning,
  node: string | undefined,
): (user: Definition) => boolean {
  const name = target ?? definition.name;
  if (kind === 'network') {
    return ({ value }) => action === 'update' && containerNetworks(value).includes(name);
  }
  if (kind === 'container' || code === BLOCKER_CODES.volumeInUse) return () => false;
  const data: Data =
    kind === 'volume'
      ? volumeData(name, planning.findLive('volume', name, node) ?? definition)
      : { path: machinePathOf({ name }) };
  const { definitions, volumeUsers } = planning.target;
  // A service without a task may get one on this node at any moment.
  const awaitsTask = (service: Definition) =>
    kind === 'volume' &&
    valueAt(service.value, 'Spec', 'Mode', 'Replicated', 'Replicas') !== 0 &&
    serviceVolumes(service).includes(name) &&
    ![...volumeUsers.values()].some((users) => users.includes(`service ${service.name}`));
  return (user) => isDisturbed(user, data, action, definitions) || awaitsTask(user);
}

/** Whether writing data concerns a user. A new path does not disturb those that mount a folder above it. */
export function isDisturbed(
  user: Definition,
  data: Data,
  action: PlannedChange['action'],
  all: readonly Definition[],
): boolean {
  const affects = action === 'create' ? isPartOf : dataOverlaps;
  return mountedDataOf(user, all).some((one) => affects(one, data));
}

/** The engine would delete a `--rm` container, and the restore would cut off its own connection. */
export function canStop({ value }: Definition, { facts }: Pick<Planning, 'facts'>): boolean {
  const isNeeded = publishedPorts(value).some(({ port }) => facts.ownPorts?.has(port));
  return !isTransient(value) && !isNeeded;
}

/** Lists the existing containers that share the namespaces or volumes of a container, or link to it. */
export function attachedTo(
  name: string,
  node: string | undefined,
  planning: Pick<Planning, 'source' | 'target'>,
): Definition[] {
  const names = knownContainerNames(planning);
  return liveContainers(planning, node).filter(({ value }) =>
    referencedContainers(value, names).includes(name),
  );
}

/** An existing container can refer to one that is gone, whose ID the backup still has. */
export function knownContainerNames({ source, target }: Pick<Planning, 'source' | 'target'>) {
  return new Map([...(source.names.container ?? []), ...(target.names.container ?? [])]);
}
