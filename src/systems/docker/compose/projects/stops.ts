/** The pass over a plan's changes that decides which containers and services are stopped for them. */
import { stopsOf } from '../../../../core/model/changeGuards';
import type { Stops } from '../../../../core/model/changeTypes';
import type { PlannedChange } from '../../../../core/model/plan';
import { isActiveChange } from '../../../../core/model/restoreChoices';
import { listText } from '../../../../text/figures';
import { type Definition, definitionId } from '../../archive/layout';
import { isContainerRunning } from '../../objects/containers/createRequest';
import { containerVolumes } from '../../objects/containers/references';
import { stackClients } from '../../changes/stackClients';
import { isDeletedService } from '../../changes/replacedStacks';
import {
  acceptsBlocker,
  BLOCKER_CODES,
  cannotRestore,
  type Decision,
  type DefinitionChange,
  type Planning,
} from '../../changes/model';
import { staysRunning } from '../../changes/keysInMemory';
import { shortListText } from '../../changes/decideNetwork';
import {
  changesOnlyState,
  displacesContainer,
  recreatesVolume,
  replacesContainer,
} from './changeKinds';
import {
  isDeletedContainer,
  isInReplacedProject,
  liveContainers,
  savedContainers,
} from './selection';
import { attachedTo, canStop, usersOf } from './users';

/** A chosen change to an object of one machine. */
export interface LocalChange<Change = PlannedChange> {
  change: Change;
  definition: Definition;
  /** The machine on the target. */
  node: string | undefined;
}

export function localChanges<Change extends PlannedChange>(
  changes: readonly Change[],
  planning: Planning,
): LocalChange<Change>[] {
  const definitions = new Map(planning.source.definitions.map((one) => [one.id, one]));
  return changes.filter(isActiveChange).flatMap((change) => {
    const definition = definitions.get(change.id);
    if (definition?.node === undefined) return [];
    return { change, definition, node: planning.nodeFor(definition.node)?.name };
  });
}

/** Returns the blockers of the changes whose users are in the way, by ID. */
export function blockedByUsers(
  changes: readonly PlannedChange[],
  planning: Planning,
): Map<string, Decision> {
  const blocked = new Map<string, Decision>();
  for (const local of localChanges(changes, planning)) {
    const reason = obstacleOf(local, planning);
    const { id, kind, differences = [] } = local.change;
    if (reason === undefined) continue;
    if (kind === 'network') {
      blocked.set(id, cannotRestore(BLOCKER_CODES.inUse, reason, { differences }));
    } else if (!acceptsBlocker(planning.choices, BLOCKER_CODES.volumeInUse)) {
      const accepted = `If you accept this, the content is restored while it is in use${kind === 'volume' ? ', and files that are not in the backup stay' : ''}.`;
      const more = { acceptable: true, differences };
      blocked.set(id, cannotRestore(BLOCKER_CODES.volumeInUse, `${reason} ${accepted}`, more));
    }
  }
  return blocked;
}

/** Returns a sentence if a user of the change's object can't make way. */
export function obstacleOf({ change, definition, node }: LocalChange, planning: Planning) {
  const { containers, unstoppable } = usersOf(change, definition, planning);
  if (unstoppable.length > 0) {
    const them = unstoppable.length === 1 ? 'it' : 'them';
    return `It is used by ${shortListText(unstoppable)}, which a restore can't stop and start again. Remove ${them} first.`;
  }
  if (!recreatesVolume(change)) return undefined;
  const replaced = savedContainers(planning, node).flatMap(({ id, name }) => {
    const other = planning.changeOf(id);
    return other !== undefined && replacesContainer(other) ? name : [];
  });
  const kept = containers
    .filter((user) => user.node === node && containerVolumes(user.value).includes(definition.name))
    .filter((user) => !isDeletedContainer(user, planning))
    .flatMap(({ name }) => (replaced.includes(name) ? [] : name));
  if (kept.length === 0) return undefined;
  return `Its settings differ, so it must be created again, and so must ${shortListText(kept)}. Restore these containers with "replace" too, or remove them.`;
}

