import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { RESTIC_IMAGE } from '../../../src/core/incremental/settings';
import {
  addDisk,
  claimOf,
  importRestic,
  inFolder,
  untilReady,
  userOf,
} from '../../integration/kubernetes/support/disks';
import { type RunningKubernetes, startKubernetes } from '../../programs/kubernetes/cluster';
import { objectOf } from '../../support/kubernetes/archives';
import type { BenchRow } from '../measure';
import { measureLarge, measureSpeed, Site, withSite } from '../restore';

const NAME = 'bench';
/** BusyBox's `date` has only whole seconds. */
const NOTE_TIME = 'cat /proc/uptime >> /times';

/** As `restore`, for a claim. The engine only runs the database that makes the data. */
export const bench = (): Promise<BenchRow[]> => withClaim(measureSpeed);

export const parts = { large: () => withClaim(measureLarge) };

class ClaimSite extends Site {
  private readonly times: string;

  constructor(
    { engine, at }: Site,
    private readonly cluster: RunningKubernetes,
  ) {
    super(engine, at);
    this.times = join(cluster.folder, 'times');
  }

  async setUp(): Promise<void> {
    const { cluster } = this;
    const encryption = { passphrase: { env: 'PASSPHRASE' } };
    await this.at.configure({
      prod: { system: 'kubernetes', kubeconfig: cluster.kubeconfig, encryption, incremental: true },
    });
    const workload = userOf(NAME, 'data');
    const { spec } = workload.spec.template;
    Object.assign(spec, {
      volumes: [
        ...spec.volumes,
        { name: 'times', hostPath: { path: this.times, type: 'FileOrCreate' } },
      ],
      containers: spec.containers.map(({ name, volumeMounts }) => ({
        name,
        image: RESTIC_IMAGE,
        command: ['sh', '-c', `${NOTE_TIME}; trap '${NOTE_TIME}; exit' TERM; sleep 9999 & wait`],
        volumeMounts: [...volumeMounts, { name: 'times', mountPath: '/times' }],
      })),
    });
    await importRestic(cluster);
    await this.addVolume();
    await cluster.create(objectOf('Namespace', NAME), claimOf(NAME, 'data', NAME), workload);
    await untilReady(cluster, NAME, 'deploy/data');
  }

  override async restore(backup: string, ...args: string[]) {
    await this.engine.docker('rm', '-f', 'db');
    return super.restore(backup, ...args);
  }

  override async restoreIntoEmpty(backup: string) {
    await this.cluster.kubectl(['delete', '-n', NAME, 'deploy,pvc,pv', '--all']);
    await inFolder(this.volume.folder, 'find . -mindepth 1 -delete');
    await this.addVolume();
    return super.restore(backup);
  }

  override async stoppedMs(): Promise<number> {
    await untilReady(this.cluster, NAME, 'deploy/data');
    const [, from = NaN, to = NaN] = (await readFile(this.times, 'utf8'))
      .split('\n')
      .map(parseFloat);
    return (to - from) * 1000;
  }

  private addVolume() {
    return addDisk(this.cluster, NAME, { hostPath: { path: this.volume.folder } });
  }
}

function withClaim(work: (site: Site) => Promise<BenchRow[]>): Promise<BenchRow[]> {
  return withSite(async (docker) => {
    const cluster = await startKubernetes({ parts: 'node' });
    try {
      const site = new ClaimSite(docker, cluster);
      await site.setUp();
      return (await work(site)).map((row) => ({
        ...row,
        what: row.what.replace('volume', 'claim'),
      }));
    } finally {
      await cluster.stop();
    }
  });
}
