import type { PlannedChange } from '../../../../core/model/plan';
import { isActiveChange } from '../../../../core/model/restoreChoices';
import { definitionId } from '../../archive/layout';
import { targetNamesOf } from '../../compose/containers/apply';
import { sortByDependencies } from '../../objects/containers/order';
import { withTargetNames } from '../../objects/containers/references';
import type { RunState } from './runState';
import type { Member } from '../../compose/projects/conditions';
import { knownContainerNames } from '../../compose/projects/users';
import { isContainerRunning } from '../../objects/containers/createRequest';
import { isHeldBack } from '../../compose/projects/changeKinds';
import { liveMembers } from '../../compose/projects/members';
import { runsAgain } from '../../changes/idlePrograms';

/** A container of the target, and the change that restores it. */
export interface PlannedMember extends Member {
  change?: PlannedChange;
}

/** Lists the containers as they are after a restore, each after those that it needs. Call it before any is stopped. */
export function plannedMembers(run: RunState): PlannedMember[] {
  const { source, live, request } = run;
  const names = knownContainerNames({ source, target: live.target });
  const members = new Map<string, PlannedMember>(
    liveMembers(live, names).map((one) => [one.id, one]),
  );
  for (const change of request.changes) {
    if (change.action === 'delete' && isActiveChange(change)) members.delete(change.id);
    const definition = source.definitions.find(({ id }) => id === change.id);
    const isKept = change.chosen && change.action === 'leave';
    if (definition?.kind !== 'container' || !(isKept || isActiveChange(change))) continue;
    const node = run.nodeOf(definition);
    const name = change.target ?? change.name;
    const id = definitionId('container', name, node);
    const existing = members.get(id);
    const mayRun =
      !isHeldBack(change) && runsAgain(definition, { source, choices: request.choices });
    if (isKept) {
      if (existing === undefined) continue;
      const { State } = (isContainerRunning(existing.value) ? existing : definition).value;
      members.set(id, { ...existing, value: { ...existing.value, State }, mayRun });
      continue;
    }
    const value = withTargetNames(definition, names, targetNamesOf(request.changes, definition));
    const on = run.engineOf(definition);
    const isRenamed = name !== change.name;
    members.set(id, { ...definition, id, name, node, value, on, change, isRenamed, mayRun });
  }
  return sortByDependencies([...members.values()]);
}
