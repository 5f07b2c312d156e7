import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { cp, mkdir, readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { sharedConsul } from '../../programs/consul/shared';
import type { RunningConsul } from '../../programs/consul/server';
import { repositoryRoot, temporaryFolder } from '../../programs/folders';
import { CliWorkspace } from '../cli/support/cliWorkspace';

const STORED = join(repositoryRoot, 'test/support/stored/version1');

describe('The identity marker of a backup folder, on the command line', function () {
  this.timeout(300_000);
  let consul: RunningConsul;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;
  let places = 0;

  before(async () => {
    consul = await sharedConsul();
    folder = await temporaryFolder('known-vault');
  });
  after(() => folder.remove());
  beforeEach(async () => {
    at = new CliWorkspace(join(folder.path, String(++places)));
    await at.configure({
      prod: {
        system: 'consul',
        address: consul.address,
        policy: { schedules: [{ interval: '1h', count: 5 }] },
      },
    });
  });

  let mounted: string | undefined;
  const mount = () => {
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=4m', 'tmpfs', at.backupFolder]);
    mounted = at.backupFolder;
  };
  const unmount = () => {
    if (mounted !== undefined) execFileSync('umount', [mounted]);
    mounted = undefined;
  };
  afterEach(unmount);
  const ids = async () => (await at.run(['list', '--quiet'])).out.trim().split('\n');

  it('is written to a new folder with the first backup, without a question', async () => {
    const { code, err } = await at.run(['backup', 'prod']);
    assert.equal(code, 0, err);
    assert.ok(existsSync(join(at.backupFolder, '.vault.json')));
    assert.equal((await at.run(['backup', 'prod'])).code, 0);
    assert.equal((await ids()).length, 2);
  });

  it('reveals an unmounted share, so nothing is written into the empty folder', async () => {
    await mkdir(at.backupFolder);
    mount();
    assert.equal((await at.run(['backup', 'prod'])).code, 0);
    const [first] = await ids();
    // The share's files come back when it is mounted again.
    const share = join(at.folder, 'share');
    await cp(at.backupFolder, share, { recursive: true });
    unmount();

    const list = await at.run(['list']);
    assert.equal(list.code, 3, list.err);
    assert.match(list.err, /backup folder .* is missing.* not be mounted/);
    for (const args of [
      ['backup', 'prod'],
      ['agent', '--once'],
      ['prune', 'prod', '--yes'],
    ]) {
      const { code, err } = await at.run(args);
      assert.notEqual(code, 0, args.join(' '));
      assert.match(err, /vault\.notMounted|may not be mounted/, args.join(' '));
      assert.deepEqual(await readdir(at.backupFolder), [], args.join(' '));
    }

    await rm(at.backupFolder, { recursive: true });
    await rename(share, at.backupFolder);
    assert.deepEqual(await ids(), [first]);
    assert.equal((await at.run(['backup', 'prod'])).code, 0);
  });

  it('is created again with --new-backup-folder, and both folders are accepted afterwards', async () => {
    assert.equal((await at.run(['backup', 'prod'])).code, 0);
    const other = `${at.backupFolder}.other`;
    await rename(at.backupFolder, other);
    const refused = await at.run(['backup', 'prod']);
    assert.equal(refused.code, 3);
    const [, printed = ''] = /"cluster-backup (.*? --new-backup-folder)"/.exec(refused.err) ?? [];
    assert.ok(!existsSync(at.backupFolder));
    const begun = await at.run(printed.split(' '));
    assert.equal(begun.code, 0, begun.err);
    assert.equal((await at.run(['backup', 'prod'])).code, 0);
    assert.equal((await ids()).length, 2);
    // Two disks are rotated at one mount point.
    await rm(at.backupFolder, { recursive: true });
    await rename(other, at.backupFolder);
    assert.equal((await at.run(['backup', 'prod'])).code, 0);
    assert.equal((await ids()).length, 2);
  });

  it('is added to a backup folder of the first version without other changes', async () => {
    await cp(join(STORED, 'vault'), at.backupFolder, { recursive: true });
    const before = await at.backupFolderFiles();
    assert.equal((await ids()).length, 2);
    assert.ok(existsSync(join(at.backupFolder, '.vault.json')));
    assert.deepEqual(await at.backupFolderFiles(), before);
    await rename(at.backupFolder, `${at.backupFolder}.away`);
    assert.equal((await at.run(['backup', 'prod'])).code, 3);
  });
});
