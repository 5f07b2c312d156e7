import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { resolveCluster, type ResolvedCluster } from '../../src/runtime/cluster/resolvedCluster';
import { withClusterDependencies } from '../../src/runtime/cluster/createClusterDependencies';
import type { BackupRef } from '../../src/runtime/storage/sourceRef';
import { createOperations, type Operations } from '../../src/runtime/operations';
import { parseConfig } from '../../src/core/config/parse';
import type { BackupFile } from '../../src/core/model/model';
import type { BackupOptions } from '../../src/core/operations/backup/backupRequest';
import type { RunContext, SystemDefinition, ClusterDependencies } from '../../src/core/ports';
import { removeFolder } from '../programs/folders';
import { expectStored } from './expectResult';
import { CliWorkspace } from '../integration/cli/support/cliWorkspace';
import { PASSPHRASE, RecordingLog } from '../integration/swarm/support/swarmFixture';

export { PASSPHRASE };

/** Fields that turn encryption on. */
export const ENCRYPTED = { encryption: { passphrase: { env: 'PASS' } } };

export type SiteBackup = BackupFile & { ref: BackupRef };

/** A configuration with the cluster `prod`. `operations` run in this process, and `cli` uses the same folders. */
export class ClusterSite {
  readonly log = new RecordingLog();
  readonly decryption = { passphrase: PASSPHRASE };
  readonly cli: CliWorkspace;
  readonly state: string;
  readonly operations: Operations;
  #cluster: ResolvedCluster | undefined;

  protected constructor(
    private readonly definition: SystemDefinition,
    readonly folder: string,
    private readonly entry: object,
    /** The environment variables that the entry refers to, besides PASS. */
    private readonly secrets: Readonly<Record<string, string>> = {},
  ) {
    this.cli = new CliWorkspace(folder, { PASS: PASSPHRASE, ...secrets });
    this.state = join(folder, 'home', 'state');
    const activities = join(folder, 'home', 'activities');
    this.operations = createOperations({ activities, state: this.state, by: 'test', env: {} });
  }

  get cluster(): ResolvedCluster {
    assert.ok(this.#cluster);
    return this.#cluster;
  }

  /** Puts fields over those of the entry, in place of those of the previous call. */
  async configure(fields: object): Promise<void> {
    const { config, backupFolder } = this.cli;
    await this.cli.configure({ prod: { ...this.entry, ...fields } });
    const options = { systems: [this.definition], defaultBackupFolder: backupFolder };
    const { clusters, problems } = parseConfig(await readFile(config, 'utf8'), config, options);
    assert.ok(clusters[0], JSON.stringify(problems));
    this.#cluster = await resolveCluster(clusters[0], this.definition, ({ reference }) =>
      Promise.resolve(('env' in reference ? this.secrets[reference.env] : undefined) ?? PASSPHRASE),
    );
  }

  context(given: Partial<RunContext> = {}): RunContext {
    const { signal } = new AbortController();
    return {
      signal,
      progress: () => undefined,
      log: this.log,
      clock: { now: () => new Date() },
      ...given,
    };
  }

  withDependencies<T>(work: (deps: ClusterDependencies) => Promise<T>): Promise<T> {
    return withClusterDependencies(this.cluster, { env: {}, state: this.state }, this.log, work);
  }

  async backUp(options: BackupOptions = {}, given: Partial<RunContext> = {}): Promise<SiteBackup> {
    const { cluster } = this;
    const made = await expectStored(
      this.operations.backup({ cluster, ...options }, this.context(given)),
    );
    return {
      ...made,
      ref: { kind: 'backup', backupFolder: cluster.backupFolder, id: made.manifest.id },
    };
  }

  remove(): Promise<void> {
    return removeFolder(this.folder);
  }
}
