import assert from 'node:assert/strict';
import { cp, mkdir, mkdtemp, readFile, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { migrateFromSnap } from '../../../../src/runtime/storage/snapMigration';
import { userFolders, type UserFolders } from '../../../../src/host/environment/userFolders';
import { openBackupFolder } from '../../../../src/backupFolder/backupFolder';
import { clock, manifestFor, readAll, writeBackup } from '../../backupFolder/fixtures';

/** A temporary home folder of a user who runs VS Code as a snap. */
class Home {
  readonly to: UserFolders;

  constructor(readonly path: string) {
    this.to = userFolders(this.env);
  }

  get env() {
    return { XDG_DATA_HOME: join(this.path, '.local', 'share') };
  }

  revision(name: string): string {
    return join(this.path, 'snap', 'code', name, '.local', 'share', 'cluster-backup');
  }

  old(revision: string) {
    return openBackupFolder({ folder: join(this.revision(revision), 'vault'), clock, settleMs: 0 });
  }

  async contents(): Promise<string[]> {
    const backupFolder = openBackupFolder({ folder: this.to.backupFolder, clock });
    const found = await backupFolder.list('prod');
    assert.ok(found.every(({ state }) => state === 'present'));
    assert.deepEqual(backupFolder.problems(), []);
    return Promise.all(
      found.map(async (one) => (await readAll(await backupFolder.read(one))).toString()),
    );
  }
}

const fail = (message: string) => assert.fail(message);
const nothing = () => undefined;
const log = { debug: nothing, info: nothing, warn: fail, error: fail };

describe('backups in the folders of a snap', function () {
  if (process.platform !== 'linux') return;
  let home: Home;
  beforeEach(async () => {
    home = new Home(await mkdtemp(join(tmpdir(), 'snap-home-')));
  });
  afterEach(() => rm(home.path, { recursive: true, force: true }));

  it('are moved from all revisions, each once, with their manifests', async () => {
    const at = (day: number) => new Date(Date.UTC(2026, 4, day));
    await writeBackup(home.old('227'), Buffer.from('first'), { created: at(1), label: 'keep-me' });
    // An update copies the data; after a revert, the newer revision has backups that no other has.
    await cp(home.revision('227'), home.revision('228'), { recursive: true });
    await writeBackup(home.old('228'), Buffer.from('second'), { created: at(2) });
    await writeBackup(home.old('227'), Buffer.from('third'), { created: at(3) });
    await symlink('227', join(home.path, 'snap', 'code', 'current'));
    const backupFolder = openBackupFolder({ folder: home.to.backupFolder, clock });
    await writeBackup(backupFolder, Buffer.from('of a terminal'), { created: at(4) });

    await Promise.all([
      migrateFromSnap(home.env, log, home.path),
      migrateFromSnap(home.env, log, home.path),
    ]);
    const all = ['of a terminal', 'third', 'second', 'first'];
    assert.deepEqual(await home.contents(), all);
    assert.equal((await backupFolder.list()).at(-1)?.manifest.label, 'keep-me');
    for (const old of ['227', '228']) assert.deepEqual(await home.old(old).list(), []);

    await backupFolder.remove((await backupFolder.list())[0]?.manifest.id ?? '');
    await migrateFromSnap(home.env, log, home.path);
    assert.deepEqual(await home.contents(), all.slice(1), 'what was deleted does not come back');
  });

  it('are both kept if two have the same name', async () => {
    for (const [backupFolder, text] of [
      [home.old('227'), 'old'],
      [openBackupFolder({ folder: home.to.backupFolder, clock }), 'new'],
    ] as const) {
      const path = join(backupFolder.location, 'prod', 'latest.snap');
      await mkdir(join(backupFolder.location, 'prod'), { recursive: true });
      await writeFile(path, text);
      await backupFolder.importFile(path, {
        ...manifestFor(Buffer.from(text)),
        finished: '2099-01-01T00:00:00Z',
      });
    }
    await migrateFromSnap(home.env, log, home.path);
    assert.deepEqual((await home.contents()).sort(), ['new', 'old']);
  });

  it('are moved with the records of interrupted runs, from the current revision only', async () => {
    for (const revision of ['226', '227']) {
      const folder = join(home.revision(revision), 'state', 'swarm', 'prod-1');
      await mkdir(folder, { recursive: true });
      await writeFile(join(folder, `${revision}.json`), revision);
    }
    await symlink('227', join(home.path, 'snap', 'code', 'current'));
    await migrateFromSnap(home.env, log, home.path);
    const folder = join(home.to.state, 'swarm', 'prod-1');
    assert.deepEqual(await readdir(folder), ['227.json']);
    assert.equal(await readFile(join(folder, '227.json'), 'utf8'), '227');
  });
});
