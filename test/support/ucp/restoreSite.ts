import assert from 'node:assert/strict';
import { join } from 'node:path';
import { systemById, systems } from '../../../src/systems/registry';
import { resolveCluster, type ResolvedCluster } from '../../../src/runtime/cluster/resolvedCluster';
import type { SourceRef } from '../../../src/runtime/storage/sourceRef';
import { parseConfig } from '../../../src/core/config/parse';
import type { RestoreChoices } from '../../../src/core/model/model';
import type { RestoreResult } from '../../../src/core/operations/restore/preparedRestore';
import type { PlanLine, RestorePlan } from '../../../src/core/model/plan';
import type { RunningEngine } from '../../programs/docker/engine';
import { run } from '../../programs/processes';
import { UCP_VOLUMES } from '../../../src/systems/ucp/archive/layout';
import type { TestFolders } from '../../integration/operations/support';
import { containersOf } from '../../mocks/ucp/image';
import { type CallReport, LabOperations } from './lab';
import { expectFilePlan, expectStored } from '../expectResult';

export const PASSPHRASE = 'correct horse battery';

/** A backup of the backup folder, and its file. */
export type StoredBackup = SourceRef & { kind: 'backup'; path: string };

export interface TestRestoreOptions {
  choices?: RestoreChoices;
  payloads?: Record<string, string>;
  safetyBackup?: boolean;
  fields?: Record<string, unknown>;
  signal?: AbortSignal;
  told?: CallReport;
}

/** Engines, a backup folder, and operations that run in the engines' network. */
export class RestoreSite {
  readonly lab: LabOperations;

  constructor(
    readonly place: TestFolders,
    readonly engines: readonly RunningEngine[],
  ) {
    const [first] = engines;
    assert.ok(first);
    this.lab = LabOperations.start(first, {
      activities: place.activities,
      state: join(place.folder, 'state'),
      by: 'test',
      env: {},
    });
  }

  /** Returns the cluster as if read from a configuration file. `fields` override the defaults. */
  async cluster(
    fields: Record<string, unknown> = {},
    [main, ...others]: readonly RunningEngine[] = this.engines,
  ): Promise<ResolvedCluster> {
    const system = systemById('ucp');
    const entry = {
      system: 'ucp',
      host: main?.host,
      engines: others.map((e) => ({ node: e.hostname, host: e.host })),
      backupFolder: this.place.backupFolder,
      encryption: 'none',
      timeouts: { silence: 120, uninstall: 120, healthy: 120 },
      ...fields,
    };
    const text = JSON.stringify({ clusters: { prod: entry } });
    const file = join(this.place.folder, 'cluster-backup.jsonc');
    const parsed = parseConfig(text, file, {
      systems,
      defaultBackupFolder: this.place.backupFolder,
    });
    const [config] = parsed.clusters;
    assert.ok(config !== undefined && system !== undefined, JSON.stringify(parsed.problems));
    return resolveCluster(config, system, () => Promise.resolve(PASSPHRASE));
  }

  /** Creates a backup, and returns a reference to it. */
  async backUp(fields: Record<string, unknown> = {}): Promise<StoredBackup> {
    const cluster = await this.cluster(fields);
    const backup = await expectStored(
      this.lab.call('backup', { cluster, origin: { kind: 'manual' } }),
    );
    const { id } = backup.manifest;
    return { kind: 'backup', backupFolder: this.place.backupFolder, id, path: backup.path };
  }

  async plan(
    source: SourceRef,
    { choices, payloads, safetyBackup, fields }: TestRestoreOptions = {},
  ) {
    const cluster = await this.cluster(fields);
    return expectFilePlan(
      this.lab.call('planRestore', {
        source,
        cluster,
        safetyBackup: safetyBackup ?? false,
        ...(choices === undefined ? {} : { choices }),
        ...(payloads === undefined ? {} : { payloads }),
      }),
    );
  }

  /** Plans, and restores what was planned. */
  async restore(
    source: SourceRef,
    options: TestRestoreOptions = {},
  ): Promise<{ plan: RestorePlan; result: RestoreResult }> {
    const plan = await this.plan(source, options);
    assert.deepEqual(blockersOf(plan), []);
    const { payloads, fields, signal, told } = options;
    const cluster = await this.cluster(fields);
    const params = { source, cluster, plan, ...(payloads === undefined ? {} : { payloads }) };
    const result = await this.lab.call('restore', params, {
      ...(signal === undefined ? {} : { signal }),
      ...(told === undefined ? {} : { told }),
    });
    return { plan, result };
  }
}

export const blockersOf = (plan: RestorePlan): string[] =>
  plan.items.filter(({ severity }) => severity === 'blocker').map(({ code }) => code);

export function lineOf(plan: RestorePlan, code: string): PlanLine {
  const found = plan.items.find((item) => item.code === code);
  assert.ok(found, `${code} is not among ${plan.items.map((item) => item.code).join()}`);
  return found;
}

/** Returns checksums of all files in the volumes that backups of UCP 3.2 and newer contain. */
export async function volumeChecksums(engine: RunningEngine): Promise<string> {
  const left = ['ucp-metrics-data', 'ucp-node-certs'];
  const folders = UCP_VOLUMES.filter((name) => !left.includes(name)).map((v) => `${v}/_data`);
  const script = 'find "$@" -type f | sort | xargs -d "\\n" sha256sum';
  return run('sh', ['-ec', script, 'sh', ...folders], { cwd: join(engine.dataRoot, 'volumes') });
}

/** Returns the IDs of containers that remain only after a failed run. */
export async function leftoverContainers(engine: RunningEngine): Promise<string> {
  const left = (await containersOf(engine)).filter(({ name }) => name === 'ucp');
  return left.map(({ id }) => id).join('\n');
}
