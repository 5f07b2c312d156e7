import assert from 'node:assert/strict';
import { mkdir, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Services } from '../../../../src/vscode/services';
import { confirmNewBackupFolder } from '../../../../src/vscode/backup/runBackup';
import { offerBackupFolder } from '../../../../src/vscode/restore/offerBackupFolder';
import { ClusterTree } from '../../../../src/vscode/tree/clusterTree';
import {
  activatedServices,
  scriptedUi,
  configure,
  unconfigure,
  until,
  workspaceFolder,
} from '../../../support/editor/hostServices';
import { writeSampleBackup } from '../../../support/editor/folderBackups';

describe('An empty backup folder that had backups before @repeatable', () => {
  let services: Services;
  let tree: ClusterTree;
  const backupFolder = () => join(workspaceFolder(), 'vault');

  before(async () => {
    services = await activatedServices();
    const { store, contents, hosted, policyStatus } = services;
    tree = new ClusterTree(store, contents, hosted, policyStatus);
    await writeSampleBackup(backupFolder(), 'prod', { created: new Date(), check: 'ok' });
    const address = 'unix:///nobody/consul.sock';
    await configure(services, {
      clusters: { prod: { system: 'consul', address, backupFolder: './vault' } },
    });
    await until('its backup is known', () => services.store.entries[0]?.backups.length === 1);
    // As when its disk is not mounted after a restart of the machine.
    await rm(backupFolder(), { recursive: true });
    await mkdir(backupFolder());
    await configure(services, { clusters: {} });
    await configure(services, {
      clusters: { prod: { system: 'consul', address, backupFolder: './vault' } },
    });
    await until(
      'it is missed',
      () => services.store.entries[0]?.unknown[0]?.what === 'backupFolder',
    );
  });
  after(async () => {
    tree.dispose();
    await unconfigure(services);
  });

  it('is shown as not mounted, never as "No backup"', async () => {
    const row = () => {
      const [root] = tree.getChildren();
      assert.ok(root);
      return String(tree.getTreeItem(root).description);
    };
    await until('its row says so', () => row().startsWith('Folder not mounted'));
    assert.doesNotMatch(row(), /no backup/i);
  });

  it('is started again only after a warning and a confirmation', async () => {
    const [entry] = services.store.entries;
    assert.ok(entry);
    const no = scriptedUi({ confirm: false });
    await assert.rejects(confirmNewBackupFolder({ ui: no }, entry), { code: 'core.cancelled' });
    assert.match(no.dialogs.join(), /is missing.* not be mounted/);
    assert.equal(await confirmNewBackupFolder({ ui: scriptedUi({ confirm: true }) }, entry), true);
  });

  it('is created for the safety backup of a restore, if the user accepts the offer', async () => {
    const [entry] = services.store.entries;
    assert.ok(entry);
    const plan = { noSafetyBackup: 'The backup folder is missing.' };
    const offer = (answer: string | undefined) => {
      const info = (() => Promise.resolve(answer)) as Services['ui']['info'];
      const ui = { ...scriptedUi({ confirm: true }), info };
      return offerBackupFolder({ machines: services.machines, ui }, entry, plan);
    };
    assert.equal(await offer(undefined), false);
    assert.deepEqual(await readdir(backupFolder()), []);
    assert.equal(await offer('Create New Backup Folder…'), true);
    assert.notDeepEqual(await readdir(backupFolder()), []);
  });
});
