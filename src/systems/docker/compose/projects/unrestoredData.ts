import { listText } from '../../../../text/figures';
import type { Definition } from '../../archive/layout';
import { requiredContainers } from '../../objects/containers/order';
import { machinePathOf } from '../../objects/folders/folder';
import type { Planning } from '../../changes/model';
import { DATA_NOT_RESTORED } from './changeKinds';
import { isAwaitedBy, keepsRunning } from './dependsOn';
import { savedContainers } from './selection';
import { foldersMountedBy } from '../../objects/folders/mounts';

/**
 * Returns why a new container must not start: a folder of it stays in conflict. After `git clone`, such a folder has
 * only placeholders, and the container would begin with empty data.
 */
export function unrestoredDataReason(
  container: Definition,
  planning: Planning,
): string | undefined {
  const { definitions, names } = planning.source;
  if (!keepsRunning(container) && !isAwaitedBy(container, definitions)) return undefined;
  const paths = foldersMountedBy(container, definitions)
    .filter(({ id }) => {
      const change = planning.changeOf(id);
      return change?.chosen === true && change.action === 'conflict';
    })
    .map(machinePathOf);
  if (paths.length > 0) {
    return `It is not started, because ${listText(paths)} ${paths.length === 1 ? 'is' : 'are'} not restored. To get the backup's data, restore with --conflict replace. To use the existing data: docker start ${container.name}`;
  }
  const saved = savedContainers(planning, planning.nodeFor(container.node ?? '')?.name);
  const held = requiredContainers(
    container,
    saved,
    names.container ?? new Map<string, string>(),
  ).find(({ id }) => planning.changeOf(id)?.code === DATA_NOT_RESTORED);
  return held && `It is not started, because it needs ${held.name}.`;
}
