import assert from 'node:assert/strict';
import * as vscode from 'vscode';
import { commands } from '../../../../src/ids';
import type { Services } from '../../../../src/vscode/services';
import type { ClusterEntry } from '../../../../src/vscode/store/clusterStore';
import { ClusterTree } from '../../../../src/vscode/tree/clusterTree';
import type { ClusterTreeNode } from '../../../../src/vscode/tree/nodes';
import { editorUi } from '../../../../src/vscode/ui/ui';
import type { DcosMock } from '../../../mocks/dcos/contract';
import { startDcosMock } from '../../../mocks/dcos/server';
import {
  activatedServices,
  activityLogOf,
  type Answers,
  configure,
  scriptedUi,
  unconfigure,
  until,
} from '../../../support/editor/hostServices';
import { PALETTE_CAPABILITIES } from '../../../../src/vscode/commands/paletteCapabilities';
import { platformPartOf } from '../../../../src/core/backups/backup';

const PASSWORD = 'CB_TEST_DCOS_PASSWORD';
const day = (n: number) => `2026-01-0${n}T02:00:00.000000001Z`;
const auto = (n: number) => `auto-1d-26010${n}020000`;

describe('Prune… for backups on a platform @repeatable', function () {
  this.timeout(120_000);
  let services: Services;
  let tree: ClusterTree;
  let dcos: DcosMock;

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

  beforeEach(async () => {
    dcos = await startDcosMock();
    process.env[PASSWORD] = dcos.admin.password;
    dcos.addBackup('by-hand', { timestamp: day(1) });
    for (const n of [2, 3, 4]) dcos.addBackup(auto(n), { timestamp: day(n) });
  });
  afterEach(async () => {
    services.ui = editorUi;
    await vscode.commands.executeCommand('workbench.action.closeAllEditors');
    await unconfigure(services);
    await dcos.close();
  });

  const policy = { schedules: [{ interval: '1d', count: 1 }], manualCount: 0 };
  const master = (fields: object = { policy }) => ({
    system: 'dcos',
    address: dcos.address,
    user: dcos.admin.user,
    password: { env: PASSWORD },
    backupFolder: './vault',
    ...fields,
  });
  const shop = {
    system: 'upsun',
    token: { env: PASSWORD },
    project: 'p1',
    apiAddress: 'http://127.0.0.1:1',
    authAddress: 'http://127.0.0.1:1',
    policy: { manualCount: 1 },
  };
  const entry = (name = 'prod'): ClusterEntry => {
    const found = services.store.entries.find(({ config }) => config.name === name);
    assert.ok(found, JSON.stringify(services.store.problems));
    return found;
  };
  const offersPrune = (name?: string) => PALETTE_CAPABILITIES.prune(entry(name));
  const prune = async (answers: Answers, name?: string) => {
    const ui = scriptedUi(answers);
    services.ui = ui;
    await vscode.commands.executeCommand(commands.pruneCluster, { entry: entry(name) });
    return ui;
  };
  const nameOf = (node: ClusterTreeNode) =>
    node.kind === 'backup' ? platformPartOf(node.backup)?.name : undefined;
  const there = () => dcos.backups.map(({ id }) => id.slice(0, -37)).sort();
  const deletions = () =>
    dcos.requests.filter(({ path }) => path.includes('/backup/v1/delete')).length;

  it('shows the backups to delete with reasons, deletes only those, and reloads the tree', async () => {
    await configure(services, { clusters: { prod: master() } });
    assert.ok(offersPrune());
    const group = tree
      .getChildren({ kind: 'cluster', entry: entry() })
      .find(({ kind }) => kind === 'backups');
    assert.ok(group);
    const rows = () =>
      tree
        .getChildren(group)
        .flatMap((node) => nameOf(node) ?? [])
        .sort();
    rows();
    await until('all four rows', () => rows().length === 4);

    // Nothing is deleted without confirmation.
    let ui = await prune({ ticks: [undefined], decisions: [undefined] });
    assert.match(
      ui.asked.join('\n'),
      /Delete 2 backups .*platform .*"prod"\?[^]*permanently[^]*2 of 4 backups/,
    );
    assert.equal(deletions(), 0);
    // Unticked backups are kept this time.
    ui = await prune({ ticks: [[auto(2)]], decisions: ['Delete 1 Backup'] });
    assert.match(ui.told.join(), /Deleted 1 backup of cluster "prod"\. \[Show Overview\]$/);
    assert.deepEqual(there(), [auto(3), auto(4), 'by-hand']);
    assert.equal(deletions(), 1);
    await until('the tree', () => rows().join() === [auto(3), auto(4), 'by-hand'].join());
    const [activity] = await activityLogOf(services).list();
    assert.deepEqual(
      [activity?.kind, activity?.state, activity?.scheduled],
      ['prune', 'done', undefined],
    );
  });

  it('shows in each row why a backup is kept or deleted, only while the platform responds', async () => {
    const group = () => {
      const found = tree
        .getChildren({ kind: 'cluster', entry: entry() })
        .find(({ kind }) => kind === 'backups');
      assert.ok(found);
      return found;
    };
    const row = (name: string) => {
      const node = tree.getChildren(group()).find((child) => nameOf(child) === name);
      if (node === undefined) return undefined;
      const { description, tooltip, accessibilityInformation } = tree.getTreeItem(node);
      return {
        row: String(description),
        spoken: accessibilityInformation?.label ?? '',
        shown: (tooltip as vscode.MarkdownString).value,
      };
    };
    const goes = /to be pruned/;
    await configure(services, { clusters: { prod: master() } });
    await until('the row of the oldest', () => row(auto(2)) !== undefined);
    const oldest = row(auto(2));
    assert.match(oldest?.row ?? '', goes);
    assert.match(oldest?.spoken ?? '', goes);
    assert.match(oldest?.shown ?? '', /To be deleted \| the policy keeps only 1 daily backup/);
    for (const [name, why] of [
      [auto(4), /not deleted \| the daily backup of 4 January/],
      ['by-hand', /not deleted \| not made by Cluster Backup/],
    ] as const) {
      const { row: text = '', spoken = '', shown = '' } = row(name) ?? {};
      assert.doesNotMatch(text + spoken + shown, /to be pruned|Deleted at/, name);
      assert.match(shown, why);
    }
    // With the platform unreachable, the last listing may be outdated.
    await dcos.close();
    const isTold = async () => {
      // The refresh may join an earlier request that still succeeded.
      await services.hosted.refresh(entry());
      return services.hosted.of(entry()).error !== undefined;
    };
    await until('that nobody answers', isTold);
    assert.ok(row(auto(2)));
    const { row: text = '', spoken = '', shown = '' } = row(auto(2)) ?? {};
    assert.doesNotMatch(text + spoken + shown, /to be pruned|Deleted at|not deleted/);
    // A policy for the backup folder does not apply to backups on the platform.
    dcos = await startDcosMock();
    process.env[PASSWORD] = dcos.admin.password;
    dcos.addBackup(auto(2), { timestamp: day(2) });
    await configure(services, {
      clusters: { prod: master({ policy: { ...policy, mode: 'export' } }) },
    });
    await until('the row once more', () => row(auto(2)) !== undefined);
    assert.doesNotMatch(row(auto(2))?.shown ?? '', /Deleted at|not deleted/);
  });

  it('shows the whole plan with the name and reason of each backup', async () => {
    await configure(services, { clusters: { prod: master() } });
    await prune({ ticks: [undefined], decisions: ['Show Plan'] });
    const text = () => vscode.window.activeTextEditor?.document.getText() ?? '';
    // If a document of that name was already open, it is updated a moment later.
    await until('the plan', () => text().includes(auto(3)));
    const shown = text();
    assert.match(shown, /deletes 2 of 4 backups: /);
    assert.match(
      shown,
      new RegExp(` DELETE .*the policy keeps only 1 daily backup.*${auto(3)}`, 'm'),
    );
    assert.match(shown, / keep .*not made by Cluster Backup.* \(by-hand\)$/m);
    assert.equal(deletions(), 0);
  });

  it('reports that there is nothing to prune', async () => {
    const kept = { schedules: [{ interval: '1d', count: 9 }] };
    await configure(services, { clusters: { prod: master({ policy: kept }) } });
    const ui = await prune({});
    assert.match(
      ui.told.join(),
      /Nothing to prune: .* "prod" keeps its \d backups?\. \[Show Plan\]/,
    );
  });

  it('is offered next to the platform’s own retention, but not without a policy', async () => {
    await configure(services, { clusters: { shop, prod: master({}) } });
    assert.ok(offersPrune('shop'));
    assert.ok(!offersPrune('prod'));
  });

  it('prunes the backup folder instead if the policy’s mode is export', async () => {
    await configure(services, {
      clusters: { prod: master({ policy: { ...policy, mode: 'export' } }) },
    });
    const ui = await prune({});
    assert.match(ui.told.join(), /Cluster "prod" has no backups to prune/);
    assert.equal(there().length, 4);
  });
});
