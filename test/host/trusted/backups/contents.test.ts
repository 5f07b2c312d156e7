import assert from 'node:assert/strict';
import * as vscode from 'vscode';
import { THIS_MACHINE } from '../../../../src/runtime/cluster/clusterEntry';
import { type RunningConsul, startConsul } from '../../../programs/consul/server';
import { showObjectActions } from '../../../../src/vscode/contents/browseContents';
import { compareBackup } from '../../../../src/vscode/contents/compareBackups';
import { openObject } from '../../../../src/vscode/documents/objectDocuments';
import { showHistory } from '../../../../src/vscode/history/showHistory';
import { undoChanges } from '../../../../src/vscode/restore/undoChanges';
import { restoreBackup } from '../../../../src/vscode/restore/restoreBackup';
import { restoreFile } from '../../../../src/vscode/restore/restoreFile';
import { freePort } from '../../../programs/ports';
import { BackupDocument } from '../../../../src/vscode/contents/backupDocument';
import {
  restorableObjects,
  undoableChanges,
} from '../../../../src/vscode/documents/comparisonTabs';
import { restoreThis } from '../../../../src/vscode/restore/restoreThis';
import {
  handlePlanRequest,
  pageKey,
  shownPlanOf,
} from '../../../../src/vscode/restore/restorePlanPanel';
import type { Services } from '../../../../src/vscode/services';
import { activityTitle } from '../../../../src/vscode/activity/activityRows';
import { ClusterTree } from '../../../../src/vscode/tree/clusterTree';
import { definitionUri } from '../../../../src/vscode/documents/definitionUris';
import { editorUi } from '../../../../src/vscode/ui/ui';
import { commands } from '../../../../src/ids';
import {
  activatedServices,
  type Answers,
  configure,
  scriptedUi,
  unconfigure,
  until,
} from '../../../support/editor/hostServices';
import { overwrite, runPlan } from '../../../support/editor/planRequests';

