import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { runApt } from './downloads';
import type { Log } from './log';
import { MissingPart } from './missingPart';
import { findOnPath } from './processes';

let queue: Promise<unknown> = Promise.resolve();

/** Whether this is Debian or a derivative, with apt-get. */
export async function isDebian(): Promise<boolean> {
  const release = await readFile('/etc/os-release', 'utf8').catch(() => '');
  return /^ID(_LIKE)?=.*debian/m.test(release) && findOnPath('apt-get') !== undefined;
}

/**
 * Returns the path of `program`, and installs its Debian package if it is not on PATH.
 *
 * @throws MissingPart if the package can't be installed
 */
export async function ensureDebianPackage(
  packageName: string,
  program: string,
  log: Log,
): Promise<string> {
  const found = locate(program);
  if (found !== undefined) return found;
  // Installations run one at a time, because apt takes a lock.
  const turn = queue.then(() => install(packageName, program, log));
  queue = turn.catch(() => undefined);
  return turn;
}

async function install(packageName: string, program: string, log: Log): Promise<string> {
  const existing = locate(program);
  if (existing !== undefined) return existing;
  if (!(await isDebian())) {
    throw new MissingPart(program, `Install ${program} so that it is on PATH.`);
  }
  if (process.getuid?.() !== 0) {
    throw new MissingPart(program, `Install it: sudo apt-get install ${packageName}`);
  }
  log(`Installing Debian's ${packageName}`);
  const apt = (...args: string[]): Promise<void> =>
    runApt(['-y', '-o', 'DPkg::Lock::Timeout=300', ...args]);
  const installPackage = (): Promise<void> =>
    apt('install', '--no-install-recommends', packageName);
  try {
    // A new machine has no package lists yet, and old ones may name files that are gone.
    await installPackage().catch(async () => {
      await apt('update');
      await installPackage();
    });
  } catch (error) {
    throw new MissingPart(
      program,
      `Debian's ${packageName} could not be installed: ${String(error)}`,
    );
  }
  const installed = locate(program);
  if (installed === undefined) {
    throw new MissingPart(program, `Debian's ${packageName} does not hold it.`);
  }
  return installed;
}

/** A library has no program: it is named by an absolute path instead. */
function locate(program: string): string | undefined {
  return program.startsWith('/') ? [program].find(existsSync) : findOnPath(program);
}
