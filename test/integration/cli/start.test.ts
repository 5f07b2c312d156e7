import assert from 'node:assert/strict';
import { chmod, cp, mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { repositoryRoot, temporaryFolder } from '../../programs/folders';
import { CliWorkspace } from './support/cliWorkspace';

describe('The start of the packaged command line', () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;
  let home: string;
  let cache: string;

  beforeEach(async () => {
    folder = await temporaryFolder('start');
    at = new CliWorkspace(folder.path);
    at.nodeArguments = [];
    home = join(folder.path, 'home');
    cache = join(home, 'cache', 'version.code');
    await mkdir(home);
  });
  afterEach(() => folder.remove());

  /** Runs the command line after a script. */
  async function runAfter(script: string, args: string[]) {
    const file = join(folder.path, 'before.cjs');
    await writeFile(file, script);
    return at.run(args, { NODE_OPTIONS: `--require=${file}` });
  }

  /** Runs `--version`, and returns whether it wrote a new cache. */
  async function writesCache(): Promise<boolean> {
    const fileId = async () => (await stat(cache).catch(() => undefined))?.ino;
    const before = await fileId();
    const { code, out, err } = await at.run(['--version']);
    assert.deepEqual([code, err], [0, '']);
    assert.match(out, /^\d+\.\d+\.\d+\n$/);
    return (await fileId()) !== before;
  }

  it('tells in one sentence that Node.js is too old', async () => {
    const manifest = await readFile(join(repositoryRoot, 'package.json'), 'utf8');
    const oldest = /"node": ">=(\d+\.\d+)\.0"/.exec(manifest)?.[1] ?? '';
    const mockVersion = (version: string) =>
      `Object.defineProperty(process.versions, 'node', { value: '${version}' });`;
    for (const version of ['18.20.4', '20.18.3']) {
      assert.deepEqual(await runAfter(mockVersion(version), ['list']), {
        code: 1,
        out: '',
        err: `Error: Cluster Backup does not run on Node.js ${version}: install Node.js ${oldest} or newer.\n`,
      });
    }
    for (const version of [`${oldest}.0`, '22.0.0']) {
      assert.equal((await runAfter(mockVersion(version), ['--version'])).code, 0);
    }
  });

  it('loads no large package and no unneeded part of Node.js for its help', async () => {
    const { code, err } = await runAfter(
      `const before = process.moduleLoadList.length;
       process.on('exit', () =>
         console.error([...Object.keys(require.cache), ...process.moduleLoadList.slice(before)].join('\\n')));`,
      ['--help'],
    );
    assert.equal(code, 0);
    assert.match(err, /cli\.js$/m);
    assert.doesNotMatch(err, /chunks|^NativeModule (crypto|zlib|child_process|worker_threads)$/m);
  });

  it('lists and completes backups without zod, Node’s streams, crypto and promise-based file calls', async () => {
    await at.configure({ prod: { system: 'consul' } });
    const stored = join(repositoryRoot, 'test/support/stored/version1/vault');
    // A copy of the imported file would be imported again, as a new file.
    await cp(stored, at.vault, {
      recursive: true,
      filter: (path) => !path.includes('latest.snap'),
    });
    // The first listing records the vault's identity.
    assert.equal((await at.run(['list'])).code, 0);
    await rm(join(home, 'cache'), { recursive: true });
    for (const args of [['list'], ['complete', '--', 'show', '01']]) {
      const { code, out, err } = await runAfter(
        `// On a busy machine, the timer for long runs would load streams.
         const { setTimeout: wait } = globalThis;
         globalThis.setTimeout = (call, ms) => wait(call, Math.max(ms, 60_000));
         process.on('exit', () => require('node:fs').writeSync(2, process.moduleLoadList.join('\\n')));`,
        args,
      );
      assert.equal(code, 0, err);
      assert.equal(out.match(/^01\w{24}\b/gm)?.length, 1);
      assert.match(err, /^NativeModule vm$/m);
      assert.doesNotMatch(err, /^NativeModule (stream|crypto|fs\/promises)$/m);
    }
    // Zod is in the second script, which would have left its code.
    assert.deepEqual((await readdir(join(home, 'cache'))).sort(), ['arguments.code', 'list.code']);
  });

  it('keeps compiled code that only the user can read or change', async () => {
    assert.equal(await writesCache(), true);
    assert.equal((await stat(cache)).mode & 0o777, 0o600);
    assert.equal((await stat(join(home, 'cache'))).mode & 0o777, 0o700);
    assert.equal(await writesCache(), false);
    await chmod(cache, 0o620);
    assert.equal(await writesCache(), true);
  });

  it('replaces code that is damaged, cut off or from another version', async () => {
    await writesCache();
    const good = await readFile(cache);
    const changedAt = (at: number) => Buffer.from(good).fill('x', at, at + 4);
    for (const bad of [changedAt(1), changedAt(good.length >> 2), good.subarray(0, -1), '']) {
      await writeFile(cache, bad);
      assert.equal(await writesCache(), true);
    }
  });

  it('works where it can keep no code, and creates no home folder for it', async () => {
    await writeFile(join(home, 'cache'), '');
    assert.equal(await writesCache(), false);
    await rm(home, { recursive: true });
    assert.equal(await writesCache(), false);
    assert.deepEqual(await readdir(folder.path), []);
  });
});
