import assert from 'node:assert/strict';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as vscode from 'vscode';
import type { Operations } from '../../../../src/runtime/operations';
import { coreErrors } from '../../../../src/core/errors';
import type { BackupFile, ContentsItem, HostedBackup } from '../../../../src/core/model/model';
import type { BackupPlan } from '../../../../src/core/ports';
import { commands } from '../../../../src/ids';
import type { Services } from '../../../../src/vscode/services';
import { ClusterTree } from '../../../../src/vscode/tree/clusterTree';
import type { ClusterTreeNode } from '../../../../src/vscode/tree/nodes';
import { editorUi } from '../../../../src/vscode/ui/ui';
import {
  activatedServices,
  scriptedUi,
  configure,
  unconfigure,
  until,
  workspaceFolder,
} from '../../../support/editor/hostServices';
import { ucpArchive } from '../../../support/snapshots/ucp';
import { itemNode } from '../../../../src/vscode/tree/contentsNodes';
import { platformBackup } from '../../../support/editor/platformBackup';

type Fakes = { [M in keyof Operations]?: (params: Parameters<Operations[M]>[0]) => unknown };

const ready: HostedBackup = {
  id: 'b7e1',
  name: 'nightly.tar',
  state: 'ready',
  stateText: 'SUCCESS',
  created: '2026-05-03T10:00:00Z',
  finished: '2026-05-03T10:05:00Z',
  where: 'manager1:/var/backups',
  fetch: true,
  facts: [],
};
const failed: HostedBackup = {
  ...ready,
  id: 'b7e2',
  name: 'broken.tar',
  created: '2026-05-03T09:00:00Z',
  state: 'failed',
  stateText: 'FAILED',
  error: 'no space left on device',
  fetch: 'It failed.',
};
const calm: BackupPlan = {
  items: [{ severity: 'info', code: 'ucp.keepsRunning', title: 'Nothing is stopped' }],
  on: 'manager1',
};
const stops: BackupPlan = {
  ...calm,
  items: [{ severity: 'warning', code: 'ucp.stops', title: 'UCP stops on manager1' }],
};
const backup = (cluster: string): BackupFile =>
  ({
    manifest: { id: '1', cluster, bytes: 2048, notes: [], encryption: { kind: 'none' } },
    path: '/x',
    state: 'present',
  }) as never;

