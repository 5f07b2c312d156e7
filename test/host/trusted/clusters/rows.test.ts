import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import * as vscode from 'vscode';
import { recordRunner } from '../../../../src/backupFolder/runners';
import { secretNeeds } from '../../../../src/core/config/secretNeeds';
import { commands, settings } from '../../../../src/ids';
import type { Services } from '../../../../src/vscode/services';
import type { ClusterEntry } from '../../../../src/vscode/store/clusterStore';
import { createDropController } from '../../../../src/vscode/import/dropController';
import { editorUi } from '../../../../src/vscode/ui/ui';
import {
  activatedServices,
  scriptedUi,
  configure,
  unconfigure,
  until,
  workspaceFolder,
  activityLogOf,
} from '../../../support/editor/hostServices';
import { sampleSnapshot, writeSampleBackup } from '../../../support/editor/folderBackups';

const HOUR = 3_600_000;
const nobody = { system: 'consul', address: 'unix:///nobody/consul.sock', backupFolder: './vault' };

describe('Rows of the Clusters view @repeatable', () => {
  let services: Services;
  const file = () => join(workspaceFolder(), 'cluster-backup.jsonc');
  const lay = (hours: number, cluster = 'prod') =>
    writeSampleBackup(join(workspaceFolder(), 'vault'), cluster, {
      created: new Date(Date.now() - hours * HOUR),
    });
  const entry = (name = 'prod'): ClusterEntry => {
    const found = services.store.entries.find(({ config }) => config.name === name);
    assert.ok(found);
    return found;
  };
  const rows = (name?: string) =>
    entry(name).backups.map((backup) => ({ kind: 'backup', entry: entry(name), backup }) as const);

  before(async () => {
    services = await activatedServices();
  });
  afterEach(async () => {
    services.ui = editorUi;
    await unconfigure(services);
  });

  it('are deleted together, after one question that names them', async () => {
    for (const hours of [1, 2, 3]) await lay(hours);
    await configure(services, { clusters: { prod: nobody } });
    const [newest, older, oldest] = rows();
    const ui = scriptedUi({ confirm: true });
    services.ui = ui;
    await vscode.commands.executeCommand(commands.deleteBackup, older, [older, oldest]);
    assert.deepEqual(ui.asked, ['Delete 2 backups?']);
    assert.deepEqual(
      rows().map(({ backup }) => backup.id),
      [newest?.backup.id],
    );
  });

  it('are verified together, and each damaged backup is reported', async () => {
    for (const hours of [1, 2]) await lay(hours);
    await configure(services, { clusters: { prod: nobody } });
    const ui = scriptedUi({});
    services.ui = ui;
    const all = rows();
    await vscode.commands.executeCommand(commands.verifyBackup, all[0], all);
    assert.equal(ui.told.filter((text) => text.includes('is damaged')).length, 2, ui.told.join());
  });

  it('can be removed from the configuration, and Undo restores the file exactly', async () => {
    await lay(1);
    const cluster = JSON.stringify(nobody);
    const text = `{\n  // Ask first.\n  "clusters": {\n    "prod": ${cluster}, // the old one\n    /* new */\n    "test": ${cluster}\n  }\n}\n`;
    await writeFile(file(), text);
    await services.store.reload();
    const ui = scriptedUi({ confirm: true, presses: ['Undo'] });
    services.ui = ui;
    let removed = '';
    const watched = services.store.onDidChange(() => {
      if (services.store.entries.length === 1)
        removed ||= services.store.entries[0]?.config.name ?? '';
    });
    await vscode.commands.executeCommand(commands.removeCluster, { entry: entry() });
    assert.match(ui.asked.join(), /Remove cluster "prod" from the configuration\?/);
    await until('it is back', () => services.store.entries.length === 2);
    watched.dispose();
    assert.equal(removed, 'test');
    assert.equal(await readFile(file(), 'utf8'), text);
    await until('its backup is listed again', () => rows().length === 1);
  });

  it('import a dropped file into the backup folder, but not a file of another cluster type', async () => {
    await configure(services, { clusters: { prod: nobody } });
    const drop = async (name: string) => {
      const uri = vscode.Uri.file(join(workspaceFolder(), name));
      await writeFile(uri.fsPath, await sampleSnapshot('of somebody', false));
      const data = new vscode.DataTransfer();
      data.set('text/uri-list', new vscode.DataTransferItem(uri.toString()));
      const { token } = new vscode.CancellationTokenSource();
      const target = { kind: 'cluster', entry: entry() } as const;
      await createDropController(() => services).handleDrop?.(target, data, token);
    };
    let ui = scriptedUi({ picks: ['Import into Backup Folder'] });
    services.ui = ui;
    await drop('from a friend.snap');
    assert.match(ui.told.join(), /Imported from a friend\.snap into prod, but it is damaged/);
    assert.deepEqual(
      rows().map(({ backup }) => backup.files[0].manifest.file),
      ['from a friend.snap'],
    );
    ui = scriptedUi({});
    services.ui = ui;
    await drop('shop.swarm.tar');
    assert.match(ui.told.join(), /not a backup .*"prod" \(HashiCorp Consul\)/);
  });

  it('match the Activity view, which shows only the clusters of this window', async () => {
    await configure(services, { clusters: { prod: nobody } });
    for (const cluster of ['prod', 'of-another-workspace']) {
      const writer = await activityLogOf(services).start({ kind: 'verify', cluster, by: 'test' });
      await writer.finish({ state: 'done' });
    }
    await services.store.refreshBackups();
    const shown = services.activities.list();
    const names = new Set(shown.map(({ cluster }) => cluster));
    assert.deepEqual([...names], ['prod']);
    // Another folder may have a cluster of that name.
    for (const from of ['/srv/blog', workspaceFolder()]) {
      const activity = { kind: 'verify', cluster: 'prod', by: 'test', from } as const;
      await (await activityLogOf(services).start(activity)).finish({ state: 'done' });
    }
    await services.store.refreshBackups();
    const rows = services.activities.getChildren().slice(0, 2);
    assert.deepEqual(rows.map((row) => services.activities.getTreeItem(row).label).sort(), [
      'Verify prod',
      'Verify prod in blog',
    ]);
  });

  it('show a stopped agent, and its return, without a new listing', async () => {
    const folder = join(workspaceFolder(), 'vault', 'served');
    await writeSampleBackup(dirname(folder), 'served', { created: new Date(), check: 'ok' });
    await recordRunner(folder, 'agent', new Date(Date.now() - HOUR));
    const policy = { schedules: [{ interval: '1d', count: 3 }] };
    await configure(services, { clusters: { served: { ...nobody, policy } } });
    const verdict = () => services.policyStatus.of(entry('served')).verdict;
    await until('it is at risk', () => verdict()?.reasons[0]?.code === 'notRunning');
    await recordRunner(folder, 'agent', new Date());
    await services.store.refreshHealth();
    await until('it is restorable', () => verdict()?.state === 'restorable');
  });

  it('show a stored passphrase that does not open the newest backup, or is lost', async () => {
    const passphrase = 'the right passphrase';
    const sample = { created: new Date(), check: 'ok', passphrase } as const;
    await writeSampleBackup(join(workspaceFolder(), 'vault'), 'locked', sample);
    const encryption = { passphrase: { secret: `locked-${Date.now()}` } };
    await configure(services, { clusters: { locked: { ...nobody, encryption } } });
    const [need = assert.fail()] = secretNeeds(entry('locked').config, entry('locked').definition);
    const store = (value: string) =>
      services.machines.local.secrets.store(need, value, () => undefined);
    const shows = async (label: string | undefined) => {
      await services.store.refreshHealth();
      const reason = () => services.policyStatus.of(entry('locked')).verdict?.reasons[0];
      await until(label ?? 'it opens', () => reason()?.label === label);
    };
    const { secrets } = services.context;
    const keys = new Set<string>();
    const listener = secrets.onDidChange(({ key }) => keys.add(key));
    await store('a mistyped passphrase');
    await shows('wrong passphrase');
    await store(passphrase);
    await shows(undefined);
    listener.dispose();
    for (const key of keys) await secrets.delete(key);
    await shows('passphrase lost');
  });

  it('show that schedules are not running, until this editor runs them', async () => {
    const policy = { schedules: [{ interval: '1h', count: 3 }] };
    // Its own name, because a failed run stays in the activity log that all tests share.
    await configure(services, { clusters: { idle: { ...nobody, policy } } });
    const codes = () => services.policyStatus.of(entry('idle')).lines.map(({ code }) => code);
    await until('it is said', () => codes().includes('notRunning'));
    assert.match(services.statusBar.item.text, /idle: No backup/);
    const { Global } = vscode.ConfigurationTarget;
    try {
      await vscode.workspace.getConfiguration().update(settings.runSchedules, true, Global);
      await until(
        'they run',
        () => services.schedules.isRunning && !codes().includes('notRunning'),
      );
    } finally {
      await vscode.workspace.getConfiguration().update(settings.runSchedules, undefined, Global);
    }
    await until('they have ended', () => !services.schedules.isRunning);
  });
});
