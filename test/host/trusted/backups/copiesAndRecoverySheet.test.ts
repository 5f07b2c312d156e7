import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile, readdir, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as vscode from 'vscode';
import { backupsOf } from '../../../../src/core/backups/backup';
import { dismiss } from '../../../../src/vscode/ui/dismissal';
import { type RunningConsul, startConsul } from '../../../programs/consul/server';
import { removeFolder } from '../../../programs/folders';
import type { Services } from '../../../../src/vscode/services';
import { handlePlanRequest, shownPlanOf } from '../../../../src/vscode/restore/restorePlanPanel';
import { restoreBackup } from '../../../../src/vscode/restore/restoreBackup';
import { editorUi } from '../../../../src/vscode/ui/ui';
import { commands } from '../../../../src/ids';
import {
  activatedServices,
  scriptedUi,
  configure,
  unconfigure,
  until,
  workspaceFolder,
} from '../../../support/editor/hostServices';
import { clusterItem } from '../../../../src/vscode/tree/clusterItem';

describe('The backup commands in the editor @repeatable', function () {
  this.timeout(120_000);
  let services: Services;
  let consul: RunningConsul;
  const elsewhere = () => join(workspaceFolder(), 'elsewhere');

  before(async () => {
    services = await activatedServices();
    consul = await startConsul();
    const prod = { system: 'consul', address: consul.address, backupFolder: './vault' };
    await configure(services, { copies: ['./elsewhere'], clusters: { prod } });
  });
  after(async () => {
    services.ui = editorUi;
    await unconfigure(services);
    await consul.stop();
    await removeFolder(elsewhere());
  });

  it('copy a manual backup, and record the copy', async () => {
    services.ui = scriptedUi({ picks: ['Back Up Now'] });
    const [entry] = services.store.entries;
    await vscode.commands.executeCommand(commands.backUpWithOptions, { entry });
    await until(
      'the copy',
      () => services.store.entries[0]?.backups[0]?.files[0].manifest.copies?.length === 1,
    );
    const names = await readdir(join(elsewhere(), 'prod'));
    assert.equal(names.filter((name) => name.endsWith('.snap')).length, 1);
  });

  it('show and verify the copies while the backup folder is missing', async () => {
    const backupFolder = join(workspaceFolder(), 'vault');
    await rename(backupFolder, `${backupFolder}-gone`);
    try {
      await services.store.refreshBackups();
      const entry = () => services.store.entries[0];
      await until('the copies', () => entry()?.backups[0]?.files[0].location === elsewhere());
      assert.equal(entry()?.backups.length, 1);
      const ui = scriptedUi({});
      services.ui = ui;
      const [backup] = entry()?.backups ?? [];
      await vscode.commands.executeCommand(commands.verifyBackup, { entry: entry(), backup });
      assert.match(ui.told.join(), /intact/i);
    } finally {
      await removeFolder(backupFolder);
      await rename(`${backupFolder}-gone`, backupFolder);
      await services.store.refreshBackups();
    }
    assert.equal(services.store.entries[0]?.backups[0]?.copyOnly, undefined);
  });

  it('refill a lost backup folder from the copies, after a confirmation', async () => {
    const entry = () => services.store.entries[0];
    const backupFolder = join(workspaceFolder(), 'vault');
    await until('the end of the copy', () => !services.activities.isBusy);
    await removeFolder(backupFolder);
    const refill = async (confirm: boolean) => {
      const ui = (services.ui = scriptedUi({ confirm }));
      await vscode.commands.executeCommand(commands.refillFolder, { entry: entry() });
      return ui;
    };
    const declined = await refill(false);
    assert.match(declined.dialogs.join(), /^Download 1 backup of "prod" .*\nA new backup folder/);
    assert.ok(!existsSync(join(backupFolder, 'prod')));

    // The alert about the loss can arrive at any time before the download ends.
    const results = (await refill(true)).told.filter((text) => !text.includes('backup vanished'));
    assert.deepEqual(results, ['Downloaded 1 backup of prod. [Show Overview]']);
    const names = await readdir(join(backupFolder, 'prod'));
    assert.equal(names.filter((name) => name.endsWith('.snap')).length, 1);
    const rows = services.activities.getChildren();
    const labels = rows.map((row) => services.activities.getTreeItem(row).label);
    assert.ok(labels.includes('Replace from copies in prod'));
    assert.match(
      (await refill(true)).told.join(),
      /^No lost or damaged backup of prod has an intact copy\./,
    );

    const file = names.find((name) => name.endsWith('.snap')) ?? '';
    await writeFile(join(backupFolder, 'prod', file), 'damaged');
    const backup = entry()?.backups[0];
    await vscode.commands.executeCommand(commands.verifyBackup, { entry: entry(), backup });
    const { dialogs, told } = await refill(true);
    assert.match(dialogs.join(), /^Replace 1 damaged backup[^]*The cluster is not changed\./);
    assert.match(told.join(), /Replaced and verified 1 damaged backup of prod\./);
  });

  it('rehearse the newest backup of a cluster, or a selected backup', async () => {
    const call = services.machines.local.call.bind(services.machines.local);
    const asked: unknown[] = [];
    services.machines.local.call = ((
      method: string,
      params: { source: unknown },
      ...rest: never[]
    ) => {
      if (method !== 'rehearse') return call(method as never, params as never, ...rest);
      asked.push(params.source);
      return Promise.resolve({ at: '', by: '', result: 'ok', seconds: 90 });
    }) as typeof call;
    try {
      const [entry] = services.store.entries;
      const [newest] = entry?.backups ?? [];
      assert.ok(entry && newest);
      const source = {
        kind: 'backup',
        backupFolder: entry.config.backupFolder,
        id: newest.id,
        cluster: 'prod',
        locations: [elsewhere()],
      };
      for (const [argument, picks] of [
        [{ entry }, []],
        [undefined, ['prod', /./]],
      ] as const) {
        const ui = scriptedUi({ picks: [...picks] });
        services.ui = ui;
        await vscode.commands.executeCommand(commands.rehearseRestore, argument);
        assert.match(ui.told.join(), /can be restored.*rehearsal .*\b1 minute/);
      }
      assert.deepEqual(asked, [source, source]);
    } finally {
      services.machines.local.call = call;
    }
  });

  it('copy the safety backup of a restore', async () => {
    services.ui = scriptedUi({ confirm: true });
    const [entry] = services.store.entries;
    const [backup] = entry?.backups ?? [];
    assert.ok(entry && backup);
    const done = restoreBackup(services, { entry, backup }, { dryRun: false });
    await until('the plan', () => shownPlanOf('prod')?.state === 'planned');
    handlePlanRequest('prod', { type: 'restore', edit: 0 });
    await done;
    handlePlanRequest('prod', { type: 'close' });
    await until('the copy', () =>
      services.store.entries[0]?.backups.some(
        ({ files: [{ manifest }] }) =>
          manifest.origin.kind === 'safety' && manifest.copies?.length === 1,
      ),
    );
  });

  it('save a recovery sheet with the commands that restore each cluster', async () => {
    const file = vscode.Uri.file(join(elsewhere(), 'sheet.md'));
    services.ui = { ...scriptedUi({}), saveFile: () => Promise.resolve(file) };
    await vscode.commands.executeCommand(commands.saveRecoverySheet);
    const text = await readFile(file.fsPath, 'utf8');
    assert.match(text, /## What you need[\s\S]*## prod[\s\S]*consul snapshot restore/);
    await vscode.commands.executeCommand('workbench.action.closeAllEditors');
  });

  it('show the newest rehearsal in the tooltip of the cluster', () => {
    const [entry] = services.store.entries;
    const backup = entry?.backups[0];
    assert.ok(entry && backup);
    const shown = (of: typeof entry) => {
      const { description, tooltip } = clusterItem({ kind: 'cluster', entry: of }, new Date(), {
        lines: [],
      });
      assert.ok(tooltip instanceof vscode.MarkdownString);
      return `${String(description)} ${tooltip.value}`;
    };
    const backups = [1, 2]
      .map((day) => {
        const drill = {
          at: `2026-01-0${day}T00:00:00Z`,
          by: '',
          result: 'ok' as const,
          seconds: day * 60,
        };
        const [file] = backup.files;
        return backupsOf([{ ...file, manifest: { ...file.manifest, drill } }]);
      })
      .flat();
    assert.match(shown(entry), /Rehearsal.*none yet/);
    assert.match(shown({ ...entry, backups }), /Rehearsal \| succeeded .*, took 2 minutes/);
    const definition = { ...entry.definition };
    delete definition.loadRehearsal;
    assert.doesNotMatch(shown({ ...entry, definition }), /Rehearsal/);
  });

  it('use a passphrase that opens no backup only after a confirmation', async () => {
    const encryption = { passphrase: { env: 'CLUSTER_BACKUP_SECRET_TYPO' } };
    const typo = { system: 'consul', address: consul.address, backupFolder: './vault', encryption };
    const backUp = async (passphrase: string, answer?: string) => {
      process.env['CLUSTER_BACKUP_SECRET_TYPO'] = passphrase;
      const ui = scriptedUi({ picks: ['Back Up Now'] });
      services.ui = {
        ...ui,
        decide: ({ buttons }) => Promise.resolve(buttons[0] ?? assert.fail()),
        confirm: async ({ accept }) => (accept === answer ? undefined : dismiss()),
      };
      await vscode.commands.executeCommand(commands.backUpWithOptions, {
        entry: services.store.entries[0],
      });
      return ui.told.join();
    };
    await configure(services, { clusters: { typo } });
    try {
      assert.match(await backUp('the passphrase'), /Backed up typo/);
      assert.match(await backUp('teh passphrase'), /does not open the newest encrypted backup/);
      assert.match(await backUp('a new passphrase', 'Use as New Passphrase'), /Backed up typo/);
    } finally {
      delete process.env['CLUSTER_BACKUP_SECRET_TYPO'];
    }
  });
});
