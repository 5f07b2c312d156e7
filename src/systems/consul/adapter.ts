import { defined } from '../../core/defined';
import type { Inventory } from '../../core/model';
import type { ConnectedCluster, ItemisedAdapter, RunContext, WholeAdapter } from '../../core/ports';
import type { Recovery } from '../../core/recovery';
import { someText } from '../../text/figures';
import { startBackup } from './backup';
import { compareRestored } from './checkRestored';
import { openTarget, resolveTarget, type ConsulTarget, type Environment } from './connection';
import { ConsulClient } from './http';
import { countAll, toInventory } from './inventory';
import { KeyValues } from './keyValues';
import { readRecovery } from './recovery';
import { leavingServices, sendRestore } from './restore';
import { planItems, readTarget } from './restorePlan';
import { readStatus } from './status';
import { TakeBack } from './takeBack';

/** Creates the adapter for Consul's HTTP API. It reads the same environment variables as the Consul CLI. */
export const createConsulAdapter = (cluster: ConnectedCluster, env: Environment): WholeAdapter =>
  new ConsulAdapter(cluster, env);

class ConsulAdapter implements WholeAdapter, ItemisedAdapter {
  readonly #clients: Promise<ConsulClient>[] = [];
  #client: Promise<ConsulClient> | undefined;
  /** Services without an agent: the planned restore brings them back for a few minutes only. */
  #leaving: readonly string[] = [];
  #takeBack: TakeBack | undefined;
  /** Digests of the restored keys, for the check after the restore. */
  #values: KeyValues | undefined;

  constructor(
    private readonly cluster: ConnectedCluster,
    private readonly env: Environment,
  ) {}

  readonly status: WholeAdapter['status'] = async ({ signal }) => {
    const all = await readStatus(await this.#own(), signal);
    const { healthView: _, index: __, serverIds: ___, ...status } = all;
    return status;
  };

  readonly recovery = async ({ signal }: RunContext): Promise<Recovery> =>
    readRecovery(await this.#own(), this.cluster.name, signal);

  readonly backup: WholeAdapter['backup'] = async (request, context) =>
    startBackup(await this.#own(), request, context);

  readonly inventory: WholeAdapter['inventory'] = async ({ signal }): Promise<Inventory> => {
    const client = await this.#own();
    const status = await readStatus(client, signal);
    return toInventory(await countAll(client, status, signal), status.index);
  };

  readonly planRestore: WholeAdapter['planRestore'] = async ({ content }, context) => {
    const target = await readTarget(await this.#own(), content, context);
    this.#leaving = leavingServices(content, target.live);
    return { items: planItems(content, target) };
  };

  readonly restore: WholeAdapter['restore'] = async ({ content, stream, size }, context) => {
    this.#values = KeyValues.of(content);
    const body = this.#values?.readOnItsWay(stream) ?? stream;
    await sendRestore(await this.#own(), body, size, context);
  };

  readonly checkRestored: WholeAdapter['checkRestored'] = async ({ content }, secrets, context) => {
    const client = await this.#with(secrets);
    const checks = await compareRestored(client, content, context, this.#values);
    if (this.#leaving.length > 0) {
      const names = someText(this.#leaving);
      context.log.warn(`Services that no longer have an agent disappear within minutes: ${names}.`);
    }
    return checks;
  };

  readonly planChanges: ItemisedAdapter['planChanges'] = async (request, context) =>
    (await this.#single()).plan(request, context);

  readonly applyChanges: ItemisedAdapter['applyChanges'] = async (request, context) =>
    (await this.#single()).apply(request, context);

  readonly close: WholeAdapter['close'] = async () => {
    const clients = this.#clients.splice(0);
    this.#client = undefined;
    const closed = clients.map(async (client) => (await client.catch(() => undefined))?.close());
    await Promise.all(closed);
  };

  /** Planning and applying share one instance, because the writes depend on the state read for the plan. */
  async #single(): Promise<TakeBack> {
    return (this.#takeBack ??= new TakeBack(await this.#own()));
  }

  #own(): Promise<ConsulClient> {
    if (this.#client === undefined) {
      const opened = this.#open({});
      this.#client = opened;
      // Do not cache the failure: an unreadable file may be readable next time.
      opened.catch(() => {
        if (this.#client === opened) this.#client = undefined;
      });
    }
    return this.#client;
  }

  #with(secrets: Readonly<Record<string, string>>): Promise<ConsulClient> {
    return Object.keys(secrets).length === 0 ? this.#own() : this.#open(secrets);
  }

  #open(secrets: Readonly<Record<string, string>>): Promise<ConsulClient> {
    const opened = (async () => {
      const target = withSecrets(resolveTarget(this.cluster, this.env), secrets);
      return new ConsulClient(target, await openTarget(target));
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
