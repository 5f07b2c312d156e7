import type { EngineObjectChange } from '../../../../core/model/changeTypes';
import { defined } from '../../../../core/util/defined';
import type { Planning } from '../../changes/model';
import { isAddedService, mayDelete } from '../../changes/replacedStacks';
import { isAddedContainer } from '../../compose/projects/selection';
import { canStop } from '../../compose/projects/users';

/** Returns the changes that delete the services and containers which were added to a replaced stack or project. */
export function deletionsOf(planning: Planning): EngineObjectChange[] {
  return planning.target.definitions
    .filter(
      (live) =>
        isAddedService(live, planning) ||
        (isAddedContainer(live, planning) && canStop(live, planning)),
    )
    .map((live) => ({
      id: live.id,
      kind: live.kind === 'service' ? 'service' : 'container',
      name: live.name,
      ...defined({ group: live.stack }),
      groupKind: 'stack',
      ...(planning.source.manifest.swarm === undefined && { groupNoun: 'project' }),
      action: 'delete',
      chosen: mayDelete(live, planning),
      destructive: true,
      code: 'notInBackup',
      reason: 'It was added after the backup. Its named volumes are kept.',
    }));
}
