import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { createUcpAdapter } from '../../../src/systems/ucp/adapter';
import { ucpConnectionSchema } from '../../../src/systems/ucp/definition';
import { createOperations, type Operations } from '../../../src/runtime/operations';
import type { ResolvedCluster } from '../../../src/runtime/cluster/resolvedCluster';
import type { ConnectedCluster, EncryptionRequest, WholeAdapter } from '../../../src/core/ports';
import type { RunningEngine } from '../../programs/docker/engine';
import { run } from '../../programs/processes';
import {
  containersOf,
  installUcp,
  removeUcp,
  setFault,
  type UcpInstallation,
  volumesOf,
} from '../../mocks/ucp/image';
import { createTestFolders, type TestFolders } from '../operations/support';

/** The last installation on each engine. */
const installed = new WeakMap<RunningEngine, string>();

/** An engine with the mock UCP, and a backup folder. */
export class UcpFixture {
  readonly operations: Operations;
  readonly #opened: WholeAdapter[] = [];

  private constructor(
    readonly engine: RunningEngine,
    readonly place: TestFolders,
  ) {
    const { activities, folder } = place;
    const state = join(folder, 'state');
    this.operations = createOperations({ activities, state, by: 'test', env: {} });
  }

  static async make(engine: RunningEngine): Promise<UcpFixture> {
    return new UcpFixture(engine, await createTestFolders());
  }

  get state(): string {
    return join(this.place.folder, 'state');
  }

  /** Installs this version, unless it is already running. */
  async install(version: string, how: UcpInstallation = {}): Promise<void> {
    await setFault(this.engine, undefined);
    const wanted = JSON.stringify([version, how]);
    if (installed.get(this.engine) === wanted) {
      const { running, stopped } = await this.parts();
      if (running.length === 3 && stopped.length === 0) return;
    }
    await removeUcp(this.engine);
    await installUcp(this.engine, version, how);
    installed.set(this.engine, wanted);
  }

  connected(fields: Record<string, unknown> = {}): ConnectedCluster {
    const connection = ucpConnectionSchema.parse({ host: this.engine.host, ...fields });
    return { name: 'prod', system: 'ucp', connection, secrets: {} };
  }

  cluster(
    fields: Record<string, unknown> = {},
    encryption: EncryptionRequest = { kind: 'none' },
    backupFolder = this.place.backupFolder,
  ): ResolvedCluster {
    const passphrase = encryption.kind === 'passphrase' ? encryption.passphrase : undefined;
    return {
      connected: this.connected(fields),
      backupFolder,
      encryption,
      decryption: passphrase === undefined ? {} : { passphrase },
    };
  }

  adapter(fields: Record<string, unknown> = {}): WholeAdapter {
    const adapter = createUcpAdapter(this.connected(fields), {}, { state: this.state });
    this.#opened.push(adapter);
    return adapter;
  }

  /** Asserts that a run left no container, backup or journal behind, and that UCP is running. */
  async assertClean(backups = 0): Promise<void> {
    for (const name of ['ucp', 'ucp-phase2']) {
      assert.deepEqual(await this.containers(name), [], `the container ${name}`);
    }
    const volumes = await volumesOf(this.engine);
    assert.ok(!volumes.includes('ucp-kv-backup'), 'a copy of the store');
    const { stopped } = await this.parts();
    assert.deepEqual(stopped, [], 'stopped containers of UCP');
    const files = await filesUnder(this.place.backupFolder);
    assert.equal(
      files.filter((name) => name.includes('.ucp.tar')).length,
      backups * 2,
      files.join(),
    );
    assert.deepEqual(await filesUnder(join(this.state, 'ucp')), [], 'journals');
  }

  /** Ids of containers of exactly this name. */
  async containers(name: string): Promise<string[]> {
    const all = await containersOf(this.engine);
    return all.filter((container) => container.name === name).map(({ id }) => id);
  }

  /** Returns UCP's own containers. */
  async parts(): Promise<{ running: string[]; stopped: string[] }> {
    // The mock's `ucp-reconcile` container only stores its files and never runs.
    const all = (await containersOf(this.engine)).filter(({ name }) =>
      /^ucp-(?!reconcile|phase2)/.test(name),
    );
    const of = (isRunning: boolean) =>
      all
        .filter(({ state }) => (state === 'running') === isRunning)
        .map(({ name }) => name)
        .sort();
    return { running: of(true), stopped: of(false) };
  }

  async close(): Promise<void> {
    await Promise.all(this.#opened.splice(0).map((adapter) => adapter.close()));
  }

  async remove(): Promise<void> {
    await this.close();
    await this.place.remove();
  }
}

/** Lists a file's members with the real GnuPG and tar. */
export async function listByGnuPg(path: string, passphrase: string): Promise<string[]> {
  const home = await mkdtemp('/tmp/cb-gpg-');
  try {
    const script =
      'gpg --homedir "$1" --quiet --batch --pinentry-mode loopback --passphrase "$2" --decrypt "$3" | tar --list';
    return words(
      await run('bash', ['-ec', `set -o pipefail; ${script}`, 'x', home, passphrase, path]),
    );
  } finally {
    await run('gpgconf', ['--homedir', home, '--kill', 'all']).catch(() => undefined);
    await rm(home, { recursive: true, force: true });
  }
}

export { expectError } from '../../support/expectError';

export function words(text: string): string[] {
  return text.split('\n').filter((line) => line !== '');
}

async function filesUnder(folder: string): Promise<string[]> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true }).catch(() => []);
  return entries.filter((entry) => entry.isFile()).map(({ name }) => name);
}
