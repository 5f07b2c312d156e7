import type { ServiceUse } from '../../../core/model/inventory';
import { placeOf } from '../../../core/protection/movedServices';
import { listAt, textAt, valueAt } from '../../shared/jsonValues';
import type { Definition } from '../archive/layout';
import { pathMountsOf } from '../objects/folders/mounts';
import type { ReachedEngines } from '../cluster/engines';
import { moveCommand, replicaMoveSteps } from './moveBack';
import type { ClusterDefinitions } from './readDefinitions';
import {
  isLocalFolder,
  mountedVolumes,
  mountMatchesVolume,
  parseServices,
  sourceForTask,
  unreachedNodes,
} from './volumes';
import { isWithin } from '../../../core/util/posixPaths';
import { listTasks } from './runningTasks';

/** Where the services of volumes and folders run, by the IDs of these places. */
export interface ServiceUses {
  stored: ReadonlyMap<string, ServiceUse[]>;
  /** The volumes of a mount that no task uses, while tasks use its others. */
  idle: string[];
  /** See `FoundInventory`. */
  unseenUses: (id: string) => ServiceUse[] | undefined;
}

type Tasks = Awaited<ReturnType<typeof listTasks>>;

/** Global services and jobs do not move, so they are left out. */
export async function readServiceUses(
  reached: ReachedEngines,
  cluster: ClusterDefinitions,
  contents: readonly Definition[],
  signal: AbortSignal,
): Promise<ServiceUses> {
  const local = contents.filter((content) =>
    content.kind === 'volume' ? isLocalFolder(content) : content.kind === 'folder',
  );
  const services = cluster.definitions.filter(
    ({ kind, value }) => kind === 'service' && valueAt(value, 'Spec', 'Mode', 'Replicated'),
  );
  const unreached = unreachedNodes(reached, cluster.nodes);
  const needsTasks = services.length > 0 && local.length + unreached.length > 0;
  const tasks =
    reached.manager && needsTasks ? await listTasks(reached.manager.engine, signal) : [];
  const usesOf = (id: string) =>
    services.flatMap((service) => useOf(id, service, tasks, cluster) ?? []);
  const readyNodes = cluster.definitions
    .filter(({ kind, value }) => kind === 'node' && textAt(value, 'Status', 'State') === 'ready')
    .map(({ name }) => name);
  const stored = new Map(local.map(({ id }) => [id, usesOf(id)]));
  const idle = parseServices(services)
    .flatMap(mountedVolumes)
    .flatMap((source) => {
      const volumes = local.filter(
        ({ kind, name }) => kind === 'volume' && mountMatchesVolume(source, name),
      );
      const unused = volumes.filter(({ id }) => stored.get(id)?.length === 0);
      return unused.length < volumes.length ? unused.map(({ id }) => id) : [];
    });
  return {
    stored,
    idle,
    unseenUses(id) {
      const { kind, node } = placeOf(id);
      if (!/^(volume|folder)$/.test(kind) || !readyNodes.includes(node)) return undefined;
      const uses = usesOf(id);
      // A folder is read only on the nodes of its tasks.
      const isLeftFolder =
        kind === 'folder' && uses.length > 0 && uses.every(({ runsOn }) => runsOn !== node);
      return unreached.includes(node) || isLeftFolder ? uses : undefined;
    },
  };
}

function useOf(
  id: string,
  service: Definition,
  tasks: Tasks,
  cluster: ClusterDefinitions,
): ServiceUse | undefined {
  const { node } = placeOf(id);
  const { name } = service;
  const nodeOf = (task?: Tasks[number]) => cluster.nodes.get(task?.NodeID ?? '');
  const own = tasks.filter(({ ServiceID }) => ServiceID === service.value['ID']);
  const wanted = own.filter(({ DesiredState }) => DesiredState === 'running');
  const users = wanted.filter((task) => nodeOf(task) && usesName(id, service, task));
  if (users.some((task) => nodeOf(task) === node)) return { name, runsOn: node };
  const earlierSlots = own.filter((task) => nodeOf(task) === node).map((task) => task['Slot']);
  const moved = users.find((task) => earlierSlots.includes(task['Slot']));
  const user = moved ?? users[0];
  const runsOn = nodeOf(user);
  if (user === undefined || runsOn === undefined) return undefined;
  const use = { name, runsOn, ...(moved && { hasRunHere: true }) };
  if (wanted.length === 1) return { ...use, moveBack: moveCommand(service, node, cluster) };
  // It is not known which of the replicas has moved.
  if (moved === undefined && users.length > 1) return use;
  // A stopped replica would stay stopped.
  if ((textAt(user, 'Spec', 'RestartPolicy', 'Condition') ?? 'any') !== 'any') return use;
  const replica = `${name}.${String(user['Slot'])}`;
  return { ...use, moveSteps: replicaMoveSteps(replica, runsOn, node, cluster) };
}

/** Whether a task keeps data in a place of this name, on any node. */
function usesName(id: string, service: Definition, task: unknown): boolean {
  const { kind, name } = placeOf(id);
  const expand = (source: string) =>
    sourceForTask(source, task).replace(/\{\{\s*\.Service\.Name\s*\}\}/g, service.name);
  if (kind === 'volume')
    return listAt(service.value, 'Spec', 'TaskTemplate', 'ContainerSpec', 'Mounts').some(
      (mount) => expand(textAt(mount, 'Source') ?? '') === name,
    );
  return pathMountsOf(service).some(
    ({ source, readOnly }) => !readOnly && isWithin(expand(source), `/${name}`),
  );
}
