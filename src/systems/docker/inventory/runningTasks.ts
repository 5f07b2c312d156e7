import { callEngine } from '../engine/callEngine';
import type { ReachedEngines } from '../cluster/engines';
import { tasksSchema } from '../engine/apiSchemas';
import type { DockerEngine } from '../engine/engine';
import { textAt } from '../../shared/jsonValues';
import type { Definition } from '../archive/layout';
import { containerFacts } from '../objects/containers/facts';

/** A running task of a service. */
export interface RunningTask {
  /** The service's ID, or a standalone container's own ID. */
  service: string;
  container: string;
  /** The engine of the task's node. Undefined if it was not reached. */
  engine: DockerEngine | undefined;
  /** The secrets that the task mounts. The task may be older than its service's definition. */
  secrets: { id: string; path: string }[];
}

/** Lists the running standalone containers, each as a task of its own service. */
export function containerTasks(
  definitions: readonly Definition[],
  engines: ReadonlyMap<string, DockerEngine>,
): RunningTask[] {
  return definitions
    .filter(({ kind, value }) => kind === 'container' && containerFacts(value).running)
    .map(({ node = '', value }) => {
      const id = textAt(value, 'Id') ?? '';
      return { service: id, container: id, engine: engines.get(node), secrets: [] };
    });
}

/** Lists the tasks of one or all services, including ended tasks that are still in the swarm's history. */
export async function listTasks(engine: DockerEngine, signal: AbortSignal, service?: string) {
  const query = service === undefined ? {} : { filters: { service: [service] } };
  const request = { purpose: 'list its tasks', signal };
  return callEngine(engine, (docker) => docker.listTasks(query), request, tasksSchema);
}

/** A UCP or MKE controller reports a version like `ucp/3.2.5`, and can run commands in containers on all nodes. */
const UCP_CONTROLLER_VERSION = /^(ucp|mke)\//;

/** Lists the running tasks of a swarm. Empty if no manager was reached. */
export async function listRunningTasks(
  { manager: managerNode, all }: Pick<ReachedEngines, 'manager' | 'all'>,
  signal: AbortSignal,
): Promise<RunningTask[]> {
  if (managerNode === undefined) return [];
  const { engine: manager, info } = managerNode;
  const engines = new Map(all.map(({ nodeId, engine }) => [nodeId, engine]));
  const controller = UCP_CONTROLLER_VERSION.test(info.ServerVersion ?? '') ? manager : undefined;
  const request = { purpose: 'list its tasks', signal };
  const tasks = await callEngine(
    manager,
    (docker) => docker.listTasks({ filters: { 'desired-state': ['running'] } }),
    request,
    tasksSchema,
  );
  return tasks.flatMap(({ ServiceID, NodeID, Status, Spec }) => {
    const container = Status?.ContainerStatus?.ContainerID;
    if (Status?.State !== 'running' || !container) return [];
    const secrets = (Spec?.ContainerSpec?.Secrets ?? []).flatMap(({ SecretID, File }) => {
      if (!SecretID || !File?.Name) return [];
      const path = File.Name.startsWith('/') ? File.Name : `/run/secrets/${File.Name}`;
      return [{ id: SecretID, path }];
    });
    return [
      {
        service: ServiceID ?? '',
        container,
        engine: engines.get(NodeID ?? '') ?? controller,
        secrets,
      },
    ];
  });
}
