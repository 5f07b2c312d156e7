import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { repositoryRoot, temporaryFolder } from '../../programs/folders';
import { recordChunks } from '../../support/loadedChunks';
import { writeManyBackups } from '../../support/manyBackups';
import { CLI, CliWorkspace } from './support/cliWorkspace';

/** Of the whole program. A share is about the same with and without minifying. */
const MAX_SHARE = 0.13;
const readProgram = () => readFile(join(dirname(CLI), 'program.pack'), 'utf8');

describe('The start of the packaged command line', () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;

  beforeEach(async () => {
    folder = await temporaryFolder('start');
    at = new CliWorkspace(folder.path);
  });
  afterEach(() => folder.remove());

  /** Runs the command line after a script. */
  async function runAfter(script: string, args: string[]) {
    const file = join(folder.path, 'before.cjs');
    await writeFile(file, script);
    return at.run(args, { NODE_OPTIONS: `--require=${file}` });
  }

  /** Also returns the code that the command has loaded. */
  async function runRecorded(args: string[]) {
    const chunks = await recordChunks(folder.path);
    return { ...(await at.run(args, chunks.env)), loaded: (await chunks.read()).join('') };
  }

  it('reports in one sentence that Node.js is too old', async () => {
    const manifest = await readFile(join(repositoryRoot, 'package.json'), 'utf8');
    const oldest = /"node": ">=(\d+)\.0\.0"/.exec(manifest)?.[1] ?? '';
    const mockVersion = (version: string) =>
      `Object.defineProperty(process.versions, 'node', { value: '${version}' });`;
    for (const version of ['20.20.2', '22.22.0']) {
      assert.deepEqual(await runAfter(mockVersion(version), ['list']), {
        code: 1,
        out: '',
        err: `Error: Cluster Backup does not run on Node.js ${version}: install Node.js ${oldest} or newer.\n`,
      });
    }
    for (const version of [`${oldest}.0.0`, '24.15.0']) {
      assert.equal((await runAfter(mockVersion(version), ['--version'])).code, 0);
    }
  });

  for (const command of ['status', 'list']) {
    it(`loads little code for \`${command}\`, and only the configured cluster type`, async () => {
      const backupFolder = join(folder.path, 'backups');
      const address = `unix://${folder.path}/unused.sock`;
      const policy = { schedules: [{ interval: '1d', count: 14 }] };
      await at.configure({ prod: { system: 'consul', address, backupFolder, policy } });
      await writeManyBackups(backupFolder, ['prod'], 3);
      const { out, loaded } = await runRecorded([command]);
      assert.match(out, /prod/);
      // Each definition has this field, and minifying keeps its name.
      assert.equal(loaded.match(/\bsecretFields:/g)?.length, 1);
      const share = loaded.length / (await readProgram()).length;
      assert.ok(share <= MAX_SHARE, `it loads ${share} of the program`);
    });
  }

  it('has none of the translations of zod, which `import { z }` would add to each start', async () => {
    assert.ok(!(await readProgram()).includes('ltige Eingabe'));
  });

  it('loads neither a command nor a large package for its help, with the options in any order', async () => {
    const neededLater = /ZodError|OpenPGP\.js|UND_ERR_|--since </;
    for (const args of [['--help'], ['--config', at.config, '--help'], ['-v', 'help']]) {
      const { code, out, err, loaded } = await runRecorded(args);
      assert.equal(neededLater.exec(loaded)?.[0], undefined);
      assert.equal(code, 0, err);
      assert.match(out, /^ {2}list +list the backups/m);
    }
    assert.ok(neededLater.test((await runRecorded(['list'])).loaded));
  });
});
