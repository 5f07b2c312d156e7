/**
 * `node cachedCli.js CACHE CLI ARGUMENTS…` runs the packaged command line from its one-file bundle, and keeps V8's
 * compiled code in the file CACHE. Loading and compiling take half of a short command's CPU time, and Node.js 20 can't
 * cache the ES modules that dist/cli.js loads.
 */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { Script } from 'node:vm';

const [, cache = ''] = process.argv.splice(1, 2);
const filename = join(dirname(process.argv[1] ?? ''), 'workers', 'agent.js');
const cachedData = existsSync(cache) ? readFileSync(cache) : undefined;
const script = new Script(
  `(function (require, __filename, __dirname) {${readFileSync(filename, 'utf8')}\n})`,
  { filename, cachedData },
);

if (cachedData === undefined) {
  // V8 compiles a function at its first call, so the code is complete only at the end.
  process.once('exit', () => {
    const draft = `${cache}.${process.pid}`;
    writeFileSync(draft, script.createCachedData());
    renameSync(draft, cache);
  });
}

const main = script.runInThisContext() as (...args: unknown[]) => void;
main(createRequire(filename), filename, dirname(filename));
