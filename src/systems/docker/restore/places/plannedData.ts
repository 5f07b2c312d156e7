import type { Place, PlannedData } from '../../../../core/ports';
import { hasOtherOwner, stoppedNames, stopsOf } from '../../../../core/model/changeGuards';
import type { PlannedChange } from '../../../../core/model/plan';
import { type PlaceUser, blockedPlaces } from '../../../../core/model/restoreRecord';
import { isActiveChange } from '../../../../core/model/restoreChoices';
import { type Definition, definitionId } from '../../archive/layout';
import type { LiveTarget } from '../../changes/target';
import { type LocalChange, localChanges, stoppedIds } from '../../compose/projects/stops';
import { type Planning } from '../../changes/model';
import { bindDeviceOf } from '../../data/folders/write/pathsInUse';
import { containerUser, hasRestartPolicy } from '../../compose/projects/hold';
import { isMountedFile } from '../../objects/mountedFiles';
import { knownContainerNames, usersOf } from '../../compose/projects/users';
import { liveMembers } from '../../compose/projects/members';
import { savedFolderOf } from '../../changes/savedFolder';
import { isAbandoned, movesFor } from '../../swarm/restore/abandonedPlaces';
import { serviceUser } from '../../swarm/restore/holdServices';
import { isMatchingService } from '../../swarm/restore/matchingServices';
import { sortByDependencies } from '../../objects/containers/order';
import { placeIdOf, placesNeededBy, placesUsedBy } from '../../changes/placeIds';
import { valueAt } from '../../../shared/jsonValues';
import { isRehearsal } from '../../changes/rehearsal';
import { isHeldBack } from '../../compose/projects/changeKinds';
import { keepsRunning } from '../../compose/projects/dependsOn';
import { containerStateOf } from '../../inventory/heldState';
import { externalStorageOf } from '../../objects/volumeStorage';
import { isFinished, isJob } from '../../objects/serviceMode';
import { hadFinished, isKeptStopped } from '../../changes/idlePrograms';

/** Describes for the core what these changes write, and what must not run meanwhile. */
export function plannedData(
  changes: readonly PlannedChange[],
  planning: Planning,
  live: LiveTarget,
): PlannedData {
  const places = localChanges(changes, planning)
    .filter((local) => writesPlace(local, planning))
    .map((local) => placeOf(local, planning));
  for (const place of places)
    if (isAbandoned(place.change ?? '', changes, planning)) place.supersedes = place.change;
  const ids = places.map(({ id }) => id);
  for (const user of planning.source.definitions) {
    if (user.kind !== 'service' && user.kind !== 'container') continue;
    const needed = placesNeededBy(user, ids, changes, planning);
    const name = user.kind === 'container' ? (user.stack ?? user.id) : user.id;
    for (const place of places)
      if (needed.includes(place.id)) (place.applications ??= []).push(name);
  }
  // What is only in the way of a new container is stopped later, when the data is written.
  const first = changes.filter(({ kind }) => kind !== 'container');
  const users = usersToHold(first, planning, live);
  const expected = expectedPrograms(changes, { places, users }, planning);
  return { places, users, ...expected, records: live.target.records ?? [] };
}

/** The backup decides, because a crash may be the reason for the restore. */
function expectedPrograms(
  changes: readonly PlannedChange[],
  { places, users }: Pick<PlannedData, 'places' | 'users'>,
  planning: Planning,
): Pick<PlannedData, 'mustRun' | 'unhealthy'> {
  const unhealthy: string[] = [];
  const mustRun: Record<string, boolean> = {};
  if (isRehearsal(planning.choices)) return { mustRun };
  const active = new Map(changes.filter(isActiveChange).map((change) => [change.id, change]));
  for (const { id, action } of active.values()) if (action === 'delete') mustRun[id] = false;
  const moves = places.flatMap(
    ({ supersedes = '' }) => movesFor(supersedes, changes, planning) ?? [],
  );
  for (const { service } of moves) mustRun[service.id] = !isJob(service) && !isFinished(service);
  for (const { id, name, target } of changes.filter(isMatchingService)) {
    const hasCrashed = planning.facts.troubles?.get(id)?.hasCrashed;
    if (hasCrashed) mustRun[definitionId('service', target ?? name)] = true;
  }
  for (const saved of planning.source.definitions) {
    const change = active.get(saved.id);
    if (saved.kind === 'service' && change)
      mustRun[definitionId('service', change.target ?? saved.name)] = keepsTasks(saved, planning);
    if (saved.kind !== 'container') continue;
    const id = placeIdOf(saved, change?.target, planning);
    if (valueAt(saved.value, 'State', 'Health', 'Status') === 'unhealthy') unhealthy.push(id);
    const ranWell = keepsRunning(saved) && valueAt(saved.value, 'State', 'Status') !== 'restarting';
    if (change) mustRun[id] = ranWell && !isHeldBack(change);
    else if (ranWell && users.some((user) => user.id === id && containerStateOf(user)?.running))
      mustRun[id] = true;
  }
  return { mustRun, unhealthy };
}

