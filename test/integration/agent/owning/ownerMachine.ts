import { chmod, copyFile, mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { VERSION } from '../../../../src/core/version';
import { repositoryRoot } from '../../../programs/folders';
import { run } from '../../../programs/processes';
import { ensureSchedulers } from '../../../programs/tools/schedulers';
import { waitFor } from '../../../programs/wait';
import { type SystemdMachine, startSystemdMachine } from '../../../support/machines/systemdMachine';

export type Scheduler = 'systemd' | 'cron';

export const PATIENCE = { timeoutMs: 300_000, everyMs: 500 };
export const HOME = '/home/ops';
export const NODE_VERSIONS = `${HOME}/.nvm/versions/node`;
/** Only the name of a folder, which the stored schedule of release 0.7.0 refers to. */
export const FIRST_NODE = 'v20.19.0';
const DAY_MS = 86_400_000;
const CRON_INTERVAL_MS = 15 * 60_000;

/** A machine on which the ordinary user `ops` has the command from nvm. Its disk is a folder, and a test sets its time. */
export class OwnerMachine {
  private running: SystemdMachine | undefined;
  private nodeVersion = FIRST_NODE;
  /** Cron's clock stands still. In the last second of a minute, cron sleeps only briefly before it reads the time again. */
  private time = new Date(Date.now() + DAY_MS).setUTCHours(2, 15, 59, 0);

  constructor(
    private readonly disk: string,
    readonly scheduler: Scheduler,
  ) {}

  async create(hostname: string): Promise<void> {
    await ensureSchedulers();
    await mkdir(this.disk);
    await copyFile(join(__dirname, 'machineClock.js'), join(this.disk, 'clock.cjs'));
    await run('chmod', ['-R', 'a+rX', this.disk]);
    await this.store('hostname', hostname);
    await this.setTime(this.time);
    await this.boot();
  }

  /** Copies the disk of a machine that is off. The copy gets its own name and machine-id, as from cloud-init. */
  async clone(hostname: string): Promise<OwnerMachine> {
    const clone = new OwnerMachine(`${this.disk}-${hostname}`, this.scheduler);
    await run('cp', ['-a', this.disk, clone.disk]);
    await run('rm', [join(clone.disk, 'machine-id')]);
    await clone.store('hostname', hostname);
    clone.nodeVersion = this.nodeVersion;
    clone.time = this.time;
    return clone;
  }

  async boot(): Promise<void> {
    const script = join(repositoryRoot, 'test/integration/agent/owning/prepare.sh');
    const mounts = { [this.disk]: '/srv/disk', [script]: '/srv/prepare.sh' };
    this.running = await startSystemdMachine(
      mounts,
      `umask 022; sh /srv/prepare.sh ${this.scheduler}`,
    );
    if (this.scheduler === 'cron')
      await waitFor(
        'cron to read the time',
        () =>
          this.asRoot(
            'journalctl | grep @reboot && grep "S (sleeping)" /proc/$(tr -dc 0-9 </run/crond.pid)/status',
          ),
        PATIENCE,
      );
  }

  async shutDown(): Promise<void> {
    const { running } = this;
    this.running = undefined;
    await running?.run('systemctl', 'stop', 'user@4700').finally(() => running.stop());
  }

  async journal(): Promise<string> {
    return (await this.running?.journal()) ?? '';
  }

  async waitForLog(text: string): Promise<void> {
    await waitFor(text, async () => (await this.journal()).includes(text) || undefined, PATIENCE);
  }

  get today(): string {
    return new Date(this.time).toISOString().slice(0, 10);
  }

  /** Returns where the test finds a path below the machine's /home or /var. */
  outside(path: string): string {
    return join(this.disk, path);
  }

  asRoot(script: string, ...args: string[]): Promise<string> {
    if (this.running === undefined) throw new Error('The machine is off.');
    const shell = ['sh', '-ec', script, 'sh', ...args];
    return this.running.run('env', '-i', 'PATH=/usr/sbin:/usr/bin:/sbin:/bin', ...shell);
  }

  /** Runs a script in a new login, which has the user's present groups and no secrets. */
  asUser(script: string, ...args: string[]): Promise<string> {
    return this.asRoot(
      `cd ${HOME}; exec setpriv --reuid=ops --regid=ops --init-groups --reset-env env "$@"`,
      `PATH=${NODE_VERSIONS}/${this.nodeVersion}/bin:/usr/bin:/bin`,
      'NODE_OPTIONS=--require=/srv/disk/clock.cjs',
      ...(this.scheduler === 'systemd' ? ['XDG_RUNTIME_DIR=/run/user/4700'] : []),
      ...['sh', '-ec', script, 'sh', ...args],
    );
  }

  async writeAsUser(path: string, text: string): Promise<void> {
    await this.asUser('mkdir -p "${1%/*}"; printf %s "$2" > "$1~"; mv "$1~" "$1"', path, text);
  }

  async joinGroup(group: string): Promise<void> {
    await this.store('joined-groups', group);
    await this.asRoot('usermod --append --groups "$1" ops', group);
  }

  /**
   * Leaves the files of "nvm install" and "npm install --global".
   *
   * @param release the version that this build then shows, of the same length as its own
   */
  async install(nodeVersion: string, release: string): Promise<void> {
    const prefix = `${NODE_VERSIONS}/${nodeVersion}`;
    const draft = this.outside('/home/draft');
    const packageFolder = join(draft, 'lib/node_modules/cluster-backup');
    await mkdir(packageFolder, { recursive: true });
    await run('cp', ['-r', 'dist', 'package.json', packageFolder], { cwd: repositoryRoot });
    for (const name of ['package.json', 'dist/cli.js', 'dist/program.pack']) {
      const file = join(packageFolder, name);
      const text = await readFile(file, 'latin1');
      await writeFile(file, text.replaceAll(`"${VERSION}"`, `"${release}"`), 'latin1');
    }
    await run('install', ['-D', process.execPath, join(draft, 'bin/node')]);
    await run('ln', [
      '-s',
      '../lib/node_modules/cluster-backup/dist/cli.js',
      join(draft, 'bin/cluster-backup'),
    ]);
    await this.asUser('mkdir -p "$1"', NODE_VERSIONS);
    await this.asRoot('chown -R ops: /home/draft; mv /home/draft "$1"', prefix);
    this.nodeVersion = nodeVersion;
  }

  /** Sets the time to 02:15 of the next day. */
  nextNight(): Promise<void> {
    return this.advanceTo(new Date(this.time + DAY_MS).setUTCHours(2, 15));
  }

  nextQuarterHour(): Promise<void> {
    return this.advanceTo(this.time + CRON_INTERVAL_MS);
  }

  /** With cron, waits until the daemon has run the user's line. */
  private async advanceTo(time: number): Promise<void> {
    if (this.scheduler === 'systemd') return this.setTime(time);
    const countRuns = async () => (await this.journal()).split('(ops) END ').length;
    const before = await countRuns();
    await this.setTime(time);
    await waitFor('a run of cron', async () => (await countRuns()) > before || undefined, PATIENCE);
  }

  private async setTime(time: number): Promise<void> {
    this.time = time;
    await this.store('ahead-ms', String(time - Date.now()));
    await this.store('cron-time', new Date(time).toISOString().slice(0, 19).replace('T', ' '));
  }

  /** In one step, because the machine may read the file at any moment. */
  private async store(name: string, text: string): Promise<void> {
    const draft = join(this.disk, `${name}~`);
    await writeFile(draft, `${text}\n`);
    await chmod(draft, 0o644);
    await rename(draft, join(this.disk, name));
  }
}
