// Builds the command line so that it starts quickly. See "How the command line starts" in ARCHITECTURE.md.
import { build, transform } from 'esbuild';
import { createHash } from 'node:crypto';
import { chmod, mkdir, readFile, writeFile } from 'node:fs/promises';
import { isBuiltin } from 'node:module';
import { join } from 'node:path';
import {
  forNode,
  root,
  production,
  versionDefine,
  unused,
  SMALL_PACKAGES,
  chunkOfPackage,
  usedExports,
  runOrWatch,
} from './esbuild.shared.mjs';

/** The rewrites whose pattern has not matched yet. Without one of them, the command line would work but start slowly. */
const unmatched = new Set(['commander', 'schemas', 'requires', 'namespaces', 'exports', 'files']);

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
        unmatched.delete('commander');
        return { path, namespace: 'unused' };
      }
      if (kind === 'entry-point' || !importer.endsWith('.ts') || isBuiltin(path)) return undefined;
      if (path === 'zod') return { path, namespace: 'drafts' };
      if (SMALL_PACKAGES.includes(path)) return { path, namespace: 'used' };
      return { path: `./chunks/${chunkOfPackage(path)}.js`, external: true };
    });
    b.onLoad({ filter: /.*/, namespace: 'drafts' }, () => ({
      contents: `
        const load = () => require('closed:zod');
        const isListing = ['list', 'complete'].includes(process.argv[2]);
        module.exports = isListing ? require('./src/cli/launch/draftZod').draftZod(load) : load();`,
      resolveDir: root,
    }));
    // As a module of its own, zod's hundreds of functions are not created at each start.
    b.onResolve({ filter: /^closed:/ }, ({ path }) => ({
      path: path.slice(7),
      namespace: 'closed',
    }));
    b.onLoad({ filter: /.*/, namespace: 'closed' }, async ({ path }) => {
      const options = { entryPoints: [`used:${path}`], format: 'cjs', plugins: [usedExports] };
      const { outputFiles } = await build({ ...forNode, ...options, minify: false });
      return { contents: outputFiles[0].text };
    });
    // The formatter of jsonc-parser imports a table of 1,200 indentations.
    const lazyFiles = /\.ts$|jsonc-parser.lib.esm.impl.format\.js$/;
    b.onLoad({ filter: lazyFiles, namespace: 'file' }, async ({ path }) => {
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
  if (!code.includes('require("zod")')) return code;
  if (!code.includes(zod)) throw new Error("Write the import of zod as: import * as z from 'zod'.");
  const define = { z: 'import_zod' };
  const getters = [];
  // Only the last line of a statement has no indentation and ends with a semicolon.
  const rest = code.replace(/^(?=const \w+ = (\w+)\.)[^]*?(?<=^\S.*);$/gm, (statement, base) => {
    if (!Object.hasOwn(define, base)) return statement;
    const [, name, value] = /^const (\w+) = ([^]*)$/.exec(statement);
    if (/^(const|let|var|function|class|async) /m.test(value)) {
      throw new Error(`The end of the schema ${name} was not found.`);
    }
    unmatched.delete('schemas');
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
    unmatched.delete('requires');
    lazy = lazy.replace(line, `var ${name};`).replace(uses, `(${name} ??= ${call}).`);
  }
  // A namespace is used at once, and needs no copy.
  const plain = lazy.replace(/^(var (?!import_)\w+ = )__toESM\((require\(".*"\))\);$/gm, '$1$2;');
  if (plain !== lazy) unmatched.delete('namespaces');
  return plain;
}

/** Replaces the getters for a file's own exports with properties, which are faster to create and to read. */
function withPlainExports(code) {
  const found = /^__export\(\w+, \{\n([^]*?)\n\}\);\nmodule\.exports = .*\n/m.exec(code);
  if (/^__reExport\(/m.test(code) || !/^__export\(/m.test(code)) return code;
  if (found === null) throw new Error('The list of exports has an unknown form.');
  unmatched.delete('exports');
  const members = found[1].split(/,?\n/).map((line) => {
    const [, name, value] = /^ *(\S+): \(\) => (.*)$/.exec(line);
    const isConstant = /^[\w$]+$/.test(value) && !code.includes(`\nlet ${value}`);
    return isConstant ? `${name}: ${value}` : `get ${name}() { return ${value}; }`;
  });
  return `${code.replace(found[0], '')}\nmodule.exports = { ${members.join(', ')} };`;
}

/** The files of the first script: what the help, a listing and completion run. If one is missing here, they are only slower. */
const QUICK_FILES = [
  /^src\/(app|cli|core|systems|text|vault)\/\w+\.ts/,
  /^src\/app\/(config|environment|state\/knownVaults)/,
  /^src\/cli\/(commands|launch|lookup|options|terminal|agent\/listenAddress)/,
  /^src\/core\/(config|copies|policy|retention|schedule|util)/,
  /^src\/(sheets\/(backup|hosted)\.ts|vault\/(fs|locks))/,
  /^src\/systems\/.*\/(definition|layout|format|address|host|setup|manualRestore|connectionFields|dumpCommands)\.ts/,
];

/** Divides the bundle into two scripts, each of which is one function. The first calls `loadRest` when it needs the second. */
function splitScript(bundle) {
  const files = /^\/\/ (src\/\S+|closed:\S+)\nvar ([\w$]+) = [^]*?\n\}\);\n\n(?=\/\/ )/gm;
  const moved = new Map();
  const first = bundle.replace(files, (code, path, name) => {
    if (QUICK_FILES.some((pattern) => pattern.test(path))) return code;
    unmatched.delete('files');
    moved.set(name, code);
    return '';
  });
  const rest = [...moved.values()].join('');
  const usedIn = (code, names) => {
    const words = new Set(code.match(/[\w$]+/g));
    return names.filter((name) => words.has(name));
  };
  const given = usedIn(rest, first.match(/(?<=^var )[\w$]+(?= = )/gm));
  const taken = usedIn(first, [...moved.keys()]);
  const stubs = taken.map((name, at) => `${name} = () => __rest(${at})`);
  // Names start with two underscores, because any short name may be that of a minified file.
  return [
    `(function (require, __filename, __dirname, __loadRest) {"use strict";
      var __files, ${stubs};
      const __rest = (__at) => (__files ??= __loadRest()(require, __filename, __dirname, [${given}]))[__at]();
      ${first}\n})`,
    `(function (require, __filename, __dirname, __given) {"use strict";
      const [${given}] = __given;
      ${rest}\nreturn [${taken}];\n})`,
  ];
}

/**
 * Builds the command line as two scripts, because opening a hundred chunks takes longer than starting Node.js.
 * dist/cli.js starts them.
 */
export async function commandLineBundle() {
  const write = async ({ errors, outputFiles }) => {
    if (errors.length > 0) return;
    const scripts = splitScript(outputFiles[0].text);
    if (unmatched.size > 0) {
      throw new Error(
        `Update the patterns of esbuild.commandLine.mjs for: ${[...unmatched].join(', ')}.`,
      );
    }
    const hash = createHash('sha256').update(scripts.join('')).digest('hex');
    await mkdir(join(root, 'dist/chunks'), { recursive: true });
    for (const [at, script] of scripts.entries()) {
      // Without the assignment, the function would be left out as unused.
      const options = { minify: true, target: 'node20' };
      const code = production ? (await transform(`_=${script}`, options)).code.slice(2) : script;
      // The launcher reads it as Latin-1, which is fastest.
      const escaped = (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`;
      const text = `(${code.replace(/;\s*$/, '').replace(/[\u0080-\uffff]/g, escaped)})//${hash}`;
      await writeFile(join(root, COMMAND_LINE[at]), text);
    }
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
    // `splitScript` needs the comments with the files' names.
    minify: false,
    minifyIdentifiers: production,
    plugins: [lazyImports, usedExports, unused, { name: 'write', setup: (b) => b.onEnd(write) }],
  });
}

export const COMMAND_LINE = ['dist/chunks/commandLine.js', 'dist/chunks/commandLineRest.js'];
