/** Records what a rollback must bring back, and what it must keep, with Docker's and PostgreSQL's own programs. */
import { hash } from 'node:crypto';
import type { NewsSwarm } from './newsSwarm';
import {
  listServices,
  listTasks,
  runningTasksOf,
  type Service,
  type ServiceSpec,
  stackOf,
} from './services';
import { ADMIN } from './stackFile';
import { engineRequest } from '../swarm/engineApi';

interface ServiceRecord {
  spec: ServiceSpec;
  ports: object[];
  /** The running tasks, with the ID of the image that each container has. */
  tasks: { spec: object; image: string }[];
}

export interface StackRecord {
  services: Record<string, ServiceRecord>;
  data: object;
}

const listFiles = (...folders: string[]): string =>
  `find ${folders.join(' ')} -exec stat -c '%n %F %a %u:%g' {} + | sort
  find ${folders.join(' ')} -type f -exec sha256sum {} + | sort`;

/** A config or a secret that was created again has a new ID. Its name is next to that. */
const withoutIds = <T>(value: T): T =>
  JSON.parse(
    JSON.stringify(value, (key, member: unknown) =>
      ['ConfigID', 'SecretID'].includes(key) ? undefined : member,
    ),
  ) as T;

async function inspectServices(
  { engine }: NewsSwarm,
  isWanted: (service: Service) => boolean,
): Promise<Service[]> {
  const names = (await listServices(engine)).filter(isWanted).map(({ Spec }) => Spec.Name);
  return JSON.parse(await engine.docker('service', 'inspect', ...names.sort())) as Service[];
}

async function inspectContainer({ engine }: NewsSwarm, id = '') {
  const container = await engineRequest(engine.socket, 'GET', `/containers/${id}/json`);
  return container as { Image: string; State: { StartedAt: string; Status: string } };
}

export async function recordServices(swarm: NewsSwarm): Promise<StackRecord['services']> {
  const allTasks = await listTasks(swarm.engine);
  const records: StackRecord['services'] = {};
  for (const service of await inspectServices(swarm, (each) => stackOf(each) === 'news')) {
    const tasks = runningTasksOf(service, allTasks).map(async ({ Spec, Status }) => ({
      // Swarm keeps a task if only its service's placement changes.
      spec: { ...Spec, Placement: undefined },
      image: (await inspectContainer(swarm, Status.ContainerStatus?.ContainerID)).Image,
    }));
    const ports = service.Endpoint.Ports ?? [];
    records[service.Spec.Name] = { spec: service.Spec, ports, tasks: await Promise.all(tasks) };
  }
  return withoutIds(records);
}

/** Returns the schema, the rows, what Miniflux serves, and the file server's uploads, config and secret. */
export async function recordData(swarm: NewsSwarm) {
  const api = `http://${ADMIN.name}:${ADMIN.password}@127.0.0.1:8080/v1/feeds/counters`;
  const [dump, files, counters] = await Promise.all([
    swarm.exec('news_db', 'pg_dump', '-U', 'postgres', 'news'),
    swarm.exec('news_files', 'sh', '-ec', listFiles('/www', '/run/secrets')),
    swarm.exec('news_web', 'busybox', 'wget', '-qO-', api),
  ]);
  const tables: Record<string, string> = {};
  const schema = dump
    .replace(/^COPY (\S+) .*\n([^]*?)^\\\.$/gm, (_, table: string, text: string) => {
      const rows = text.split('\n').slice(0, -1).sort();
      // Each request to the API changes the time of the user's last login.
      const sum = table === 'public.users' ? '' : hash('sha256', rows.join('\n'));
      tables[table] = `${rows.length} rows ${sum}`;
      return '';
    })
    .split('\n')
    // Each dump has a random key, and a sequence may skip numbers when a server recovers.
    .filter((line) => !/^(\\(un)?restrict |SELECT pg_catalog.setval|--|$)/.test(line));
  return { schema, tables, files: files.split('\n'), counters };
}

export async function recordStack(swarm: NewsSwarm): Promise<StackRecord> {
  return { services: await recordServices(swarm), data: await recordData(swarm) };
}

/** Returns the other stacks with their IDs and versions, so that any update or restart shows. */
export async function recordOtherStacks(swarm: NewsSwarm): Promise<object[]> {
  const allTasks = await listTasks(swarm.engine);
  const services = await inspectServices(swarm, (service) => stackOf(service) !== 'news');
  return Promise.all(
    services.map(async (service) => {
      const container = await swarm.containerOf(service.Spec.Name);
      const { StartedAt, Status } = (await inspectContainer(swarm, container)).State;
      const tasks = runningTasksOf(service, allTasks).map(({ ID }) => ID);
      const files = await swarm.exec(service.Spec.Name, 'sh', '-ec', listFiles('/pages'));
      return { service, tasks, StartedAt, Status, files };
    }),
  );
}
