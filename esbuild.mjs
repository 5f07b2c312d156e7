// Builds dist/ (what is packaged) and out/ (every file on its own, for the tests and the sandbox).
import { build, context, transform } from 'esbuild';
import {
  mkdir,
  readdir,
  rm,
  stat,
  utimes,
  writeFile,
  chmod,
  copyFile,
  readFile,
} from 'node:fs/promises';
import { createRequire } from 'node:module';
import { basename, dirname, join, posix, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = dirname(fileURLToPath(import.meta.url));
const production = process.argv.includes('--production');
/** Skips dist/, which unit tests do not need. */
const onlyTests = process.argv.includes('--only-tests');
const watch = process.argv.includes('--watch');

const { version } = JSON.parse(await readFile(join(root, 'package.json'), 'utf8'));
const versionDefine = { __VERSION__: JSON.stringify(version) };
const importMeta = {
  define: { 'import.meta.url': '__importMetaUrl', ...versionDefine },
  banner: "const __importMetaUrl = require('node:url').pathToFileURL(__filename).href;",
};

/** Paths from the checkout's top, with slashes on every system. */
async function filesIn(folder, ending) {
  const all = await readdir(join(root, folder), { recursive: true });
  return all
    .filter((name) => name.endsWith(ending))
    .map((name) => `${folder}/${name.replaceAll(sep, '/')}`);
}

/**
 * Replaces the packages that dockerode loads for ssh logins and image builds with stubs. Neither is used: ssh runs the
 * user's own program, so that host keys are checked.
 */
const unused = {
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
  },
};

/** The extension, the command line and the workers share chunks, so lazily loaded code is loaded once. */
async function nodeBundle() {
  const workers = [
    ...(await filesIn('src/app/workers', '.worker.ts')),
    ...(await filesIn('src/systems', '.worker.ts')),
  ];
  const entryPoints = { extension: 'src/extension.ts', cli: 'src/cli/main.ts' };
  for (const file of workers) {
    entryPoints[`workers/${posix.basename(file, '.ts')}`] = file;
  }
  const options = {
    absWorkingDir: root,
    entryPoints,
    outdir: 'dist',
    bundle: true,
    splitting: true,
    // esbuild splits ES modules only; each chunk becomes CommonJS in a second step.
    format: 'esm',
    platform: 'node',
    target: 'node20',
    external: ['vscode'],
    // readable-stream is only a copy of node:stream for old Node.js versions.
    alias: { 'readable-stream': 'node:stream' },
    // Prefer ES modules, because UMD builds hide their `require` calls from the bundler.
    mainFields: ['module', 'main'],
    chunkNames: 'chunks/[name]-[hash]',
    minify: production,
    sourcemap: production ? false : 'inline',
    legalComments: 'none',
    define: importMeta.define,
    write: false,
    metafile: true,
    plugins: [unused, { name: 'commonjs', setup: (b) => b.onEnd(writeCommonJs) }],
  };
  await runOrWatch(options);
}

async function writeCommonJs(result) {
  if (result.errors.length > 0) return;
  await rm(join(root, 'dist/chunks'), { recursive: true, force: true });
  const start = loadedWith('dist/extension.js', result.metafile.outputs);
  const parts = [];
  await Promise.all(
    result.outputFiles.map(async (file) => {
      const isCli = file.path === join(root, 'dist/cli.js');
      const source = isCli ? file.text.replace(/^#!.*\n/, '') : file.text;
      const { code: asCommonJs } = await transform(source, {
        format: 'cjs',
        platform: 'node',
        target: 'node20',
        supported: { 'dynamic-import': false },
        minify: production,
        sourcemap: production ? false : 'inline',
        banner: [
          ...(isCli ? ['#!/usr/bin/env node'] : []),
          ...(source.includes('__importMetaUrl') ? [importMeta.banner] : []),
        ].join('\n'),
      });
      // Uses `vscode` directly. Copying its 400 members for each chunk would take a third of the activation time.
      const code = asCommonJs.replace(/\b\w+\((require\("vscode"\))\)/g, '$1');
      await mkdir(dirname(file.path), { recursive: true });
      await writeFile(file.path, start.has(posixPath(file.path)) ? asPart(file.path, code) : code);
      if (isCli) await chmod(file.path, 0o755);
    }),
  );
  await writeFile(join(root, 'dist/chunks/start.js'), startOf(parts));
  await writeLate(result.metafile.outputs);

  function asPart(path, code) {
    const name = JSON.stringify(`./${basename(path)}`);
    if (dirname(path) === join(root, 'dist')) {
      const known = code.replace(/\brequire\("([^"]+)"\)/g, (all, path) => {
        if (!path.startsWith('.')) return `__load("${path}")`;
        const chunk = path.replace('./chunks/', './');
        return start.has(posix.join('dist/chunks', chunk)) ? `__load("${chunk}")` : all;
      });
      // On the same line, so that the source map stays correct.
      return `const __load = require("./chunks/start.js");${known}`;
    }
    parts.push(`${name}: (module, exports, require) => {\n${code}\n}`);
    return `module.exports = require('./start.js')(${name});\n`;
  }
}

const posixPath = (path) => relative(root, path).replaceAll(sep, '/');

/** Returns an entry and all chunks that it imports statically. */
function loadedWith(entry, outputs) {
  const found = new Set([entry]);
  for (const file of found) {
    for (const { path, kind, external } of outputs[file].imports) {
      if (!external && kind === 'import-statement') found.add(path);
    }
  }
  return found;
}

/**
 * Combines the extension's startup chunks in one file, because opening each costs the editor a millisecond. The editor
 * also intercepts each `require`, so shared modules are required only once.
 */
