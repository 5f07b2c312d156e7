import type { ServiceUse } from '../../../core/inventory';
import { shellWord } from '../../../text/escape';
import { listAt, textAt, valueAt } from '../../shared/jsonValues';
import type { Definition } from '../archive/layout';
import type { ReachedEngines } from '../cluster/engines';
import type { SwarmService } from '../engine/apiSchemas';
import type { ClusterDefinitions } from './readDefinitions';
import { isLocalFolder, listTasks, mountedVolumes, parseServices } from './volumes';

const NODE_CONSTRAINT = /^\s*node\.(hostname|id)\s*[=!]=/i;

/** Finds where the services of each local volume run, by the volume's ID. Global services and jobs do not move. */
export async function readServiceUses(
  { manager }: ReachedEngines,
  cluster: ClusterDefinitions,
  contents: readonly Definition[],
  signal: AbortSignal,
): Promise<Map<string, ServiceUse[]>> {
  const uses = new Map<string, ServiceUse[]>();
  const volumes = contents.filter((content) => content.kind === 'volume' && isLocalFolder(content));
  const services = parseServices(cluster.definitions).filter(({ Spec }) =>
    valueAt(Spec, 'Mode', 'Replicated'),
  );
  if (manager === undefined || volumes.length === 0 || services.length === 0) return uses;
  const tasks = await listTasks(manager.engine, signal);
  for (const service of services) {
    const placed = tasks
      .filter((task) => task.ServiceID === service.ID && task.DesiredState === 'running')
      .map((task) => ({
        node: cluster.nodes.get(task.NodeID ?? ''),
        volumes: volumesOfSlot(service, Number(task['Slot'])),
      }));
    for (const { id, name, node = '' } of volumes) {
      const nodes = placed.flatMap((task) =>
        task.volumes.includes(name) ? (task.node ?? []) : [],
      );
      const runsOn = nodes.includes(node) ? node : nodes[0];
      if (runsOn === undefined) continue;
      const use: ServiceUse = { name: service.Spec.Name, runsOn };
      // A constraint would move the other replicas away from their data.
      if (runsOn !== node && placed.length === 1)
        use.moveBack = moveCommand(service, node, cluster);
      uses.set(id, [...(uses.get(id) ?? []), use]);
    }
  }
  return uses;
}

function volumesOfSlot(service: SwarmService, slot: number): string[] {
  return mountedVolumes(service).map((source) =>
    source
      .replace(/\{\{\s*\.Task\.Slot\s*\}\}/g, String(slot))
      .replace(/\{\{\s*\.Service\.Name\s*\}\}/g, service.Spec.Name),
  );
}

function moveCommand(
  { Spec }: SwarmService,
  node: string,
  { nodes, definitions }: ClusterDefinitions,
): string {
  const [id = node] = [...nodes].find(([, name]) => name === node) ?? [];
  const all = definitions.filter(({ kind }) => kind === 'node').map(({ value }) => value);
  const namesakes = all.filter((value) => textAt(value, 'Description', 'Hostname') === node);
  const [field, name] = namesakes.length === 1 ? ['hostname', node] : ['id', id];
  const removals = listAt(Spec, 'TaskTemplate', 'Placement', 'Constraints')
    .map(String)
    .filter((constraint) => NODE_CONSTRAINT.test(constraint))
    .flatMap((constraint) => ['--constraint-rm', constraint]);
  const words = [...removals, '--constraint-add', `node.${field}==${name}`, Spec.Name];
  const update = `docker service update ${words.map(shellWord).join(' ')}`;
  const target = all.find((value) => value['ID'] === id);
  if (textAt(target, 'Spec', 'Availability') === 'active') return update;
  return `docker node update --availability active ${shellWord(name)} && ${update}`;
}
