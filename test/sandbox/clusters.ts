import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { repositoryRoot } from '../programs/folders';
import type { Log } from '../programs/log';
import { MissingPart } from '../programs/missingPart';
import { plainEnvironment, run } from '../programs/processes';
import { startConsulCluster } from './consulCluster';
import { startSwarmCluster, startUcpMockCluster } from './dockerClusters';
import { startDcosMockCluster, startUpsunMockCluster } from './mockClusters';
import type { SampleCluster } from './sampleCluster';

/** The sample clusters, and a folder with their configuration. */
export interface Sandbox {
  folder: string;
  clusters: readonly SampleCluster[];
  /** The variables for the editor and the command line. */
  env: Readonly<Record<string, string>>;
  /** One line for each thing that is not available on this machine, with the reason. */
  missing: readonly string[];
}

/** How to start a cluster, by the title of its type. */
export type Starters = Readonly<Record<string, (log: Log) => Promise<SampleCluster>>>;

export const STARTERS: Starters = {
  Consul: startConsulCluster,
  'Docker Swarm': startSwarmCluster,
  'Docker UCP / MKE': startUcpMockCluster,
  'DC/OS': startDcosMockCluster,
  Upsun: () => startUpsunMockCluster(),
};

const CONFIGURATION = 'cluster-backup.jsonc';

/**
 * Starts one cluster of each type that can run here, and writes their configuration below `work`.
 *
 * @param onStarted receives the function that stops a cluster, as soon as that cluster runs
 */
export async function startClusters(
  work: string,
  log: Log,
  onStarted: (stop: () => Promise<void>) => void,
  starters = STARTERS,
): Promise<Sandbox> {
  const missing: string[] = [];
  const started = Object.entries(starters).map(async ([title, start]) => {
    try {
      const cluster = await start(log);
      onStarted(cluster.stop);
      log(`The cluster ${cluster.name} is at ${cluster.address}`);
      if (cluster.limit !== undefined) missing.push(cluster.limit);
      return [cluster];
    } catch (error) {
      const reason = error instanceof MissingPart ? error.reason : String(error);
      missing.push(`The cluster type ${title} is missing. ${reason}`);
      return [];
    }
  });
  const clusters = (await Promise.all(started)).flat();
  const folder = join(work, 'sandbox');
  await mkdir(join(folder, 'copies'), { recursive: true });
  await writeFile(join(folder, CONFIGURATION), configurationText(clusters));
  const env = {
    ...Object.fromEntries(clusters.flatMap((cluster) => Object.entries(cluster.env))),
    // Keeps the user's own clusters and activity log apart from the sandbox.
    CLUSTER_BACKUP_HOME: join(work, 'home'),
  };
  return { folder, clusters, env, missing };
}

function configurationText(clusters: readonly SampleCluster[]): string {
  const entries = Object.fromEntries(clusters.map(({ name, entry }) => [name, entry]));
  const configuration = { backupFolder: './backups', copies: ['./copies'], clusters: entries };
  const text = JSON.stringify(configuration, null, 2);
  return text.replace('{', '{\n  // This folder is deleted when the sandbox stops.');
}

/** Runs the command line in the sandbox, and returns its output. */
export function runCli({ folder, env }: Sandbox, ...args: string[]): Promise<string> {
  const cli = join(repositoryRoot, 'dist', 'cli.js');
  return run(process.execPath, [cli, '--config', join(folder, CONFIGURATION), ...args], {
    env: { ...plainEnvironment(), ...env },
  });
}

/** Backs up the clusters that have no backups yet, and then changes them. A failure is only logged. */
export async function createFirstBackups(sandbox: Sandbox, log: Log): Promise<void> {
  const clusters = sandbox.clusters.filter(({ firstBackup }) => firstBackup);
  const backups = clusters.map(async ({ name, change }) => {
    try {
      await runCli(sandbox, 'create', name, '--label', 'first-backup');
      await change?.();
      log(`Backed up ${name}`);
    } catch (error) {
      log(`The first backup of ${name} failed: ${String(error)}`);
    }
  });
  await Promise.all(backups);
}