describe('A UCP or MKE cluster in the editor @repeatable', function () {
  this.timeout(180_000);
  let services: Services;
  let tree: ClusterTree;
  let call: Services['machines']['local']['call'];
  let fakes: Fakes;
  let clusters = 0;
  /** Methods that were called, with the cluster they were called on. */
  let called: { method: string; cluster: string; params: Record<string, unknown> }[];

  before(async () => {
    services = await activatedServices();
    call = services.machines.local.call.bind(services.machines.local);
  });

  beforeEach(async () => {
    called = [];
    fakes = {
      status: () => ({ health: 'healthy', servers: [], warnings: [], version: '3.2.4' }),
      listHosted: () => ({ backups: [ready, failed], warnings: [] }),
      planBackup: () => calm,
      backup: ({ cluster, mode }) =>
        mode === 'api' ? { hosted: ready } : { backup: backup(cluster.connected.name) },
      fetchHosted: ({ cluster }) => backup(cluster.connected.name),
    };
    services.machines.local.call = ((method: keyof Operations, params: never, ...rest: never[]) => {
      const fake = fakes[method] as ((params: unknown) => unknown) | undefined;
      if (fake === undefined) return call(method, params, ...rest);
      const { cluster } = params as { cluster: { connected: { name: string } } };
      called.push({ method, cluster: cluster.connected.name, params });
      return new Promise<never>((resolve) => resolve(fake(params) as never));
    }) as Services['machines']['local']['call'];
    tree = new ClusterTree(
      services.store,
      services.contents,
      services.hosted,
      services.policyStatus,
    );
    await configure(services, {
      clusters: {
        prod: {
          system: 'ucp',
          host: 'unix:///nowhere.sock',
          // Each test uses a new address, so that nothing is cached from the previous one.
          apiAddress: `https://ucp${++clusters}.example.com`,
          backupFolder: './vault',
        },
      },
    });
  });
  afterEach(async () => {
    tree.dispose();
    services.ui = editorUi;
    await vscode.commands.executeCommand('workbench.action.closeAllEditors');
    await unconfigure(services);
    services.machines.local.call = call;
  });

  const entry = (name = 'prod') => {
    const found = services.store.entries.find(({ config }) => config.name === name);
    assert.ok(found, `no cluster ${name}`);
    return found;
  };
  const group = (): ClusterTreeNode => {
    const [cluster] = tree.getChildren().filter(({ kind }) => kind === 'cluster');
    assert.ok(cluster);
    const node = tree.getChildren(cluster).find(({ kind }) => kind === 'backups');
    assert.ok(node, 'no heading for the backups');
    return node;
  };
  const ran = (method: string) =>
    called.filter((one) => one.method === method).map(({ cluster }) => cluster);
  const backUp = async (ui: ReturnType<typeof scriptedUi>): Promise<void> => {
    services.ui = ui;
    await vscode.commands.executeCommand(commands.backUpWithOptions, { entry: entry() });
  };

  describe('with backups on the managers', () => {
    it('loads them when the group is expanded, and shows their state as text', async () => {
      const node = group();
      assert.equal(tree.getTreeItem(node).label, 'Backups');
      tree.getChildren(node);
      await until('the list', () => services.hosted.of(entry()).backups !== undefined);
      const items = tree.getChildren(node).map((child) => tree.getTreeItem(child));
      assert.deepEqual(
        items.map(({ label }) => label),
        ['nightly.tar', 'Failed: broken.tar'],
      );
      const [good, bad] = items;
      assert.match(String(good?.description), /^on the managers · \d.* · default for restores/);
      assert.equal(good?.contextValue, 'backup+fetch+platform+restorable+unpinned');
      assert.equal(bad?.contextValue, 'backup+platform');
      assert.match((bad.tooltip as vscode.MarkdownString).value, /no space left on device/);
      assert.match(bad.accessibilityInformation?.label ?? '', /^Failed: Backup broken\.tar/);
      assert.match(String(tree.getTreeItem(node).description), /^2 · 1 failed$/);
    });

    it('shows an error row if listing fails, and a note in the tooltip if no address is configured', async () => {
      fakes.listHosted = () => Promise.reject(coreErrors.unexpected({ message: 'It broke.' }));
      const node = group();
      tree.getChildren(node);
      await services.hosted.reload(entry());
      assert.equal(tree.getChildren(node)[0]?.kind, 'error');
      fakes.listHosted = () => Promise.reject(coreErrors.unsupported({ message: 'No address.' }));
      await vscode.commands.executeCommand(commands.refreshClusters, { entry: entry() });
      await until('the words', () => tree.getChildren(node)[0]?.kind !== 'error');
      assert.match((tree.getTreeItem(node).tooltip as vscode.MarkdownString).value, /No address/);
    });

    it('downloads a backup to the backup folder, and refuses a failed one with the reason', async () => {
      const ui = scriptedUi({ inputs: ['from-manager'] });
      services.ui = ui;
      await vscode.commands.executeCommand(commands.fetchHosted, {
        entry: entry(),
        backup: platformBackup(ready),
      });
      assert.match(ui.told.join(), /nightly\.tar to the backup folder of prod \(2\.05 kB\)/);
      const [run] = called.filter((c) => c.method === 'fetchHosted');
      assert.equal(run?.params['id'], 'b7e1');
      assert.equal(run.params['label'], 'from-manager');

      const no = scriptedUi({});
      services.ui = no;
      await vscode.commands.executeCommand(commands.fetchHosted, {
        entry: entry(),
        backup: platformBackup(failed),
      });
      assert.match(no.details.join(), /It failed\..*editor\.notFetchable/);
      assert.equal(ran('fetchHosted').length, 1);
    });

    it('asks for a passphrase if the cluster’s passphrase does not open the download', async () => {
      fakes.fetchHosted = ({ cluster, decryption }) => {
        if (decryption?.passphrase === 'of the product') return backup(cluster.connected.name);
        throw coreErrors.needsPassphrase({ message: 'Encrypted.' });
      };
      const ui = scriptedUi({ inputs: ['', 'of the product'] });
      services.ui = ui;
      await vscode.commands.executeCommand(commands.fetchHosted, {
        entry: entry(),
        backup: platformBackup(ready),
      });
      assert.match(ui.told.join(), /Downloaded nightly\.tar/);
      assert.equal(ran('fetchHosted').length, 2);
    });

    it('copies the ID of a backup from the palette', async () => {
      services.ui = scriptedUi({ picks: ['prod', 'broken.tar'] });
      await vscode.commands.executeCommand(commands.copyHostedId);
      assert.equal(await vscode.env.clipboard.readText(), 'b7e2');
    });
  });

  describe('when it is backed up', () => {
    it('starts without a confirmation if there are no warnings, and then offers a swarm backup', async () => {
      const ui = scriptedUi({ picks: ['Back Up Now'] });
      await backUp(ui);
      assert.deepEqual(ran('backup'), ['prod']);
      assert.match(ui.told.join(), /Backed up prod .* \[Open\] \[Back Up the Swarm Too\]/);
    });

    it('shows warnings first, and makes no backup if the user declines', async () => {
      fakes.planBackup = () => stops;
      const ui = scriptedUi({ picks: ['Back Up Now'], decisions: [undefined] });
      await backUp(ui);
      assert.deepEqual(ran('backup'), []);
      assert.match(ui.asked.join(), /Back Up prod\?\nUCP stops on manager1\./);
      const again = scriptedUi({ picks: ['Back Up Now'], decisions: ['Back Up'] });
      await backUp(again);
      assert.deepEqual(ran('backup'), ['prod']);
      assert.doesNotMatch(again.told.join(), /\[Back Up the Swarm Too\]/, 'it was offered before');
    });

    it('reports a blocker, and makes no backup', async () => {
      const busy = { severity: 'blocker', code: 'ucp.busy', title: 'Another one runs' } as const;
      fakes.planBackup = () => ({ items: [busy] });
      const ui = scriptedUi({ picks: ['Back Up Now'] });
      await backUp(ui);
      assert.deepEqual(ran('backup'), []);
      assert.match(ui.details.join(), /Another one runs\..*editor\.backupBlocked/);
    });

    it('lets the user select a manager, and plans again for that manager', async () => {
      const candidates = [
        { name: 'manager1', description: 'healthy, not the leader' },
        { name: 'manager2', description: 'leader' },
      ];
      fakes.planBackup = ({ on = 'manager1' }) => ({ ...calm, on, candidates });
      await backUp(scriptedUi({ picks: ['Back Up Now'] }));
      await backUp(scriptedUi({ picks: ['Manager', /^manager2$/, 'Back Up Now'] }));
      const on = (method: string) =>
        called.filter((c) => c.method === method).map(({ params }) => params['on']);
      assert.deepEqual(on('backup'), ['manager1', 'manager2']);
      assert.deepEqual(on('planBackup'), [undefined, undefined, 'manager2']);
    });

    it('uses the manager whose row the command was started on', async () => {
      const item: ContentsItem = {
        id: 'manager/manager2',
        kind: 'manager',
        name: 'manager2',
        state: 'good',
        facts: [],
      };
      const node = itemNode(entry(), 'managers', item);
      assert.match(tree.getTreeItem(node).contextValue ?? '', /^item\+(.*\+)?takesBackup(\+|$)/);
      services.ui = scriptedUi({ picks: ['Back Up Now'] });
      await vscode.commands.executeCommand(commands.backUpHere, node);
      const [run] = called.filter((c) => c.method === 'backup');
      assert.equal(run?.params['on'], 'manager2');
      assert.equal(run.params['mode'], 'container');
    });

    it('leaves an API backup on the manager, and offers to download it', async () => {
      const ui = scriptedUi({
        picks: ['Mode', 'HTTP API', 'Back Up Now'],
        inputs: [''],
        presses: ['Download to Backup Folder'],
      });
      await backUp(ui);
      const [run] = called.filter((c) => c.method === 'backup');
      assert.equal(run?.params['mode'], 'api');
      assert.match(ui.details[0] ?? '', /not in the backup folder\..*manager1:\/var\/backups/);
      await until('the fetch', () => ran('fetchHosted').length === 1);
    });
  });

  describe('when its swarm is backed up too', () => {
    const both = { picks: ['Back Up Now'], decisions: ['Back Up the Swarm Too'] };
    beforeEach(() => {
      fakes.planBackup = () => stops;
    });

    it('adds the swarm to the configuration if needed, and backs it up first', async () => {
      const ui = scriptedUi({
        ...both,
        picks: ['Label', 'Back Up Now'],
        inputs: ['weekly', 'prod-swarm'],
      });
      await backUp(ui);
      assert.deepEqual(ran('backup'), ['prod-swarm', 'prod']);
      const file = join(workspaceFolder(), 'cluster-backup.jsonc');
      const text = JSON.parse(await readFile(file, 'utf8')) as {
        clusters: Record<string, unknown>;
      };
      assert.deepEqual(text.clusters['prod-swarm'], {
        system: 'swarm',
        host: 'unix:///nowhere.sock',
        backupFolder: './vault',
      });
      assert.deepEqual(
        called.filter((c) => c.method === 'backup').map(({ params }) => params['label']),
        ['weekly', 'weekly'],
      );
      // The second time, the swarm's entry already exists.
      await backUp(scriptedUi(both));
      assert.deepEqual(ran('backup').slice(2), ['prod-swarm', 'prod']);
    });

    it('backs up nothing if the user enters no name for the swarm', async () => {
      await backUp(scriptedUi({ ...both, inputs: [undefined] }));
      assert.deepEqual(ran('backup'), []);
    });

    it('is still backed up if the swarm backup fails, and reports the failure', async () => {
      fakes.backup = ({ cluster: { connected } }) => {
        if (connected.system === 'swarm') throw coreErrors.unexpected({ message: 'No quorum.' });
        return { backup: backup(connected.name) };
      };
      const ui = scriptedUi({ ...both, inputs: ['prod-swarm'] });
      await backUp(ui);
      assert.deepEqual(ran('backup'), ['prod-swarm', 'prod']);
      assert.match(ui.told.join(), /No quorum\./);
      assert.match(ui.told.join(), /Backed up prod/);
    });

    it('starts the swarm backup from the notification', async () => {
      fakes.planBackup = () => calm;
      const presses = ['Back Up the Swarm Too'];
      await backUp(scriptedUi({ picks: ['Back Up Now'], inputs: ['prod-swarm'], presses }));
      await until('the swarm’s backup', () => ran('backup').length === 2);
      assert.deepEqual(ran('backup'), ['prod', 'prod-swarm']);
    });
  });

  it('opens a .ucp.tar file in the UCP editor', async () => {
    const path = join(workspaceFolder(), 'taken.ucp.tar');
    await writeFile(path, await ucpArchive());
    await vscode.commands.executeCommand('vscode.open', vscode.Uri.file(path));
    await until('the editor', () => {
      const input = vscode.window.tabGroups.activeTabGroup.activeTab?.input;
      return (
        input instanceof vscode.TabInputCustom && input.viewType === 'clusterBackup.ucpArchive'
      );
    });
    await rm(path);
  });
});
