import { existsSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import Module, { createRequire } from 'node:module';
import { basename, dirname, join, resolve } from 'node:path';
import v8 from 'node:v8';
import vm from 'node:vm';
import { isMainThread } from 'node:worker_threads';

// Loaded with `--require` before the command line. Tests start it hundreds of times, and compiling takes more
// than half of each run. This file changes only how V8 compiles, not the code that runs.

type Compile = (this: Module, source: string, filename: string, ...more: unknown[]) => unknown;

const CHUNKS = resolve(__dirname, '../../../../../dist/chunks');
const { Script } = vm;
const { setFlagsFromString } = v8;

/** The changed flags, by the text that resets each. V8 accepts no cached code while a flag is changed. */
const changedFlags = new Map<string, string>();

function withDefaultFlags<T>(work: () => T): T {
  for (const reset of changedFlags.keys()) setFlagsFromString(reset);
  try {
    return work();
  } finally {
    for (const flag of changedFlags.values()) setFlagsFromString(flag);
  }
}

/** Compiles a script with the code that an earlier run of the same command left in the folder. */
function compile(source: string, filename: string, folder: string): vm.Script {
  const command = /^\w*/.exec(process.argv[2] ?? '')?.[0] ?? '';
  const file = join(folder, `${command}-${basename(filename)}-${statSync(filename).mtimeMs}`);
  if (existsSync(file)) {
    const cachedData = readFileSync(file);
    return withDefaultFlags(() => new Script(source, { filename, cachedData }));
  }
  const script = new Script(source, { filename });
  // V8 compiles a function when it is first called, so the code is complete only at the end.
  process.once('exit', () => {
    const draft = `${file}.${process.pid}`;
    try {
      writeFileSync(
        draft,
        withDefaultFlags(() => script.createCachedData()),
      );
      renameSync(draft, file);
    } catch {
      // The cache only saves time.
    }
  });
  return script;
}

/** Does for the bundle's chunks what NODE_COMPILE_CACHE does from Node.js 22 on. */
function cacheCode(folder: string): void {
  const isChunk = (filename: string) => dirname(filename) === CHUNKS;
  // The launcher compiles the main script itself.
  vm.Script = new Proxy(Script, {
    construct(_, [source, options = {}]: [string, vm.ScriptOptions?]) {
      const { filename = '', cachedData } = options;
      return isChunk(filename) && cachedData === undefined
        ? compile(source, filename, folder)
        : new Script(source, options);
    },
  });
  const loader = Module.prototype as Module & { _compile: Compile };
  const uncached = loader._compile;
  loader._compile = function (source, filename, ...more) {
    if (!isChunk(filename)) return uncached.call(this, source, filename, ...more);
    const script = compile(Module.wrap(source), filename, folder);
    const run = script.runInThisContext() as (...args: unknown[]) => unknown;
    const exports: unknown = this.exports;
    return run.call(exports, exports, createRequire(filename), this, filename, CHUNKS);
  };
}

/** Records the flag that src/cli/main.ts sets in a long run, and resets on exit. */
function watchHeapFlag(): void {
  v8.setFlagsFromString = (flag) => {
    const reset = '--heap-growing-percent=0';
    if (flag.startsWith('--heap-growing-percent=')) changedFlags.set(reset, flag);
    setFlagsFromString(flag);
  };
}

/** Keeps V8 from optimizing undici's HTTP parser, which takes a fifth of a second and is finished too late to help. */
function keepParserUnoptimized(): void {
  WebAssembly.Module = new Proxy(WebAssembly.Module, {
    construct(Real, [bytes]: [BufferSource]) {
      for (const name of ['wasm-tier-up', 'wasm-dynamic-tiering']) {
        changedFlags.set(`--${name}`, `--no-${name}`);
        setFlagsFromString(`--no-${name}`);
      }
      return new Real(bytes);
    },
  });
}

const folder = process.env['CLUSTER_BACKUP_TEST_CODE_CACHE'];
if (folder !== undefined && isMainThread) {
  watchHeapFlag();
  cacheCode(folder);
  keepParserUnoptimized();
}
