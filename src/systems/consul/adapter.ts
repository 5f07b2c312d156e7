import { defined } from '../../core/util/defined';
import type { Inventory } from '../../core/model/model';
import type { ConnectedCluster, ItemisedAdapter, RunContext, WholeAdapter } from '../../core/ports';
import {
  loadHttpSettings,
  resolveTargets,
  type ConsulTarget,
  type Environment,
} from './api/connection';
import { chooseAgent } from './api/chooseAgent';
import { ConsulClient } from './api/client';
import type { ConsulConnections } from './connections';
import { countClusterObjects, toInventory } from './inventory';
import { readClusterId } from './origin';
import { readStatus } from './status';
import { testSnapshotAccess } from './testAccess';
import type { WholeRestore } from './restore/wholeRestore';

/** Creates the adapter for Consul's HTTP API. It reads the same environment variables as the Consul CLI. */
export const createConsulAdapter = (cluster: ConnectedCluster, env: Environment): WholeAdapter =>
  new ConsulAdapter(cluster, env);

class ConsulAdapter implements WholeAdapter, ItemisedAdapter {
  readonly connections: ConsulConnections;
  readonly #clients: ConsulClient[] = [];
  #client: Promise<ConsulClient> | undefined;
  #wholeRestore: WholeRestore | undefined;

  constructor(
    private readonly cluster: ConnectedCluster,
    private readonly env: Environment,
  ) {
    this.connections = { name: cluster.name, client: (signal) => this.#defaultClient(signal) };
  }

  readonly status: WholeAdapter['status'] = async ({ signal }) => {
    const client = await this.#defaultClient(signal);
    const { healthView: _, index: __, serverIds, ...status } = await readStatus(client, signal);
    const origin = { ...(await readClusterId(client, status, signal)), servers: serverIds.join() };
    return status.leader === undefined ? status : { ...status, origin };
  };

  readonly testAccess = async (_mode: unknown, { signal }: RunContext): Promise<void> =>
    testSnapshotAccess(await this.#defaultClient(signal), signal);

  readonly backup: WholeAdapter['backup'] = async (request, context) => {
    const client = await this.#defaultClient(context.signal);
    const paths = request.scope?.objects;
    return paths === undefined
      ? (await import('./backup')).startBackup(client, request, context)
      : (await import('./saveObjects')).saveObjects(client, paths, context);
  };

  readonly inventory: WholeAdapter['inventory'] = async ({ signal }): Promise<Inventory> => {
    const client = await this.#defaultClient(signal);
    const status = await readStatus(client, signal);
    return toInventory(await countClusterObjects(client, status, signal), status.index);
  };

  readonly planRestore: WholeAdapter['planRestore'] = async (request, context) =>
    (await this.#getWholeRestore()).plan(request, context);

  readonly restore: WholeAdapter['restore'] = async (request, context) =>
    (await this.#getWholeRestore()).restore(request, context);

  readonly checkRestored: WholeAdapter['checkRestored'] = async (request, secrets, context) =>
    (await this.#getWholeRestore()).check(request, secrets, context);

  readonly listFiles: NonNullable<ItemisedAdapter['listFiles']> = async (stream, choices) =>
    (await import('./keys/savedKeys')).listKeys(() => stream, choices);

  readonly openRestore: ItemisedAdapter['openRestore'] = async (request, { signal }) => {
    const { planObjects } = await import('./restore/restoreObjects');
    const client = await this.#defaultClient(signal);
    return { plan: (context) => planObjects(client, request, context) };
  };

  readonly close: WholeAdapter['close'] = async () => {
    const clients = this.#clients.splice(0);
    this.#client = undefined;
    await Promise.all(clients.map((client) => client.close()));
  };

  async #getWholeRestore(): Promise<WholeRestore> {
    const { WholeRestore } = await import('./restore/wholeRestore');
    return (this.#wholeRestore ??= new WholeRestore((secrets, signal) =>
      this.#clientWithSecrets(secrets, signal),
    ));
  }

  #defaultClient(signal?: AbortSignal): Promise<ConsulClient> {
    if (this.#client === undefined) {
      const opened = this.#openClient({}, signal);
      this.#client = opened;
      // Do not cache the failure: an unreadable file may be readable next time.
      opened.catch(() => {
        if (this.#client === opened) this.#client = undefined;
      });
    }
    return this.#client;
  }

  #clientWithSecrets(
    secrets: Readonly<Record<string, string>>,
    signal: AbortSignal,
  ): Promise<ConsulClient> {
    return Object.keys(secrets).length === 0
      ? this.#defaultClient(signal)
      : this.#openClient(secrets, signal);
  }

  async #openClient(
    secrets: Readonly<Record<string, string>>,
    signal = new AbortController().signal,
  ): Promise<ConsulClient> {
    const clients: ConsulClient[] = [];
    const targets = resolveTargets(this.cluster, this.env);
    for (const configured of targets) {
      const target = withSecrets(configured, secrets);
      const settings = await loadHttpSettings(target, this.env);
      clients.push(new ConsulClient(target, settings, targets.length === 1));
    }
    this.#clients.push(...clients);
    return chooseAgent(clients, signal);
  }
}

/** Overrides the configured secrets. A token entered by hand also takes precedence over a token file. */
function withSecrets(
  target: ConsulTarget,
  secrets: Readonly<Record<string, string>>,
): ConsulTarget {
  const { token, httpAuth } = secrets;
  return {
    ...target,
    ...(token !== undefined && { token, tokenFile: undefined }),
    ...defined({ auth: httpAuth }),
  };
}
