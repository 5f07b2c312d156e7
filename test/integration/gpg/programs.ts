import { execFile } from 'node:child_process';
import { chmod, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ensureGpg } from '../../programs/tools/gpg';
import { ensureNewerGpg } from '../../programs/tools/newerGpg';

const runProgram = promisify(execFile);

export type Gpg = (...args: string[]) => Promise<string>;

/** Two GnuPG versions and Sequoia, with their files in one folder. They do not use this machine's keys. */
export interface Programs {
  /** 2.2. */
  gpg: Gpg;
  /** 2.4. */
  newerGpg: Gpg;
  sq: Gpg;
  path(name: string): string;
  read(name: string): Promise<Buffer>;
  write(name: string, content: string | Uint8Array): Promise<string>;
  stop(): Promise<void>;
}

/** @param folder must have a short path, because it contains the agents' sockets */
export async function startPrograms(folder: string, passphrase: string): Promise<Programs> {
  const path = (name: string) => join(folder, name);
  const write = async (name: string, content: string | Uint8Array) => {
    await writeFile(path(name), content);
    return path(name);
  };
  const pass = await write('pass', passphrase);
  const homes: string[] = [];
  const gpgOf = async (program: string, name: string): Promise<Gpg> => {
    const home = path(name);
    homes.push(home);
    await mkdir(home);
    await chmod(home, 0o700);
    // A low hash count for passphrases keeps the tests fast.
    for (const file of ['gpg.conf', 'gpg-agent.conf']) {
      await write(join(name, file), 's2k-count 65536\n');
    }
    const always = ['--batch', '--yes', '--quiet', '--trust-model', 'always'];
    const loopback = ['--pinentry-mode', 'loopback', '--passphrase-file', pass];
    return (...args) => run(program, [...always, ...loopback, ...args], home);
  };
  const newer = await ensureNewerGpg();
  const run = async (program: string, args: string[], home: string) => {
    const env = { ...process.env, GNUPGHOME: home };
    const { stdout, stderr } = await runProgram(program, args, { env, cwd: folder });
    return stdout + stderr;
  };
  return {
    gpg: await gpgOf(await ensureGpg(), '22'),
    newerGpg: await gpgOf(newer.gpg, '24'),
    sq: (...args) =>
      run(newer.sq, ['--batch', '--home', 'none', '--overwrite', ...args], path('none')),
    path,
    read: (name) => readFile(path(name)),
    write,
    stop: async () => {
      for (const home of homes) {
        const env = { ...process.env, GNUPGHOME: home };
        await runProgram('gpgconf', ['--kill', 'all'], { env }).catch(() => undefined);
      }
    },
  };
}
