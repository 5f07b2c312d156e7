import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as vscode from 'vscode';
import { commands, pageTypes } from '../../../../src/ids';
import { type ClusterPanel, showPolicyForm } from '../../../../src/vscode/status/clusterPanel';
import type { Services } from '../../../../src/vscode/services';
import { editorUi } from '../../../../src/vscode/ui/ui';
import { inRestoredTab } from '../../../../src/vscode/ui/webviewPage';
import {
  activatedServices,
  scriptedUi,
  unconfigure,
  until,
  workspaceFolder,
} from '../../../support/editor/hostServices';

const TEXT = `{
  // Where all of them lie.
  "vault": "./policy-vault",
  "policy": { "maxBackups": 30 }, // the disk is small
  "clusters": {
    "prod": {
      "system": "consul",
      "address": "unix:///nobody/consul.sock",
      "policy": {
        "schedules": [
          { "interval": "1h", "count": 24 }, // a day
          { "interval": "1d", "count": 7 } // a week
        ]
      }
    }
  }
}
`;
const EDITED = {
  schedules: [
    { interval: '1h', count: 12 },
    { interval: '1d', count: 7 },
  ],
  manualCount: 3,
};
const AFTER = TEXT.replace('"count": 24', '"count": 12').replace(
  '// a week\n        ]\n',
  '// a week\n        ],\n        "manualCount": 3\n',
);

