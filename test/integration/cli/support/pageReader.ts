import assert from 'node:assert/strict';
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { repositoryRoot } from '../../../programs/folders';
import { run } from '../../../programs/processes';
import { withoutLocalServers } from '../../../support/machines/isolation';
import { installSchedulers } from '../../../support/machines/schedulers';
import { CLI, CliWorkspace } from './cliWorkspace';
import { type Answer, onTerminal } from './onTerminal';

/**
 * Returns a function that lists a page's code blocks of one language, with the example values replaced.
 *
 * @param path relative to the repository
 * @param section the title of the only section to read
 */
export async function blocksOf(path: string, values: Record<string, string>, section?: string) {
  const whole = await readFile(join(repositoryRoot, path), 'utf8');
  const part = section && whole.split(/^## /m).find((one) => one.startsWith(`${section}\n`));
  const page = Object.entries(values).reduce(
    (text, [example, value]) => {
      assert.ok(text.includes(example), `${path} lacks ${example}`);
      return text.replaceAll(example, value);
    },
    section === undefined ? whole : (part ?? ''),
  );
  return (language: string): string[] =>
    [...page.matchAll(new RegExp(`^\`{3}${language}\\n(.*?)^\`{3}$`, 'gms'))].map(
      ([, text = '']) => text,
    );
}

/** Someone who follows a page, with an empty home folder and the installed command. */
export class PageReader {
  readonly bin: string;
  readonly home: string;

  constructor(
    readonly folder: string,
    private readonly env: Record<string, string> = {},
  ) {
    this.bin = join(folder, 'usr/local/bin');
    this.home = join(folder, 'home/ops');
  }

  /** @param programs the paths of further programs, by their names */
  async install(programs: Record<string, string> = {}): Promise<this> {
    for (const path of [this.bin, this.home]) await mkdir(path, { recursive: true });
    const all = { 'cluster-backup': CLI, node: process.execPath, ...programs };
    for (const [name, path] of Object.entries(all)) await symlink(path, join(this.bin, name));
    await installSchedulers(this.bin, join(this.folder, 'crontab'));
    return this;
  }

  /** Adds text to a file below the home folder. */
  async append(name: string, text: string): Promise<void> {
    const file = join(this.home, name);
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, text, { flag: 'a' });
  }

  /** Types commands into a new terminal, and returns what it shows. The first that fails ends them. */
  async type(commands: string, answers: readonly Answer[] = [], exitCode = 0): Promise<string> {
    const script = join(this.folder, 'typed.sh');
    await writeFile(script, `cd\n${commands}`);
    const variables = this.variables(`PATH=${this.bin}:/usr/bin:/bin`).join(' ');
    const line = `env -i ${variables} TERM=dumb NO_COLOR=1 bash -e ${script}`;
    const { code, text } = await onTerminal(new CliWorkspace(this.folder), line, answers);
    assert.equal(code, exitCode, text);
    return text;
  }

  /** Runs the command of the installed crontab once, as cron does, and returns what cron would mail. */
  async runCron(): Promise<string> {
    const line = await readFile(join(this.folder, 'crontab'), 'utf8');
    const command = line.split(' ').slice(5).join(' ');
    const variables = this.variables('PATH=/usr/bin:/bin');
    return run('env', ['-i', ...variables, '/bin/sh', '-c', `exec 2>&1; ${command}`]);
  }

  private variables(path: string): string[] {
    const own = {
      HOME: this.home,
      ...withoutLocalServers(this.folder),
      DOCKER_HOST: `unix://${join(this.folder, 'no-docker.sock')}`,
      AWS_EC2_METADATA_DISABLED: 'true',
      ...this.env,
    };
    return [path, ...Object.entries(own).map((pair) => pair.join('='))];
  }
}
