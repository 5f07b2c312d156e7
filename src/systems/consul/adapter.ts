import { defined } from '../../core/util/defined';
import type { Inventory } from '../../core/model';
import type { ConnectedCluster, ItemisedAdapter, RunContext, WholeAdapter } from '../../core/ports';
import {
  loadHttpSettings,
  resolveTarget,
  type ConsulTarget,
  type Environment,
} from './api/connection';
import { ConsulClient } from './api/client';
import type { ConsulConnections } from './connections';
import { countClusterObjects, toInventory } from './inventory';
import { readStatus } from './status';
import { testSnapshotAccess } from './testAccess';
import type { ObjectRestore } from './restore/restoreObjects';
import type { WholeRestore } from './restore/wholeRestore';

/** Creates the adapter for Consul's HTTP API. It reads the same environment variables as the Consul CLI. */
export const createConsulAdapter = (cluster: ConnectedCluster, env: Environment): WholeAdapter =>
  new ConsulAdapter(cluster, env);

class ConsulAdapter implements WholeAdapter, ItemisedAdapter {
  readonly connections: ConsulConnections;
  readonly #clients: Promise<ConsulClient>[] = [];
  #client: Promise<ConsulClient> | undefined;
  #wholeRestore: WholeRestore | undefined;
  #objectRestore: ObjectRestore | undefined;

  constructor(
    private readonly cluster: ConnectedCluster,
    private readonly env: Environment,
  ) {
    this.connections = { name: cluster.name, client: () => this.#defaultClient() };
  }

  readonly status: WholeAdapter['status'] = async ({ signal }) => {
    const all = await readStatus(await this.#defaultClient(), signal);
    const { healthView: _, index: __, serverIds: ___, ...status } = all;
    return status;
  };

  readonly testAccess = async (_mode: unknown, { signal }: RunContext): Promise<void> =>
    testSnapshotAccess(await this.#defaultClient(), signal);

  readonly backup: WholeAdapter['backup'] = async (request, context) =>
    (await import('./backup')).startBackup(await this.#defaultClient(), request, context);

  readonly inventory: WholeAdapter['inventory'] = async ({ signal }): Promise<Inventory> => {
    const client = await this.#defaultClient();
    const status = await readStatus(client, signal);
    return toInventory(await countClusterObjects(client, status, signal), status.index);
  };

  readonly planRestore: WholeAdapter['planRestore'] = async (request, context) =>
    (await this.#getWholeRestore()).plan(request, context);

  readonly restore: WholeAdapter['restore'] = async (request, context) =>
    (await this.#getWholeRestore()).restore(request, context);

  readonly checkRestored: WholeAdapter['checkRestored'] = async (request, secrets, context) =>
    (await this.#getWholeRestore()).check(request, secrets, context);

  readonly planChanges: ItemisedAdapter['planChanges'] = async (request, context) =>
    (await this.#getObjectRestore()).plan(request, context);

  readonly applyChanges: ItemisedAdapter['applyChanges'] = async (request, context) =>
    (await this.#getObjectRestore()).apply(request, context);

  readonly close: WholeAdapter['close'] = async () => {
    const clients = this.#clients.splice(0);
    this.#client = undefined;
    const closed = clients.map(async (client) => (await client.catch(() => undefined))?.close());
    await Promise.all(closed);
  };

  async #getWholeRestore(): Promise<WholeRestore> {
    const { WholeRestore } = await import('./restore/wholeRestore');
    return (this.#wholeRestore ??= new WholeRestore((secrets) => this.#clientWithSecrets(secrets)));
  }

  /** Planning and applying share one instance, because the writes depend on the state read for the plan. */
  async #getObjectRestore(): Promise<ObjectRestore> {
    const { ObjectRestore } = await import('./restore/restoreObjects');
    return (this.#objectRestore ??= new ObjectRestore(await this.#defaultClient()));
  }

  #defaultClient(): Promise<ConsulClient> {
    if (this.#client === undefined) {
      const opened = this.#openClient({});
      this.#client = opened;
      // Do not cache the failure: an unreadable file may be readable next time.
      opened.catch(() => {
        if (this.#client === opened) this.#client = undefined;
      });
    }
    return this.#client;
  }

  #clientWithSecrets(secrets: Readonly<Record<string, string>>): Promise<ConsulClient> {
    return Object.keys(secrets).length === 0 ? this.#defaultClient() : this.#openClient(secrets);
  }

  #openClient(secrets: Readonly<Record<string, string>>): Promise<ConsulClient> {
    const opened = (async () => {
      const target = withSecrets(resolveTarget(this.cluster, this.env), secrets);
      return new ConsulClient(target, await loadHttpSettings(target, this.env));
    })();
    this.#clients.push(opened);
    return opened;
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
