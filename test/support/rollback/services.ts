/** Reads a swarm's services and tasks, independently of the product. */
import { isDeepStrictEqual } from 'node:util';
import type { RunningEngine } from '../../programs/docker/engine';
import { waitFor } from '../../programs/wait';
import { engineRequest } from '../swarm/engineApi';

export interface ServiceSpec {
  Name: string;
  Labels: Record<string, string>;
  Mode: { Replicated?: { Replicas: number }; ReplicatedJob?: { TotalCompletions: number } };
  TaskTemplate: { ContainerSpec: { Image: string } };
}

export interface Service {
  ID: string;
  Spec: ServiceSpec;
  Endpoint: { Ports?: object[] };
  UpdateStatus?: { State: string };
  JobStatus?: { JobIteration: { Index?: number } };
}

export interface Task {
  ID: string;
  ServiceID: string;
  Spec: ServiceSpec['TaskTemplate'];
  Status: { State: string; ContainerStatus?: { ContainerID: string } };
  JobIteration?: { Index?: number };
}

export const stackOf = ({ Spec }: Service): string | undefined =>
  Spec.Labels['com.docker.stack.namespace'];

export async function listServices({ socket }: RunningEngine): Promise<Service[]> {
  return (await engineRequest(socket, 'GET', '/services')) as Service[];
}

export async function listTasks({ socket }: RunningEngine): Promise<Task[]> {
  return (await engineRequest(socket, 'GET', '/tasks')) as Task[];
}

export const runningTasksOf = ({ ID }: Service, tasks: readonly Task[]): Task[] =>
  tasks.filter(({ ServiceID, Status }) => ServiceID === ID && Status.State === 'running');

function isSettled(service: Service, tasks: readonly Task[]): boolean {
  const { Mode, TaskTemplate } = service.Spec;
  if (Mode.ReplicatedJob !== undefined) {
    const completed = tasks.filter(
      ({ ServiceID, Status, JobIteration }) =>
        ServiceID === service.ID &&
        Status.State === 'complete' &&
        JobIteration?.Index === service.JobStatus?.JobIteration.Index,
    );
    return completed.length >= Mode.ReplicatedJob.TotalCompletions;
  }
  const running = runningTasksOf(service, tasks);
  return (
    !['updating', 'rollback_started'].includes(service.UpdateStatus?.State ?? '') &&
    running.length === Mode.Replicated?.Replicas &&
    running.every(({ Spec }) => isDeepStrictEqual(Spec.ContainerSpec, TaskTemplate.ContainerSpec))
  );
}

/** Waits until all updates and jobs have ended, and each service has its tasks. A task with a health check is then healthy. */
export async function waitUntilSettled(engine: RunningEngine): Promise<void> {
  const probe = async () => {
    const [services, tasks] = await Promise.all([listServices(engine), listTasks(engine)]);
    const open = services.filter((service) => !isSettled(service, tasks));
    if (open.length > 0) throw new Error(open.map(({ Spec }) => Spec.Name).join(', '));
    return true;
  };
  await waitFor('the services', probe, { timeoutMs: 150_000 }).catch(async (error: unknown) => {
    const tasks = await engine.docker('node', 'ps', '--no-trunc');
    throw new Error(`${String(error)}\n${tasks}`);
  });
}
