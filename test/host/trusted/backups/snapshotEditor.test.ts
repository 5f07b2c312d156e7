import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as vscode from 'vscode';
import type { FileRequest, RowsQuery } from '../../../../src/runtime/messages/fileMessages';
import { commands } from '../../../../src/ids';
import { BackupDocument } from '../../../../src/vscode/contents/backupDocument';
import { connectPanel } from '../../../../src/vscode/contents/backupPanel';
import { isDismissal } from '../../../../src/vscode/ui/dismissal';
import { pageHtml, pageOptions } from '../../../../src/vscode/ui/webviewPage';
import type { Services } from '../../../../src/vscode/services';
import { editorUi } from '../../../../src/vscode/ui/ui';
import { activatedServices, scriptedUi, until } from '../../../support/editor/hostServices';
import { fixture, projectFolder } from '../../../support/snapshots/fixtures';
import { encryptBytes, passphrase } from '../../../unit/openpgp/fixtures';
import { applicableEntries } from '../../../../src/core/model/sheet';

const SNAPSHOT = 'consul-1.10-mixed.snap';
const OWN_NAME = 'prod-20260301T021000Z-7k3q9z.snap';
const TOP: RowsQuery = {
  folder: 'kv/app/',
  text: '',
  sort: { by: 'size', descending: true },
};

