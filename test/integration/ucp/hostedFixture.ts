import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemById, systems } from '../../../src/systems/registry';
import {
  createOperations,
  type Operations,
  type OperationsOptions,
} from '../../../src/runtime/operations';
import { resolveCluster, type ResolvedCluster } from '../../../src/runtime/cluster/resolvedCluster';
import { parseConfig } from '../../../src/core/config/parse';

/** A folder with a backup folder and an activity log, and the operations as callers use them. */
export class HostedFixture {
  readonly operations: Operations;
  readonly backupFolder: string;
  readonly options: OperationsOptions;

  private constructor(readonly folder: string) {
    this.backupFolder = join(folder, 'vault');
    this.options = {
      activities: join(folder, 'activities'),
      by: 'test',
      env: {},
      state: join(folder, 'state'),
    };
    this.operations = createOperations(this.options);
  }

  static async make(): Promise<HostedFixture> {
    return new HostedFixture(await mkdtemp(join(tmpdir(), 'cb-hosted-')));
  }

  /** Returns a configured cluster. */
  async cluster(
    fields: Record<string, unknown>,
    secrets: Record<string, string> = {},
  ): Promise<ResolvedCluster> {
    const entry = { system: 'ucp', backupFolder: this.backupFolder, ...fields };
    const text = JSON.stringify({ clusters: { prod: entry } });
    const file = join(this.folder, 'cluster-backup.jsonc');
    const parsed = parseConfig(text, file, { systems, defaultBackupFolder: this.backupFolder });
    const [config] = parsed.clusters;
    const system = systemById('ucp');
    if (config === undefined || system === undefined) {
      throw new Error(JSON.stringify(parsed.problems));
    }
    return resolveCluster(config, system, ({ reference }) =>
      Promise.resolve('secret' in reference ? (secrets[reference.secret] ?? '') : ''),
    );
  }

  remove(): Promise<void> {
    return rm(this.folder, { recursive: true, force: true });
  }
}
