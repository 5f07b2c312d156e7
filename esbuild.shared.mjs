// The options and plugins that the bundles have in common.
import { build, context, transform } from 'esbuild';
import { readFile, readdir } from 'node:fs/promises';
import { isBuiltin } from 'node:module';
import { dirname, join, sep } from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = dirname(fileURLToPath(import.meta.url));
export const production = process.argv.includes('--production');
/** Skips dist/, which unit tests do not need. */
export const onlyTests = process.argv.includes('--only-tests');
export const watch = process.argv.includes('--watch');

const { version } = JSON.parse(await readFile(join(root, 'package.json'), 'utf8'));
export const versionDefine = { __VERSION__: JSON.stringify(version) };
export const importMeta = {
  define: { 'import.meta.url': '__importMetaUrl', ...versionDefine },
  banner: "const __importMetaUrl = require('node:url').pathToFileURL(__filename).href;",
};

/** Paths from the checkout's top, with slashes on every system. */
export async function filesIn(folder, ending) {
  const all = await readdir(join(root, folder), { recursive: true });
  return all
    .filter((name) => name.endsWith(ending))
    .map((name) => `${folder}/${name.replaceAll(sep, '/')}`);
}

/**
 * Replaces the packages that dockerode loads for ssh logins and image builds with stubs. Neither is used: ssh runs the
 * user's own program, so that host keys are checked. Of undici, only the pool is packaged, without fetch, WebSocket,
 * caches and mocks.
 */
export const unused = {
  name: 'unused',
  setup(b) {
    b.onResolve(
      { filter: /^(ssh2|cpu-features|protobufjs|@grpc\/.+|tar-fs|@balena\/dockerignore)$/ },
      ({ path }) => ({
        path,
        namespace: 'unused',
      }),
    );
    b.onLoad({ filter: /.*/, namespace: 'unused' }, ({ path }) => ({
      contents: `
        module.exports = new Proxy({}, {
          get: () => function () { throw new Error(${JSON.stringify(`${path} is not packaged`)}); },
        });`,
    }));
    b.onLoad({ filter: /node_modules.undici.index\.js$/ }, () => ({
      contents: `
        Object.assign(require('./lib/dispatcher/dispatcher').prototype, require('./lib/api'));
        exports.Pool = require('./lib/dispatcher/pool');
        exports.buildConnector = require('./lib/core/connect');`,
    }));
  },
};

/** The options of every bundle that runs in Node.js. */
export const forNode = {
  absWorkingDir: root,
  bundle: true,
  platform: 'node',
  target: 'node20',
  // readable-stream is only a copy of node:stream for old Node.js versions.
  alias: { 'readable-stream': 'node:stream' },
  // Prefer ES modules, because UMD builds hide their `require` calls from the bundler.
  mainFields: ['module', 'main'],
  minify: production,
  legalComments: 'none',
  write: false,
};

/** The packages that quick commands need. They are part of the command line's script; all others are chunks. */
export const SMALL_PACKAGES = [
  'commander',
  'env-paths',
  'jsonc-parser',
  'p-limit',
  'proper-lockfile',
  'ulid',
  'write-file-atomic',
  'zod',
];

export const chunkOfPackage = (name) => `package-${name.replace(/\W+/g, '_')}`;

/** Returns the packages that the sources outside the editor import, each with the names that they use ('*' for all). */
export async function usedPackages() {
  const packages = new Map();
  const add = (name, used) => {
    if (name === 'vscode' || isBuiltin(name)) return;
    packages.set(name, new Set([...(packages.get(name) ?? []), ...used]));
  };
  const files = (await filesIn('src', '.ts')).filter((f) => !/^src\/(vscode|webview)\//.test(f));
  for (const text of await Promise.all(files.map((f) => readFile(join(root, f), 'utf8')))) {
    for (const [, name] of text.matchAll(/await import\('([^'.][^']*)'\)/g)) add(name, ['*']);
    const imports =
      /^(?:import|export) (?!type )(?:\* as (\w+)|(\w+)?,? ?(?:\{([^}]*)\})?) from '([^'.][^']*)'/gm;
    for (const [, namespace, main, list = '', name] of text.matchAll(imports)) {
      const named = list.split(',').map((one) => one.trim().split(' ')[0]);
      add(name, [...named.filter((one) => one && one !== 'type'), ...(main ? ['default'] : [])]);
      if (namespace === undefined || !packages.has(name)) continue;
      const { code } = await transform(text, { loader: 'ts' });
      add(name, code.match(new RegExp(`(?<=\\b${namespace}\\.)\\w+`, 'g')) ?? []);
    }
  }
  return packages;
}

/** Resolves `used:NAME` to a module that exports only what the sources use of a package, so that the rest is left out. */
export const usedExports = {
  name: 'used',
  setup(b) {
    let packages;
    b.onStart(() => void (packages = usedPackages()));
    b.onResolve({ filter: /^used:/ }, ({ path }) => ({ path: path.slice(5), namespace: 'used' }));
    b.onLoad({ filter: /.*/, namespace: 'used' }, async ({ path }) => {
      const names = (await packages).get(path);
      const list = names.has('*') ? '*' : `{ ${[...names].sort().join(', ')} }`;
      return { contents: `export ${list} from '${path}';`, resolveDir: root };
    });
  },
};

export async function runOrWatch(options) {
  if (!watch) return void (await build(options));
  await (await context(options)).watch();
}
