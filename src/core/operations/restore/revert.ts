import {
  hasPath,
  hasTargetNode,
  isLiveLoad,
  isSingleDatabase,
  revertedByOf,
} from '../../model/changeGuards';
import type { ErrorInfo } from '../../errors';
import type { ChangeResult, RestoreChoices, ItemSelector } from '../../model/model';
import { type AnyRestorePlan, isHostedPlan, type PlannedChange } from '../../model/plan';
import type { Capabilities, Place } from '../../ports';
import {
  destructiveLines,
  isActiveChange,
  isFolderTime,
  selectorOf,
  selectorOfId,
} from '../../model/restoreChoices';
import { acceptedAgain, replacingOnly } from '../replace/finishChoices';

/** How to return to the state before a restore. `stays` has the objects that the restore created, and that are kept. */
export type Revert = { safetyBackup: string; stays: string[] } & (
  | { by: 'restore'; choices?: RestoreChoices }
  /** An undo from the safety backup until the backup `to`, or until now. Unlike a restore, it also deletes objects. */
  | { by: 'undo'; paths: string[]; except?: string[]; to?: string }
);

const ONLY_CREATED =
  'This restore only created objects, so there is no earlier state to go back to.';

/** A safety backup of tables has only what was overwritten, under the names on its server. */
export const ALL_SAVED_TABLES = { conflict: 'replace' } as const;

/** What a restore returned, or the error that it threw. */
interface RestoreEnd extends Partial<Pick<ErrorInfo, 'code' | 'category'>> {
  safetyBackup?: string | undefined;
  changes?: ChangeResult[] | undefined;
  /** As in `RestoreResult`. */
  revert?: Revert | undefined;
}

/** Returns how a restore is reverted, or a sentence that says why it can't be. Undefined if it changed nothing. */
export function revertOf(
  plan: AnyRestorePlan,
  end: RestoreEnd,
  { undo }: Pick<Capabilities, 'undo'>,
): Revert | string | undefined {
  const { safetyBackup, revert } = end;
  if (revert !== undefined) return revert;
  const written = writtenChanges(plan.changes ?? [], end.changes);
  if (!mayHaveChanged(plan, end) || (plan.changes && written.length === 0)) return undefined;
  if (plan.needsNoSafetyBackup) return ONLY_CREATED;
  if (safetyBackup === undefined)
    return "There is no safety backup, so this restore can't be reverted.";
  if (isHostedPlan(plan) || !plan.changes) return { by: 'restore', safetyBackup, stays: [] };
  const accept = acceptedAgain(plan.choices);
  const accepted = accept.length > 0 && { accept };
  if (plan.safetyScope?.objects !== undefined) {
    const paths = end.changes === undefined ? plan.safetyScope.objects : written.map(writtenId);
    const choices = exactly({ conflict: 'replace', only: paths.map(selectorOfId), ...accepted });
    return { by: 'restore', safetyBackup, stays: [], choices };
  }
  const created = written.filter(({ action }) => action === 'create');
  const updated = written.filter(
    (change) =>
      change.action !== 'create' && revertedByOf(change) !== 'nothing' && !isFolderTime(change),
  );
  if (updated.some(isLiveLoad)) {
    const stays = created.map(({ id, target }) => target ?? id);
    return { by: 'restore', safetyBackup, stays, choices: ALL_SAVED_TABLES };
  }
  if (updated.length > 0 && written.some(isSingleDatabase)) {
    const only = savedDatabasesOf(updated)?.map(selectorOfId);
    if (only === undefined)
      return "A single database can't be reverted: restoring the safety backup rewinds all databases of its server.";
    const stays = created.map(writtenId);
    return {
      by: 'restore',
      safetyBackup,
      stays,
      choices: { conflict: 'replace', only, ...accepted },
    };
  }
  // Such a safety backup has only the written files, and knows which of them did not exist.
  if (plan.safetyScope?.files !== undefined) {
    const stays = created.filter((change) => revertedByOf(change) !== 'restore').map(writtenId);
    return { by: 'restore', safetyBackup, stays, choices: { conflict: 'replace', ...accepted } };
  }
  const canUndo = (change: PlannedChange) => {
    if (undo === undefined) return false;
    const revertedBy = revertedByOf(change);
    if (revertedBy !== undefined) return revertedBy === 'undo';
    return (undo.changeKinds ?? undo.kinds).includes(change.kind);
  };
  const { only: parts, writes } = plan.safetyScope ?? {};
  const scope = writes ? undefined : parts?.map(({ kind, name }) => `${kind}/${name}/`);
  // A safety backup of some objects does not show that the others were missing.
  if (scope === undefined && created.some(canUndo) && updated.every(canUndo)) {
    const stays = created.filter((change) => !canUndo(change)).map(writtenId);
    return { by: 'undo', safetyBackup, stays, paths: written.filter(canUndo).map(writtenId) };
  }
  if (updated.length === 0) return ONLY_CREATED;
  const ids = plan.changes.filter(isActiveChange).map(savedId);
  // The safety backup can have the data under other names, such as the volumes that a dump was loaded into.
  const hasOthers = scope?.some((part) => !ids.some((id) => `${id}/`.startsWith(part))) === true;
  const choices: RestoreChoices = hasOthers ? { conflict: 'replace' } : revertChoices(updated);
  // A program of the restored release must not go on with the data of the other one.
  const added =
    choices.conflict === 'replace' ? created.filter(isGroupedProgram).map(writtenId) : [];
  return {
    by: 'restore',
    safetyBackup,
    stays: created.map(writtenId).filter((path) => !added.includes(path)),
    choices: { ...choices, ...(added.length > 0 && { added }), ...accepted },
  };
}