describe('Browsing a backup @repeatable', function () {
  this.timeout(120_000);
  let services: Services;
  let consul: RunningConsul;
  const put = (key: string, body: string) => consul.request('PUT', `/v1/kv/${key}`, { body });

  before(async () => {
    services = await activatedServices();
    consul = await startConsul();
    // Otherwise the node could count as a change after the first backup.
    await consul.waitForOwnNode();
    await put('app/config', '{"a":1}');
    await put('app/old', 'gone soon');
    const prod = { system: 'consul', address: consul.address, backupFolder: './vault' };
    await configure(services, { clusters: { prod } });
    services.ui = scriptedUi({ picks: ['Label', 'Back Up Now'], inputs: ['before'] });
    await vscode.commands.executeCommand(commands.backUpWithOptions, { entry: entry() });
    await put('app/config', '{"a":2}');
    await consul.request('DELETE', '/v1/kv/app/old');
    await put('app/new', 'x');
  });
  after(async () => {
    await unconfigure(services);
    await consul.stop();
  });
  afterEach(async () => {
    services.ui = editorUi;
    await vscode.commands.executeCommand('workbench.action.closeAllEditors');
  });

  const entry = () => {
    const [found] = services.store.entries;
    assert.ok(found);
    return found;
  };
  const argument = () => ({ entry: entry(), backup: entry().backups.at(-1) });
  /** Opens the backup's document while the callback runs. */
  const withDocument = async (
    run: (document: BackupDocument) => Promise<unknown>,
  ): Promise<void> => {
    const path = entry().backups.at(-1)?.files[0].path ?? '';
    const document = new BackupDocument(vscode.Uri.file(path), services, 'clusterBackup.snapshot');
    await document.read();
    try {
      await run(document);
    } finally {
      document.dispose();
    }
  };
  /** Chooses an action for an object or folder of the backup. */
  const choose = (path: string, ...picks: NonNullable<Answers['picks']>) =>
    withDocument((document) => {
      services.ui = scriptedUi({ picks, confirm: true });
      const thing = { path, isFolder: path.endsWith('/') };
      return showObjectActions(services, document, thing);
    });
  /** Opens the diff of a change from the history of an object. */
  const openChange = async (path: string, change: string) => {
    const panel = await showHistory(services, { entry: entry(), path });
    const version = panel?.shown.versions?.find((one) => one.change === change);
    await panel?.receive({ type: 'openDiff', on: version?.id });
  };

  it('opens the backup page', async () => {
    await vscode.commands.executeCommand(commands.openBackup, argument());
    const input = vscode.window.tabGroups.activeTabGroup.activeTab?.input;
    assert.ok(input instanceof vscode.TabInputCustom);
    assert.match(input.uri.path, /^\/prod · /);
  });

  it('shows a JSON value as formatted text', async () => {
    await withDocument((document) => openObject(services, document, 'kv/app/config'));
    const document = vscode.window.activeTextEditor?.document;
    assert.equal(document?.getText(), '{\n  "a": 1\n}');
    assert.equal(document.languageId, 'json');
  });

  it('compares an object with the current cluster', async () => {
    await choose('kv/app/old', 'Compare with Current Cluster');
    const input = vscode.window.tabGroups.activeTabGroup.activeTab?.input;
    assert.ok(input instanceof vscode.TabInputTextDiff);
    assert.match(input.modified.path, /not in prod now/);
  });

  it('asks which object to compare if VS Code omits the row of the menu', async () => {
    const ui = scriptedUi({ picks: ['prod', 'app/config', 'before'] });
    services.ui = ui;
    await vscode.commands.executeCommand(commands.compareDefinition, undefined);
    assert.deepEqual(ui.told, []);
    const tab = vscode.window.tabGroups.activeTabGroup.activeTab;
    assert.match(tab?.label ?? '', /^kv\/app\/config: .*before ↔ prod now$/);
  });

  it('shows which objects have changed since the backup', async () => {
    const ui = scriptedUi({ picks: ['prod now'] });
    services.ui = ui;
    await compareBackup(services, argument() as never);
    await until(
      'the changes',
      () => vscode.window.tabGroups.activeTabGroup.activeTab !== undefined,
    );
    const tab = vscode.window.tabGroups.activeTabGroup.activeTab;
    assert.match(
      tab?.label ?? '',
      /before ↔ prod now: 1 object added, 1 object removed, 1 object changed/,
    );
  });

  it('restores all differing keys of a comparison, but none that the backup lacks', async () => {
    services.ui = scriptedUi({ picks: ['prod now', 'All 2 keys'] });
    await compareBackup(services, argument() as never);
    await until('the list', () => restorableObjects(services).length > 0);
    const done = restoreThis(services);
    await until('the plan', () => shownPlanOf('prod')?.state === 'planned');
    assert.deepEqual(
      shownPlanOf('prod')?.plan.changes?.map(({ id, action }) => `${id} ${action}`),
      ['kv/app/config update', 'kv/app/old create'],
    );
    handlePlanRequest('prod', { type: 'close' });
    await done;
  });

  it('shows the history of an object, and compares a version with the previous one', async () => {
    services.ui = scriptedUi({ picks: ['Label', 'Back Up Now'], inputs: ['after'] });
    await vscode.commands.executeCommand(commands.backUpWithOptions, { entry: entry() });
    await openChange('kv/app/config', 'changed');
    const input = vscode.window.tabGroups.activeTabGroup.activeTab?.input;
    assert.ok(input instanceof vscode.TabInputTextDiff);
    const texts = await Promise.all(
      [input.original, input.modified].map(async (uri) =>
        (await vscode.workspace.openTextDocument(uri)).getText(),
      ),
    );
    assert.deepEqual(texts, ['{\n  "a": 1\n}', '{\n  "a": 2\n}']);
  });

  it('shows in the backup row what changed since the previous backup', async () => {
    const { store, contents, hosted, policyStatus, changes } = services;
    const tree = new ClusterTree(store, contents, hosted, policyStatus, changes);
    try {
      const row = () => {
        const [cluster] = tree.getChildren();
        const heading = tree.getChildren(cluster).find(({ kind }) => kind === 'backups');
        const rows = heading ? tree.getChildren(heading) : [];
        return rows[0] && tree.getTreeItem(rows[0]);
      };
      await until('the counts', () =>
        String(row()?.description).includes('1 object removed, 1 added, 1 changed'),
      );
      assert.match(
        row()?.accessibilityInformation?.label ?? '',
        /1 object removed, 1 added, 1 changed/,
      );
    } finally {
      tree.dispose();
    }
  });

  it('exports a folder as JSON', async () => {
    await choose('kv/app/', 'Export as JSON, without Secrets');
    const text = vscode.window.activeTextEditor?.document.getText() ?? '{}';
    const { things } = JSON.parse(text) as { things: { path: string }[] };
    assert.deepEqual(
      things.map(({ path }) => path),
      ['kv/app/config', 'kv/app/old'],
    );
  });

  it('restores only what was chosen', async () => {
    const done = choose('kv/app/old', 'Restore Only This…');
    await until('the plan', () => shownPlanOf('prod')?.state === 'planned');
    const { plan } = shownPlanOf('prod') ?? {};
    assert.ok(plan?.changes !== undefined);
    assert.deepEqual(
      plan.changes.map(({ id, action }) => `${id} ${action}`),
      ['kv/app/old create'],
    );
    handlePlanRequest('prod', { type: 'restore', edit: 0 });
    await done;
    const { body } = await consul.request('GET', '/v1/kv/app/old?raw');
    assert.equal(String(body), 'gone soon');
    const { status } = await consul.request('GET', '/v1/kv/app/new');
    assert.equal(status, 200, 'what is not in the backup stays');
  });

  it('plans another restore of the same backup from the page of a plan', async () => {
    const first = choose('kv/app/config', 'Restore Only This…');
    const planned = (id: string) => () => shownPlanOf('prod')?.plan.changes?.[0]?.id === id;
    await until('the plan', planned('kv/app/config'));
    const only = [{ kind: 'kv', name: 'app/old' }];
    handlePlanRequest('prod', { type: 'afterwards', only });
    await until('the other plan', planned('kv/app/old'));
    await first;
    handlePlanRequest('prod', { type: 'close' });
  });

  it('masks a password, and shows in a comparison that it has changed', async () => {
    const path = 'kv/db/password';
    for (const password of ['hunter2', 'hunter3']) {
      await put('db/password', password);
      services.ui = scriptedUi({ picks: ['Label', 'Back Up Now'], inputs: [password.slice(-1)] });
      await vscode.commands.executeCommand(commands.backUpWithOptions, { entry: entry() });
    }
    const [newer, older] = entry().backups;
    assert.ok(newer && older);
    const rows = [older, newer].map((backup) => ({ entry: entry(), backup }));
    await vscode.commands.executeCommand(commands.compareBackup, rows[0], rows);
    const texts = [older, newer].map(async ({ files: [{ path: file }] }) => {
      const uri = definitionUri(path, { of: 'object', path, form: 'text', file });
      return (await vscode.workspace.openTextDocument(uri)).getText();
    });
    assert.deepEqual(await Promise.all(texts), [
      '********',
      '********\n(changed; the difference is masked)\n',
    ]);
  });

  it('plans the undo of one change from the history of an object', async () => {
    await openChange('kv/app/old', 'removed');
    await until('the comparison', () => undoableChanges(services) !== undefined);
    // A button in the title bar passes a URI.
    const panel = await undoChanges(services, vscode.Uri.parse('cluster-backup:/tab'));
    const changes = panel?.shown.plan.changes ?? [];
    assert.deepEqual(
      changes.filter(({ chosen }) => chosen).map(({ path, change }) => `${path} ${change}`),
      ['kv/app/old removed'],
    );
  });

  it('undoes over 200 changes from the palette, and overwrites only the chosen conflict', async () => {
    const keys = Array.from({ length: 210 }, (_, at) => `many/${at}`);
    await put('many/', 'added');
    while (keys.length > 0) await Promise.all(keys.splice(0, 30).map((key) => put(key, 'added')));
    services.ui = scriptedUi({ picks: ['Label', 'Back Up Now'], inputs: ['many'] });
    await vscode.commands.executeCommand(commands.backUpWithOptions, { entry: entry() });
    for (const key of ['many/', 'many/7']) await put(key, 'changed again');
    services.ui = scriptedUi({ picks: ['prod', /\) 3$/, /\) many$/] });
    const panel = await undoChanges(services);
    assert.equal(panel?.shown.backupName, '3');
    assert.equal(panel.shown.baseName, 'many');
    await overwrite(panel, 'kv/many/7');
    await put('many/7', 'a value that the user has not seen');
    const ui = (services.ui = scriptedUi({ confirm: true }));
    await overwrite(panel, 'kv/many/');
    assert.deepEqual(panel.shown.choices.conflicts, { 'kv/many/': 'replace' });
    assert.match(ui.told.join(), /kv\/many\/7 was changed again/);

    const undoing = runPlan(panel);
    await new Promise(setImmediate);
    handlePlanRequest(pageKey(panel), { type: 'cancel' });
    await undoing;
    assert.match(ui.told.join(), /undo in "prod" was cancelled.*may have changed/);
    assert.match(panel.shown.outcome?.next ?? '', /"Safety backup \(before undo\)"/);
    services.ui = scriptedUi({ picks: ['prod', /\) 3$/, /\) many$/], confirm: false });
    const again = (await undoChanges(services)) ?? assert.fail('no plan');
    await overwrite(again, 'kv/many/');
    await runPlan(again);
    assert.equal((await consul.request('GET', '/v1/kv/many/0')).status, 200);
    services.ui = scriptedUi({ confirm: true });
    await runPlan(again);
    const { body } = await consul.request('GET', '/v1/kv/many/?keys');
    assert.deepEqual(JSON.parse(String(body)), ['many/7']);
    handlePlanRequest(pageKey(again), { type: 'replan' });
    const activeTab = () => vscode.window.tabGroups.activeTabGroup.activeTab?.label;
    await until('the next plan', () => activeTab() === 'Undo plan: prod');
    assert.equal(typeof shownPlanOf(pageKey(again))?.outcome?.revert, 'object');
    const titles = services.activities.list().map(activityTitle);
    assert.equal(titles[0], 'Undo changes in prod');
  });

  it('plans the undo of a key that is named like a folder without the keys below it', async () => {
    await openChange('kv/many/', 'added');
    await until('the comparison', () => undoableChanges(services) !== undefined);
    const panel = await undoChanges(services, vscode.Uri.parse('cluster-backup:/tab'));
    const chosen = panel?.shown.plan.changes.filter((change) => change.chosen);
    assert.deepEqual(
      chosen?.map(({ path }) => path),
      ['kv/many/'],
    );
  });

  it('undoes the changes since a backup', async () => {
    await put('since', 'added');
    services.ui = scriptedUi({ picks: ['prod', /\) many$/, /prod now$/], confirm: true });
    const panel = await undoChanges(services);
    assert.equal(panel?.shown.backupName, 'many');
    await runPlan(panel);
    assert.equal((await consul.request('GET', '/v1/kv/since')).status, 404);
    assert.equal(typeof panel.shown.outcome?.revert, 'object', 'the undo can be undone');
  });

  it('reverts a restore of keys, and deletes the key that it created', async () => {
    await put('app/config', 'before the restore');
    await put('app/unrelated', 'one');
    await consul.request('DELETE', '/v1/kv/app/old');
    const ui = (services.ui = scriptedUi({ confirm: true }));
    const only = ['app/config', 'app/old'].map((name) => ({ kind: 'kv', name }));
    const done = restoreBackup(services, argument() as never, { dryRun: false, choices: { only } });
    await until('the plan', () => shownPlanOf('prod')?.state === 'planned');
    handlePlanRequest('prod', { type: 'restore', edit: 0 });
    await done;
    assert.match(
      ui.told.join(),
      /Restored 2 objects in "prod" from before\. \[Show Result\] \[Revert Restore…\]/,
    );
    await put('app/unrelated', 'two');
    const revert = shownPlanOf('prod')?.outcome?.revert;
    assert.ok(typeof revert === 'object' && revert.by === 'restore');
    const findSafety = () => entry().backups.find(({ id }) => id === revert.safetyBackup);
    await until('the safety backup', () => findSafety() !== undefined);
    const safety = { ...argument(), backup: findSafety() };
    const { choices } = revert;
    assert.ok(choices);
    const reverted = restoreBackup(services, safety as never, { dryRun: false, choices });
    // Until then, the page of the first restore has this key.
    await until('the new page', () => shownPlanOf('prod')?.outcome === undefined);
    await until('the plan', () => shownPlanOf('prod')?.state === 'planned');
    handlePlanRequest('prod', { type: 'restore', edit: 0 });
    await reverted;
    const read = async (key: string) =>
      String((await consul.request('GET', `/v1/kv/${key}?raw`)).body);
    assert.deepEqual(
      [await read('app/config'), await read('app/unrelated')],
      ['before the restore', 'two'],
    );
    assert.equal((await consul.request('GET', '/v1/kv/app/old')).status, 404);
  });

  it('offers another cluster if the backup’s own does not respond', async () => {
    const spare = { system: 'consul', address: consul.address, backupFolder: './vault' };
    const prod = { ...spare, address: `http://127.0.0.1:${await freePort()}` };
    const path = argument().backup?.files[0].path ?? '';
    await configure(services, { clusters: { prod, spare } });
    await until('the backups', () => entry().backups.length > 0);
    services.ui = scriptedUi({ presses: ['Choose Another Cluster…'], picks: ['spare'] });
    await assert.rejects(restoreFile(services, THIS_MACHINE, path));
    await until('the plan', () => shownPlanOf('spare')?.state === 'planned');
    handlePlanRequest('spare', { type: 'close' });
  });
});
