import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { succeeds } from '../../../core/util/catchErrors';
import { shellScript } from '../../../text/script';
import type { Environment } from '../../shared/http/settings';
import {
  checkIsolation,
  type IsolatedServer,
  isolatedSocket,
  startIsolated,
} from '../../shared/isolatedProgram';
import {
  licenceVariable,
  type LocalProgram,
  waitOrExplainFailure,
} from '../../shared/rehearsalProgram';
import type { VaultClient } from '../api/client';
import { VaultCluster } from '../api/cluster';
import { vaultErrors } from '../errors';
import { productOf } from '../products';
import runServer from './runServer.sh';

const PORT = 8200;
export const STEP_TIMEOUT_MS = 600_000;
/** The script goes on to its next server when this file appears, and deletes it. */
const RESTART_FILE = 'restart';

const SCRIPT = shellScript([runServer], { restart_file: RESTART_FILE });

/** It has no `plugin_directory`, so no external plugin starts. */
const CONFIG = {
  disable_mlock: true,
  log_level: 'error',
  api_addr: `http://127.0.0.1:${PORT}`,
  cluster_addr: `https://127.0.0.1:${PORT + 1}`,
  enable_unauthenticated_access: ['generate-root'],
  storage: { raft: { path: 'data', node_id: 'rehearsal', performance_multiplier: '1' } },
  listener: {
    tcp: {
      address: `127.0.0.1:${PORT}`,
      tls_disable: true,
      // OpenBao's counterpart of `enable_unauthenticated_access`, since 2.5.3.
      disable_unauthed_generate_root_endpoints: false,
      http_read_timeout: '24h',
      max_request_duration: '24h',
      max_request_size: -1,
    },
  },
};

/** The machine that runs the temporary server. */
export interface ServerHost {
  /** The ID of the cluster type. */
  system: string;
  env: Environment;
}

const programOf = (system: string) => productOf(system).program;

function isolatedServer(system: string): IsolatedServer {
  const programs = [programOf(system)];
  return { title: productOf(system).name, programs, refuse: vaultErrors.noTemporaryServer };
}

/** @throws `hashicorpVault.noTemporaryServer` if this machine can't run an isolated server */
export function checkServerHost({ system, env }: ServerHost): Promise<void> {
  return checkIsolation(isolatedServer(system), env);
}

/**
 * A Vault that can reach nothing, because a restored Vault revokes leases in real databases. It starts empty. The first
 * restart is into recovery mode, and the second is back.
 */
export class TemporaryServer {
  readonly #address: string;
  readonly #clusters: VaultCluster[] = [];
  #program: LocalProgram | undefined;

  /** @param folder is empty, and only this user may enter it */
  constructor(
    private readonly folder: string,
    private readonly host: ServerHost,
    readonly signal: AbortSignal,
  ) {
    this.#address = `unix://${isolatedSocket(isolatedServer(host.system), folder)}`;
  }

  async start(): Promise<void> {
    await writeFile(join(this.folder, 'server.json'), JSON.stringify(CONFIG));
    const args = [programOf(this.host.system)];
    this.#program = startIsolated(
      isolatedServer(this.host.system),
      this.folder,
      { script: SCRIPT, args, port: PORT, licence: await licenceVariable('VAULT', this.host.env) },
      this.host.env,
    );
  }

  async restart(): Promise<void> {
    const file = join(this.folder, RESTART_FILE);
    await writeFile(file, '');
    await this.waitUntil('restart', () => Promise.resolve(!existsSync(file)));
  }

  /** Makes a client with new connections. This machine's environment variables can't redirect it. */
  connect(token?: string): VaultClient {
    const connection = { address: this.#address };
    const secrets = token === undefined ? {} : { token };
    const { system } = this.host;
    const cluster = new VaultCluster({ name: 'rehearsal', system, connection, secrets }, {});
    this.#clusters.push(cluster);
    return cluster.member(this.#address);
  }

  /** The end of the server's log, which has only errors. */
  get log(): string {
    return this.#program?.output() ?? '';
  }

  /** @param step completes "The server did not …" */
  async waitUntil(step: string, probe: () => Promise<boolean>): Promise<void> {
    const ended = () => this.#program?.ended();
    const failure = await waitOrExplainFailure(probe, ended, this.signal, STEP_TIMEOUT_MS);
    if (failure === undefined) return;
    throw vaultErrors.noTemporaryServer({
      message: `The temporary server did not ${step}: ${failure}`,
      next: `Check that "${programOf(this.host.system)}" on the PATH is the program itself, not a script or a snap, and that this machine has free memory and space in TMPDIR.`,
    });
  }

  waitForResponse(request: () => Promise<unknown>): Promise<void> {
    return this.waitUntil('start', () => succeeds(request()));
  }

  async stop(): Promise<void> {
    await this.#program?.stop();
    for (const cluster of this.#clusters) await cluster.close();
  }
}