function startOf(parts) {
  return `const parts = {\n${parts.join(',\n')}\n};
const loaded = {};
const load = (name) => {
  if (loaded[name] === undefined) {
    loaded[name] = { exports: {} };
    if (parts[name] === undefined) loaded[name].exports = require(name);
    else parts[name](loaded[name], loaded[name].exports, load);
  }
  return loaded[name].exports;
};
module.exports = load;
`;
}

/**
 * Writes `dist/late.js`, which preloads all lazy chunks of the command line, for an agent that outlives this folder.
 * Node.js finds a cached module without its file only by the same specifier from the same folder, so each folder has
 * its own list.
 */
async function writeLate(outputs) {
  const entry = 'dist/cli.js';
  const found = new Set([entry]);
  for (const file of found) {
    for (const { path, external } of outputs[file].imports) if (!external) found.add(path);
  }
  found.delete(entry);
  for (const folder of ['dist', 'dist/chunks']) {
    const lines = [...found].map((file) => `require('.${file.slice(folder.length)}');\n`);
    const more = folder === 'dist' ? "require('./chunks/late.js');\n" : '';
    await writeFile(join(root, folder, 'late.js'), lines.join('') + more);
  }
}

/** Builds one browser bundle per screen: src/webview/<screen>/main.tsx becomes dist/webview/<screen>.js and .css. */
async function webviewBundle() {
  const screens = await filesIn('src/webview', 'main.tsx');
  await runOrWatch({
    absWorkingDir: root,
    entryPoints: Object.fromEntries(screens.map((f) => [posix.basename(posix.dirname(f)), f])),
    outdir: 'dist/webview',
    bundle: true,
    format: 'iife',
    platform: 'browser',
    target: 'es2022',
    minify: production,
    sourcemap: production ? false : 'inline',
    loader: { '.ttf': 'file' },
    assetNames: '[name]',
    legalComments: 'none',
  });
}

/** Returns a file's modification time, or 0 if it is missing. */
const written = (file) =>
  stat(join(root, file)).then(
    ({ mtimeMs }) => mtimeMs,
    () => 0,
  );

/** Returns the latest modification time of these files. */
async function newest(files) {
  return Math.max(...(await Promise.all(files.map(written))));
}

/** The files that every output depends on, besides its source. */
const BUILD = ['esbuild.mjs', 'package.json', 'package-lock.json'];

/** Transpiles each changed source and test file separately, for mocha and the sandbox. */
async function testTree() {
  const sources = [...(await filesIn('src', '.ts')), ...(await filesIn('test', '.ts'))].filter(
    (f) => !f.endsWith('.d.ts'),
  );
  const outputOf = (source) => `out/${source.replace(/ts$/, 'js')}`;
  const wanted = new Set(sources.map(outputOf));
  const old = watch ? [] : await filesIn('out', '.js').catch(() => []);
  await Promise.all(old.filter((f) => !wanted.has(f)).map((f) => rm(join(root, f))));
  const since = await newest(BUILD);
  const isChanged = async (f) => {
    const at = await written(outputOf(f));
    return at < since || at < (await written(f));
  };
  const changed = await Promise.all(sources.map(isChanged));
  const entryPoints = sources.filter((_, at) => watch || changed[at]);
  if (entryPoints.length === 0) return;
  const began = new Date();
  await runOrWatch({
    absWorkingDir: root,
    entryPoints,
    outdir: 'out',
    outbase: '.',
    format: 'cjs',
    platform: 'node',
    target: 'node20',
    supported: { 'dynamic-import': false },
    define: versionDefine,
    sourcemap: 'inline',
  });
  if (watch) return;
  await Promise.all(entryPoints.map((f) => utimes(join(root, outputOf(f)), began, began)));
}

async function codicons() {
  const from = join(root, 'node_modules/@vscode/codicons/dist');
  await mkdir(join(root, 'dist/webview'), { recursive: true });
  for (const name of ['codicon.css', 'codicon.ttf']) {
    await copyFile(join(from, name), join(root, 'dist/webview', name));
  }
}

/** The schema of cluster-backup.jsonc is derived from the parser that reads it. */
async function configSchema() {
  const { outputFiles } = await build({
    absWorkingDir: root,
    entryPoints: ['src/app/configSchema.ts'],
    mainFields: ['module', 'main'],
    bundle: true,
    format: 'cjs',
    platform: 'node',
    external: ['undici', 'openpgp', 'dockerode'],
    define: versionDefine,
    write: false,
  });
  const module = { exports: {} };
  new Function('module', 'exports', 'require', outputFiles[0].text)(
    module,
    module.exports,
    createRequire(import.meta.url),
  );
  const folder = join(root, 'dist/schemas');
  await mkdir(folder, { recursive: true });
  await writeFile(join(folder, 'cluster-backup.schema.json'), module.exports.schemaText());
}

async function runOrWatch(options) {
  if (!watch) return void (await build(options));
  await (await context(options)).watch();
}

/** A timestamp file that is written after dist/, except in production builds. */
const MARK = 'out/bundled.txt';

async function bundles() {
  const sources = [...(await filesIn('src', '')), ...BUILD];
  if (!production && !watch && (await newest(sources)) < (await written(MARK))) return;
  await rm(join(root, MARK), { force: true });
  if (production) await rm(join(root, 'dist'), { recursive: true, force: true });
  const began = new Date();
  await Promise.all([nodeBundle(), webviewBundle(), codicons()]);
  await configSchema();
  if (production || watch) return;
  await mkdir(join(root, 'out'), { recursive: true });
  await writeFile(join(root, MARK), '');
  // Uses the start time, so that files changed during the build count as newer.
  await utimes(join(root, MARK), began, began);
}

await Promise.all([onlyTests ? undefined : bundles(), production ? undefined : testTree()]);
