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
import { createHash } from 'node:crypto';
import { createRequire, isBuiltin } from 'node:module';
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

/** The options of every bundle that runs in Node.js. */
const forNode = {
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
const SMALL_PACKAGES = [
  'commander',
  'env-paths',
  'jsonc-parser',
  'p-limit',
  'proper-lockfile',
  'ulid',
  'write-file-atomic',
  'zod',
];

const chunkOfPackage = (name) => `package-${name.replace(/\W+/g, '_')}`;

/** Returns the packages that the sources outside the editor import, each with the names that they use ('*' for all). */
async function usedPackages() {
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
const usedExports = {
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

/**
 * Makes each source file run when one of its exports is first used, instead of when it is imported. The same goes for
 * packages and Node's own modules. Only an import without names (`import './setHome'`) runs at once.
 */
const lazyImports = {
  name: 'lazy',
  setup(b) {
    b.onResolve({ filter: /^[^.]/, namespace: 'file' }, ({ path, kind, importer }) => {
      // Commander needs this only for commands that are programs of their own.
      if (path === 'node:child_process' && /node_modules.commander/.test(importer)) {
        return { path, namespace: 'unused' };
      }
      if (kind === 'entry-point' || !importer.endsWith('.ts') || isBuiltin(path)) return undefined;
      if (SMALL_PACKAGES.includes(path)) return { path, namespace: 'used' };
      return { path: `./chunks/${chunkOfPackage(path)}.js`, external: true };
    });
    b.onLoad({ filter: /\.ts$/, namespace: 'file' }, async ({ path }) => {
      const { code } = await transform(await readFile(path, 'utf8'), {
        loader: 'ts',
        sourcefile: path,
        format: 'cjs',
        target: 'node20',
        supported: { 'dynamic-import': false },
        define: versionDefine,
      });
      const lazy = withLazyRequires(await withLazySchemas(code));
      const { code: used } = await transform(withPlainExports(lazy), { treeShaking: true });
      // Inside a function, all files can get the same short names, which makes the package smaller.
      return { contents: `"use strict";(() => {${used}})();`, loader: 'js' };
    });
  },
};

/** Builds each of a file's schemas (`const name = z.…`) when it is first used. Building all takes as long as starting Node.js. */
async function withLazySchemas(code) {
  const zod = 'var z = __toESM(require("zod"));';
  if (!code.includes(zod)) return code;
  const define = { z: 'import_zod' };
  const getters = [];
  // Only the last line of a statement has no indentation and ends with a semicolon.
  const rest = code.replace(/^(?=const \w+ = (\w+)\.)[^]*?(?<=^\S.*);$/gm, (statement, base) => {
    if (!Object.hasOwn(define, base)) return statement;
    const [, name, value] = /^const (\w+) = ([^]*)$/.exec(statement);
    if (/^(const|let|var|function|class|async) /m.test(value)) {
      throw new Error(`The end of the schema ${name} was not found.`);
    }
    define[name] = `__schemas.${name}`;
    getters.push(`get ${name}() { return this._${name} ??= ${value} }`);
    return '';
  });
  const head = `var import_zod = require("zod");\nconst __schemas = { ${getters.join(', ')} };`;
  return (
    await transform(
      rest.replace(zod, () => head),
      { define },
    )
  ).code;
}

/** Moves each `require` of esbuild's CommonJS output to the places that use its result. */
function withLazyRequires(code) {
  const requires = /^var (import_\w+) = ((?:__toESM\()?require\(".*);$/gm;
  // Our own files have no default export.
  let lazy = code.replace(/__toESM\((require\("\.[^"]*"\))\)/g, '$1');
  for (const [line, name, call] of [...lazy.matchAll(requires)]) {
    const uses = new RegExp(`\\b${name}\\.`, 'g');
    if (!uses.test(code)) continue;
    lazy = lazy.replace(line, `var ${name};`).replace(uses, `(${name} ??= ${call}).`);
  }
  // A namespace is used at once, and needs no copy.
  return lazy.replace(/^(var (?!import_)\w+ = )__toESM\((require\(".*"\))\);$/gm, '$1$2;');
}

/** Replaces the getters for a file's own exports with properties, which are faster to create and to read. */
function withPlainExports(code) {
  const found = /^__export\(\w+, \{\n([^]*?)\n\}\);\nmodule\.exports = .*\n/m.exec(code);
  if (found === null || /^__reExport\(/m.test(code)) return code;
  const members = found[1].split(/,?\n/).map((line) => {
    const [, name, value] = /^ *(\S+): \(\) => (.*)$/.exec(line);
    const isConstant = /^[\w$]+$/.test(value) && !code.includes(`\nlet ${value}`);
    return isConstant ? `${name}: ${value}` : `get ${name}() { return ${value}; }`;
  });
  return `${code.replace(found[0], '')}\nmodule.exports = { ${members.join(', ')} };`;
}

/**
 * Builds the command line as one script, dist/chunks/commandLine.js, because opening a hundred chunks takes longer than
 * starting Node.js. dist/cli.js starts it.
 */
async function commandLineBundle() {
  const write = async ({ errors, outputFiles }) => {
    if (errors.length > 0) return;
    const script = `(function (require, __filename, __dirname) {${outputFiles[0].text}\n})`;
    await mkdir(join(root, 'dist/chunks'), { recursive: true });
    // The launcher reads it as Latin-1, which is fastest.
    const escaped = (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`;
    await writeFile(join(root, COMMAND_LINE), script.replace(/[\u0080-\uffff]/g, escaped));
    const hash = createHash('sha256').update(script).digest('hex');
    await build({
      ...forNode,
      entryPoints: ['src/cli/launch/launcher.ts'],
      outfile: 'dist/cli.js',
      // An old Node.js must get as far as the message that it is too old.
      target: 'node12',
      banner: { js: '#!/usr/bin/env node' },
      define: { __SCRIPT_HASH__: JSON.stringify(hash) },
      write: true,
    });
    await chmod(join(root, 'dist/cli.js'), 0o755);
  };
  await runOrWatch({
    ...forNode,
    entryPoints: ['src/cli/main.ts'],
    format: 'cjs',
    plugins: [lazyImports, usedExports, unused, { name: 'write', setup: (b) => b.onEnd(write) }],
  });
}

const COMMAND_LINE = 'dist/chunks/commandLine.js';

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
  await Promise.all(old.filter((f) => f !== COMMAND_LINE).map((f) => rm(join(root, f))));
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
  await Promise.all([nodeBundle(), commandLineBundle(), webviewBundle(), codicons()]);
  await configSchema();
  if (production || watch) return;
  await mkdir(join(root, 'out'), { recursive: true });
  await writeFile(join(root, MARK), '');
  // Uses the start time, so that files changed during the build count as newer.
  await utimes(join(root, MARK), began, began);
}

await Promise.all([onlyTests ? undefined : bundles(), production ? undefined : testTree()]);
