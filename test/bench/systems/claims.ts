import { join } from 'node:path';
import { CLI, CliWorkspace } from '../../integration/cli/support/cliWorkspace';
import {
  addDisk,
  claimOf,
  importRestic,
  untilReady,
  userOf,
} from '../../integration/kubernetes/support/disks';
import { startEngine } from '../../programs/docker/engine';
import { type RunningKubernetes, startKubernetes } from '../../programs/kubernetes/cluster';
import { run } from '../../programs/processes';
import { megabytesIn, MixedVolume } from '../../support/swarm/mixedVolume';
import { type BenchRow, measureCommand, sideBySide } from '../measure';

const TURNS = 3;

/** Compares later backups of a claim with restic on the same folder. The engine only runs the volume's database. */
export async function bench(): Promise<BenchRow[]> {
  const engine = await startEngine({ hostname: 'bench' });
  try {
    const volume = new MixedVolume(engine);
    await volume.create();
    const cluster = await startKubernetes({ parts: 'node' });
    return await measureAll(cluster, volume).finally(() => cluster.stop());
  } finally {
    await engine.stop();
  }
}

async function measureAll(cluster: RunningKubernetes, volume: MixedVolume): Promise<BenchRow[]> {
  const { folder, kubeconfig } = cluster;
  const at = new CliWorkspace(folder);
  const env = {
    HOME: folder,
    CLUSTER_BACKUP_CONFIG: at.config,
    RESTIC_PASSWORD: 'a long made-up passphrase',
    RESTIC_REPOSITORY: join(folder, 'direct'),
  };
  const encryption = { passphrase: { env: 'RESTIC_PASSWORD' } };
  await at.configure({
    prod: {
      system: 'kubernetes',
      kubeconfig,
      encryption,
      incremental: true,
      policy: { manualCount: 99 },
    },
  });
  await importRestic(cluster);
  await addDisk(cluster, 'bench', { hostPath: { path: volume.folder } });
  await cluster.create(claimOf('default', 'data', 'bench'), userOf('default', 'data'));
  await untilReady(cluster, 'default', 'deploy/data');
  const podStart = await startSecondPod(cluster);

  const restic = async () => {
    await volume.change();
    await run('sync', []);
    return measureCommand('restic', ['backup', volume.folder], env);
  };
  const create = () => measureCommand(process.execPath, [CLI, '--quiet', 'backup', 'prod'], env);
  await measureCommand('restic', ['init'], env);
  await Promise.all([measureCommand('restic', ['backup', volume.folder], env), create()]);
  const before = await megabytesIn(at.backupFolder);
  const { ours, floor } = await sideBySide(restic, create, TURNS);
  return [
    {
      what: "A later backup of a claim of 1 GB, less a pod's start",
      floor: 'restic on the same folder',
      floorValue: floor.ms,
      ours: ours.ms - podStart,
      unit: 'ms',
      atMost: 2,
    },
    {
      what: 'Stored by a later backup of a claim',
      floor: 'the volume',
      floorValue: await megabytesIn(volume.folder),
      ours: ((await megabytesIn(at.backupFolder)) - before) / TURNS,
      unit: 'MB',
      atMost: 0.02,
    },
  ];
}

/** Returns the milliseconds. Unlike the first pod, it does not wait for the claim to be bound. */
async function startSecondPod(cluster: RunningKubernetes): Promise<number> {
  await cluster.kubectl(['scale', '-n', 'default', 'deploy/data', '--replicas=2']);
  const started = performance.now();
  await untilReady(cluster, 'default', 'deploy/data');
  return performance.now() - started;
}
