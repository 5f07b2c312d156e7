import assert from 'node:assert/strict';
import { join } from 'node:path';
import * as vscode from 'vscode';
import { commands } from '../../../../src/ids';
import type { Services } from '../../../../src/vscode/services';
import type { ClusterEntry } from '../../../../src/vscode/store/clusterStore';
import { ClusterTree } from '../../../../src/vscode/tree/clusterTree';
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
import { type SampleBackupOptions, writeSampleBackup } from '../../../support/editor/folderBackups';

const HOUR = 3_600_000;
const schedule = { kind: 'schedule', schedule: '1h' } as const;

describe('A policy in the editor @repeatable', () => {
  let services: Services;
  let tree: ClusterTree;
  const backupFolder = () => join(workspaceFolder(), 'vault');
  const ago = (hours: number) => new Date(Date.now() - hours * HOUR);
  const lay = (of: Partial<SampleBackupOptions> & { hours: number }) =>
    writeSampleBackup(backupFolder(), 'prod', { created: ago(of.hours), check: 'ok', ...of });
  // Nothing listens at this address: the status of backups must not depend on the cluster.
  const cluster = (policy?: unknown) => ({
    system: 'consul',
    address: 'unix:///nobody/consul.sock',
    backupFolder: './vault',
    ...(policy === undefined ? {} : { policy }),
  });
  const entry = (): ClusterEntry => {
    const [first] = services.store.entries;
    assert.ok(first);
    return first;
  };
  const text = () => services.statusBar.item.text;
  const tooltip = (item: { tooltip?: unknown }) => (item.tooltip as vscode.MarkdownString).value;
  const row = (id: string) => {
    const backup = entry().backups.find((b) => b.id === id);
    assert.ok(backup);
    return { kind: 'backup', entry: entry(), backup } as const;
  };

  before(async () => {
    services = await activatedServices();
    tree = new ClusterTree(
      services.store,
      services.contents,
      services.hosted,
      services.policyStatus,
    );
  });
  after(() => tree.dispose());
  afterEach(async () => {
    services.ui = editorUi;
    await vscode.commands.executeCommand('workbench.action.closeAllEditors');
    await unconfigure(services);
  });

  describe('The item in the status bar', () => {
    it('is hidden without clusters', async () => {
      await unconfigure(services);
      assert.equal(services.statusBar.shown, false);
    });

    it('shows the worst verdict in its text, and all verdicts in its tooltip and its screen reader label', async () => {
      await lay({ hours: 5, origin: schedule });
      await configure(services, {
        clusters: {
          prod_1: cluster(),
          prod: cluster({ schedules: [{ interval: '1h', count: 3 }] }),
        },
      });
      await until('both are told of', () => text() === '$(error) prod_1: No backup (+1 more)');
      const { item } = services.statusBar;
      assert.equal(
        (item.backgroundColor as vscode.ThemeColor & { id: string }).id,
        'statusBarItem.errorBackground',
      );
      const shown = tooltip(item);
      // The worst cluster comes first, and names are escaped.
      assert.match(
        shown,
        /prod&#95;1 \| No backup[^]*prod \| At risk · backup overdue, schedules off/,
      );
      assert.match(shown, /5 hours ago/);
      assert.match(
        item.accessibilityInformation?.label ?? '',
        /prod: At risk · backup overdue, schedules off.*newest restorable backup 5 hours ago/,
      );
    });

    it('stops showing a missed backup after the next backup', async () => {
      await lay({ hours: 5, origin: schedule });
      const policy = { schedules: [{ interval: '1h', count: 3 }] };
      await configure(services, { clusters: { prod: cluster(policy) } });
      const codes = () => services.policyStatus.of(entry()).lines.map(({ code }) => code);
      await until('it is missed', () => codes().includes('overdue'));
      await lay({ hours: 0, origin: schedule });
      await until('it is well', () => !codes().includes('overdue'));
    });

    it('names the cluster with the worst state, and opens the overview when it is clicked', async () => {
      await lay({ hours: 5, origin: schedule });
      await writeSampleBackup(backupFolder(), 'other', { created: ago(1), check: 'ok' });
      await configure(services, {
        clusters: {
          other: cluster(),
          prod: cluster({ schedules: [{ interval: '1h', count: 3 }] }),
        },
      });
      await until('it is told', () => text().startsWith('$(warning) prod: At risk'));
      assert.equal(services.statusBar.item.command, commands.showOverview);
      // The released command of the status bar leads there too.
      await vscode.commands.executeCommand(commands.showState);
      const tab = () => vscode.window.tabGroups.activeTabGroup.activeTab;
      await until('the overview is open', () => tab()?.label === 'Backup Overview');
      await vscode.commands.executeCommand('workbench.action.closeActiveEditor');
    });
  });

  describe('Pins', () => {
    it('can be set and removed, and protect a backup from the policy', async () => {
      const old = await lay({ hours: 30 });
      await lay({ hours: 1 });
      await configure(services, { clusters: { prod: cluster({ manualCount: 1 }) } });
      const item = () => tree.getTreeItem(row(old.id));
      assert.match(String(item().description), /to be pruned/);
      assert.match(item().contextValue ?? '', /\+unpinned/);

      let ui = scriptedUi({});
      services.ui = ui;
      await vscode.commands.executeCommand(commands.pinBackup, row(old.id));
      assert.match(ui.told.join(), /Pinned .*no policy will delete it\. \[Unpin\]/);
      // The configuration was just written, so it and the list may be reloaded meanwhile.
      await until('its row says so', () => /pinned/.test(String(item().description)));
      assert.match(item().contextValue ?? '', /\+pinned/);
      assert.equal((item().iconPath as vscode.ThemeIcon).id, 'pinned');
      assert.match(tooltip(item()), /Why it is not deleted/);

      ui = scriptedUi({});
      services.ui = ui;
      await vscode.commands.executeCommand(commands.unpinBackup, row(old.id));
      assert.match(ui.told.join(), /Unpinned .*next prune will delete it/);
      await until('it is no more', () => row(old.id).backup.files[0].manifest.pin === undefined);
    });
  });

  describe('Prune…', () => {
    const ids = () => entry().backups.map(({ id }) => id);

    it('shows the backups to delete with reasons, and deletes only those after a confirmation', async () => {
      const a = await lay({ hours: 50, label: 'first' });
      const b = await lay({ hours: 40 });
      const c = await lay({ hours: 1 });
      await configure(services, { clusters: { prod: cluster({ manualCount: 1 }) } });
      // Nothing is deleted without confirmation.
      let ui = scriptedUi({ ticks: [undefined], decisions: [undefined] });
      services.ui = ui;
      await vscode.commands.executeCommand(commands.pruneCluster, { entry: entry() });
      assert.match(ui.asked.join(), /Delete 2 backups of cluster "prod"\?[^]* \(\d.* k?B\)/);
      assert.deepEqual(ids(), [c.id, b.id, a.id]);
      // Unticked backups are kept.
      ui = scriptedUi({ ticks: [['first']], decisions: ['Delete 1 Backup'] });
      services.ui = ui;
      await vscode.commands.executeCommand(commands.pruneCluster, { entry: entry() });
      assert.match(ui.told.join(), /Deleted 1 backup of cluster "prod"/);
      assert.deepEqual(ids(), [c.id, b.id]);
      const [activity] = await activityLogOf(services).list();
      assert.equal(activity?.kind, 'prune');
      assert.equal(activity.scheduled, undefined);
    });

    it('shows the whole plan as a document', async () => {
      await lay({ hours: 50, label: 'first' });
      await lay({ hours: 1 });
      await configure(services, { clusters: { prod: cluster({ manualCount: 1 }) } });
      services.ui = scriptedUi({ ticks: [undefined], decisions: ['Show Plan'] });
      await vscode.commands.executeCommand(commands.pruneCluster, { entry: entry() });
      const shown = vscode.window.activeTextEditor?.document.getText() ?? '';
      assert.match(shown, /1 of 2 backups/);
      assert.match(shown, /DELETE .*first/);
      assert.match(shown, /keep /);
      assert.equal(ids().length, 2);
    });

    it('explains why pruning is paused, and offers the plan', async () => {
      await lay({ hours: 50 });
      await lay({ hours: 49 });
      await lay({ hours: 1, check: 'damaged' });
      await configure(services, { clusters: { prod: cluster({ manualCount: 0 }) } });
      const ui = scriptedUi({});
      services.ui = ui;
      await vscode.commands.executeCommand(commands.pruneCluster, { entry: entry() });
      assert.match(ui.told.join(), /Pruning of cluster "prod" is paused\. \[Show Plan\]/);
      assert.match(ui.details.join(), /damaged/);
      assert.equal(ids().length, 3);
    });
  });

  describe('Rows', () => {
    it('show who made a backup, why it is kept, and that its verification is overdue', async () => {
      const made = await lay({ hours: 48, origin: schedule });
      const policy = {
        schedules: [{ interval: '1h', count: 3 }],
        verify: { every: '1d' },
      };
      await configure(services, { clusters: { prod: cluster(policy) } });
      const item = tree.getTreeItem(row(made.id));
      assert.match(item.label as string, /^Verification overdue: /);
      assert.match(tooltip(item), /Origin \| scheduled; every hour/);
      assert.match(tooltip(item), /not deleted \| /);
      const head = tree.getTreeItem({ kind: 'cluster', entry: entry() });
      assert.match(String(head.description), /^Backup overdue/);
      assert.match(tooltip(head), /Problems \| schedules off, verification overdue/);
      assert.doesNotMatch(tooltip(head), /Next backup/);
    });
  });
});
