// Builds dist/ (what is packaged) and out/ (every file on its own, for the tests and the sandbox).
import { build, transform } from 'esbuild';
import { copyFile, mkdir, rm, stat, utimes, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { basename, dirname, join, posix, relative, sep } from 'node:path';
import { COMMAND_LINE, commandLineBundle } from './esbuild.commandLine.mjs';
import {
  forNode,
  root,
  production,
  onlyTests,
  watch,
  versionDefine,
  importMeta,
  filesIn,
  unused,
  SMALL_PACKAGES,
  chunkOfPackage,
  usedPackages,
  usedExports,
  runOrWatch,
} from './esbuild.shared.mjs';

/** The extension, the workers and the command line's large packages share chunks, so lazily loaded code is loaded once. */
async function nodeBundle() {
  const workers = [
    ...(await filesIn('src/app/workers', '.worker.ts')),
    ...(await filesIn('src/systems', '.worker.ts')),
  ];
  const entryPoints = { extension: 'src/extension.ts' };
  for (const name of (await usedPackages()).keys()) {
    if (SMALL_PACKAGES.includes(name)) continue;
    entryPoints[`chunks/${chunkOfPackage(name)}`] = `used:${name}`;
  }
  for (const file of workers) {
    entryPoints[`workers/${posix.basename(file, '.ts')}`] = file;
  }
  const options = {
    ...forNode,
    entryPoints,
    outdir: 'dist',
    splitting: true,
    // esbuild splits ES modules only; each chunk becomes CommonJS in a second step.
    format: 'esm',
    external: ['vscode'],
    chunkNames: 'chunks/[name]-[hash]',
    sourcemap: production ? false : 'inline',
    define: importMeta.define,
    metafile: true,
    plugins: [usedExports, unused, { name: 'commonjs', setup: (b) => b.onEnd(writeCommonJs) }],
  };
  await runOrWatch(options);
}

async function writeCommonJs(result) {
  if (result.errors.length > 0) return;
  const old = await filesIn('dist/chunks', '.js').catch(() => []);
  await Promise.all(old.filter((f) => !COMMAND_LINE.includes(f)).map((f) => rm(join(root, f))));
  const start = loadedWith('dist/extension.js', result.metafile.outputs);
  const parts = [];
  await Promise.all(
    result.outputFiles.map(async (file) => {
      const source = file.text;
      const { code: asCommonJs } = await transform(source, {
        format: 'cjs',
        platform: 'node',
        target: 'node20',
        supported: { 'dynamic-import': false },
        minify: production,
        sourcemap: production ? false : 'inline',
        banner: source.includes('__importMetaUrl') ? importMeta.banner : '',
      });
      // Uses `vscode` directly. Copying its 400 members for each chunk would take a third of the activation time.
      const code = (await withoutExportHelpers(asCommonJs)).replace(
        /\b\w+\((require\("vscode"\))\)/g,
        '$1',
      );
      await mkdir(dirname(file.path), { recursive: true });
      await writeFile(file.path, start.has(posixPath(file.path)) ? asPart(file.path, code) : code);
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

/** Replaces the helpers that define a minified chunk's exports with getters. They would add 35 kB to the package. */
async function withoutExportHelpers(code) {
  const exports = /var ([\w$]+)=\{\};[\w$]+\(\1,\{([^{}]*)\}\);module\.exports=[\w$]+\(\1\);/;
  const found = exports.exec(code);
  if (found === null) return code;
  const getters = found[2].replace(/([\w$]+):\(\)=>([^,]+)/g, 'get $1(){return $2}');
  const plain = code.replace(exports, () => `module.exports={__esModule:true,${getters}};`);
  const options = { minify: true, treeShaking: true, target: 'node20' };
  return (await transform(plain, options)).code;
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
  const found = new Set(Object.keys(outputs).filter((f) => f.startsWith('dist/chunks/package-')));
  for (const file of found) {
    for (const { path, external } of outputs[file].imports) if (!external) found.add(path);
  }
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
const BUILD = [
  'esbuild.mjs',
  'esbuild.commandLine.mjs',
  'esbuild.shared.mjs',
  'package.json',
  'package-lock.json',
];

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

/** A timestamp file that is written after dist/, except in production builds. */
const MARK = 'out/bundled.txt';

async function bundles() {
  const sources = [...(await filesIn('src', '')), ...BUILD];
  if (!production && !watch && (await newest(sources)) < (await written(MARK))) return;
  await rm(join(root, MARK), { force: true });
  if (production) await rm(join(root, 'dist'), { recursive: true, force: true });
  const began = new Date();
  await Promise.all([nodeBundle(), commandLineBundle(), webviewBundle(), codicons()]);
  await configSchema();
  if (production || watch) return;
  await mkdir(join(root, 'out'), { recursive: true });
  await writeFile(join(root, MARK), '');
  // Uses the start time, so that files changed during the build count as newer.
  await utimes(join(root, MARK), began, began);
}

await Promise.all([onlyTests ? undefined : bundles(), production ? undefined : testTree()]);
