import { mkdir, writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { repositoryRoot } from '../programs/folders';
import type { Log } from '../programs/log';
import { MissingPart } from '../programs/missingPart';
import { plainEnvironment, run, type RunningProcess, startProcess } from '../programs/processes';
import { startComposeCluster } from './composeCluster';
import { startConsulCluster } from './consulCluster';
import { startSwarmCluster, startUcpMockCluster } from './dockerClusters';
import { startEtcdCluster } from './etcdCluster';
import { startNomadCluster, startVaultCluster } from './hashicorpClusters';
import { startKubernetesCluster } from './kubernetesCluster';
import { startDcosMockCluster, startUpsunMockCluster } from './mockClusters';
import type { Hint, SampleCluster } from './sampleCluster';

/** The sample clusters, and a folder with their configuration. */
export interface Sandbox {
  folder: string;
  clusters: readonly SampleCluster[];
  /** The variables for the editor and the command line. */
  env: Readonly<Record<string, string>>;
  /** One line for each thing that is not available on this machine, with the reason. */
  missing: readonly string[];
  /** What to try. */
  hints: readonly Hint[];
}

/** How to start a cluster, by the name of its sample. */
export type Starters = Readonly<Record<string, (log: Log) => Promise<SampleCluster>>>;

export const STARTERS: Starters = {
  consul: startConsulCluster,
  compose: startComposeCluster,
  nomad: startNomadCluster,
  vault: startVaultCluster,
  etcd: startEtcdCluster,
  swarm: startSwarmCluster,
  kubernetes: startKubernetesCluster,
  ucp: startUcpMockCluster,
  dcos: startDcosMockCluster,
  upsun: () => startUpsunMockCluster(),
};

export const DEFAULT_SAMPLES: readonly string[] = ['consul', 'compose'];

export function startersOf(samples: readonly string[]): Starters {
  return Object.fromEntries(Object.entries(STARTERS).filter(([name]) => samples.includes(name)));
}

const CONFIGURATION = 'cluster-backup.jsonc';
const SEE_WHY = 'To see why, run "npm start -- --verbose".';
const CLI = join(repositoryRoot, 'dist', 'cli.js');

/**
 * Starts the samples that can run here, gives each a history, and writes their configuration below `work`.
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
  const started = Object.entries(starters).map(async ([name, start]) => {
    try {
      const cluster = await start(log);
      onStarted(cluster.stop);
      log(`The cluster ${cluster.name} is at ${cluster.address}`);
      if (cluster.limit !== undefined) missing.push(cluster.limit);
      // The cluster is of use without its history.
      await addHistory(cluster, folder).catch((error: unknown) => {
        missing.push(`The sample "${name}" lacks some backups. ${reasonOf(error, log)}`);
      });
      return [cluster];
    } catch (error) {
      missing.push(`The sample "${name}" is left out. ${reasonOf(error, log)}`);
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
  return { folder, clusters, env, missing, hints: clusters.flatMap(({ hints }) => hints ?? []) };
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

async function addHistory(cluster: SampleCluster, folder: string): Promise<void> {
  await cluster.addHistory?.({
    name: cluster.name,
    backupFolder: join(folder, 'backups'),
    copies: [join(folder, 'copies')],
    env: { ...plainEnvironment(), ...cluster.env },
  });
}

/** Returns one line with the next step, and logs the whole error. */
export function reasonOf(error: unknown, log: Log): string {
  log(error instanceof Error ? (error.stack ?? error.message) : String(error));
  if (!(error instanceof MissingPart)) return SEE_WHY;
  // A failed installation ends with the installer's output.
  if (error.reason.includes('Error:')) return `${error.part} could not be installed. ${SEE_WHY}`;
  return `It needs ${error.part}. ${error.reason}`;
}
