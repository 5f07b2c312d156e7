import assert from 'node:assert/strict';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import {
  loadEncryptor,
  withClusterDependencies,
} from '../../../../src/runtime/cluster/createClusterDependencies';
import type { BackupRef } from '../../../../src/runtime/storage/sourceRef';
import type { IncrementalData } from '../../../../src/core/model/incrementalData';
import type { Manifest } from '../../../../src/core/model/model';
import { backUp } from '../../../../src/core/operations/backup/backup';
import type { BackupOptions } from '../../../../src/core/operations/backup/backupRequest';
import { openDataReader } from '../../../../src/restic/read/dataReader';
import type { ReadingOptions } from '../../../../src/restic/read/openRepository';
import { startEngine, type RunningEngine } from '../../../programs/docker/engine';
import { run } from '../../../programs/processes';
import { oneForAllTests } from '../../../programs/sharing';
import { importResticImage } from '../../../programs/storage/restic';
import {
  type EngineHosts,
  PASSPHRASE,
  type RestoreTestOptions,
  SwarmFixture,
  wipeEngine,
} from '../../swarm/support/swarmFixture';
import type { ClusterDependencies } from '../../../../src/core/ports';

export const NEVER = new AbortController().signal;
/** After this time, a file can hide no write from a backup, so the next one does not read it again. */
export const SETTLING_MS = 2000;

const sharedEngine = oneForAllTests(async () => {
  const engine = await startEngine({ hostname: 'node1' });
  await Promise.all([engine.importBusybox('shell:1'), importResticImage(engine)]);
  return engine;
});

export interface MadeIncremental {
  ref: BackupRef;
  manifest: Manifest;
  data: IncrementalData;
}

/** The cluster `prod` with incremental backups, on a machine `node1` with the images `shell:1` and restic's. */
export class IncrementalSite {
  /** The cluster's entry, which a test may change. */
  cluster: EngineHosts;
  /** The cluster's folder in the backup folder. */
  readonly backups: string;

  private constructor(
    readonly engine: RunningEngine,
    readonly fixture: SwarmFixture,
  ) {
    this.cluster = { host: engine.host, isEncrypted: true };
    this.configure({});
    this.backups = join(fixture.folder, 'vault', 'prod');
  }

  /** By default, the tests of a process share the engine. Call `remove` at the end. */
  static async make(own?: RunningEngine): Promise<IncrementalSite> {
    return new IncrementalSite(own ?? (await sharedEngine()), await SwarmFixture.make());
  }

  /** Replaces the further fields of the entry. A pause has time for a busy machine. */
  configure(fields: Record<string, unknown>): void {
    this.cluster.fields = { incremental: true, timeouts: { pause: 300 }, ...fields };
  }

  /** Runs a shell of this machine in a volume's folder. Creates the volume if it is missing. */
  async inVolume(name: string, script: string, engine = this.engine): Promise<string> {
    await engine.docker('volume', 'create', name);
    return run('bash', ['-ec', script], { cwd: join(engine.dataRoot, 'volumes', name, '_data') });
  }

  withDependencies<T>(
    work: (deps: ClusterDependencies) => Promise<T>,
    backupFolder = dirname(this.backups),
  ): Promise<T> {
    const { state, log } = this.fixture;
    return withClusterDependencies(
      { ...this.fixture.cluster(this.cluster), backupFolder },
      { env: {}, state },
      log,
      work,
    );
  }

  async backUp(
    choices: BackupOptions = {},
    given: RestoreTestOptions = {},
    backupFolder = dirname(this.backups),
  ): Promise<MadeIncremental> {
    const context = this.fixture.context(given);
    const { backup } = await this.withDependencies(
      (deps) => backUp(deps, choices, context),
      backupFolder,
    );
    assert.ok(backup?.manifest.incremental);
    const { manifest } = backup;
    const ref = { kind: 'backup', backupFolder, id: manifest.id } as const;
    return { ref, manifest, data: backup.manifest.incremental };
  }

  async readingOptions(): Promise<ReadingOptions> {
    const keys = { encryptor: await loadEncryptor(), decryption: { passphrase: PASSPHRASE } };
    return { backups: this.backups, state: this.fixture.state, ...keys };
  }

  /** Reads a content's file from its repository. */
  async read({ data }: MadeIncremental, id: string, file = ''): Promise<string> {
    const content = data.contents.find((one) => one.id === id);
    assert.ok(content, `no ${id}`);
    const reader = openDataReader(await this.readingOptions());
    return String(await buffer(reader.dump({ ...content, path: join(content.path, file) }, NEVER)));
  }

  async remove(): Promise<void> {
    await wipeEngine(this.engine);
    await this.fixture.remove();
  }
}
