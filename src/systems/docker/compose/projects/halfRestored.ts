import type { PlannedChange } from '../../../../core/model/plan';
import { conflictPolicyOf } from '../../../../core/model/restoreChoices';
import { defined } from '../../../../core/util/defined';
import { blockedPlaces, unseenPlaces } from '../../../../core/model/restoreRecord';
import { listAt, valueAt } from '../../../shared/jsonValues';
import type { Definition } from '../../archive/layout';
import { contentToWrite } from '../files/decideFile';
import { localChanges, stoppedPrograms } from './stops';
import { placeIdOf, placesNeededBy, placesUsedBy } from '../../changes/placeIds';
import {
  BLOCKER_CODES,
  cannotRestore,
  type Decision,
  type ObjectBlocker,
  type Planning,
  decideOverwrite,
} from '../../changes/model';
import { shortListText } from '../../changes/decideNetwork';

/* The rules of a plan that keep programs from running on a mix of two states. */

const CONTENT = ['content'];

/** A mark ends only when its place is written, so a marked place is never left because it looks equal. */
export function withMark(decision: Decision, definition: Definition, planning: Planning): Decision {
  const { id } = definition;
  const { choices, source } = planning;
  const target = choices.rename?.[id] ?? decision.target;
  const { records = [] } = planning.target;
  const marked = blockedPlaces(records);
  if (marked.size === 0) return decision;
  const isUnseen = unseenPlaces(records).has(placeIdOf(definition, target, planning));
  const isKept = ['conflict', 'leave'].includes(decision.action);
  if (isUnseen && (isKept || decision.code === BLOCKER_CODES.nameTaken)) {
    return {
      action: 'update',
      differences: CONTENT,
      reason: 'It is filled, unless its storage has files.',
      ...defined({ target, bytes: source.contents.get(id)?.bytes }),
    };
  }
  // The mark may also be on the node that this one replaces.
  const isMarked =
    marked.has(placeIdOf(definition, target, planning)) || (!target && marked.has(id));
  if (!isMarked) return decision;
  const reason = 'An earlier restore of it did not finish.';
  if (decision.action === 'conflict')
    return { ...decision, reason: `${reason} Its files stay, unless you choose "replace".` };
  const content = source.contents.get(id);
  const isOwnCopy =
    decision.code === BLOCKER_CODES.nameTaken &&
    target !== undefined &&
    conflictPolicyOf(choices, id) === 'replace';
  if (decision.action !== 'leave' && !isOwnCopy) return decision;
  if ((content ?? contentToWrite(definition, planning)) === undefined) return decision;
  return {
    ...decideOverwrite(CONTENT, `${reason} It is written again.`),
    ...defined({ target, bytes: content?.bytes }),
  };
}

/** Blocks a container or a service that would start on a half-restored place, unless this plan writes that place. */
export function halfRestoredBlockers(
  user: Definition,
  planning: Planning,
  isAbandoned?: (id: string, changes: PlannedChange[], planning: Planning) => boolean,
): ObjectBlocker[] {
  const { records = [] } = planning.target;
  const marked = blockedPlaces(records);
  if (marked.size === 0) return [];
  const changes = planning.source.definitions.flatMap(({ id }) => planning.changeOf(id) ?? []);
  for (const { change, definition } of localChanges(changes, planning))
    marked.delete(placeIdOf(definition, change.target, planning));
  for (const id of marked) if (isAbandoned?.(id, changes, planning)) marked.delete(id);
  const places = placesNeededBy(user, marked, changes, planning);
  if (places.length === 0) return [];
  const reason = `It would run on half-restored data: ${shortListText(places)}. Finish that restore or go back first.`;
  return [{ code: BLOCKER_CODES.halfRestored, reason }];
}

/**
 * A program can write until it has stopped. So if the restore stops it, its places that match the backup now may
 * no longer do so then. Returns the decisions that restore them too, by ID.
 */
export function replacedTogether(
  changes: readonly PlannedChange[],
  planning: Planning,
): Map<string, Decision> {
  const { source, target, choices, facts } = planning;
  const stopped = stoppedPrograms(changes, planning);
  const writers = target.definitions.filter(({ id }) => stopped.has(id)).map(withWritableMounts);
  const decisions = new Map<string, Decision>();
  for (const definition of source.definitions) {
    const { id } = definition;
    const change = planning.changeOf(id);
    const bytes = source.contents.get(id)?.bytes;
    if (
      !change?.chosen ||
      change.action !== 'leave' ||
      change.target !== undefined ||
      bytes === undefined
    )
      continue;
    if (conflictPolicyOf(choices, id) !== 'replace' || facts.folders?.get(id)?.isExcluded) continue;
    const place = [placeIdOf(definition, undefined, planning)];
    const writer = writers.find((user) => placesUsedBy(user, place, target.definitions).length > 0);
    if (writer === undefined) continue;
    const reason = `It matches the backup now, but ${writer.name} can change it until it has stopped.`;
    decisions.set(id, { ...decideOverwrite(CONTENT, reason), bytes });
  }
  return decisions;
}

/** Blocks the places of a program that has another place which the backup lacks, because old and new are a mix too. */
export function blockedTogether(
  changes: readonly PlannedChange[],
  planning: Planning,
): Map<string, Decision> {
  const { source, target } = planning;
  const placesOf = (isWanted: (change: PlannedChange) => boolean) =>
    source.definitions.flatMap((definition) => {
      const change = changes.find(({ id }) => id === definition.id);
      const isData = change?.kind === 'volume' || change?.kind === 'folder';
      if (!isData || !change.chosen || !isWanted(change)) return [];
      return { change, place: placeIdOf(definition, change.target, planning) };
    });
  const lacking = placesOf(
    ({ action, code }) => action === 'cannot' && code === BLOCKER_CODES.noContent,
  );
  const decisions = new Map<string, Decision>();
  if (lacking.length === 0) return decisions;
  const replaced = placesOf(
    ({ action, destructive }) => action === 'update' && destructive === true,
  );
  for (const user of target.definitions.filter(
    ({ kind }) => kind === 'service' || kind === 'container',
  )) {
    const uses = ({ place }: { place: string }) =>
      placesUsedBy(withWritableMounts(user), [place], target.definitions).length > 0;
    const other = lacking.find(uses)?.change.id;
    if (other === undefined) continue;
    const reason = `${user.name} uses it together with ${other}, which can't be restored. If ${user.name} can run without that data, leave out ${other}.`;
    for (const { change } of replaced.filter(uses))
      decisions.set(
        change.id,
        cannotRestore(BLOCKER_CODES.dependencyMissing, reason, { differences: CONTENT }),
      );
  }
  return decisions;
}

function withWritableMounts(user: Definition): Definition {
  const writable = (...path: string[]) =>
    listAt(user.value, ...path, 'Mounts').filter(
      (mount) => valueAt(mount, 'RW') !== false && valueAt(mount, 'ReadOnly') !== true,
    );
  const ContainerSpec = { Mounts: writable('Spec', 'TaskTemplate', 'ContainerSpec') };
  return { ...user, value: { Mounts: writable(), Spec: { TaskTemplate: { ContainerSpec } } } };
}
