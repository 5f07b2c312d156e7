import type { ChangeResult, ItemSelector } from '../../../core/model/model';
import type { ChangeAction, ResourceChange } from '../../../core/model/changeTypes';
import type { PlannedChange } from '../../../core/model/plan';
import { type Selectable, selectingPaths, selectorPath } from '../../../core/model/restoreChoices';
import { defined } from '../../../core/util/defined';
import { type ObjectRef, pathOf } from '../objects/paths';
import { differencesOf, versionOf } from '../cluster/differences';
import { type Action, isWritten, type SourceObject, type Step } from './step';

const ACTIONS: Record<Action, ChangeAction> = {
  create: 'create',
  replace: 'update',
  recreate: 'update',
  finish: 'update',
  leave: 'leave',
  conflict: 'conflict',
  cannot: 'cannot',
  omit: 'cannot',
};

/** A Namespace object belongs to its namespace. */
function namespaceOf({ resource, name, namespace }: ObjectRef): string | undefined {
  return resource === 'namespaces' ? name : namespace;
}

export type ObjectNames = Selectable & Pick<ResourceChange, 'path'>;

/** How a plan names an object that is not renamed yet. */
export function namesOf({ id, ref, resource }: SourceObject, partOf?: string): ObjectNames {
  const group = namespaceOf(ref);
  return {
    id,
    path: id,
    kind: resource.kind,
    name: ref.name,
    ...(group !== undefined && { group, groupKind: 'namespace' }),
    ...defined({ partOf }),
  };
}

export function overwrites({ action }: Step): boolean {
  return action === 'replace' || action === 'recreate';
}

/**
 * Leaves out what is left to the cluster, unless a selector has chosen nothing else.
 *
 * @param canUndo whether both the configuration and the safety backup cover an object
 */
export function changesOf(
  steps: readonly Step[],
  names: ReadonlyMap<string, ObjectNames>,
  only: readonly ItemSelector[],
  canUndo: (ref: ObjectRef) => boolean,
): ResourceChange[] {
  const named = (step: Step) => names.get(step.id) ?? namesOf(step);
  const unused = new Set(only.map(selectorPath));
  for (const step of steps.filter(({ action }) => action !== 'omit')) {
    for (const path of selectingPaths(named(step))) unused.delete(path);
  }
  return steps
    .filter(
      (step) =>
        step.action !== 'omit' || selectingPaths(named(step)).some((path) => unused.has(path)),
    )
    .map((step) => changeOf(step, named(step), canUndo(step.ref)));
}

function changeOf(step: Step, names: ObjectNames, canUndo: boolean): ResourceChange {
  const { id, ref, action, live, wanted, code, acceptable, isHarmless = false } = step;
  const differs = overwrites(step) || action === 'conflict' || action === 'cannot';
  const path = pathOf(ref);
  const reason = step.notes.flatMap(({ text }) => text || []).join(' ') || undefined;
  const revertedBy = action === 'finish' || isHarmless ? 'nothing' : canUndo ? 'undo' : 'restore';
  return {
    ...names,
    path,
    ...(path !== id && { target: [ref.namespace ?? [], ref.name].flat().join('/') }),
    ...(ref.resource === 'namespaces' && { renamable: true, renamesGroup: true }),
    action: ACTIONS[action],
    chosen: true,
    ...defined({ code, acceptable, reason, patched: step.patched }),
    ...(isWritten(step) && { revertedBy }),
    ...(live && differs && { differences: differencesOf(ref, live, wanted, !!step.patched) }),
    ...(live && overwrites(step) && { version: versionOf(ref, live), destructive: !isHarmless }),
  };
}

/** The results of the chosen objects that are not written. A blocked one makes the restore incomplete. */
export function unwrittenResults(changes: readonly PlannedChange[]): ChangeResult[] {
  return changes.flatMap(({ id, kind, chosen, action, reason }): ChangeResult[] => {
    if (!chosen || action === 'create' || action === 'update') return [];
    if (action === 'cannot') return [{ id, result: 'notReached', ...defined({ message: reason }) }];
    const kept =
      kind === 'volume' ? 'Its files were kept.' : 'It differs from the backup, and was kept.';
    const message = action === 'conflict' ? kept : undefined;
    return [{ id, result: 'left', ...defined({ message }) }];
  });
}
