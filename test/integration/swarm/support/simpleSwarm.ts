import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { engineRequest } from '../../../support/swarm/engineApi';

export interface SimpleConfig {
  data: string;
  label?: string;
}

export interface SimpleService {
  value: string;
  /** The names of its configs, by the file that it sees. */
  configs?: Record<string, string>;
  replicas?: number;
  /** Its published port. */
  port?: number;
}

/** A swarm's services and configs, with the few settings that tests change. */
export interface SimpleState {
  configs: Record<string, SimpleConfig>;
  services: Record<string, SimpleService>;
}

interface Listed<Spec> {
  ID: string;
  Version: { Index: number };
  Spec: Spec & { Name: string };
  UpdateStatus?: { State: string };
}
type ListedConfig = Listed<{ Data: string; Labels?: { label?: string } }>;
type ListedService = Listed<{
  Mode: { Replicated: { Replicas: number } };
  EndpointSpec?: { Ports?: { PublishedPort: number }[] };
  TaskTemplate: {
    ForceUpdate: number;
    ContainerSpec: { Env: string[]; Configs?: { ConfigName: string; File: { Name: string } }[] };
  };
}>;

/** Reads and writes a `SimpleState` with the Engine API, independently of the product. */
export class SimpleSwarm {
  constructor(private readonly socket: string) {}

  async read(): Promise<SimpleState> {
    const state: SimpleState = { configs: {}, services: {} };
    for (const { Spec } of await this.configs()) {
      const label = Spec.Labels?.label;
      const data = Buffer.from(Spec.Data, 'base64').toString();
      state.configs[Spec.Name] = { data, ...(label && { label }) };
    }
    for (const { Spec } of await this.services()) {
      const { Env, Configs } = Spec.TaskTemplate.ContainerSpec;
      const replicas = Spec.Mode.Replicated.Replicas;
      const files = Configs?.map(({ File, ConfigName }) => [File.Name, ConfigName] as const);
      const port = Spec.EndpointSpec?.Ports?.[0]?.PublishedPort;
      state.services[Spec.Name] = {
        value: Env[0]?.slice('VALUE='.length) ?? '',
        ...(files && { configs: Object.fromEntries(files) }),
        ...(replicas > 0 && { replicas }),
        ...(port !== undefined && { port }),
      };
    }
    return state;
  }

  /** Writes what differs. To change a config's data, its services are deleted and created again, as with a stack. */
  async write(wanted: SimpleState): Promise<void> {
    const now = await this.read();
    const isOutdated = (name: string) => now.configs[name]?.data !== wanted.configs[name]?.data;
    const deleted = new Set<string>();
    for (const [name, { configs = {} }] of Object.entries(now.services)) {
      if (name in wanted.services && !Object.values(configs).some(isOutdated)) continue;
      await this.send('DELETE', `/services/${name}`);
      deleted.add(name);
    }
    const listed = await this.configs();
    for (const { ID, Spec } of listed)
      if (isOutdated(Spec.Name)) await this.send('DELETE', `/configs/${ID}`);
    for (const [Name, { data, label }] of Object.entries(wanted.configs)) {
      const spec = { Name, Data: Buffer.from(data).toString('base64'), Labels: { label } };
      const live = listed.find(({ Spec }) => Spec.Name === Name);
      if (live === undefined || isOutdated(Name)) await this.send('POST', '/configs/create', spec);
      else if (now.configs[Name]?.label !== label)
        await this.send('POST', `/configs/${live.ID}/update?version=${live.Version.Index}`, spec);
    }
    for (const [name, service] of Object.entries(wanted.services)) {
      const isSame = JSON.stringify(now.services[name]) === JSON.stringify(service);
      if (!isSame || deleted.has(name)) await this.writeService(name, service);
    }
  }

  async writeService(Name: string, service: SimpleService): Promise<void> {
    const { value, configs = {}, replicas = 0, port } = service;
    const listed = await this.configs();
    const Configs = Object.entries(configs).map(([file, ConfigName]) => ({
      ConfigName,
      ConfigID: listed.find(({ Spec }) => Spec.Name === ConfigName)?.ID,
      File: { Name: file, UID: '0', GID: '0', Mode: 0o444 },
    }));
    const ContainerSpec = {
      Image: 'shell:1',
      Args: ['sleep', '100000'],
      StopSignal: 'SIGKILL',
      Env: [`VALUE=${value}`],
      Configs,
    };
    const Mode = { Replicated: { Replicas: replicas } };
    const Ports = port === undefined ? undefined : [{ TargetPort: 80, PublishedPort: port }];
    const spec = { Name, Mode, TaskTemplate: { ContainerSpec }, EndpointSpec: Ports && { Ports } };
    const live = await this.service(Name);
    if (live === undefined) await this.send('POST', '/services/create', spec);
    else await this.update(live, spec);
  }

  /** Starts a rolling update that changes no setting, like `docker service update --force`. */
  async restart(name: string): Promise<void> {
    const live = await this.service(name);
    if (live === undefined) throw new Error(`no service ${name}`);
    live.Spec.TaskTemplate.ForceUpdate++;
    await this.update(live, live.Spec);
  }

  async service(name: string): Promise<ListedService | undefined> {
    return (await this.services()).find(({ Spec }) => Spec.Name === name);
  }

  private async update({ ID, Version, Spec }: ListedService, spec: object): Promise<void> {
    try {
      await this.send('POST', `/services/${ID}/update?version=${Version.Index}`, spec);
    } catch (error) {
      const live = await this.service(Spec.Name);
      if (live === undefined || !String(error).includes('out of sequence')) throw error;
      await this.update(live, spec);
    }
  }

  private async configs(): Promise<ListedConfig[]> {
    return (await this.send('GET', '/configs')) as ListedConfig[];
  }

  private async services(): Promise<ListedService[]> {
    return (await this.send('GET', '/services')) as ListedService[];
  }

  private send(method: string, path: string, body?: unknown): Promise<unknown> {
    return engineRequest(this.socket, method, path, body);
  }
}

/** Lets a test act just before a request reaches the engine. */
export interface EngineProxy {
  /**
   * @param call such as `POST /configs/create`
   * @returns `drop` to close the connection instead
   */
  before: ((call: string) => Promise<'drop' | undefined>) | undefined;
  close(): void;
}

export async function startEngineProxy(path: string, socketPath: string): Promise<EngineProxy> {
  const server = createServer((incoming, outgoing) => {
    const { method = '', url = '', headers } = incoming;
    const forward = async () => {
      const call = `${method} ${url.replace(/^\/v[\d.]+|\?.*/g, '')}`;
      if ((await proxy.before?.(call)) === 'drop') return void outgoing.destroy();
      const passed = request({ socketPath, method, path: url, headers, agent: false }, (reply) =>
        reply.pipe(outgoing.writeHead(reply.statusCode ?? 502, reply.headers)),
      );
      incoming.pipe(passed.on('error', () => outgoing.destroy()));
    };
    void forward();
  });
  const proxy: EngineProxy = {
    before: undefined,
    close: () => server.close().closeAllConnections(),
  };
  await once(server.listen(path), 'listening');
  return proxy;
}
