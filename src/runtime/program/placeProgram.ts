import { existsSync } from 'node:fs';
import { mkdir, readFile, readdir, symlink } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import pLimit from 'p-limit';
import { rm, writeFileAtomic } from '../../backupFolder/fs/retryingFs';
import { readSmallText } from '../../backupFolder/fs/smallFile';
import { acquireOwnerFile } from '../../backupFolder/locks/ownerFile';
import { shellScript } from '../../text/script';
import { parseVariables } from '../environment/installedAgent';
import { type Build, compareVersions } from './build';
import launcherScript from './launcher.sh';

/** Below the home folder. It has the launcher, `builds/NAME/dist`, and if they were missing, `node` and `bin/restic`. */
export const PROGRAM_FOLDER = '.local/share/cluster-backup/program';
/** Each file is flushed to the disk, and a build has hundreds. */
const PARALLEL_WRITES = 32;
const LAUNCHER = 'cluster-backup';

/** Returns the launcher, if this `cli.js` is one that `placeProgram` has installed. */
export function launcherOf(programFile: string): string | undefined {
  const builds = resolve(programFile, '../../..');
  const launcher = join(dirname(builds), LAUNCHER);
  return basename(builds) === 'builds' && existsSync(launcher) ? launcher : undefined;
}

/**
 * Installs a build for this machine's user, unless a newer one is installed. The launcher changes last and in one step,
 * and running processes keep their files.
 *
 * @returns the launcher
 */
export async function placeProgram(build: Build, home: string, node: string): Promise<string> {
  const folder = join(home, PROGRAM_FOLDER);
  const launcher = join(folder, LAUNCHER);
  await mkdir(folder, { recursive: true, mode: 0o700 });
  const lock = await acquireOwnerFile(`${launcher}.lock`, launcher);
  try {
    const previous =
      parseVariables(await readSmallText(launcher).catch(() => '')).get('build') ?? '';
    if (compareVersions(previous, build.name) > 0) return launcher;
    await copyBuild(build, join(folder, 'builds', build.name));
    const script = shellScript([launcherScript], { folder, build: build.name, node });
    await writeFileAtomic(launcher, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    await deleteUnusedBuilds(join(folder, 'builds'), [build.name, previous]);
  } finally {
    await lock.release();
  }
  // Only for people: nothing depends on the link, and a file of that name stays.
  await mkdir(join(home, '.local/bin'), { recursive: true })
    .then(() => symlink(launcher, join(home, '.local/bin', LAUNCHER)))
    .catch(() => undefined);
  return launcher;
}

/** File by file, so that it also repairs a build that is in use. */
async function copyBuild({ distFolder, files }: Build, target: string): Promise<void> {
  await pLimit(PARALLEL_WRITES).map(files, async (file) => {
    const path = join(target, 'dist', file);
    await mkdir(dirname(path), { recursive: true });
    await writeFileAtomic(path, await readFile(join(distFolder, file)), {
      mode: file === 'cli.js' ? 0o755 : 0o644,
    });
  });
  // Otherwise a package.json in the home folder would decide how Node.js reads the files.
  await writeFileAtomic(join(target, 'package.json'), '{ "type": "commonjs" }\n');
}

async function deleteUnusedBuilds(builds: string, kept: readonly string[]): Promise<void> {
  let unused = (await readdir(builds)).filter((name) => !kept.includes(name));
  for (const pid of await readdir('/proc').catch(() => [])) {
    if (unused.length === 0) return;
    const command = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '');
    unused = unused.filter((name) => !command.includes(name));
  }
  for (const name of unused) await rm(join(builds, name), { recursive: true, force: true });
}
