import { defined } from '../../core/util/defined';
import type { Inventory } from '../../core/model';
import type { ConnectedCluster, ItemisedAdapter, RunContext, WholeAdapter } from '../../core/ports';
import { truncatedListText } from '../../text/figures';
import { startBackup } from './backup';
import { compareRestored } from './restore/checkRestored';
import {
  loadHttpSettings,
  resolveTarget,
  type ConsulTarget,
  type Environment,
} from './api/connection';
import { ConsulClient } from './api/client';
import type { ConsulConnections } from './connections';
import { countClusterObjects, toInventory } from './inventory';
import { KeyValueDigests } from './restore/keyValueDigests';
import { servicesWithoutAgent, sendRestore } from './restore/restoreSnapshot';
import { restorePlanItems, readTargetState, tokenForCheck } from './restore/restorePlan';
import { readStatus } from './status';
import { testSnapshotAccess } from './testAccess';
import { ObjectRestore } from './restore/restoreObjects';

/** Creates the adapter for Consul's HTTP API. It reads the same environment variables as the Consul CLI. */
export const createConsulAdapter = (cluster: ConnectedCluster, env: Environment): WholeAdapter =>
  new ConsulAdapter(cluster, env);

class ConsulAdapter implements WholeAdapter, ItemisedAdapter {
  readonly connections: ConsulConnections;
  readonly #clients: Promise<ConsulClient>[] = [];
  #client: Promise<ConsulClient> | undefined;
  /** Services without an agent: the planned restore brings them back for a few minutes only. */
  #servicesWithoutAgent: readonly string[] = [];
  #objectRestore: ObjectRestore | undefined;
  /** Digests of the restored keys, for the check after the restore. */
  #keyDigests: KeyValueDigests | undefined;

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
    startBackup(await this.#defaultClient(), request, context);

  readonly inventory: WholeAdapter['inventory'] = async ({ signal }): Promise<Inventory> => {
    const client = await this.#defaultClient();
    const status = await readStatus(client, signal);
    return toInventory(await countClusterObjects(client, status, signal), status.index);
  };

  readonly planRestore: WholeAdapter['planRestore'] = async (request, context) => {
    const { content, manifest, choices } = request;
    const target = await readTargetState(await this.#defaultClient(), content, context);
    this.#servicesWithoutAgent = servicesWithoutAgent(content, target.live);
    const madeBy = manifest?.system.version;
    const items = restorePlanItems(content, target, { madeBy, accept: choices.accept });
    return { items, asksForSecret: tokenForCheck(items) };
  };

  readonly restore: WholeAdapter['restore'] = async ({ content, stream, size }, context) => {
    this.#keyDigests = KeyValueDigests.of(content);
    const body = this.#keyDigests?.collectFrom(stream) ?? stream;
    await sendRestore(await this.#defaultClient(), body, size, context);
  };

  readonly checkRestored: WholeAdapter['checkRestored'] = async ({ content }, secrets, context) => {
    const client = await this.#clientWithSecrets(secrets);
    const checks = await compareRestored(client, content, context, this.#keyDigests);
    if (this.#servicesWithoutAgent.length > 0) {
      const names = truncatedListText(this.#servicesWithoutAgent);
      context.log.warn(`Services that no longer have an agent disappear within minutes: ${names}.`);
    }
    return checks;
  };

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

  /** Planning and applying share one instance, because the writes depend on the state read for the plan. */
  async #getObjectRestore(): Promise<ObjectRestore> {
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
