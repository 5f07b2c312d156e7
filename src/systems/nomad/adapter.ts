import type { ConnectedCluster, ItemisedAdapter, RunContext, WholeAdapter } from '../../core/ports';
import type { Environment } from '../shared/http/settings';
import { NomadClient } from './api/client';
import { startBackup, testSnapshotAccess } from './backup';
import { readInventory } from './inventory';
import { planObjects } from './objects/restoreObjects';
import { checkRestored } from './restore/check';
import { type BeforeRestore, planWholeRestore } from './restore/plan';
import { sendRestore } from './restore/send';
import { readStatus } from './status';

/** What the functions of Nomad's capabilities get from the adapter. */
export interface NomadConnections {
  /** The cluster's name in the configuration. */
  name: string;
  /** Opens the client on first use. The adapter closes it. */
  client: () => Promise<NomadClient>;
}

export const createNomadAdapter = (cluster: ConnectedCluster, env: Environment): WholeAdapter =>
  new NomadAdapter(cluster, env);

class NomadAdapter implements WholeAdapter, ItemisedAdapter {
  readonly connections: NomadConnections;
  /** From the plan, for the check after the restore. */
  #before: BeforeRestore = {};
  #opened: Promise<NomadClient> | undefined;

  constructor(
    private readonly cluster: ConnectedCluster,
    private readonly env: Environment,
  ) {
    this.connections = { name: cluster.name, client: () => this.#client() };
  }

  readonly status: WholeAdapter['status'] = async ({ signal }) =>
    (await readStatus(await this.#client(), signal)).status;

  readonly testAccess = async (_mode: unknown, { signal }: RunContext): Promise<void> =>
    testSnapshotAccess(await this.#client(), signal);

  readonly inventory: WholeAdapter['inventory'] = async ({ signal }) =>
    readInventory(await this.#client(), signal);

  readonly planRestore: WholeAdapter['planRestore'] = async (request, { signal }) => {
    const { laterClients, reminders, ...plan } = await planWholeRestore(
      await this.#client(),
      request,
      signal,
    );
    this.#before = { laterClients, reminders };
    return plan;
  };

  readonly restore: WholeAdapter['restore'] = async (request, context) =>
    sendRestore(await this.#client(), request, context);

  readonly checkRestored: WholeAdapter['checkRestored'] = async ({ content }, given, context) => {
    const secrets = { ...this.cluster.secrets, ...given };
    const client = await NomadClient.open({ ...this.cluster, secrets }, this.env);
    return checkRestored(client, content, this.#before, context).finally(() => client.close());
  };

  readonly openRestore: ItemisedAdapter['openRestore'] = (request) => ({
    plan: async (context) => planObjects(await this.#client(), request, context),
  });

  readonly backup: WholeAdapter['backup'] = async (request, context) =>
    startBackup(await this.#client(), request, context);

  readonly close: WholeAdapter['close'] = async () => {
    const opened = this.#opened;
    this.#opened = undefined;
    await (await opened?.catch(() => undefined))?.close();
  };

  #client(): Promise<NomadClient> {
    return (this.#opened ??= NomadClient.open(this.cluster, this.env).catch((error: unknown) => {
      // An unreadable file may be readable next time.
      this.#opened = undefined;
      throw error;
    }));
  }
}
