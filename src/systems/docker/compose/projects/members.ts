import type { PlannedChange } from '../../../../core/plan';
import { isActiveChange } from '../../../../core/restoreChoices';
import { listAt, textAt } from '../../../shared/jsonValues';
import { definitionId, type Definition } from '../../archive/layout';
import { targetNamesOf } from '../../containers/apply';
import { sortByDependencies } from '../../containers/order';
import { withTargetNames, type ContainerNames } from '../../containers/references';
import type { RunState } from '../../restore/apply/runState';
import type { LiveTarget } from '../../restore/target';
import type { Member } from './conditions';
import { knownContainerNames } from './users';
import { isContainerRunning } from '../../containers/createRequest';
import { isHeldBack } from './changeKinds';

/** A container of the target, and the change that restores it. */
export interface PlannedMember extends Member {
  change?: PlannedChange;
}

/** Lists the existing containers as they are now. */
export function liveMembers(
  { target, engines }: LiveTarget,
  names: ContainerNames = new Map(),
): Member[] {
  const containers = target.definitions.filter(({ kind }) => kind === 'container');
  return containers.flatMap((one) => {
    const on = engines.get(one.node ?? '');
    if (on === undefined) return [];
    const value = withTargetNames(withoutInheritedMounts(one, containers), names);
    return { ...one, value, on, mayRun: false, isRenamed: false };
  });
}

/** If such a container is created again, it must get the volumes that the other one has then. */
function withoutInheritedMounts(container: Definition, all: readonly Definition[]): Definition {
  const from = listAt(container.value, 'HostConfig', 'VolumesFrom').map(
    (one) => (typeof one === 'string' ? one.split(':')[0] : undefined) ?? '',
  );
  const keyOf = (mount: unknown) => [textAt(mount, 'Source'), textAt(mount, 'Destination')].join();
  const inherited = all
    .filter(({ name, value }) => from.some((one) => one === name || one === value.Id))
    .flatMap(({ value }) => listAt(value, 'Mounts').map(keyOf));
  const Mounts = listAt(container.value, 'Mounts').filter((one) => !inherited.includes(keyOf(one)));
  return { ...container, value: { ...container.value, Mounts } };
}

/** Lists the containers as they are after a restore, each after those that it needs. Call it before any is stopped. */
export function plannedMembers(run: RunState): PlannedMember[] {
  const { source, live, request } = run;
  const names = knownContainerNames({ source, target: live.target });
  const members = new Map<string, PlannedMember>(
    liveMembers(live, names).map((one) => [one.id, one]),
  );
  for (const change of request.changes) {
    const definition = source.definitions.find(({ id }) => id === change.id);
    const isKept = change.chosen && change.action === 'leave';
    if (definition?.kind !== 'container' || !(isKept || isActiveChange(change))) continue;
    const node = run.nodeOf(definition);
    const name = change.target ?? change.name;
    const id = definitionId('container', name, node);
    const existing = members.get(id);
    const mayRun = !isHeldBack(change);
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