describe('The backup editor @repeatable', () => {
  let folder: string;
  let services: Services;
  const documents: BackupDocument[] = [];

  before(async () => {
    services = await activatedServices();
  });
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'backup-editor-'));
  });
  afterEach(async () => {
    services.ui = editorUi;
    await vscode.commands.executeCommand('workbench.action.closeAllEditors');
    for (const document of documents.splice(0)) document.dispose();
    await rm(folder, { recursive: true, force: true });
  });

  async function file(content: Uint8Array, name = SNAPSHOT): Promise<vscode.Uri> {
    const path = join(folder, name);
    await writeFile(path, content);
    return vscode.Uri.file(path);
  }

  function open(uri: vscode.Uri): BackupDocument {
    const document = new BackupDocument(uri, services, 'clusterBackup.snapshot');
    documents.push(document);
    return document;
  }

  function shown({ stateMessage: { state } }: BackupDocument) {
    assert.ok(state.kind === 'shown', `the state is ${JSON.stringify(state)}`);
    return state.shown;
  }

  const idOf = (document: BackupDocument) =>
    applicableEntries(shown(document).sheet.facts).find(([name]) => name === 'Snapshot')?.[1];

  it('opens by default for files that are named like a backup', async () => {
    for (const name of [OWN_NAME, 'a-20260301T021000Z-nightly-7k3q9z.safety.snap', 'b.snap.gpg']) {
      const uri = await file(fixture(SNAPSHOT), name);
      await vscode.commands.executeCommand('vscode.open', uri);
      const input = vscode.window.tabGroups.activeTabGroup.activeTab?.input;
      assert.ok(input instanceof vscode.TabInputCustom, `another editor opened ${name}`);
      assert.equal(input.viewType, 'clusterBackup.snapshot');
    }
  });

  it('leaves other versions of a backup to VS Code, and never reads the working file instead', async () => {
    const working = await file(fixture(SNAPSHOT), OWN_NAME);
    const older = working.with({ scheme: 'mock-git' });
    const provider = vscode.workspace.registerTextDocumentContentProvider(older.scheme, {
      provideTextDocumentContent: () => 'an older version',
    });
    try {
      await vscode.commands.executeCommand('vscode.open', older);
      const input = vscode.window.tabGroups.activeTabGroup.activeTab?.input;
      assert.ok(input instanceof vscode.TabInputText, 'another editor opened it');
    } finally {
      provider.dispose();
    }
    // A user's own editor association can still send it here.
    const document = open(older);
    await document.read();
    const { state } = document.stateMessage;
    assert.ok(state.kind === 'failed');
    assert.match(state.error.message, /not a file on disk/);
    await assert.rejects(document.loadRows(TOP));
    const ui = scriptedUi({});
    services.ui = ui;
    await vscode.commands.executeCommand(commands.verifyFile, older);
    assert.match(ui.told.join(), /not a file on disk/);
  });

  it('leaves the snapshots of test runners to the text editor', async () => {
    const jest = await file(
      Buffer.from('// Jest Snapshot v1\n\nexports[`a 1`] = `"b"`;\n'),
      'a.snap',
    );
    for (const uri of [jest, await file(Buffer.alloc(0), 'empty.snap')]) {
      await vscode.commands.executeCommand('vscode.open', uri);
      const tabs = () => vscode.window.tabGroups.all.flatMap((group) => group.tabs);
      await until(
        'the text, and no page of ours',
        () =>
          vscode.window.activeTextEditor?.document.uri.fsPath === uri.fsPath &&
          !tabs().some(({ input }) => isOurs(input, uri)),
      );
      await vscode.commands.executeCommand('workbench.action.closeAllEditors');
    }
  });

  it('lists the contents of a backup, largest first, and finds objects', async () => {
    const document = open(await file(fixture(SNAPSHOT)));
    await document.read();
    assert.equal(shown(document).verification?.result, 'ok');
    const { entries } = await document.loadRows(TOP);
    assert.deepEqual(
      entries.map(({ path, objectCount }) => [path, objectCount]),
      [
        ['kv/app/feature/', 39],
        ['kv/app/config/', 1],
      ],
    );
    const found = await document.loadRows({ ...TOP, text: 'CONFIG' });
    assert.deepEqual(
      found.entries.map(({ by }) => by),
      ['path'],
    );
  });

  it('shows the readable part of a damaged backup, without error details meant for the log', async () => {
    const bytes = fixture(SNAPSHOT);
    const document = open(await file(bytes.subarray(0, bytes.length - 40)));
    await document.read();
    const { verification, error, sheet } = shown(document);
    assert.equal(verification?.result, 'damaged');
    assert.ok(error !== undefined && !('detail' in error));
    assert.ok(
      applicableEntries(sheet.tables).some(({ rows }) => rows.length > 0),
      'what can still be read is there',
    );
    assert.equal((await document.loadRows(TOP)).entries.length, 2, 'also inside');
  });

  it('reads the contents again in the background after its worker process has ended', async () => {
    const document = open(await file(fixture(SNAPSHOT)));
    await document.read();
    const before = await document.loadRows(TOP);
    await services.machines.local.dispose();
    const after = await Promise.all([document.loadRows(TOP), document.loadRows(TOP)]);
    assert.deepEqual(after, [before, before]);
    assert.equal(document.stateMessage.state.kind, 'shown');
  });

  it('asks again after a wrong passphrase, and stays locked when the user cancels @once', async () => {
    const document = open(await file(await encryptBytes(fixture(SNAPSHOT)), `${SNAPSHOT}.gpg`));
    await document.read();
    const locked = { kind: 'locked', by: 'passphrase' };
    assert.deepEqual(document.stateMessage.state, { ...locked, wrong: false });
    const ui = scriptedUi({ inputs: ['wrong', undefined] });
    services.ui = ui;
    await assert.rejects(document.unlock(), isDismissal);
    assert.match(ui.asked.join('\n'), /^Enter the passphrase.*\nThat passphrase was wrong/);
    assert.deepEqual(document.stateMessage.state, { ...locked, wrong: true });
    services.ui = scriptedUi({ inputs: [passphrase] });
    await document.unlock();
    assert.equal(shown(document).encryption.kind, 'passphrase');
    assert.equal((await document.loadRows(TOP)).entries.length, 2);
  });

  it('can be cancelled and then read again @once', async () => {
    const document = open(await file(fixture(SNAPSHOT)));
    const reading = document.read();
    document.cancel();
    await reading;
    assert.equal(document.stateMessage.state.kind, 'cancelled');
    await document.read();
    shown(document);
  });

  it('says when the file is gone, and when it has changed', async () => {
    const uri = await file(fixture(SNAPSHOT));
    const document = open(uri);
    await document.read();
    assert.equal(document.stateMessage.file, 'same');
    // A watch that has just begun may miss a change.
    await until('the change to be noticed', async () => {
      await writeFile(uri.fsPath, fixture('consul-1.8-minimal.snap'));
      return document.stateMessage.file === 'changed';
    });
    assert.equal(idOf(document), '2-3272-1795273087137');
    await assert.rejects(document.loadRows(TOP), /has changed/);
    await document.read();
    assert.equal(document.stateMessage.file, 'same');
    assert.equal(idOf(document), '2-7-1795271154595');
    await rm(uri.fsPath);
    await until('its end to be noticed', () => document.stateMessage.file === 'deleted');
  });

  it('shows the result of a new verification', async () => {
    const uri = await file(fixture(SNAPSHOT));
    const document = open(uri);
    await document.read();
    const at = shown(document).verification?.at;
    assert.ok(at !== undefined);
    const ui = scriptedUi({});
    services.ui = ui;
    await document.verify();
    assert.match(ui.told.join(), /is intact/);
    assert.ok((shown(document).verification?.at ?? '') > at);
    await writeFile(uri.fsPath, fixture(SNAPSHOT).subarray(0, 4000));
    await document.verify();
    assert.match(ui.told.at(-1) ?? '', /is damaged/);
    assert.equal(shown(document).sheet.verdict?.title, 'Damaged');
  });

  it('says why a file can’t be read', async () => {
    const document = open(vscode.Uri.file(join(folder, 'none.snap')));
    await document.read();
    const { state } = document.stateMessage;
    assert.ok(state.kind === 'failed');
    assert.match(state.error.message, /none\.snap/);
  });

  it('copies the JSON that consul itself prints', async () => {
    const document = open(await file(fixture(SNAPSHOT)));
    await document.read();
    await document.copyJson();
    const expected = fixture('consul-1.10-mixed.kvdetails-depth2.json.txt').toString();
    assert.equal((await vscode.env.clipboard.readText()).trim(), expected.trim());
  });

  it('runs its page under a strict content security policy', async () => {
    const document = open(await file(fixture(SNAPSHOT)));
    await document.read();
    const extension = vscode.Uri.file(projectFolder);
    const panel = vscode.window.createWebviewPanel('test', 'Test', vscode.ViewColumn.Active);
    panel.webview.options = pageOptions(extension);
    // The page requests the contents only after its script has rendered the summary.
    const asked = new Promise<RowsQuery>((resolve) => {
      panel.webview.onDidReceiveMessage((request: FileRequest) => {
        if (request.type === 'rows') resolve(request.query);
      });
    });
    const connection = connectPanel(document, panel, services);
    const html = pageHtml(panel.webview, extension, 'backup', 'A "<title>"');
    assert.match(html, /default-src &#39;none&#39;|default-src 'none'/);
    assert.doesNotMatch(html, /unsafe|<title>"/);
    panel.webview.html = html;
    assert.equal((await asked).folder, '');
    connection.dispose();
    panel.dispose();
  });

  it('has its scripts, styles and font in the build', async () => {
    for (const name of ['backup.js', 'backup.css', 'plan.js', 'codicon.ttf']) {
      assert.ok((await readFile(join(projectFolder, 'dist/webview', name))).length > 0, name);
    }
  });
});

function isOurs(input: unknown, { fsPath }: vscode.Uri): boolean {
  return input instanceof vscode.TabInputCustom && input.uri.fsPath === fsPath;
}
