import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import { renameCluster } from '../../../src/backupFolder/renameCluster';
import { temporaryFolder } from '../../programs/folders';
import { clock, writeBackup } from '../../unit/backupFolder/fixtures';

describe('A backup folder in a Git repository', () => {
  let repository: Awaited<ReturnType<typeof temporaryFolder>>;
  const git = async (...args: string[]) =>
    (await promisify(execFile)('git', args, { cwd: repository.path })).stdout;
  const staged = async () => {
    await git('add', '-A');
    return (await git('ls-files')).split('\n').filter(Boolean);
  };
  const open = (name: string) => openBackupFolder({ folder: join(repository.path, name), clock });
  const backUp = (name: string, cluster = 'prod') =>
    writeBackup(open(name), Buffer.from('secret'), { cluster });

  beforeEach(async () => {
    repository = await temporaryFolder('git');
    await git('init');
  });
  afterEach(() => repository.remove());

  it('is not taken, unlike the files of the user in it', async () => {
    await backUp('backups');
    await backUp('backups', 'test');
    await writeFile(join(repository.path, 'backups', 'README.md'), 'Ours.');
    assert.deepEqual(await staged(), ['backups/README.md']);
    assert.equal((await open('backups').list()).length, 2);
  });

  it('is not taken after its next backup, if an earlier version has made it', async () => {
    await backUp('backups');
    await rm(join(repository.path, 'backups', '.gitignore'));
    await backUp('backups');
    assert.deepEqual(await staged(), []);
  });

  it('is not taken after its cluster was renamed', async () => {
    await backUp('backups');
    const renamed = { from: 'prod', to: 'live', at: new Date().toISOString() };
    assert.equal(await renameCluster(open('backups'), renamed, []), 'moved');
    assert.deepEqual(await staged(), []);
  });

  it('leaves the .gitignore of the user as it is', async () => {
    const own = join(repository.path, 'backups', '.gitignore');
    await mkdir(join(repository.path, 'backups'));
    await writeFile(own, '*.log\n');
    await backUp('backups');
    const files = await staged();
    assert.ok(files.includes('backups/.gitignore'));
    assert.doesNotMatch(files.join(), /\.snap/);
    assert.equal(await readFile(own, 'utf8'), '*.log\n');
  });

  it('adds no .gitignore to the root of the repository', async () => {
    await writeFile(join(repository.path, 'compose.yaml'), '');
    await backUp('.');
    const files = await staged();
    assert.ok(files.includes('compose.yaml'));
    assert.doesNotMatch(files.join(), /\.snap/);
    await assert.rejects(readFile(join(repository.path, '.gitignore')), { code: 'ENOENT' });
    assert.equal((await open('.').list()).length, 1);
  });
});
