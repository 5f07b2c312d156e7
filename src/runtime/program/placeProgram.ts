import { existsSync } from 'node:fs';
import { link, mkdir, readFile, readdir, symlink } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { rm, writeFileAtomic } from '../../host/fs/retryingFs';
import { readSmallText } from '../../host/fs/smallFile';
import { acquireOwnerFile } from '../../host/locks/ownerFile';
import { parseWords } from '../../host/environment/assignments';
import { PROGRAM_FOLDER } from '../../host/environment/userFolders';
import { compareVersions } from '../../core/util/versions';
import type { Build } from './build';
import { batchLauncher, shellLauncher } from './launcherText';

const isWindows = process.platform === 'win32';
const LAUNCHER = isWindows ? 'cluster-backup.cmd' : 'cluster-backup';
const SPARE_NODE = 'spare-node';

export const launcherIn = (home: string): string => join(home, PROGRAM_FOLDER, LAUNCHER);

/** Returns the launcher, if this `cli.js` is one that `placeProgram` has installed. */
export function launcherOf(programFile: string): string | undefined {
  const builds = resolve(programFile, '../../..');
  const launcher = join(dirname(builds), LAUNCHER);
  return basename(builds) === 'builds' && existsSync(launcher) ? launcher : undefined;
}

/** Returns what the user's launcher starts, and what it falls back to. That of Windows gives only its build. */
export async function readLauncher(home: string) {
  const text = await readSmallText(launcherIn(home)).catch(() => '');
  const build = /^(?:set )?build=(\S+)/m.exec(text)?.[1];
  if (build === undefined) return undefined;
  const wordsOf = (line: RegExp) => parseWords(line.exec(text)?.[1] ?? '').filter(Boolean);
  const folder = join(home, PROGRAM_FOLDER);
  const [node = ''] = wordsOf(/^node=(.*)/m);
  return {
    build,
    node,
    nodes: [node, join(folder, SPARE_NODE)],
    scripts: [...wordsOf(/^original=(.*)/m), join(folder, 'builds', build, 'dist/cli.js')],
  };
}

/**
 * Installs a build for this machine's user, unless a newer one is installed. The launcher changes last and in one step,
 * and running processes keep their files.
 *
 * @param original a `cli.js` that runs instead of the copy, for as long as it exists
 * @returns the launcher
 */
export async function placeProgram(
  build: Build,
  home: string,
  node: string,
  original?: string,
): Promise<string> {
  const folder = join(home, PROGRAM_FOLDER);
  const launcher = launcherIn(home);
  await mkdir(folder, { recursive: true, mode: 0o700 });
  const lock = await acquireOwnerFile(`${launcher}.lock`, launcher);
  try {
    const previous = (await readLauncher(home))?.build ?? '';
    if (compareVersions(previous, build.name) > 0) return launcher;
    await copyBuild(build, join(folder, 'builds', build.name));
    await keepSpareNode(node, home);
    const render = isWindows ? batchLauncher : shellLauncher;
    const script = render({ folder, build: build.name, node, original });
    await writeFileAtomic(launcher, script, { mode: 0o755 });
    // Each window follows an update, and only Linux shows whether the build before it still runs.
    if (previous !== build.name || process.platform === 'linux')
      await deleteUnusedBuilds(join(folder, 'builds'), [build.name, previous]);
  } finally {
    await lock.release();
  }
  if (isWindows) return launcher;
  // Only for people: nothing depends on the link, and a file of that name stays.
  await mkdir(join(home, '.local/bin'), { recursive: true })
    .then(() => symlink(launcher, join(home, '.local/bin', LAUNCHER)))
    .catch(() => undefined);
  return launcher;
}

/** nvm and its like delete Node.js without asking what needs it. Until then, a hard link takes no space. */
async function keepSpareNode(node: string, home: string): Promise<void> {
  const folder = join(home, PROGRAM_FOLDER);
  if (!node.startsWith(`${home}/`) || basename(node) !== 'node' || dirname(node) === folder) return;
  const spare = join(folder, SPARE_NODE);
  await rm(spare, { force: true });
  // Not every file system has hard links.
  await link(node, spare).catch(() => undefined);
}

/** File by file, so that it also repairs a build that is in use. */
async function copyBuild({ distFolder, files }: Build, target: string): Promise<void> {
  for (const file of files) {
    const path = join(target, 'dist', file);
    await mkdir(dirname(path), { recursive: true });
    await writeFileAtomic(path, await readFile(join(distFolder, file)), {
      mode: file === 'cli.js' ? 0o755 : 0o644,
    });
  }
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
