import { join } from 'node:path';
import { CLI, CliWorkspace } from '../integration/cli/support/cliWorkspace';
import { startEngine, type RunningEngine } from '../programs/docker/engine';
import { temporaryFolder } from '../programs/folders';
import { run } from '../programs/processes';
import { importResticImage } from '../programs/storage/restic';
import { MixedVolume } from '../support/swarm/mixedVolume';
import { measureCommand } from './measure';

export const VOLUME = 'volume/bench/data';
export const PASSPHRASE = 'a long made-up passphrase';

/** An engine with one volume, which both restic and the command line back up. */
export class Site {
  readonly volume: MixedVolume;
  private readonly env: Record<string, string>;

  constructor(
    readonly engine: RunningEngine,
    readonly at: CliWorkspace,
  ) {
    this.volume = new MixedVolume(engine);
    this.env = {
      HOME: at.folder,
      CLUSTER_BACKUP_CONFIG: at.config,
      PASSPHRASE,
      RESTIC_PASSWORD: 'made up',
      RESTIC_REPOSITORY: join(at.folder, 'direct'),
    };
  }

  restic(...args: string[]) {
    return this.measure('restic', args);
  }

  async backUp(): Promise<string> {
    return (await this.cli('backup', 'prod')).out.trim();
  }

  restore(backup: string, ...args: string[]) {
    return this.cli('restore', backup, '--to', 'prod', '--only', VOLUME, '--yes', ...args);
  }

  async restoreIntoEmpty(backup: string) {
    await this.engine.docker('rm', '-f', 'db');
    await this.engine.docker('volume', 'rm', 'data');
    return this.restore(backup);
  }

  /** From the end of the database to its new start. */
  async stoppedMs(): Promise<number> {
    const times = await this.engine.docker(
      'inspect',
      '-f',
      '{{.State.FinishedAt}} {{.State.StartedAt}}',
      'db',
    );
    const [from = NaN, to = NaN] = times.trim().split(' ').map(Date.parse);
    return to - from;
  }

  cli(...args: string[]) {
    return this.measure(process.execPath, [CLI, '--quiet', ...args]);
  }

  /** No command pays for the writes of the one before. */
  async measure(program: string, args: string[]) {
    await run('sync', []);
    return measureCommand(program, args, this.env);
  }
}

export async function withSite<T>(
  work: (site: Site) => Promise<T>,
  fill = (site: Site) => site.volume.create(),
): Promise<T> {
  const folder = await temporaryFolder('bench');
  const engine = await startEngine({ hostname: 'bench' });
  try {
    const site = new Site(engine, new CliWorkspace(folder.path));
    const encryption = { passphrase: { env: 'PASSPHRASE' } };
    const prod = { system: 'docker', host: engine.host, encryption, incremental: true };
    await Promise.all([
      importResticImage(engine),
      fill(site),
      site.at.configure({ prod, whole: { ...prod, incremental: false } }),
    ]);
    return await work(site);
  } finally {
    await engine.stop();
    await folder.remove();
  }
}
