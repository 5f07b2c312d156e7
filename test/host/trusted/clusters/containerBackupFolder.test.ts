import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Services } from '../../../../src/vscode/services';
import { ensureBackupFolderSurvivesRebuild } from '../../../../src/vscode/store/containerBackupFolder';
import {
  activatedServices,
  type Answers,
  configure,
  scriptedUi,
  unconfigure,
  until,
  workspaceFolder,
} from '../../../support/editor/hostServices';
import { writeSampleBackup } from '../../../support/editor/folderBackups';

describe('A cluster in a container with no backup folder configured @repeatable', () => {
  let services: Services;
  const system = { system: 'consul', address: 'unix:///nobody/consul.sock' };

  beforeEach(async () => {
    services = await activatedServices();
    await configure(services, { clusters: { prod: system } });
  });
  afterEach(() => unconfigure(services));

  /** Only the project is on a mount. */
  async function ask(answers: Answers) {
    const { store, machines } = services;
    const ui = scriptedUi(answers);
    const [entry] = store.entries;
    assert.ok(entry);
    const isDeleted = (folder: string) => Promise.resolve(!folder.startsWith(workspaceFolder()));
    const { config, backups } = await ensureBackupFolderSurvivesRebuild(
      { ui, store, machines },
      entry,
      isDeleted,
    );
    return { backupFolder: config.backupFolder, backups, asked: ui.asked };
  }

  it('gets a backup folder in the workspace with its existing backups, and asks only once', async () => {
    await writeSampleBackup(services.machines.local.folders.backupFolder, 'prod', {
      created: new Date(),
      check: 'ok',
    });
    await until('its backup is known', () => services.store.entries[0]?.backups.length === 1);
    const backupFolder = join(workspaceFolder(), '.cluster-backup');
    const first = await ask({ picks: ['workspace'] });
    assert.equal(first.backupFolder, backupFolder);
    assert.equal(first.backups.length, 1);
    assert.equal(await readFile(join(backupFolder, '.gitignore'), 'utf8'), '*\n');
    const text = await readFile(join(workspaceFolder(), 'cluster-backup.jsonc'), 'utf8');
    assert.match(text, /"backupFolder":\s*"\.\/\.cluster-backup"/);
    assert.deepEqual((await ask({})).asked, []);
  });

  it('keeps the default backup folder if the user selects it, and saves that choice', async () => {
    const { backupFolder } = services.machines.local.folders;
    assert.equal((await ask({ picks: ['This Container'] })).backupFolder, backupFolder);
    const text = await readFile(join(workspaceFolder(), 'cluster-backup.jsonc'), 'utf8');
    assert.match(text, /"backupFolder":\s*"~\/\.local\/share\/cluster-backup\/vault"/);
  });
});