describe('The policy’s form @repeatable', () => {
  let services: Services;
  let file: string;

  before(async () => {
    services = await activatedServices();
    file = join(workspaceFolder(), 'cluster-backup.jsonc');
  });
  beforeEach(async () => {
    await writeFile(file, TEXT);
    await services.store.reload();
  });
  afterEach(async () => {
    services.ui = editorUi;
    await vscode.commands.executeCommand('workbench.action.closeAllEditors');
    await unconfigure(services);
  });

  const open = () => {
    const entry = services.store.entries.find(({ config }) => config.name === 'prod');
    assert.ok(entry);
    return showPolicyForm(services, entry);
  };
  const save = (panel: ClusterPanel) =>
    panel.receive({ type: 'save', on: String(panel.shown.review?.number) });
  const tabs = () => vscode.window.tabGroups.all.flatMap((group) => group.tabs);

  it('opens with its command, and shows where each setting comes from', async () => {
    services.ui = scriptedUi({ picks: ['prod'] });
    await vscode.commands.executeCommand(commands.editPolicy);
    await until('the page', () => tabs().some(({ label }) => label === 'Cluster: prod'));
    const { shown } = await open();
    assert.deepEqual(shown.inherited, { maxBackups: 30 });
    assert.equal(shown.own?.schedules?.length, 2);
    assert.equal(shown.fileSettings?.[0]?.setIn, 'file');
    assert.equal(shown.fileSettings[1]?.setIn, 'nobody');
    assert.deepEqual(shown.backups, []);
  });

  it('shares its tab with the values, and closes its review when they are shown', async () => {
    const panel = await open();
    const showsValues = () => panel.shown.values !== undefined;
    assert.ok(!showsValues());
    await panel.receive({ type: 'review', kind: 'cluster', edited: EDITED });
    await panel.receive({ type: 'leave' });
    assert.ok(showsValues());
    assert.equal(panel.shown.review, undefined);
    await until('only the page', () => tabs().length === 1);
    await panel.receive({ type: 'edit' });
    assert.ok(!showsValues());
    assert.equal(await readFile(file, 'utf8'), TEXT);
  });

  it('says that its cluster was removed, until that is back', async () => {
    const panel = await open();
    await panel.show();
    const hasButtons = () => panel.shown.values?.actions !== undefined;
    await writeFile(file, TEXT.replace('"prod"', '"other"'));
    await services.store.reload();
    await until('the page without buttons', () => !hasButtons());
    await writeFile(file, TEXT);
    await services.store.reload();
    await until('the buttons', hasButtons);
  });

  it('takes over a restored tab that showed the policy', async () => {
    const tab = vscode.window.createWebviewPanel(pageTypes.cluster, '', vscode.ViewColumn.One);
    const address = { page: 'policy', cluster: services.store.entries[0]?.key ?? '' } as const;
    await inRestoredTab(tab, address, open);
    assert.equal(tab.title, 'Cluster: prod');
    assert.match(tab.webview.html, /cluster\.js/);
  });

  it('shows the change as a diff, and saves exactly that change', async () => {
    const panel = await open();
    await panel.receive({ type: 'review', kind: 'cluster', edited: EDITED });
    await until('a comparison', () =>
      tabs().some(({ input }) => input instanceof vscode.TabInputTextDiff),
    );
    const tab = tabs().find(({ input }) => input instanceof vscode.TabInputTextDiff);
    assert.ok(tab?.input instanceof vscode.TabInputTextDiff);
    assert.equal(tab.input.original.fsPath, file);
    const after = await vscode.workspace.openTextDocument(tab.input.modified);
    assert.equal(after.getText(), AFTER);
    assert.equal(await readFile(file, 'utf8'), TEXT);
    await save(panel);
    assert.equal(await readFile(file, 'utf8'), AFTER);
    assert.equal(panel.shown.saved, 'cluster');
    assert.match(JSON.stringify(panel.shown.values), /12 hourly/);
    assert.equal(panel.shown.own?.manualCount, 3);
    assert.equal(panel.shown.review, undefined);
    assert.ok(!tabs().some(({ input }) => input instanceof vscode.TabInputTextDiff));
    assert.equal(panel.shown.nextStep, 'Add Location for Copies…');
    const [entry] = services.store.entries;
    assert.equal(entry?.config.policy?.schedules?.[0]?.count, 12);
  });

  it('no longer says "Saved" once the change is undone in the file', async () => {
    const panel = await open();
    await panel.receive({ type: 'review', kind: 'cluster', edited: EDITED });
    await save(panel);
    await writeFile(file, TEXT);
    await services.store.reload();
    await until('the old policy', () => panel.shown.own?.manualCount === undefined);
    assert.equal(panel.shown.saved, undefined);
  });

  it('saves nothing if the file was changed meanwhile, and shows the new policy @once', async () => {
    const panel = await open();
    await panel.receive({ type: 'review', kind: 'cluster', edited: EDITED });
    const other = TEXT.replace('"maxBackups": 30', '"maxBackups": 20');
    await writeFile(file, other);
    await save(panel);
    assert.equal(await readFile(file, 'utf8'), other);
    assert.equal(panel.shown.overtaken, true);
    assert.equal(panel.shown.problem?.code, 'core.planChanged');
    assert.deepEqual(panel.shown.inherited, { maxBackups: 20 });
    assert.equal(panel.shown.review, undefined);
  });

  it('refuses fields that the page cannot edit, and reports an invalid policy', async () => {
    const panel = await open();
    await panel.receive({
      type: 'review',
      kind: 'cluster',
      edited: { ...EDITED, before: [{ command: ['x'] }] },
    });
    assert.equal(panel.shown.review, undefined);
    await panel.receive({ type: 'review', kind: 'cluster', edited: { mode: 'sideways' } });
    assert.equal(panel.shown.problem?.code, 'config.invalid');
    assert.match(panel.shown.problem.message, /no mode "sideways"/);
  });

  it('opens the configuration at the selected setting', async () => {
    const panel = await open();
    await panel.receive({ type: 'open', on: 'vault' });
    await until('the file', () => vscode.window.activeTextEditor?.document.uri.fsPath === file);
    const editor = vscode.window.activeTextEditor;
    assert.ok(editor);
    const line = editor.document.lineAt(editor.selection.active.line).text;
    assert.match(line, /"vault": /);
  });
});
