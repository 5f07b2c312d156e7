import { waitFor } from '../../programs/wait';
import type { RunningEngine } from '../../programs/docker/engine';
import { engineRequest } from './engineApi';

interface Task {
  Status: { State: string };
}

async function tasksOf(engine: RunningEngine, filters: Record<string, string[]>): Promise<Task[]> {
  const path = `/tasks?filters=${encodeURIComponent(JSON.stringify(filters))}`;
  return ((await engineRequest(engine.socket, 'GET', path)) as Task[] | null) ?? [];
}

/** Running tasks of a service. */
export async function countRunningTasks(engine: RunningEngine, service: string): Promise<number> {
  const tasks = await tasksOf(engine, { service: [service], 'desired-state': ['running'] });
  return tasks.filter(({ Status }) => Status.State === 'running').length;
}

export async function untilRunning(
  engine: RunningEngine,
  service: string,
  count: number,
): Promise<void> {
  await waitFor(
    `${count} tasks of ${service}`,
    async () => (await countRunningTasks(engine, service)) === count || undefined,
    { timeoutMs: 180_000, everyMs: 50 },
  );
}

/**
 * Creates a service of `shell:1` with the docker command line, and waits until all its tasks run. Without `--detach`,
 * docker would wait five seconds longer (docker/cli cli/command/service/progress).
 *
 * @param options for `docker service create`
 */
export async function createService(
  engine: RunningEngine,
  name: string,
  options: readonly string[] = [],
  command: readonly string[] = ['sleep', '100000'],
): Promise<void> {
  const create = ['service', 'create', '--detach', '--name', name, ...options];
  await engine.docker(...create, 'shell:1', ...command);
  await waitFor(
    `the tasks of ${name}`,
    async () => {
      const tasks = await tasksOf(engine, { service: [name], 'desired-state': ['running'] });
      return (
        (tasks.length > 0 && tasks.every(({ Status }) => Status.State === 'running')) || undefined
      );
    },
    { timeoutMs: 180_000, everyMs: 50 },
  );
}
