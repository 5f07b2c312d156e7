import assert from 'node:assert/strict';
import { copyFile, writeFile, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { ulid } from 'ulid';
import * as vscode from 'vscode';
import { rm } from '../../../../src/host/fs/retryingFs';
import type { Manifest } from '../../../../src/core/model/model';
import { commands } from '../../../../src/ids';
import { THIS_MACHINE } from '../../../../src/runtime/cluster/clusterEntry';
import type { Services } from '../../../../src/vscode/services';
import { timeText } from '../../../../src/text/localTime';
import { ClusterTree } from '../../../../src/vscode/tree/clusterTree';
import { editorUi } from '../../../../src/vscode/ui/ui';
import { removeFolder } from '../../../programs/folders';
import { writeSampleBackup } from '../../../support/editor/folderBackups';
import {
  activatedServices,
  configure,
  scriptedUi,
  unconfigure,
  until,
  workspaceFolder,
} from '../../../support/editor/hostServices';

const HOUR = 3_600_000;
const prod = { system: 'consul', address: 'unix:///nobody/consul.sock', backupFolder: './vault' };

describe('The list of a cluster’s backups in the editor @repeatable', () => {
  let services: Services;
  let tree: ClusterTree;
  const pathOf = (...names: string[]) => join(workspaceFolder(), ...names);
  const write = (hours: number, label: string, folder = 'vault') =>
    writeSampleBackup(pathOf(folder), 'prod', {
      created: new Date(Date.now() - hours * HOUR),
      check: 'ok',
      label,
    });
  const writeManifest = (manifest: Manifest) =>
    writeFile(pathOf('vault', 'prod', `${manifest.file}.manifest.json`), JSON.stringify(manifest));
  const root = () => tree.getChildren()[0] ?? assert.fail();
  const clusterRow = () => tree.getTreeItem(root());
  /** The texts of all rows below the cluster. */
  const rows = () =>
    tree
      .getChildren(root())
      .flatMap((node) => (node.kind === 'backups' ? tree.getChildren(node) : node))
      .map((node) => tree.getTreeItem(node))
      .map(({ label, description }) => `${label as string} | ${String(description)}`)
      .join('\n');

  before(async () => {
    services = await activatedServices();
    const { store, contents, hosted, policyStatus } = services;
    tree = new ClusterTree(store, contents, hosted, policyStatus);
  });
  after(() => tree.dispose());
  afterEach(async () => {
    services.ui = editorUi;
    await unconfigure(services);
    await removeFolder(pathOf('second'));
  });

  it('rests the verdict on the newest complete backup, not on a later safety backup', async () => {
    await write(2, 'nightly');
    await writeManifest({ ...(await write(0, 'before-restore')), origin: { kind: 'safety' } });
    await configure(services, { clusters: { prod } });
    assert.match(clusterRow().accessibilityInformation?.label ?? '', /Restorable · 2 hours old/);
    assert.match(rows(), /^Safety backup \| \d+ \w+ .*\nnightly \| .* · default for restores/m);
  });

  it('tells backups of one minute apart, and ends with what is left to set up', async () => {
    const minute = Math.floor(Date.now() / 60_000) * 60_000 - HOUR;
    for (const seconds of [-60, 5, 40]) {
      const created = new Date(minute + seconds * 1000);
      await writeSampleBackup(pathOf('vault'), 'prod', { created, check: 'ok' });
    }
    await configure(services, { clusters: { prod } });
    assert.match(rows(), /\d\d:\d\d:40 \|.*\n.*\d\d:\d\d:05 \|.*\n[^:]* \d\d:\d\d \|/);
  });

  it('adds an older backup that exists only as a copy', async () => {
    await write(0, 'new');
    const { id } = await write(30, 'old', 'second');
    await configure(services, { copies: ['./second'], clusters: { prod } });
    await until('the copy', () => services.store.findBackup(THIS_MACHINE, id));
    assert.match(rows(), /^new \| .* · default for restores.*\nold \| .*only a copy/m);
  });

  it('shows the backup folder while a location can’t be read, and lists it again on a retry', async () => {
    await write(0, 'new');
    const { store } = services;
    const isLocationUnknown = () =>
      store.entries[0]?.unknown.some(({ what }) => what === 'location');
    const location = join(workspaceFolder(), 'second');
    await rm(location, { recursive: true, force: true });
    await symlink(location, location);
    try {
      await configure(services, { copies: ['./second/'], clusters: { prod } });
      assert.match(clusterRow().accessibilityInformation?.label ?? '', /Restorable · just now/);
      await until('the problem', isLocationUnknown);
    } finally {
      await rm(location);
    }
    const { id } = await write(30, 'old', 'second');
    await vscode.commands.executeCommand(commands.refreshClusters, { entry: store.entries[0] });
    await until('the copy', () => store.findBackup(THIS_MACHINE, id));
    assert.ok(!isLocationUnknown());
  });

  it('shows twins as one backup, which is pinned, labelled and deleted as a whole', async () => {
    const first = await write(1, 'twin');
    const twin = { ...first, id: ulid(), file: 'twin.snap' };
    await copyFile(pathOf('vault', 'prod', first.file), pathOf('vault', 'prod', twin.file));
    await writeManifest(twin);
    await configure(services, { clusters: { prod } });
    const { store } = services;
    const row = () => store.entryOfBackup(THIS_MACHINE, twin.id);
    assert.deepEqual(row().entry.backups, [store.entryOfBackup(THIS_MACHINE, first.id).backup]);

    const ui = (services.ui = scriptedUi({ inputs: ['both'], confirm: true }));
    await vscode.commands.executeCommand(commands.pinBackup, row());
    await vscode.commands.executeCommand(commands.labelBackup, row());
    const marks = () =>
      row().backup.files.map(({ manifest: { pin, label } }) => `${String(pin)} ${String(label)}`);
    await until('both files are marked', () => marks().join() === 'true both,true both');
    await vscode.commands.executeCommand(commands.deleteBackup, row());
    assert.match(ui.asked.join(), /Delete backup "both"/);
    await until('both files are deleted', () => store.entries[0]?.backups.length === 0);
  });

  it('shows an import at the time of its state, or last and without an age', async () => {
    await write(5, 'own');
    // An imported file that is newer than its manifest counts as overwritten.
    const finished = new Date(Date.now() + HOUR).toISOString();
    const origin = { kind: 'adopted' } as const;
    const snapshot = { time: new Date(Date.now() - 9 * HOUR).toISOString() };
    await writeManifest({ ...(await write(0, 'dated')), origin, finished, snapshot });
    await writeManifest({ ...(await write(1, 'sealed')), origin, finished });
    await configure(services, { clusters: { prod } });
    assert.match(rows(), /^own \| .*\ndated \| .*\nsealed \| age not known/m);
    assert.ok(rows().includes(`dated | ${timeText(snapshot.time)}`), rows());
  });
});
