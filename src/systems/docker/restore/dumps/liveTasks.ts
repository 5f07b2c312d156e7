import type { Place, RunContext } from '../../../../core/ports';
import type { RestoreRecord } from '../../../../core/model/restoreRecord';
import { ownLoadPlace } from '../../../../databases/load/ownLoad';
import {
  type Definition,
  definitionId,
  dumpId,
  findDefinition,
  type StoredDump,
} from '../../archive/layout';
import type { RestoreSource } from '../../changes/model';
import { readTarget } from '../../changes/target';
import type { DockerConnections } from '../../cluster/connections';
import { dataMountsOf } from '../../data/databases/dataMounts';
import { dumpOwners, ownerId, projectServiceOf } from '../../data/dumps/dumpOwners';
import { containerTasks, listRunningTasks, type RunningTask } from '../../inventory/runningTasks';
import { machinePathOf } from '../../objects/folders/folder';
import { isWithin } from '../../../../core/util/posixPaths';

/** A running task, and the service or container that it belongs to. */
export type LiveTask = RunningTask & { owner: Definition; node: string | undefined };

interface LiveTasks {
  records: RestoreRecord[];
  /** Finds a running task of the service or container with this name, or of the same Compose service. */
  of(service: string, source: RestoreSource): LiveTask | undefined;
}

export async function readLiveTasks(
  swarm: DockerConnections,
  context: RunContext,
): Promise<LiveTasks> {
  const reached = await swarm.reach(context.signal, context.log);
  const live = await readTarget(reached, context);
  const { target } = live;
  const byNode = new Map([...live.engines].map(([node, { engine }]) => [node, engine]));
  const tasks = containerTasks(target.definitions, byNode);
  tasks.push(...(await listRunningTasks(reached, context.signal)));
  const owners = dumpOwners(target.definitions);
  const taskOf = (name: string | undefined) =>
    owners.flatMap(({ definition: owner, names }) => {
      if (name === undefined || !names.includes(name)) return [];
      const task = tasks.find((one) => one.engine !== undefined && one.service === ownerId(owner));
      const [node] = [...byNode].find(([, engine]) => engine === task?.engine) ?? [];
      return task === undefined ? [] : { ...task, owner, node };
    })[0];
  return {
    records: target.records ?? [],
    of(service, { definitions }) {
      const container = findDefinition(definitions, 'container', service);
      return taskOf(service) ?? taskOf(container && projectServiceOf(container));
    },
  };
}

/** @param canGoBack as in `ownLoadPlace` */
export function loadedPlace(
  dump: StoredDump,
  { owner, node }: LiveTask,
  { definitions }: RestoreSource,
  canGoBack: boolean,
): Place {
  const storedIn = dataMountsOf(owner.value).flatMap((mount) => {
    if ('volume' in mount) return definitionId('volume', mount.volume, node);
    // No restore replaces a path that is not backed up, such as a socket.
    const saved = definitions.find(
      ({ kind, name }) => kind === 'folder' && isWithin(mount.folder, machinePathOf({ name })),
    );
    return saved ? definitionId('folder', saved.name, node) : [];
  });
  return ownLoadPlace({ id: dumpId(owner.name, dump.name), change: dump.id, storedIn, canGoBack });
}
