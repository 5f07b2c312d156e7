import { mkdir, writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { repositoryRoot } from '../programs/folders';
import type { Log } from '../programs/log';
import { MissingPart } from '../programs/missingPart';
import { plainEnvironment, run, startProcess } from '../programs/processes';
import type { RunningProcess } from '../programs/processes';
import { startConsulCluster } from './consulCluster';
import { startSwarmCluster, startUcpMockCluster } from './dockerClusters';
import { startNomadCluster, startVaultCluster } from './hashicorpClusters';
import { startKubernetesCluster } from './kubernetesCluster';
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
  Nomad: startNomadCluster,
  Vault: startVaultCluster,
  'Docker Swarm': startSwarmCluster,
  Kubernetes: startKubernetesCluster,
  'Docker UCP / MKE': startUcpMockCluster,
  'DC/OS': startDcosMockCluster,
  Upsun: () => startUpsunMockCluster(),
};

const CONFIGURATION = 'cluster-backup.jsonc';
const CLI = join(repositoryRoot, 'dist', 'cli.js');

/**
 * Starts one cluster of each type that can run here, gives it a history, and writes their configuration below `work`.
 *
 * @param onStarted receives the function that stops a cluster, as soon as that cluster runs
 */
export async function startClusters(
  work: string,
  log: Log,
  onStarted: (stop: () => Promise<void>) => void,
  starters = STARTERS,
): Promise<Sandbox> {
  const folder = join(work, 'sandbox');
  await mkdir(join(folder, 'copies'), { recursive: true });
  const missing: string[] = [];
  const started = Object.entries(starters).map(async ([title, start]) => {
    try {
      const cluster = await start(log);
      onStarted(cluster.stop);
      log(`The cluster ${cluster.name} is at ${cluster.address}`);
      if (cluster.limit !== undefined) missing.push(cluster.limit);
      await addHistory(cluster, folder, log);
      return [cluster];
    } catch (error) {
      const reason = error instanceof MissingPart ? error.reason : String(error);
      missing.push(`The cluster type ${title} is missing. ${reason}`);
      return [];
    }
  });
  const clusters = (await Promise.all(started)).flat();
  await writeFile(join(folder, CONFIGURATION), configurationText(clusters));
  const paths = new Set(clusters.flatMap((cluster) => cluster.env['PATH']?.split(delimiter) ?? []));
  const env = {
    ...Object.fromEntries(clusters.flatMap((cluster) => Object.entries(cluster.env))),
    ...(paths.size > 0 && { PATH: [...paths].join(delimiter) }),
    // Keeps the user's own clusters and activity log apart from the sandbox.
    CLUSTER_BACKUP_HOME: homeIn(work),
  };
  return { folder, clusters, env, missing };
}

/** Returns the sandbox's `CLUSTER_BACKUP_HOME`. */
export function homeIn(work: string): string {
  return join(work, 'home');
}

function configurationText(clusters: readonly SampleCluster[]): string {
  const entries = Object.fromEntries(clusters.map(({ name, entry }) => [name, entry]));
  const configuration = { backupFolder: './backups', copies: ['./copies'], clusters: entries };
  const text = JSON.stringify(configuration, null, 2);
  return text.replace(
    '{',
    '{\n  // The history of these clusters is made up. This folder is deleted when the sandbox stops.',
  );
}

/** Runs the command line in the sandbox, and returns its output. */
export function runCli({ folder, env }: Sandbox, ...args: string[]): Promise<string> {
  return run(process.execPath, [CLI, '--config', join(folder, CONFIGURATION), ...args], {
    env: { ...plainEnvironment(), ...env },
  });
}

export function startSampleAgent({ folder, env }: Sandbox): RunningProcess {
  const file = join(folder, CONFIGURATION);
  return startProcess(process.execPath, [CLI, '--config', file, 'agent', '--no-listen'], {
    env: { ...plainEnvironment(), ...env },
  });
}

/** A failure is only logged, because the cluster is of use without its history. */
async function addHistory(cluster: SampleCluster, folder: string, log: Log): Promise<void> {
  const { name } = cluster;
  try {
    await cluster.addHistory?.({
      name,
      backupFolder: join(folder, 'backups'),
      copies: [join(folder, 'copies')],
      env: { ...plainEnvironment(), ...cluster.env },
    });
  } catch (error) {
    log(`The history of ${name} is incomplete: ${String(error)}`);
  }
}