function isGroupedProgram(change: PlannedChange): boolean {
  const isProgram = change.kind === 'service' || change.kind === 'container';
  return isProgram && change.group !== undefined && !hasTargetNode(change);
}

function revertChoices(updated: readonly PlannedChange[]): RestoreChoices {
  const only = updated.map((change) => selectorOf({ ...change, id: savedId(change) }));
  const hasFolder = updated.some(
    ({ id, kind, destructive }) =>
      ['volume', 'folder'].includes(kind) && id.endsWith('/') && !destructive,
  );
  if (!hasFolder) return exactly({ conflict: 'replace', only });
  // Only the folder's owner or mode was written, but selecting it also selects its files.
  return { ...replacingOnly(updated.map(savedId)), only };
}

/** Keeps the key of a folder from selecting the keys in it, which the restore may not have written. */
export function exactly(choices: RestoreChoices): RestoreChoices {
  const hasFolderKey = choices.only?.some(({ name }) => name.endsWith('/')) === true;
  return hasFolderKey ? { ...choices, isExact: true } : choices;
}

const savedId = (change: PlannedChange) =>
  'savedAs' in change ? change.savedAs : writtenId(change);

/** Returns the paths in the safety backup, if all these changes replace databases that can go back alone. */
export function savedDatabasesOf(changes: readonly PlannedChange[]): string[] | undefined {
  const paths = changes.flatMap((change) => ('savedAs' in change ? change.savedAs : []));
  return paths.length === changes.length ? paths : undefined;
}

/** Selects the objects that these changes overwrite or delete, except for places and the files in them. */
export function overwrittenObjects(
  changes: readonly PlannedChange[],
  places: readonly Place[],
): ItemSelector[] {
  const isData = writesPlaces(places);
  return writtenChanges(changes)
    .filter((change) => change.action !== 'create' && revertedByOf(change) !== 'nothing')
    .filter((change) => !isData(change))
    .map((change) => selectorOf({ ...change, id: writtenId(change) }));
}

/** Returns a test for whether a change writes one of these places, or a file in one. */
export function writesPlaces(places: readonly Place[]): (change: PlannedChange) => boolean {
  const placeKinds = new Set(places.flatMap(({ id, paths }) => (paths ? id.split('/', 1) : [])));
  const written = new Set(places.map(({ change }) => change));
  return ({ id, kind }) => written.has(id) || placeKinds.has(kind);
}

export function mayHaveChanged(
  plan: AnyRestorePlan,
  { category, code = '', safetyBackup }: RestoreEnd,
): boolean {
  if (category === undefined) return true;
  // Nothing is changed before the safety backup is complete.
  if (plan.safetyBackup && safetyBackup === undefined) return false;
  const isRefused = category === 'refused' || /\.restore(NotSent|Rejected)$/.test(code);
  // A step before the refusal, such as uninstalling, may have deleted data.
  const hasDeleted = !isHostedPlan(plan) && destructiveLines(plan.items).length > 0;
  return !isRefused || (hasDeleted && safetyBackup !== undefined);
}

/** An object that failed may be written in part. Without results, any object may have been written. */
function writtenChanges(changes: readonly PlannedChange[], results?: readonly ChangeResult[]) {
  const reached = results?.filter(({ result }) => result === 'done' || result === 'failed');
  const byId = reached && new Map(reached.map((result) => [result.id, result]));
  return changes
    .map((change): PlannedChange => ({ ...change, ...byId?.get(change.id)?.unplanned }))
    .filter((change) => isActiveChange(change) && (byId?.has(change.id) ?? true));
}

export function writtenId(change: PlannedChange): string {
  if (hasPath(change)) return change.path;
  const { id, name, target } = change;
  return target !== undefined && id.endsWith(name) ? id.slice(0, -name.length) + target : id;
}