function keepsTasks(service: Definition, planning: Planning): boolean {
  const existing = planning.findLive('service', service.name);
  const hasTasks = hadFinished(service, existing) === false && !isJob(service);
  return hasTasks && !isKeptStopped(service, planning.choices);
}

export function writesPlace(
  { change, definition }: Omit<LocalChange, 'node'>,
  { source }: Pick<Planning, 'source'>,
): boolean {
  // A new file that nothing running mounts replaces nothing, and is written in one request.
  if (isMountedFile(definition))
    return change.action === 'update' || stoppedNames(change).length > 0;
  const keepsFolder = savedFolderOf(definition, source) !== undefined && change.bytes === undefined;
  return source.contents.has(change.id) && !keepsFolder;
}

function placeOf(local: LocalChange, planning: Planning): Place {
  const { change, definition } = local;
  const isFolder = savedFolderOf(definition, planning.source) !== undefined;
  const mayBeShared = isFolder
    ? hasOtherOwner(change) && (change.owner === 'share' || change.owner === 'unknown')
    : externalStorageOf(definition) !== undefined;
  return {
    id: placeIdOf(definition, change.target, planning),
    change: change.id,
    isReplaced: change.destructive === true,
    isUnseen: mayBeShared,
    savedAs: savedIdOf(local, planning),
  };
}

/** Returns the ID under which a safety backup has what a change overwrites. Undefined if nothing exists there. */
export function savedIdOf(
  { change, definition, node }: LocalChange,
  planning: Planning,
): string | undefined {
  const id = placeIdOf(definition, change.target, planning);
  const path = savedFolderOf(definition, planning.source)?.path;
  if (path === undefined) return change.action === 'update' ? id : undefined;
  const facts = planning.facts.folders?.get(change.id);
  if (facts?.state === 'missing') return undefined;
  const volume = planning.target.definitions.find((one) => one.id === id);
  if (volume !== undefined && bindDeviceOf(volume) === path) return id;
  // An empty folder is saved too, so that going back empties it again.
  const isSaved =
    change.destructive === true || (facts?.state === 'empty' && facts.isExcluded !== true);
  return isSaved ? definitionId('folder', path.slice(1), node) : undefined;
}

/** Lists the services and containers to stop for these changes, each container before those that it needs. */
export function usersToHold(
  changes: readonly PlannedChange[],
  planning: Planning,
  live: LiveTarget,
): PlaceUser[] {
  const { definitions, records = [], unnamedVolumes } = live.target;
  const stoppedFor = new Map<string, string[]>();
  for (const change of changes.filter(isActiveChange)) {
    const { kind, action, name, target = name } = change;
    if (kind !== 'service' || action === 'create') continue;
    // Its update deletes its unnamed volumes, so the safety backup needs their last writes.
    if (action === 'delete' || stopsOf(change).stops !== undefined || unnamedVolumes?.has(target))
      stoppedFor.set(definitionId('service', target), []);
  }
  for (const local of localChanges(changes, planning)) {
    const { change, definition } = local;
    const own = writesPlace(local, planning)
      ? [placeIdOf(definition, change.target, planning)]
      : [];
    for (const id of heldFor(local, planning))
      stoppedFor.set(id, [...(stoppedFor.get(id) ?? []), ...own]);
  }
  const placesOf = (user: Definition) => [
    ...(stoppedFor.get(user.id) ?? []),
    ...placesUsedBy(user, blockedPlaces(records), definitions),
  ];
  const services = definitions.filter(
    (live) => live.kind === 'service' && stoppedFor.has(live.id) && !isFinished(live),
  );
  const containers = sortByDependencies(liveMembers(live, knownContainerNames(planning)))
    .filter(({ id }) => stoppedFor.has(id))
    .reverse();
  return [
    ...services.map((one) => serviceUser(one, placesOf(one))),
    ...containers.map((one) => containerUser(one, one.on, placesOf(one))),
  ];
}

/** The plan names what runs. But a restart of the engine can also start a stopped container. */
function heldFor({ change, definition, node }: LocalChange, planning: Planning): string[] {
  const restarting = usersOf(change, definition, planning).containers.filter(({ value }) =>
    hasRestartPolicy(value),
  );
  return [...stoppedIds(change, node), ...restarting.map(({ id }) => id)];
}
