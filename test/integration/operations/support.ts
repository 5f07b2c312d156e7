import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemById, systems } from '../../../src/systems/registry';
import { resolveCluster, type ResolvedCluster } from '../../../src/runtime/cluster/resolvedCluster';
import { parseConfig } from '../../../src/core/config/parse';
import type { Log } from '../../../src/core/ports';
import { OperationsClient } from '../../../src/servers/workers/operationsClient';
import { repositoryRoot } from '../../programs/folders';

export const silentLog: Log = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
};

export interface TestFolders {
  folder: string;
  backupFolder: string;
  activities: string;
  remove(): Promise<void>;
}

/** Creates a temporary folder for a backup folder and an activity log. */
export async function createTestFolders(): Promise<TestFolders> {
  const folder = await mkdtemp(join(tmpdir(), 'cluster-backup-operations-'));
  return {
    folder,
    backupFolder: join(folder, 'vault'),
    activities: join(folder, 'activities'),
    remove: () => rm(folder, { recursive: true, force: true }),
  };
}

/** Runs the operations in the bundled worker processes, as the editor does. */
export function operationsIn(
  place: TestFolders,
  dist = join(repositoryRoot, 'dist'),
): OperationsClient {
  return new OperationsClient(
    join(dist, 'workers'),
    { activities: place.activities, state: `${place.folder}/state`, by: 'test', env: {} },
    silentLog,
  );
}

/** Returns a configured cluster. */
export async function clusterAt(
  place: TestFolders,
  address: string,
  fields: Record<string, unknown> = {},
  secrets: Record<string, string> = {},
  name = 'prod',
): Promise<ResolvedCluster> {
  const entry = { system: 'consul', address, backupFolder: place.backupFolder, ...fields };
  const text = JSON.stringify({ clusters: { [name]: entry } });
  const file = join(place.folder, 'cluster-backup.jsonc');
  const parsed = parseConfig(text, file, { systems, defaultBackupFolder: place.backupFolder });
  const [config] = parsed.clusters;
  const system = systemById('consul');
  if (config === undefined || system === undefined)
    throw new Error(JSON.stringify(parsed.problems));
  return resolveCluster(config, system, ({ field }) => Promise.resolve(secrets[field]));
}