/** Adds to each change what is stopped for it. */
export function withStops(
  changes: readonly DefinitionChange[],
  planning: Planning,
): DefinitionChange[] {
  const stopping = new Map(
    localChanges(changes, planning).map((local) => [local.change, withOwnStops(local, planning)]),
  );
  return changes.map((change) => stopping.get(change) ?? change);
}

/** Returns the IDs of the services and containers that are stopped for these changes. */
export function stoppedPrograms(
  changes: readonly PlannedChange[],
  planning: Planning,
): Set<string> {
  const ids = localChanges(changes, planning).flatMap((local) =>
    stoppedIds(withOwnStops(local, planning), local.node),
  );
  return new Set(ids);
}

export function stoppedIds(change: PlannedChange, node: string | undefined): string[] {
  const { stops = [], stopsContainers = [] } = stopsOf(change);
  return [
    ...stops.map((name) => definitionId('service', name)),
    // A container of another node is named `NODE/NAME`.
    ...stopsContainers.map((name) =>
      definitionId('container', name, name.includes('/') ? undefined : node),
    ),
  ];
}

function withOwnStops<Change extends PlannedChange>(
  local: LocalChange<Change>,
  planning: Planning,
): Change & Stops {
  const { change, definition, node } = local;
  const { containers, services: users } = usersOf(change, definition, planning);
  const isInPlace = planning.source.contents.has(change.id) && change.target === undefined;
  const clients =
    isInPlace && change.code !== BLOCKER_CODES.volumeInUse
      ? stackClients(definition, users, planning)
      : [];
  const services = [...new Set([...users, ...clients])].sort();
  const running = containers.filter(({ value }) => isContainerRunning(value));
  const affected = new Set(
    change.kind === 'container' ? affectedByContainer(local, planning) : running,
  );
  // The loop also visits what it adds.
  for (const stopped of affected) {
    const { name, stack, node: itsNode } = stopped;
    for (const attached of attachedTo(name, itsNode, planning)) affected.add(attached);
    if (change.kind === 'container' || stack === undefined) continue;
    for (const client of possibleClients(stopped, itsNode, planning)) affected.add(client);
  }
  const stopsContainers = [...affected]
    .filter((one) => isContainerRunning(one.value) && canStop(one, planning))
    .map((container) =>
      container.node === node ? container.name : `${container.node ?? ''}/${container.name}`,
    )
    .sort();
  const restarted = services.filter((name) => {
    const service = planning.findLive('service', name);
    return service === undefined || !isDeletedService(service, planning);
  });
  const [subject, are] = restarted.length === 1 ? ['The service', 'is'] : ['The services', 'are'];
  const notes = [
    containers.length > 0 && `It is used by ${listText(containers.map(({ name }) => name))}.`,
    restarted.length > 0 && `${subject} ${listText(restarted)} ${are} stopped, and started again.`,
  ].filter(Boolean);
  return {
    ...change,
    ...(notes.length > 0 && { reason: [change.reason ?? '', ...notes].join(' ').trim() }),
    ...(services.length > 0 && { stops: services }),
    ...(stopsContainers.length > 0 && { stopsContainers }),
  };
}

/** Lists the containers of a project that may use a stopped container over the network. */
function possibleClients(stopped: Definition, node: string | undefined, planning: Planning) {
  return liveContainers(planning, node).filter(
    (member) =>
      member.stack === stopped.stack && !staysRunning(member, stopped, planning.source.manifest),
  );
}

/** A replaced container keeps running until its successor exists, unless its whole project is replaced. */
function affectedByContainer({ change, definition, node }: LocalChange, planning: Planning) {
  if (changesOnlyState(change)) return [];
  const isWhole = isInReplacedProject({ ...definition, node: node ?? '' }, planning);
  const replaced = liveContainers(planning, node).filter(
    ({ name, stack }) => name === change.name && stack === definition.stack,
  );
  return [
    ...(isWhole ? [...replaced, ...possibleClients(definition, node, planning)] : []),
    ...(displacesContainer(change, planning) ? attachedTo(change.name, node, planning) : []),
  ];
}
