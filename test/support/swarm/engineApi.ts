import { request } from 'node:http';
import { fromJson, toJson } from '../../../src/systems/shared/jsonValues';
import type { Definition } from '../../../src/systems/docker/archive/layout';
import { definitionsOf } from './definitions';

type Value = Record<string, unknown>;

/** Sends a request to an engine's socket, independently of our own Docker client. */
export async function engineRequest(
  socketPath: string,
  method: string,
  path: string,
  body?: unknown,
): Promise<unknown> {
  const text = await new Promise<string>((resolve, reject) => {
    const headers = { 'content-type': 'application/json' };
    // Uses a new connection, because the engine may be closing an idle one.
    const options = { agent: false, socketPath, method, path, headers, timeout: 30_000 };
    const call = request(options, (answer) => {
      const chunks: Buffer[] = [];
      answer.on('data', (chunk: Buffer) => chunks.push(chunk));
      answer.on('error', reject);
      answer.on('end', () => {
        const all = Buffer.concat(chunks).toString();
        const status = answer.statusCode ?? 0;
        if (status < 300) resolve(all);
        else reject(new Error(`${method} ${path}: ${status} ${all}`));
      });
    });
    call.on('timeout', () => call.destroy(new Error(`${method} ${path}: no answer`)));
    call.on('error', reject);
    call.end(body === undefined ? undefined : toJson(body));
  });
  return text === '' ? undefined : fromJson(text);
}

/** Reads all definitions of the swarm, including node-local networks that services use. */
export async function readDefinitions(socket: string, node: string): Promise<Definition[]> {
  const list = async (path: string): Promise<Value[]> =>
    (await engineRequest(socket, 'GET', path)) as Value[];
  const services = await list('/services');
  const scope = encodeURIComponent(JSON.stringify({ scope: ['swarm'] }));
  const ids = new Set((await list(`/networks?filters=${scope}`)).map(({ Id }) => String(Id)));
  for (const { Spec } of services) {
    const task = (Spec as { TaskTemplate: { Networks?: { Target: string }[] } }).TaskTemplate;
    for (const { Target } of task.Networks ?? []) ids.add(Target);
  }
  const networks: Value[] = [];
  for (const id of ids)
    networks.push((await engineRequest(socket, 'GET', `/networks/${id}`)) as Value);
  const volumes = (await engineRequest(socket, 'GET', '/volumes')) as { Volumes: Value[] | null };
  return definitionsOf(
    {
      swarm: (await engineRequest(socket, 'GET', '/swarm')) as Value,
      nodes: await list('/nodes'),
      networks,
      secrets: await list('/secrets'),
      configs: await list('/configs'),
      volumes: volumes.Volumes ?? [],
      services,
    },
    node,
  );
}

/**
 * Whether one of our helper containers uses the volume. Calls the API directly, so that a short-lived container is seen
 * even on a busy machine.
 */
export async function hasHelper(socket: string, volume: string): Promise<boolean> {
  const filters = encodeURIComponent(
    JSON.stringify({ volume: [volume], label: ['cluster-backup.run'] }),
  );
  const found = (await engineRequest(
    socket,
    'GET',
    `/containers/json?all=1&filters=${filters}`,
  )) as Value[];
  return found.length > 0;
}
