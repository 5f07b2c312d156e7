import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { cacheFolder, ensureCachedFolder, removeFolder, temporaryFolder } from './folders';
import { MissingPart } from './missingPart';
import { findOnPath, run } from './processes';

export const cachedFolderOf = (spec: string): string => join(cacheFolder(), spec.replace('=', '-'));

/**
 * Returns the path of a self-contained program from conda-forge. PATH is not searched: `mc` there is usually Midnight
 * Commander.
 *
 * @param spec the package and its version: `seaweedfs=4`
 */
export async function ensureFromCondaForge(program: string, spec: string): Promise<string> {
  return join(await ensureProgramsFromCondaForge([program], [spec]), program);
}

/** Returns a folder with several self-contained programs. The first package names the folder. */
export function ensureProgramsFromCondaForge(
  programs: readonly [string, ...string[]],
  specs: readonly [string, ...string[]],
): Promise<string> {
  const target = cachedFolderOf(specs[0]);
  return ensureCachedFolder(target, async (draft) => {
    const prefix = join(draft, 'installed');
    await install(programs[0], prefix, ['--no-deps', ...specs]);
    for (const name of programs) await copyFile(join(prefix, 'bin', name), join(draft, name));
    await removeFolder(prefix);
  });
}

/** Installs a package with its dependencies, and returns the folder that contains `bin` and `lib`. */
export async function ensureEnvironmentFromCondaForge(
  program: string,
  spec: string,
): Promise<string> {
  const target = cachedFolderOf(spec);
  const folder = await ensureCachedFolder(target, (draft) =>
    install(program, join(draft, 'installed'), ['--always-copy', spec]),
  );
  return join(folder, 'installed');
}

/**
 * micromamba's cache, with the channel's large index. It serves one installation at a time, so each process has its own.
 */
let root: ReturnType<typeof temporaryFolder> | undefined;
let queue: Promise<unknown> = Promise.resolve();

/** Installs packages into the folder `prefix`. @param args the packages, and options of `micromamba create` */
export async function install(
  program: string,
  prefix: string,
  args: readonly string[],
): Promise<void> {
  const micromamba = findOnPath('micromamba');
  if (micromamba === undefined) {
    throw new MissingPart(program, 'Install micromamba, which fetches it from conda-forge.');
  }
  const from = ['--override-channels', '--channel', 'conda-forge'];
  root ??= temporaryFolder('mamba');
  const into = ['--root-prefix', (await root).path, '--prefix', prefix];
  const turn = queue.then(() =>
    run(micromamba, ['create', '--yes', '--quiet', ...into, ...from, ...args]),
  );
  queue = turn.catch(() => undefined);
  await turn.catch((error: unknown) => {
    throw new MissingPart(program, `Its package could not be installed: ${String(error)}`);
  });
}
