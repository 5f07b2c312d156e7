import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { cp, mkdir, readFile, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { install } from '../condaForge';
import { ensureDebianPackage } from '../debian';
import { unpackFromSuite } from '../debianSuite';
import { cacheFolder, ensureCachedFolder, removeFolder, repositoryRoot } from '../folders';
import { noLog } from '../log';
import { plainEnvironment, run } from '../processes';

/** The recipe for one layer of an image. */
export interface Layer {
  /** Packages of Debian, without their dependencies. */
  debian?: readonly string[];
  /** Packages of conda-forge, and the folder in which the image will have them. */
  conda?: { specs: readonly [string, ...string[]]; prefix: string };
  /** Programs to add: the name of a file in `scripts`, by its path in the image. */
  scripts?: Readonly<Record<string, string>>;
  /**
   * Runs in the layer's root folder. The packages are in `$from`. It can call `$node`, `$esbuild` and the functions of
   * `FUNCTIONS`.
   */
  build: string;
}

export interface Image {
  layers: readonly Layer[];
  /** As in the output of `docker image inspect`. */
  config: object;
}

const FUNCTIONS = `
umask 022
# take FOLDER FILE...: copies files of conda-forge into FOLDER, with the libraries that they load, without symbols.
take() {
  to=$1; shift
  for file in "$@" $(cd "$from" && ldd "$@" | awk -v from="$from/" 'index($3, from) == 1 { print "lib/" $1 }' | sort -u); do
    mkdir -p "$to/$(dirname "$file")"
    strip -o "$to/$file" "$from/$file"
  done
}
# account NAME HOME: the users of the image. The server's has the ID 999.
account() {
  mkdir -p etc
  printf '%s\\n' root:x:0:0::/root:/bin/bash nobody:x:65534:65534::/:/bin/false "$1:x:999:999::$2:/bin/sh" > etc/passwd
  printf '%s\\n' root:x:0: nogroup:x:65534: "$1:x:999:" > etc/group
}
# owned MODE FOLDER...: folders of the server's user.
owned() {
  mode=$1; shift
  mkdir -p "$@" && chown 999:999 "$@" && chmod "$mode" "$@"
}
`;

const scriptFile = (name: string): string =>
  join(repositoryRoot, 'test', 'programs', 'databases', 'scripts', name);

/** A folder of the cache that is named after the recipe, so that a changed recipe is built again. */
function folderOf(recipe: unknown): string {
  const sum = createHash('sha256').update(JSON.stringify(recipe)).digest('hex');
  return join(cacheFolder(), 'database-images', sum.slice(0, 16));
}

export function folderOfLayer(layer: Layer): string {
  const scripts = Object.values(layer.scripts ?? {});
  const texts = scripts.map((name) => readFileSync(scriptFile(name), 'utf8'));
  return folderOf([FUNCTIONS, layer, texts]);
}

async function fetchPackages({ debian, conda }: Layer, folder: string): Promise<string> {
  if (debian !== undefined) return unpackFromSuite('trixie', debian, folder);
  if (conda !== undefined) {
    await ensureDebianPackage('binutils', 'strip', noLog);
    await install(conda.specs[0], folder, ['--relocate-prefix', conda.prefix, ...conda.specs]);
  }
  return folder;
}

/** Returns a folder with `layer.tar` and its `digest`. */
export function ensureLayer(layer: Layer): Promise<string> {
  return ensureCachedFolder(folderOfLayer(layer), async (draft) => {
    const [root, packages] = [join(draft, 'root'), join(draft, 'packages')];
    await mkdir(root);
    const from = await fetchPackages(layer, packages);
    for (const [path, name] of Object.entries(layer.scripts ?? {})) {
      await cp(scriptFile(name), join(root, path));
    }
    const esbuild = join(repositoryRoot, 'node_modules', '.bin', 'esbuild');
    const env = { ...plainEnvironment(), from, node: process.execPath, esbuild };
    await run('sh', ['-euc', FUNCTIONS + layer.build], { cwd: root, env });
    const file = join(draft, 'layer.tar');
    await run('tar', ['-C', root, '--numeric-owner', '-cf', file, '.']);
    await writeFile(join(draft, 'digest'), (await run('sha256sum', [file])).slice(0, 64));
    await Promise.all([root, packages].map(removeFolder));
  });
}

/** Builds an image, unless the cache has it. @returns path of a file as `docker save` writes it */
export async function ensureImage(name: string, { layers, config }: Image): Promise<string> {
  const recipe = [name, config, layers.map(folderOfLayer)];
  const folder = await ensureCachedFolder(folderOf(recipe), async (draft) => {
    const folders = await Promise.all(layers.map(ensureLayer));
    const digests = await Promise.all(folders.map((one) => readFile(join(one, 'digest'), 'utf8')));
    const image = {
      architecture: process.arch.replace('x64', 'amd64'),
      os: 'linux',
      created: new Date().toISOString(),
      config,
      rootfs: { type: 'layers', diff_ids: digests.map((digest) => `sha256:${digest}`) },
    };
    const files = folders.map((one) => join(basename(one), 'layer.tar'));
    const manifest = [{ Config: 'config.json', RepoTags: [name], Layers: files }];
    await writeFile(join(draft, 'config.json'), JSON.stringify(image));
    await writeFile(join(draft, 'manifest.json'), JSON.stringify(manifest));
    const members = ['config.json', 'manifest.json', '-C', '..', ...files];
    await run('tar', ['-cf', 'image.tar', ...members], { cwd: draft });
  });
  return join(folder, 'image.tar');
}
